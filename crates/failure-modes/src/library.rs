//! `squall fuzz SCENARIO` for programs.

use super::draw::cluster_under_test::ClusterUnderTest;
use super::table::fill::{NumberedRun, Table, Workers};
use super::table::row::Row;
use super::table::standing::Excuses;
use super::table::verdict::{not_tested, verdict_of_table};
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_judges::RunVerdict;
use squall_language::adapters::{self, SharedSoftware};
use squall_language::scenario::{self, Errors};
use squall_runner::in_order;
use std::num::NonZeroUsize;
use std::ops::{ControlFlow, Range};

/// Fuzzes a scenario, like `squall fuzz SCENARIO`. The first page of the crate `squall` has an example.
///
/// Each seed replaces the scenario's faults with a random failure, and checks the safety rules and the
/// scenario's expectations. The failure mode `as-written` runs the scenario itself. Nothing is printed or
/// written.
#[must_use]
pub struct Fuzzer {
    under_test: ClusterUnderTest,
    seeds: Option<Range<u64>>,
    jobs: usize,
}

/// Which failures a scenario survived. It does not depend on the machine or the number of jobs.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FuzzReport {
    /// The worst verdict of any failure mode that does not only inform; vacuous if a failure mode had no
    /// run, or if no run had both a fault and a verdict.
    pub verdict: RunVerdict,
    /// How many voters and which sites may fail, in words.
    pub layout: String,
    /// The failure modes that were tested, the worst first.
    pub failure_modes: Vec<FailureMode>,
    /// The failures that were not tested, each with what a test would need.
    pub not_tested: Vec<(String, String)>,
}

/// The runs with one kind of failure.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FailureMode {
    /// Its name, such as `leader-crash`.
    pub name: String,
    /// Number of runs.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed: u64,
    /// Why the worst run did not pass, if it did not.
    pub reason: Option<String>,
    /// The longest outage in any run.
    pub worst_outage: Duration,
    /// The worst run. Replay it with [`Run`](squall_runner::Run), or save it with
    /// [`scenario::write`].
    pub worst_run: Plan,
    /// The worst run as a scenario, with the sites that a [`Plan`] does not have.
    pub worst_scenario: String,
    /// The longest outage of any group of clients in any run.
    pub worst_group_outage: Duration,
    /// The availability for the worst group while the fault lasts, from 0 to 1.
    pub served_during_fault: f64,
    /// The mean time of service that one such failure costs.
    pub cost: Duration,
    /// Whether it passes, although normal service does not return while the fault lasts.
    pub is_degraded: bool,
    /// Whether it rests on an assumed capacity, and so does not decide the verdict.
    pub only_informs: bool,
    /// If it passes: the share of runs that may still fail, with 95 % confidence.
    pub may_still_fail: Option<f64>,
    /// The size and the length of its fault, in words; none without a fault.
    pub size: Option<String>,
    /// Whether it fails, and nothing excuses that.
    pub fails_the_table: bool,
    /// Whether reads were stale, as the settings allow. That fails only a goal with `Linearizable`.
    pub had_stale_reads: bool,
}

impl Fuzzer {
    /// Reads the text of a scenario. A [`Plan`] would not do, since it does not have the scenario's sites.
    ///
    /// # Errors
    /// If the text is not a valid scenario.
    pub fn new(text: &str) -> Result<Self, Errors> {
        let (plan, _warnings) = scenario::read(text)?;
        Ok(Self::of_plan(&plan, text))
    }

    /// Like [`Fuzzer::new`] with your software, whatever implementation the scenario names. Failure modes
    /// that need a feature which it lacks are [not tested](FuzzReport::not_tested). Each
    /// [worst run](FailureMode::worst_run) replays with your software too.
    ///
    /// # Errors
    /// If the text is not a valid scenario, or asks for a feature that the software lacks.
    ///
    /// # Panics
    /// If [`Software::lacks`](squall_core::replica::Software::lacks) names an unknown feature.
    pub fn over(software: SharedSoftware, text: &str) -> Result<Self, Errors> {
        let (plan, _warnings) = scenario::read_for(text, Some(adapters::hand_in(software)))?;
        Ok(Self::of_plan(&plan, text))
    }

    fn of_plan(plan: &Plan, text: &str) -> Self {
        Self { seeds: None, under_test: ClusterUnderTest::new(plan, text, None), jobs: 0 }
    }

    /// Sets the seeds. By default each failure mode gets as many as its verdict needs.
    pub fn with_seeds(self, seeds: Range<u64>) -> Self {
        Self { seeds: Some(seeds), ..self }
    }

    /// Sets the number of runs at a time. The default, 0, is one per core.
    pub fn with_jobs(self, jobs: usize) -> Self {
        Self { jobs, ..self }
    }

    /// Runs all seeds.
    pub fn run(&self) -> FuzzReport {
        let (under_test, excuses) = (&self.under_test, Excuses::default());
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        let mut threads = Threads(if self.jobs == 0 { cores } else { self.jobs });

        let mut table = Table::default();
        match &self.seeds {
            Some(seeds) => table.run_seeds(under_test, seeds.clone(), &mut threads),
            None => table.fill(under_test, &|table| table.next_runs(under_test, 0), &mut threads),
        };
        table.follow_up(under_test, &|| false);

        let rows = table.rows(under_test, &excuses);
        let not_tested = not_tested(under_test, &rows);
        FuzzReport {
            verdict: verdict_of_table(under_test, &rows, &excuses),
            layout: self.under_test.layout.words(),
            failure_modes: rows.into_iter().map(|row| self.failure_mode(row)).collect(),
            not_tested: not_tested.into_iter().map(|failure| (failure.name, failure.needs)).collect(),
        }
    }

    fn failure_mode(&self, row: Row) -> FailureMode {
        let (worst_run, impact) = (row.worst_run(&self.under_test, &self.under_test), &row.impact);
        FailureMode {
            worst_scenario: scenario::write(&worst_run),
            worst_run,
            worst_group_outage: Duration::from_nanos(impact.worst_outage_ns),
            served_during_fault: impact.served,
            cost: Duration::from_nanos(impact.cost_ns),
            is_degraded: row.is_degraded(),
            only_informs: row.only_informs(),
            fails_the_table: row.fails_the_table(),
            had_stale_reads: row.stale_reads.is_some_and(|reads| reads.seen),
            size: row.size,
            may_still_fail: row.may_still_fail,
            worst_outage: Duration::from_nanos(row.of_all_clients.worst_outage_ns),
            name: row.id.to_string(),
            runs: row.runs,
            failed: row.failed,
            reason: row.reason,
        }
    }
}

/// This many threads, which never stop early.
struct Threads(usize);

impl Workers for Threads {
    fn work(&mut self, count: u64, run: &NumberedRun<'_>, table: &mut Table) -> Option<()> {
        in_order(self.0, count, run, |_, run| {
            table.add(run);
            ControlFlow::Continue(())
        });
        Some(())
    }
}
