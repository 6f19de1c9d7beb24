//! Repeats the worst run of each row, without and with the plan, and keeps what the page shows of it.

use super::Content;
use super::sketch::sketches;
use crate::fuzz::failure_modes::fix::RemedyPlan;
use maud::Html;
use squall_core::plan::{Expectation, Plan};
use squall_core::time::Time;
use squall_experiment::Runner;
use squall_failure_modes::{ClusterUnderTest, Row, RowId};
use squall_judges::{Judgement, Judges, RunVerdict};
use squall_render::html::Service;
use squall_render::run_page;
use squall_report::Report;
use squall_runner::Run;
use squall_system::files::was_interrupted;
use squall_system::progress::Progress;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Once the pages of runs have this many bytes together, further rows get none. One has up to about 3 MB.
const MOST_BYTES: usize = 20_000_000;

/// The default has no runs, for a table whose runs can't be repeated.
#[derive(Default)]
pub(crate) struct WorstRuns(pub(super) Vec<WorstRun>);

pub(super) struct WorstRun {
    pub(super) row: RowId,
    pub(super) sketches: Html,
    pub(super) before: Service,
    /// The title and the service of a run with the plan.
    pub(super) after: Option<(&'static str, Service)>,
    pub(super) misses_latency: bool,
    /// The page to step through it, and the time at which that should open.
    pub(super) page: Option<String>,
    pub(super) opens_at_ns: Option<u64>,
}

impl WorstRuns {
    /// Makes the runs, as far as the time lasts. `with_pages` records those of weak rows for their pages.
    pub(crate) fn repeat(content: &Content<'_>, runner: &Runner, with_pages: bool) -> Self {
        if was_interrupted() {
            return Self::default();
        }

        let bytes = AtomicUsize::new(0);
        let has_room = || bytes.load(Ordering::Relaxed) < MOST_BYTES;
        let repeat = |index: u64| {
            let row = &content.rows[index as usize];
            WorstRun::repeat(content, row, with_pages && row.is_weak() && has_room())
        };

        let mut runs = Vec::new();
        let bar = |rows| Progress::of_stage("drawing the page", rows);
        runner.for_runs_like(&content.under_test.plan).each(
            content.rows.len() as u64,
            bar,
            repeat,
            |_, mut run| {
                // A thread may have been ahead of the count. Checking again in order keeps the result the
                // same.
                run.page = run.page.filter(|_| has_room());
                bytes.fetch_add(run.page.as_ref().map_or(0, String::len), Ordering::Relaxed);
                runs.push(run);
            },
        );
        Self(runs)
    }

    pub(super) fn of_row(&self, row: &Row) -> Option<&WorstRun> {
        self.0.iter().find(|run| run.row == row.id)
    }
}

impl WorstRun {
    fn repeat(content: &Content<'_>, row: &Row, with_page: bool) -> Self {
        let under_test = content.under_test;
        let about = format!("The worst run with {}.", row.id);
        let before = Plan { about, ..row.beginning_of_worst_run(under_test, under_test) };
        let after = content.planned.and_then(|plan| with_plan(plan, row));

        let (report, page) = if with_page {
            let (report, recorder) = run_page::recorded(&before);
            let page = run_page::of_run(&before, &report, recorder);
            (report, Some(page))
        } else {
            (report_for_pictures(&before), None)
        };

        // The page of a run finds a broken rule by itself.
        let first_fault = report.faults.iter().find_map(|fault| fault.from_ns);
        let opens_at_ns = first_fault.filter(|_| row.verdict() == RunVerdict::Expectation);

        let mut missed = report.expectations.iter().filter(|expected| expected.verdict == Judgement::Failed);
        Self {
            row: row.id,
            sketches: sketches(under_test, &report),
            before: Service::of_run(&report, start_of_figures(row, under_test)),
            after,
            misses_latency: missed
                .any(|expected| matches!(expected.expectation, Expectation::Latency { .. })),
            page,
            opens_at_ns,
        }
    }
}

/// A run of the plan's own table, so that its chart agrees with the plan's figures. That is the row's worst
/// run if the plan was tested with its seed. None if the plan changes nothing.
fn with_plan(plan: &RemedyPlan, row: &Row) -> Option<(&'static str, Service)> {
    let planned = plan.row(row.id).filter(|_| !plan.unchanged.contains(&row.id))?;
    let (title, shown) = if planned.seeds.contains(&row.seeds[0]) {
        ("The same seed with the plan", row)
    } else {
        ("The worst run with the plan", planned)
    };

    let under_test = plan.cluster_of(row.id);
    let report = report_for_pictures(&shown.beginning_of_worst_run(under_test, under_test));
    Some((title, Service::of_run(&report, start_of_figures(planned, under_test))))
}

/// The figures of a row leave out the warm-up, unless that is where it fails.
fn start_of_figures(row: &Row, under_test: &ClusterUnderTest) -> Time {
    if row.fails_by_cold_start() { Time::ZERO } else { under_test.schedule.start }
}

/// A report without causes, and without evidence and lost writes, each of which may cost another run.
fn report_for_pictures(plan: &Plan) -> Report {
    let run = Run::new(plan).without_digest().judge_with(Judges::new(plan).without_causes());
    Report::new(plan, &run.judges, &run.outcome)
}
