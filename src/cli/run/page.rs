//! The HTML page to move through a run.

use crate::cli::Failure;
use crate::page::{self, Lesson, Proof, Recorder, Sheet};
use crate::report::{ExtendedReport, with_other};
use crate::runner::{self, NewFile, Options};
use anyhow::Context;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use std::io::Write;
use std::path::{Path, PathBuf};

/// Runs with more records get an excerpt. This many take less than 2 MB.
const MOST: u64 = 450_000;

/// The suffix of a page's name in a folder of reports.
pub(in crate::cli) const FORM: &str = "page.html";

/// A recorder for a page.
pub(in crate::cli) fn recorder() -> Recorder {
    Recorder::new(runner::kind_name, MOST)
}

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
    let title = format!("{}{}, seed {}", report.scenario, with_other(report.implementation), report.seed);
    page::render(&title, &[sheet(plan, report, recorder, None)])
}

/// The page of a run that is made once more for it.
pub(in crate::cli) fn again(plan: &Plan, report: &ExtendedReport) -> String {
    let mut recorder = recorder();
    // Where the world panics, the records up to there are what counts.
    let _ = runner::watch(plan, plan.seed, &mut recorder, &Options::default());
    of_run(plan, report, recorder)
}

/// What the page shows of a run, with what led to each broken rule.
pub(in crate::cli) fn sheet(
    plan: &Plan,
    report: &ExtendedReport,
    recorder: Recorder,
    lesson: Option<Lesson>,
) -> Sheet {
    let broken = runner::broken_rules(plan, report).told.into_iter();
    let proofs: Vec<Proof> = broken
        .map(|broken| Proof {
            record: broken.violation.record,
            chain: broken.chain.iter().map(|record| record.id).collect(),
        })
        .collect();
    Sheet::new(plan, report, recorder, &proofs, lesson, |observer| {
        let until = Some(Time::ZERO + plan.duration.min(report.simulated + Duration::from_nanos(1)));
        let _ = runner::watch(plan, plan.seed, observer, &Options { until, ..Options::default() });
    })
}
