//! `squall study`: measures a scenario over many seeds and a grid of parameters.

use super::implementation::Whose;
use super::inputs::{beside, understand};
use super::options::{Chosen, Jobs, Printed, noting};
use super::{Failure, Output, Status, answer};
use crate::compare::study::folder::{self, Held, NotTaken};
use crate::compare::study::{Results, Work, csv, html, json, markdown, render, screen};
use squall_core::plan::{Implementation, Study};
use squall_judges::format::counted;
use squall_judges::{program_for, shell_word};
use squall_language::scenario::{self, vocabulary::Language};
use squall_render::report_files::FORMS;
use squall_report::Host;
use squall_runner::slug_of;
use squall_system::files;
use squall_system::files::kinds::Kind;
use squall_system::files::uses::refuse_unwritable;
use squall_system::stopwatch::Stopwatch;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Arguments of `squall study`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("seeds", noting("By default the study's own")))]
pub(super) struct Arguments {
    /// A study: a scenario, the parameters that vary, and what is measured.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    chosen: Chosen,
    #[command(flatten)]
    whose: Whose,
    #[command(flatten)]
    jobs: Jobs,
    /// Folder for the results in all formats and for finished cells; by default one in target/squall/study.
    #[arg(long, short, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Repeat all runs and replace the results in the folder, even those of another study.
    #[arg(long)]
    fresh: bool,
    #[command(flatten)]
    printed: Printed<Form>,
    /// No progress, and nothing on standard error but errors and warnings.
    #[arg(long, short)]
    quiet: bool,
    /// Print a table for each quantity, not only the summary.
    #[arg(long)]
    full: bool,
}

impl Arguments {
    /// The command that resumes the study.
    fn again(&self) -> String {
        let program = program_for(self.whose.implementation.unwrap_or_default());
        let mut command = format!("{program} study {}", shell_word(&self.file.display().to_string()));
        if let Ok(Some(Range { start, end })) = self.chosen.range() {
            command += &format!(" --seeds {start}..{end}");
        }
        command += &self.whose.option();
        if let Some(out) = &self.out {
            command += &format!(" --out {}", shell_word(&out.display().to_string()));
        }
        command
    }
}

/// The forms of the results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Form {
    Text,
    Json,
    Markdown,
    Html,
    Csv,
}

const EXAMPLES: &str = "\
Examples:
  squall study studies/lan-crash
  squall study mine.ron --seeds 0..100 --form csv

Trials are checked for safety as long as they last, and one that fails gives exit code 1. \
Finished cells are kept in the results folder. After an interrupt the report covers those; repeat the command to resume. \
Cells are reused only for the same scenario, seeds, metric and version.";

pub(super) fn study(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let study = read(arguments, output)?;
    let out = arguments.out.clone().unwrap_or_else(|| {
        // Each implementation has a folder of its own.
        let other = arguments.whose.implementation.and_then(Implementation::other).unwrap_or_default();
        let name = slug_of(&format!("{} {other}", study.name));
        Path::new("target/squall/study").join(if name.is_empty() { "unnamed" } else { &name })
    });
    output.files.writes_forms("--out", &out.join("results"), FORMS.into_iter().chain(["csv"]))?;
    output.files.writes("--out", &out.join(folder::FILE), Kind::StudyLabel)?;
    refuse_unwritable("--out", &out.join("cells"))?;
    files::create_folder(&out)?;
    output.files.lock()?;

    let watch = Stopwatch::start();
    let mut work = Work::new(&study, out.join("cells"), arguments.jobs.threads());
    files::report_when_interrupted();
    if !arguments.fresh {
        work.take_kept();
    }
    let held = Held::new(&study, work.keys());
    // If any cell can be reused, this is the same study, even if its file or seeds changed.
    let goes_on = arguments.out.is_none() || work.has_some();
    folder::take(&out, &held, arguments.fresh, goes_on, &|note| output.diagnose(&note)).map_err(
        |reason| match reason {
            NotTaken::Occupied(message) => Failure::bad_input(message),
            NotTaken::Unwritable(error) => error.into(),
        },
    )?;
    output.files.withdraw_reports()?;
    if let Some(kept) = work.kept().filter(|_| !arguments.quiet) {
        output.diagnose(&kept);
    }

    let missing = work.missing();
    work.carry_out(arguments.jobs.threads(), arguments.quiet)?;
    let wall_ns = watch.nanos();

    let base = study.base.as_ref().map_or(String::new(), |plan| scenario::write(&plan.without_sites()));
    let results = Results { scenario: base, ..Results::new(&study, work.finished()) };
    print(&results, arguments, wall_ns, output)?;
    if !results.are_complete() {
        let (finished, of) = (results.cells.len(), results.planned);
        let (folder, again) = (work.folder().display(), arguments.again());
        output.diagnose(&format_args!(
            "interrupted: {finished} of {of} cells are finished and kept in {folder}; resume with `{again}`"
        ));
        return Ok(Status::Failed.worst(results.verdict().into()));
    }

    folder::write_all(&results, &out)?;
    if !arguments.quiet {
        let seconds = wall_ns as f64 / 1e9;
        output.diagnose(&format_args!(
            "{} in {seconds:.1} s; written: {}",
            counted(missing, "trial"),
            out.display()
        ));
    }
    Ok(results.verdict().into())
}

/// Reads the study. The path of its scenario is relative to the study's folder.
fn read(arguments: &Arguments, output: &Output) -> Result<Study, Failure> {
    let fetch = beside(&arguments.file, output);
    let read = |text: &str| scenario::read_study_for(text, &fetch, arguments.whose.implementation);
    let (mut study, _) = understand(&arguments.file, &[Language::Study], output, read)?;
    if let Some(seeds) = arguments.chosen.range()? {
        (study.first_seed, study.trials) = (seeds.start, seeds.end - seeds.start);
        if study.trials > Study::MOST_TRIALS {
            let most = Study::MOST_TRIALS;
            return Err(Failure::bad_input(format!(
                "--seeds: a cell has 1 to {most} trials, not {}\nhelp: write `--seeds {}..{}`, or less",
                study.trials,
                seeds.start,
                seeds.start.saturating_add(most)
            )));
        }
    }
    Ok(study)
}

fn print(results: &Results, arguments: &Arguments, wall_ns: u64, output: &Output) -> anyhow::Result<()> {
    match arguments.printed.form {
        Form::Text if arguments.full => output.print(render(results, &output.form())),
        Form::Text => output.print(screen(results, &output.form())),
        Form::Csv => output.print(csv(results)),
        Form::Markdown => output.print(markdown(results, None)),
        Form::Html => output.print(html(results)),
        Form::Json => {
            answer::give(json(results, Some(&Host { wall_ns })));
            Ok(())
        }
    }
}
