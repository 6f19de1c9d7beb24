//! Adds one change after the other, for as long as rows fail and something helps them.
//!
//! After each change the table begins again. It grows only until a row fails, so just the last one is whole.

use super::Task;
use super::change::{Candidate, Change, proposed_for};
use super::layout::{Rebuilt, rebuilt};
use super::runs::Runs;
use super::step::{self, Step, WORTHWHILE};
use crate::experiment::{Budget, ERROR, Runner, Trial};
use crate::failure_modes::Table;
use crate::remedy::propose::measures::Kind;
use crate::remedy::propose::options_and_timers::single_changes;
use crate::remedy::{Remedy, Setting};
use squall_core::plan::Implementation;
use squall_core::time::Duration;
use squall_fuzzer::failure_modes::{Row, RowId, Subject, without_fsync};
use squall_judges::report::RunVerdict;

const MOST_STEPS: usize = 6;

/// The table of a costly cluster is left incomplete once it has taken this many events.
const EVENTS_FOR_TABLE: u64 = 80_000_000;

/// One step looks at this many failing rows, the worst first.
const ROWS_OF_STEP: usize = 6;

/// The timers stay within this factor of the user's. Ever shorter ones would meet any goal, in a simulation.
const REACH_OF_TIMERS: u64 = 5;

/// A change that the goal does not need stays only if it saves clients this share of their loss.
const TOO_GOOD_TO_DROP: f64 = 0.5;

/// A plan while it is being made.
pub(super) struct Draft {
    layout: Rebuilt,
    changes: Vec<Proved>,
    /// The cluster with all changes, and the beginning of its table.
    pub(super) subject: Subject,
    pub(super) table: Table,
}

/// A change, with the tests and the number of runs that have shown its gain for some cluster.
struct Proved {
    change: Change,
    subject: Subject,
    tests: Vec<u64>,
    runs: u64,
}

impl Draft {
    /// `None` if no change helps.
    pub(super) fn search(task: Task<'_>, runs: &Runs<'_>) -> Option<Self> {
        let layout = rebuilt(task.subject, task.excuses)
            .unwrap_or(Rebuilt { subject: task.subject.clone(), remedies: Vec::new() });
        let mut draft =
            Self { subject: layout.subject.clone(), layout, changes: Vec::new(), table: Table::default() };
        let for_tables = runs.runner.within(Budget::unlimited(1));

        let mut hopeless: Vec<RowId> = Vec::new();
        let mut steps = 0;
        while steps < MOST_STEPS && runs.runner.budget.left() > 0 && !runs.runner.is_stopped() {
            let table = if draft.is_empty() { task.table } else { &draft.table };
            let rows = draft.subject.rows(&table.runs, task.excuses);
            let is_open = |row: &&Row| {
                is_curable(row, task.subject) && !row.id.is_about_layout() && !hopeless.contains(&row.id)
            };
            let weak: Vec<&Row> = rows.iter().filter(is_open).take(ROWS_OF_STEP).collect();

            if weak.is_empty() {
                if draft.is_empty() || draft.extend_table(task, &for_tables) != Some(true) {
                    break;
                }
            } else if let Some(step) = draft.best_step(&weak, &rows, runs) {
                draft.take(step, runs);
                steps += 1;

                // A row may need two changes, of which the second does nothing alone.
                hopeless.clear();
            } else {
                hopeless.extend(weak.iter().map(|row| row.id));
            }
        }
        (draft.subject.scenario != task.subject.scenario || !draft.layout.remedies.is_empty())
            .then_some(draft)
    }

    /// All changes as one remedy for the `original`. Timers may have changed twice, so options and timers are
    /// named by their final values.
    pub(super) fn remedy(&self, original: &Subject) -> Remedy {
        let of_raft = single_changes(&original.scenario, &self.subject.scenario);
        let others = self
            .changes
            .iter()
            .map(|proved| &proved.change.remedy)
            .filter(|remedy| remedy.kind == Kind::Setting);
        Remedy::of_all(
            self.layout.remedies.iter().chain(&of_raft).chain(others),
            self.subject.scenario.clone(),
        )
    }

    /// The seeds that its default table needs next, from the user's first seed on.
    pub(super) fn next_seeds(&self, task: Task<'_>) -> Vec<u64> {
        // The user's seeds may lie so near the end of all numbers that a default table has no room.
        let first = task.table.runs.first().map_or(0, |(seed, _)| *seed).min(u64::MAX - u64::from(u32::MAX));
        self.subject.next_seeds(first, &self.table.runs)
    }

    /// Runs those seeds. Returns whether there were any; `None` if the runs were stopped, or have cost too
    /// much.
    pub(super) fn extend_table(&mut self, task: Task<'_>, runner: &Runner) -> Option<bool> {
        if task.trials.is_none() && self.table.cost() > EVENTS_FOR_TABLE {
            return None;
        }

        let seeds = self.next_seeds(task);
        self.table.run(&self.subject, &seeds, "fuzzing with the plan", runner)?;
        Some(!seeds.is_empty())
    }

    const fn is_empty(&self) -> bool {
        self.changes.is_empty() && self.layout.remedies.is_empty()
    }

    fn best_step(&self, weak: &[&Row], all: &[Row], runs: &Runs<'_>) -> Option<Step> {
        let mut candidates = proposed_for(weak, &self.subject);
        candidates.retain(|candidate| self.is_consistent_with(candidate));
        step::best(step::promising(candidates, &self.subject, weak, runs)?, &self.subject, weak, all, runs)
    }

    /// Whether a candidate keeps the timers within reach, and all other changes as they are.
    fn is_consistent_with(&self, Candidate { subject, .. }: &Candidate) -> bool {
        let [old, new] = [&self.layout.subject, subject].map(|one| Setting::of(&one.plan));
        let is_near =
            |old: Duration, new: Duration| old.max(new).nanos() / REACH_OF_TIMERS <= old.min(new).nanos();
        let has_new_timers = Setting::of(&self.subject.plan) != old;
        let is_kept = |Proved { change, .. }: &Proved| {
            change.remedy.kind == Kind::Timers
                || change.applied_to(subject).is_some_and(|again| again.text == subject.text)
        };

        let is_second_change = has_new_timers && Setting::of(&self.subject.plan) != new;
        (!is_second_change || is_near(old.least, new.least) && is_near(old.heartbeat, new.heartbeat))
            && self.changes.iter().all(is_kept)
    }

    /// Adds the change of a step, and drops those that are then needless.
    fn take(&mut self, Step { candidate, tests, runs: count }: Step, runs: &Runs<'_>) {
        let before = std::mem::replace(&mut self.subject, candidate.subject);
        self.table = Table::default();

        let parts = candidate.change.parts();
        let proved_alone = usize::from(parts.len() == 1);
        self.changes.extend(parts.into_iter().map(|change| Proved {
            change,
            subject: before.clone(),
            tests: tests.clone(),
            runs: count,
        }));

        for index in (0..self.changes.len() - proved_alone).rev() {
            if self.changes.len() > 1
                && let Some(simpler) = self.without_needless(index, runs)
            {
                self.changes.remove(index);
                self.subject = simpler;
            }
        }
    }

    /// The cluster without one of the changes, if it does as well wherever that change or a later one gained.
    fn without_needless(&self, index: usize, runs: &Runs<'_>) -> Option<Subject> {
        let mut others = self.changes[..index].iter().chain(&self.changes[index + 1..]);
        let simpler = others
            .try_fold(self.layout.subject.clone(), |subject, other| other.change.applied_to(&subject))?;
        if simpler.scenario == self.subject.scenario {
            return Some(simpler);
        }

        let mut proofs: Vec<&Proved> = self.changes[index..].iter().collect();
        proofs.dedup_by_key(|proved| proved.tests.clone());
        for proved in proofs {
            let sample = runs.sample_of_tests(&proved.subject, proved.tests.clone());
            let with = runs.first(proved.runs, &sample, &self.subject)?;
            let without = runs.first(proved.runs, &sample, &simpler)?;

            let (is_needed_to_pass, share) = match with.always_pass() {
                true => (!without.always_pass(), TOO_GOOD_TO_DROP),
                false => (with.fail_less(&without, ERROR), WORTHWHILE),
            };
            let loss = with.change_from(&without, Trial::loss);
            let is_far_better =
                loss.fell(0.0, ERROR) && -loss.difference() > without.mean(Trial::loss) * share;
            if is_needed_to_pass || is_far_better {
                return None;
            }
        }
        Some(simpler)
    }
}

/// Whether a row fails, and other settings are the right answer. They would only hide a bug of the software,
/// and nobody tunes a cluster for its cold start.
pub(super) fn is_curable(row: &Row, subject: &Subject) -> bool {
    let cluster = &subject.plan.cluster;
    let is_own = cluster.implementation == Implementation::Squall && cluster.raft.bug.is_none();
    let is_by_settings = row.verdict() == RunVerdict::Expectation
        || row.verdict() == RunVerdict::Safety && is_own
        || subject.missing_defence(row).is_some();

    // A plan edits no faults. The table itself says to turn fsync on.
    let lacks_fsync = || without_fsync(&row.worst_run(subject, subject)).next().is_some();
    row.fails_the_table() && is_by_settings && !row.fails_by_cold_start() && !lacks_fsync()
}
