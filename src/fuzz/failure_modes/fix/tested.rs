//! A variant of the user's cluster, with as much of its table as has been needed.

use super::Task;
use crate::fuzz::failure_modes::gate::{Effort, Side};
use crate::fuzz::failure_modes::workers::{RunnerWorkers, follow_up};
use crate::fuzz::failure_modes::{Difference, Gate, SavedTable};
use squall_experiment::{Budget, Runner};
use squall_failure_modes::{ClusterUnderTest, Row, RowId, RowStatus, RunRequest, Table};

/// The table of a costly cluster is left incomplete once it has taken this many events, and twice those of
/// the user's own.
const EVENTS_FOR_TABLE: u64 = 80_000_000;

/// A row of the user's table speaks for a variant only if it has this many runs.
const RUNS_OF_KNOWN_ROW: u64 = 12;

/// This many failures show that a row does not fail by rare bad luck.
const TELLING_FAILURES: u64 = 3;

/// A cure has to pass this many rounds. A failure in a tenth of all runs escapes them in 1.5 % of the cases.
const ROUNDS_OF_CURE: u64 = 40;

#[derive(Clone)]
pub(super) struct TestedVariant {
    pub(super) under_test: ClusterUnderTest,
    pub(super) table: Table,
}

impl TestedVariant {
    pub(super) fn new(under_test: ClusterUnderTest) -> Self {
        Self { under_test, table: Table::default() }
    }

    pub(super) fn rows(&self, task: Task<'_>) -> Vec<Row> {
        self.table.rows(&self.under_test, task.excuses)
    }

    /// What its default table needs next, from the user's first seed on.
    pub(super) fn next_runs(&self, task: Task<'_>) -> Vec<RunRequest> {
        next_runs(&self.table, &self.under_test, task)
    }

    /// Makes all runs that its default table needs, unless they are stopped or cost too much.
    pub(super) fn complete(&mut self, task: Task<'_>, runner: &Runner) {
        let Self { under_test, table } = self;
        let next = |table: &Table| {
            if is_too_costly(table, task) { Vec::new() } else { next_runs(table, under_test, task) }
        };
        table.fill(
            under_test,
            &next,
            &mut RunnerWorkers::new(under_test, &runner.within(Budget::unlimited(1))),
        );
    }

    /// Makes its next runs. Returns whether there were any; `None` if they were stopped, or have cost too
    /// much.
    pub(super) fn extend(&mut self, task: Task<'_>, runner: &Runner) -> Option<bool> {
        self.run(&self.next_runs(task), task, runner)
    }

    /// The same for only these failing rows, as long as it is unclear whether any fails often.
    pub(super) fn clarify(&mut self, rows: &[&Row], task: Task<'_>, runner: &Runner) -> Option<bool> {
        let is_clear = rows.iter().any(|row| row.failed >= TELLING_FAILURES);
        let mut requests = self.next_runs(task);
        requests
            .retain(|request| !is_clear && rows.iter().any(|row| row.id == request.row(&self.under_test)));
        self.run(&requests, task, runner)
    }

    fn run(&mut self, batch: &[RunRequest], task: Task<'_>, runner: &Runner) -> Option<bool> {
        if is_too_costly(&self.table, task) {
            return None;
        }

        let mut workers = RunnerWorkers::new(&self.under_test, &runner.within(Budget::unlimited(1)));
        self.table.run(&self.under_test, batch, &mut workers)?;
        Some(!batch.is_empty())
    }

    /// Its cluster with the user's load, faults and goal, where those are harder than its own.
    pub(super) fn cluster_for_cures(&self, task: Task<'_>) -> ClusterUnderTest {
        let mut under_test = self.under_test.with_faults_covering(task.under_test);
        under_test.schedule = task.under_test.schedule_for_variant(self.under_test.schedule);
        under_test
    }

    /// Its rows, after each that seems cured has met the user's load, faults and goal, which may be harder
    /// than its own.
    pub(super) fn rows_with_cures_checked(&self, task: Task<'_>, runner: &Runner) -> Option<Vec<Row>> {
        let rows = self.rows(task);
        let seems_cured = |row: &&Row| !row.is_weak() && task.failing().any(|before| before.id == row.id);
        let cured = Vec::from_iter(rows.iter().filter(seems_cured).map(|row| row.id));

        let mut checked = Self { under_test: self.cluster_for_cures(task), ..self.clone() };
        let has_same_faults = checked.under_test.runs_like(&self.under_test);
        checked.table.runs.retain(|(_, run)| !cured.contains(&run.row) || has_same_faults && !run.is_thin);

        let seeds = (task.first_seed()..).take((ROUNDS_OF_CURE * self.under_test.seeds_per_round()) as usize);
        let lacking = seeds.filter(|seed| {
            cured.contains(&self.under_test.row_of(*seed)) && checked.table.full_run(*seed).is_none()
        });
        let batch = Vec::from_iter(lacking.map(RunRequest::full));
        checked.table.run(
            &checked.under_test,
            &batch,
            &mut RunnerWorkers::new(&checked.under_test, runner),
        )?;
        follow_up(&mut checked.table, &checked.under_test, runner);
        Some(checked.rows(task))
    }

    /// What the gate says of it, with an `old` cluster as the baseline.
    pub(super) fn since(
        &self,
        old: &Self,
        effort: Effort<'_>,
        task: Task<'_>,
        runner: &Runner,
    ) -> Difference {
        let [before, after] = [old, self].map(|one| SavedTable::new(&one.under_test, &one.rows(task)));
        let gate = Gate { tolerated: 0.0, accepted: &[], runner: &runner.within(Budget::unlimited(1)) };
        gate.compare_with(
            effort,
            Side { table: &before, runs: Some(&old.table) },
            Side { table: &after, runs: Some(&self.table) },
        )
    }
}

fn next_runs(table: &Table, under_test: &ClusterUnderTest, task: Task<'_>) -> Vec<RunRequest> {
    let unchanged = unchanged_rows(table, task);
    let mut batch = table.next_runs(under_test, task.first_seed());
    batch.retain(|request| !unchanged.contains(&request.row(under_test)));
    batch
}

fn is_too_costly(table: &Table, task: Task<'_>) -> bool {
    task.trials.is_none() && table.cost() > EVENTS_FOR_TABLE.max(task.table.cost().saturating_mul(2))
}

/// The rows that passed in the user's table, and whose first runs in this `table` have taken the same course
/// as there.
pub(super) fn unchanged_rows(table: &Table, task: Task<'_>) -> Vec<RowId> {
    let is_unchanged = |row: &&Row| {
        let mut own = table.runs.iter().filter(|(_, run)| run.row == row.id).peekable();
        let is_known =
            row.standing == RowStatus::Passes && row.runs >= RUNS_OF_KNOWN_ROW && !row.is_of_pairs();
        is_known
            && own.peek().is_some()
            && own.all(|(seed, run)| task.table.full_run(*seed).is_some_and(|before| before.is_like(run)))
    };
    task.rows.iter().filter(is_unchanged).map(|row| row.id).collect()
}
