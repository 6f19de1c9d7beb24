//! Lends a table the threads and the time limit of a [`Runner`].

use squall_experiment::Runner;
use squall_failure_modes::{ClusterUnderTest, NumberedRun, Table, Workers};
use squall_system::files::was_interrupted;
use squall_system::progress::Progress;

/// The workers of the tables that the gate and the plan make for themselves.
pub(super) struct RunnerWorkers(Runner);

impl RunnerWorkers {
    pub(super) fn new(under_test: &ClusterUnderTest, runner: &Runner) -> Self {
        Self(runner.for_runs_like(&under_test.plan))
    }
}

impl Workers for RunnerWorkers {
    fn work(&mut self, count: u64, run: &NumberedRun<'_>, table: &mut Table) -> Option<()> {
        self.0.each(count, Progress::of_runs, run, |_, run| table.add(run))
    }
}

/// Adds the runs of the file as it is written to the merged runs of `count` seeds from the `first` on.
pub(crate) fn run_as_written(
    table: &mut Table,
    under_test: &ClusterUnderTest,
    first: u64,
    count: u64,
    runner: &Runner,
) {
    table.run_as_written(under_test, first, count, &mut RunnerWorkers::new(under_test, runner));
}

/// Finds out whether the runs that did not recover in time do so later, as far as the time lasts.
pub(crate) fn follow_up(table: &mut Table, under_test: &ClusterUnderTest, runner: &Runner) {
    runner.unless_given_up(|| table.follow_up(under_test, &was_interrupted));
}
