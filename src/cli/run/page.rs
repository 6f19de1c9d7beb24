//! The HTML page to move through a run.

use crate::cli::Failure;
use crate::explain::likelihood;
use crate::files::NewFile;
use crate::render::text;
use anyhow::Context;
use squall_core::plan::Plan;
use squall_fuzzer::runner::{self, Likelihood};
use squall_judges::report::{ExtendedReport, with_other};
use squall_page::{Additions, Lesson, Recorder, Sheet};
use std::io::Write;
use std::path::{Path, PathBuf};

/// The suffix of a page's name in a folder of reports.
pub(in crate::cli) const FORM: &str = "page.html";

/// A page that is to be a file.
pub(in crate::cli) struct Target {
    path: PathBuf,
    file: NewFile,
}

impl Target {
    /// Begins a page, so that an unwritable path is reported before the run.
    pub(in crate::cli) fn begin(path: &Path) -> Result<Self, Failure> {
        let file = NewFile::create(path)?;
        Ok(Self { path: path.to_owned(), file })
    }

    /// Puts the page in its place.
    pub(in crate::cli) fn end(mut self, page: &str) -> anyhow::Result<()> {
        let written = self.file.write_all(page.as_bytes());
        written.with_context(|| format!("{}: can't be written", self.path.display()))?;
        Ok(self.file.commit()?)
    }
}

/// The page of a run that was recorded.
pub(in crate::cli) fn of_run(plan: &Plan, report: &ExtendedReport, recorder: Recorder) -> String {
    with_curve(plan, report, recorder, None)
}

/// The same with the likelihood of its failure over time, if it has failed and that takes no more than a few
/// seconds.
pub(in crate::cli) fn with_likelihood(plan: &Plan, report: &ExtendedReport, recorder: Recorder) -> String {
    with_curve(plan, report, recorder, likelihood::measured(plan, report, false))
}

fn with_curve(
    plan: &Plan,
    report: &ExtendedReport,
    recorder: Recorder,
    likelihood: Option<Likelihood>,
) -> String {
    let title = format!("{}{}, seed {}", report.scenario, with_other(report.implementation), report.seed);
    squall_page::render(
        &title,
        &[Sheet::new(plan, report, recorder, Additions { likelihood, ..additions(report) })],
    )
}

/// Runs a plan once, for both its report and its page.
pub(in crate::cli) fn recorded(plan: &Plan) -> (ExtendedReport, Recorder) {
    let mut recorder = Recorder::default();
    (runner::extended_report_with(plan, &mut [&mut recorder]), recorder)
}

/// Runs a plan with a solution of the Raft lab, and returns its page.
pub(in crate::cli) fn of_lab(plan: &Plan) -> String {
    let mut recorder = Recorder::for_lab();
    let report = runner::extended_report_with(plan, &mut [&mut recorder]);
    of_run(plan, &report, recorder)
}

/// What the page shows of a run, with what led to each broken rule.
pub(in crate::cli) fn sheet(
    plan: &Plan,
    report: &ExtendedReport,
    recorder: Recorder,
    lesson: Option<Lesson>,
) -> Sheet {
    Sheet::new(plan, report, recorder, Additions { lesson, ..additions(report) })
}

fn additions(report: &ExtendedReport) -> Additions {
    Additions { unserved_group: text::unserved_group(report), ..Additions::default() }
}
