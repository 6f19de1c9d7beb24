//! `squall diff`: what changed between two reports.

use super::numbers::percentage;
use super::options::{Form, Jobs, Printed};
use super::{Failure, Output, Status, answer};
use crate::compare::diff::{Difference, Document};
use crate::fuzz::failure_modes::{Gate, SavedTable};
use squall_experiment::Runner;
use squall_render::json_document::JsonDocument;
use squall_render::page::{NO_KINDS, Page, blocks};
use squall_render::{html, markdown};
use squall_system::files;
use std::path::{Path, PathBuf};

/// Arguments of `squall diff`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// The old report: printed by `squall run --json`, the .json file of `--out DIR`, the results.json of
    /// a study, or the table.json or a baseline of `squall fuzz SCENARIO`.
    #[arg(value_name = "OLD")]
    old: PathBuf,
    /// The new report.
    #[arg(value_name = "NEW")]
    new: PathBuf,
    /// How much worse a figure may get before it counts as a regression: in percentage points of
    /// availability, or, for throughput, the mean wait and times in a study, relative to the old value.
    #[arg(long, value_name = "P%", value_parser = percentage, default_value = "0%")]
    tolerate: f64,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    printed: Printed<Form>,
    /// Print only regressions and the last line.
    #[arg(long, short)]
    quiet: bool,
    /// Print all tables, not only one screen.
    #[arg(long, conflicts_with = "quiet")]
    full: bool,
}

const EXAMPLES: &str = "\
Examples:
  squall run leader-crash --seeds 0..200 --json > old.json
  (change something, and make new.json likewise)
  squall diff old.json new.json --tolerate 0.1%

Runs are compared seed by seed, so that chance affects both sides alike. The exit code is 3 on a \
regression: more runs fail, or, with at least 10 seeds, the downtime, the mean wait, the longest outage, the throughput, an availability or the time \
without a leader got significantly worse, beyond what is tolerated. In at most one comparison of 20 these figures regress by \
chance. A few newly failing seeds are a regression too, which may be chance if an expectation fails rarely. The exit code is 4 if runs differ but are too few to judge, if a report is incomplete, \
or if part of the old one is missing from the new one. It is 2 if nothing can be compared.

Two reports of a study (`squall study FILE --out DIR` writes DIR/results.json) are compared cell by \
cell: those metrics, the total time, and the number of unfinished runs. The more cells there are, the clearer a change has to be.";

pub(super) fn diff(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let (old, new) = match (read(&arguments.old, output)?, read(&arguments.new, output)?) {
        (Report::OfRuns(old), Report::OfRuns(new)) => (old, new),
        (Report::Table(old), Report::Table(new)) => return diff_tables(&old, &new, arguments, output),
        _ => {
            return Err(Failure::bad_input(
                "only one report is a table of failure modes\nhelp: compare two reports of the same kind",
            ));
        }
    };
    let difference = Difference::of(&old, &new, arguments.tolerate).map_err(Failure::bad_input)?;
    let names = [&arguments.old, &arguments.new].map(|path| path.display().to_string());
    let names = names.each_ref().map(String::as_str);
    let status = status(difference.regressed(), !difference.outcome().passes());

    let (title, blocks) = difference.blocks(names);
    match arguments.printed.form {
        Form::Text if !arguments.full && !arguments.quiet => {
            output.print(difference.screen(names, &output.form()))?
        }
        Form::Text => output.print(difference.text(names, &output.form(), arguments.quiet))?,
        Form::Markdown => output.print(markdown::page_of(&title, &blocks))?,
        Form::Html => output.print(html::page_of(&title, &blocks))?,
        Form::Json => answer::give_judged(difference.document(names), status),
    }
    Ok(status)
}

/// Compares two results of `squall fuzz SCENARIO`.
fn diff_tables(
    old: &SavedTable,
    new: &SavedTable,
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    if let Some(why) = old.mismatch(new) {
        return Err(Failure::bad_input(format!(
            "the tables can't be compared: {why}\nhelp: make both with the same clients"
        )));
    }
    for (path, table) in [(&arguments.old, old), (&arguments.new, new)] {
        if let Some(why) = &table.incomplete {
            output.diagnose(&format!("warning: {} is incomplete: {why}", path.display()));
        }
    }

    let runner = Runner::new(arguments.jobs.threads(), !arguments.quiet);
    let mut difference =
        Gate { tolerated: arguments.tolerate, accepted: &[], runner: &runner }.compare_saved(old, new);
    difference.is_complete &= old.incomplete.is_none() && new.incomplete.is_none();
    let status = status(difference.regressed, !difference.has_verdict());
    let title = format!("Difference: {}", difference.headline());
    let blocks = blocks(NO_KINDS, |page| difference.fill(page, usize::MAX));

    match arguments.printed.form {
        Form::Text => {
            let last_line = format!("outcome: {}\n", difference.headline());
            let text = Page::screen(&output.form(), &last_line, |page, most| {
                page.title(
                    difference.headline(),
                    &format!("{} -> {}", arguments.old.display(), arguments.new.display()),
                );
                difference.fill(page, if arguments.full { usize::MAX } else { most });
            });
            output.print(text + &last_line)?;
        }
        Form::Markdown => output.print(markdown::page_of(&title, &blocks))?,
        Form::Html => output.print(html::page_of(&title, &blocks))?,
        Form::Json => answer::give_judged(JsonDocument::new(&difference), status),
    }
    Ok(status)
}

/// `is_undecided` says that the reports can't show whether there is a regression.
const fn status(regressed: bool, is_undecided: bool) -> Status {
    match (regressed, is_undecided) {
        (true, _) => Status::Liveness,
        (false, true) => Status::Vacuous,
        (false, false) => Status::Held,
    }
}

enum Report {
    OfRuns(Box<Document>),
    Table(Box<SavedTable>),
}

fn read(path: &Path, output: &Output) -> Result<Report, Failure> {
    let text = output.files.text(path, files::LONGEST_REPORT, "report");
    let text = text.map_err(Failure::bad_input)?;
    let report = SavedTable::parse(&text).and_then(|table| match table {
        Some(table) => Ok(Report::Table(Box::new(table))),
        None => Ok(Report::OfRuns(Box::new(Document::parse(&text)?))),
    });
    report.map_err(|why| Failure::bad_input(format!("{}: {why}", path.display())))
}
