//! The option `--junit`.

use super::{Failure, Output, Status};
use squall_render::ci::{Annotations, Cases, shows_pass};
use squall_system::files;
use squall_system::files::kinds::Kind;
use squall_system::files::uses::Files;
use std::fs;
use std::path::{Path, PathBuf};

/// Fails if the JUnit file can't be written. To be called before the first run.
pub(super) fn refuse_unwritable(file: Option<&Path>) -> Result<(), Failure> {
    file.and_then(files::folder_of).map_or(Ok(()), files::writable_folder).map_err(Failure::bad_input)
}

/// Writes the JUnit file, if one is wanted, of a command whose only input can't be run. Returns the failure
/// with which the command ends.
pub(super) fn refuse_input(
    title: &str,
    input: &str,
    failure: Failure,
    junit: Option<&Path>,
    output: &Output,
) -> Failure {
    let Some(file) = junit else { return failure };
    let write = || -> Result<(), Failure> {
        refuse_unwritable(junit)?;
        output.files.writes("--junit", file, Kind::Junit)?;

        let mut cases = Cases::default();
        cases.add_invalid(&failure.of_input(Path::new(input)));
        let mut troubles = cases.end(title, "nothing was run", junit, &output.annotations);
        troubles.pop().map_or(Ok(()), |trouble| Err(trouble.into()))
    };

    match write() {
        Ok(()) => failure,
        Err(unwritten) => {
            output.error(&failure);
            unwritten
        }
    }
}

/// Replaces the results of an earlier command by an error, which stays unless this one writes its own. So
/// a command that is refused or killed leaves no file that says all has passed.
pub(super) fn withdraw_older_results() {
    if std::env::args_os().any(|word| word == "--help" || word == "-h") {
        return;
    }

    let has_content = |file: &PathBuf| file.metadata().is_ok_and(|it| it.is_file() && it.len() > 0);
    if let Some(file) = named_file().filter(has_content) {
        replace_by_error(&file, "the command has ended without results; see its output");
    }
}

/// Keeps CI from showing a pass for a command that ends with another status. An error may have come after the
/// test cases were written, or lie outside all of them.
pub(super) fn conclude(status: Status, errors: &[String]) {
    if status == Status::Held {
        return;
    }

    let error = match errors {
        [] => format!("the command has ended with exit code {}; see its output", status.code()),
        errors => errors.join("\n\n"),
    };
    let has_passed = |file: &PathBuf| {
        file.is_file()
            && !files::is_stream(file)
            && fs::read_to_string(file).is_ok_and(|text| shows_pass(&text))
    };
    if let Some(file) = named_file().filter(has_passed) {
        replace_by_error(&file, &error);
    }

    // The job's summary has only the runs so far, which may all have passed.
    if status == Status::Failed && !errors.is_empty() {
        let _ = Cases::of_broken_off(&error).end(
            "squall",
            "the command is incomplete",
            None,
            &Annotations::default(),
        );
    }
}

/// On a full disk this leaves no file at all. The command itself reports a file that can't be written.
fn replace_by_error(file: &Path, error: &str) {
    if !files::is_stream(file) {
        let _ = files::withdraw(file);
        let _ = Cases::of_broken_off(error).write("squall", file);
    }
}

/// Tells CI of an error that ends the process at once.
pub(super) fn report_broken_off(error: &str) {
    let annotations = Annotations::default();
    let cases = Cases::of_broken_off(error);
    cases.annotate(&annotations);

    // The error itself matters more than a file that can't be written.
    let _ = cases.end("squall", "the command broke off", named_file().as_deref(), &annotations);
}

/// The file of `--junit`, unless it has content of another kind. A child may fail while the arguments are
/// still being parsed, so this reads the command line itself.
fn named_file() -> Option<PathBuf> {
    let mut words = std::env::args_os().take_while(|word| word != "--");
    let file = loop {
        let word = words.next()?;
        if word == "--junit" {
            break PathBuf::from(words.next().filter(|value| !value.to_string_lossy().starts_with("--"))?);
        }
        if let Some(file) = word.to_str().and_then(|word| word.strip_prefix("--junit=")) {
            break PathBuf::from(file);
        }
    };
    Files::default().is_free(&file, Kind::Junit).then_some(file)
}
