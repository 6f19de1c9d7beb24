//! `squall check`: validates scenarios, profiles and studies without running them.

use super::implementation::{Whose, pointless};
use super::inputs::{beside, language_of, mixed_into, text_of, understand};
use super::options::Printed;
use super::what_if::Set;
use super::{Failure, Output, Status, answer};
use crate::run::catalogue::names::ANY;
use crate::run::catalogue::patterns::expand;
use serde::Serialize;
use squall_core::plan::Profile;
use squall_language::scenario::vocabulary::Language;
use squall_language::scenario::{self, Errors, Warning};
use squall_render::json_document::JsonDocument;
use squall_render::problems::Told;
use std::path::{Path, PathBuf};

/// Arguments of `squall check`.
#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    /// Files of scenarios, profiles and studies, or patterns in quotes such as 'scenarios/**/*.ron'.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    _set: Set,
    #[command(flatten)]
    whose: Whose,
    #[command(flatten)]
    printed: Printed,
    /// Print only errors and warnings.
    #[arg(long, short)]
    quiet: bool,
}

/// A file with its errors and warnings.
#[derive(Debug, Serialize)]
struct File {
    file: String,
    /// Whether there are no errors.
    valid: bool,
    errors: Vec<Told>,
    /// Number of errors that are not listed.
    more: usize,
    warnings: Vec<Told>,
}

pub(super) fn check(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let (paths, whose) = (expand(&arguments.files, |_| true).map_err(Failure::bad_input)?, arguments.whose);
    if arguments.printed.is_json() {
        return Ok(document(&paths, whose, output));
    }
    let validate = |path: &PathBuf| {
        let language = language_of(path, output);
        let (profile, _) = understand(path, &ANY, output, |text| read(text, path, language, whose, output))?;
        profile.map_or(Ok(()), |mut profile| whose.run_profile(&mut profile))
    };
    // All files are read before a result is printed, since the last may hand the command over.
    let results: Vec<Result<(), Failure>> = paths.iter().map(validate).collect();
    let mut status = Status::Held;
    for (path, result) in paths.iter().zip(results) {
        match result {
            Ok(()) if arguments.quiet => {}
            Ok(()) => output.print(format_args!("{}: ok\n", path.display()))?,
            Err(failure) => {
                output.diagnose(&failure);
                status = status.worst(failure.status());
            }
        }
    }
    Ok(status)
}

/// Reads a text to find its mistakes. Returns the profile if it is one: its implementation may still lack
/// what it is about.
fn read(
    text: &str,
    path: &Path,
    language: Language,
    whose: Whose,
    output: &Output,
) -> Result<(Option<Profile>, Vec<Warning>), Errors> {
    let implementation = whose.implementation;
    match language {
        Language::Scenario => scenario::read_for(text, implementation).map(|(_, warnings)| (None, warnings)),
        Language::Profile => scenario::read_profile_with(text, &mixed_into(path, output))
            .map(|(profile, warnings)| (Some(profile), warnings)),
        Language::Study => scenario::read_study_for(text, &beside(path, output), implementation)
            .map(|(_, warnings)| (None, warnings)),
    }
}

fn document(paths: &[PathBuf], whose: Whose, output: &Output) -> Status {
    #[derive(Serialize)]
    struct Files {
        files: Vec<File>,
    }
    let files: Vec<File> = paths.iter().map(|path| looked_at(path, whose, output)).collect();
    let status = if files.iter().all(|file| file.valid) { Status::Held } else { Status::BadInput };
    for file in &files {
        file.errors.iter().for_each(|error| answer::note_error(&error.in_one_line(&file.file)));
    }
    answer::give_judged(JsonDocument::new(&Files { files }), status);
    status
}

fn looked_at(path: &Path, whose: Whose, output: &Output) -> File {
    let file = path.display().to_string();
    let text = match text_of(path, &ANY, output) {
        Ok(text) => text,
        Err(unread) => {
            output.annotations.bad_file(&file, &unread.to_string());
            let errors = vec![Told::of_file(unread.message, None).with_fix(&unread.help.unwrap_or_default())];
            return File { file, valid: false, errors, more: 0, warnings: Vec::new() };
        }
    };
    match read(&text, path, language_of(path, output), whose, output) {
        Ok((profile, warnings)) => {
            for warning in &warnings {
                output.annotations.warning(&file, &text, warning);
            }
            let warnings = warnings.iter().map(|warning| Told::new(&text, warning.problem())).collect();
            let errors: Vec<Told> = profile.map_or(Vec::new(), |profile| beside_the_point(profile, whose));
            File { file, valid: errors.is_empty(), errors, more: 0, warnings }
        }
        Err(errors) => {
            output.annotations.errors(&file, &text, &errors);
            let (errors, more) = Told::errors(&text, &errors);
            File { file, valid: false, errors, more, warnings: Vec::new() }
        }
    }
}

/// Errors for what a profile is about but the named implementation can't express.
fn beside_the_point(mut profile: Profile, whose: Whose) -> Vec<Told> {
    profile.implementation = whose.implementation.unwrap_or(profile.implementation);
    let (lacking, help) = pointless(&profile);
    lacking.into_iter().map(|message| Told::of_file(message, None).with_fix(&help)).collect()
}
