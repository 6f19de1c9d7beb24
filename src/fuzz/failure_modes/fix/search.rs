//! Adds one change after the other, for as long as rows fail or are degraded, and something helps them.
//!
//! After each change the table begins again. It grows only until a row fails, so just the last one is whole.

use super::Task;
use super::change::{Candidate, FileChange, Untried, candidates};
use super::choice::{Choice, failures, is_unsafe, most_urgent};
use super::gain::{fails_rarely, is_needed};
use super::layout::{Rebuilt, rebuilt};
use super::reversals::{with_log_check, without_planted_bug};
use super::room::{defences, roomiest, wider_timeouts};
use super::runs::Runs;
use super::screening::{ProvedChange, is_too_rare_to_screen};
use super::stable_limit::StableLimit;
use super::step::StepRuns;
use super::tested::TestedVariant;
use super::undo::{edits_to_undo, undone};
use squall_core::plan::Implementation;
use squall_core::time::Duration;
use squall_explain::remedy::propose::measures::Kind;
use squall_explain::remedy::propose::options_and_timers::single_changes;
use squall_explain::remedy::{FRESH_SEEDS, Remedy, Setting};
use squall_failure_modes::{ClusterUnderTest, Row, RowId};
use squall_judges::RunVerdict;

const MOST_STEPS: usize = 8;

/// The timers stay within this factor of the user's. Ever shorter ones would meet any goal, in a simulation.
const REACH_OF_TIMERS: u64 = 5;

/// A plan while it is being made.
pub(super) struct Draft {
    /// The cluster without its regressions and its planted bug, and with a sound layout.
    start: Rebuilt,
    changes: Vec<Proved>,
    /// The cluster with all changes.
    pub(super) cluster: TestedVariant,
    pub(super) untried: Vec<Untried>,
}

/// A change, with the tests and the number of runs that have shown its gain for some cluster.
struct Proved {
    change: FileChange,
    under_test: ClusterUnderTest,
    tests: Vec<u64>,
    runs: u64,
}

impl Draft {
    fn new(task: Task<'_>, runs: &Runs<'_>) -> Self {
        let mut start = undone(task, runs.runner)
            .unwrap_or_else(|| Rebuilt { under_test: task.under_test.clone(), remedies: Vec::new() });
        for repair in [without_planted_bug, with_log_check] {
            if let Some(Candidate { change, under_test }) =
                repair(&start.under_test).filter(|_| task.fails_with_broken_raft())
            {
                start.under_test = under_test;
                start.remedies.push(change.remedy);
            }
        }
        let mut untried = Vec::new();
        if let Some(layout) = rebuilt(&start.under_test, task.excuses, &mut untried) {
            start.under_test = layout.under_test;
            start.remedies.extend(layout.remedies);
        }

        let cluster = if start.remedies.is_empty() {
            task.original()
        } else {
            TestedVariant::new(start.under_test.clone())
        };
        Self { start, changes: Vec::new(), cluster, untried }
    }

    /// It is empty if no change helps.
    pub(super) fn search(task: Task<'_>, runs: &Runs<'_>) -> Self {
        let mut draft = Self::new(task, runs);

        // The rows for which nothing was found. A failing one gets another try after each step.
        let (mut hopeless, mut left_degraded) = (Vec::new(), Vec::new());
        let (mut refused, mut steps) = (Vec::new(), 0);
        while steps < MOST_STEPS && runs.runner.budget.left() > 0 && !runs.runner.is_stopped() {
            let rows = draft.cluster.rows(task);
            let is_open = |row: &&Row| {
                is_curable(row, &draft.cluster.under_test)
                    && !row.id.is_about_layout()
                    && !hopeless.contains(&row.id)
            };
            let open = Vec::from_iter(rows.iter().filter(is_open));
            if !draft.is_empty() && draft.cluster.clarify(&open, task, runs.runner) == Some(true) {
                continue;
            }

            let (failing, are_leftovers) = most_urgent(open, failures(task.rows) - failures(&rows));
            let is_too_rare = |row: &&&Row| is_too_rare_to_screen(row, &draft.cluster.under_test, runs);
            if are_leftovers && let Some(rare) = failing.iter().find(is_too_rare) {
                hopeless.push(rare.id);
                continue;
            }

            let degraded = Vec::from_iter(
                rows.iter().filter(|row| task.minds_degraded(row) && !left_degraded.contains(&row.id)),
            );

            if failing.is_empty() && degraded.is_empty() {
                if draft.is_empty() || draft.cluster.extend(task, runs.runner) != Some(true) {
                    break;
                }
                continue;
            }

            let mut candidates =
                candidates(&failing, &edits_to_undo(task), &draft.cluster.under_test, &mut draft.untried);
            candidates.retain(|candidate| draft.is_consistent_with(candidate));
            let is_for_safety = failing.iter().copied().any(is_unsafe);
            let choice = Choice {
                is_for_safety,
                offers: &Vec::from_iter(candidates.iter().map(|candidate| candidate.change.offer())),
                are_leftovers,
                fails_often: !failing.iter().copied().all(fails_rarely),
                has_baseline: task.baseline.is_some(),
                refused: &mut refused,
            };
            left_degraded.extend(degraded.iter().map(|row| row.id));

            let step_runs = if is_for_safety { runs.for_safety() } else { runs.with(runs.runner) };
            let mut results =
                StepRuns::new(task, &step_runs, &draft.cluster, &candidates, [&failing, &degraded]);
            if let Some((step, cluster)) =
                choice.safest(&mut results).and_then(|chosen| results.into_step(chosen))
            {
                draft.take(step, cluster, runs);
                steps += 1;
                hopeless.clear();
            } else {
                hopeless.extend(failing.iter().map(|row| row.id));
            }
        }
        draft
    }

    /// Tries the changes that may leave more room under the goal, for as long as that is in question.
    /// Failures may be too rare to prove a gain, so only whole tables decide.
    pub(super) fn make_room(&mut self, task: Task<'_>, runs: &Runs<'_>) {
        for candidates in [defences, wider_timeouts] {
            if !self.is_empty() {
                self.cluster.complete(task, runs.runner);
            }
            let rows = self.cluster.rows(task);
            if StableLimit::new(&self.cluster.under_test, &rows).is_none() {
                return;
            }

            let better =
                roomiest(candidates(&self.cluster.under_test, &rows), &self.cluster, task, runs.runner);
            if let Some((cluster, candidate)) = better {
                let tight = Vec::from_iter(rows.iter().filter(|row| row.fails_the_table() || row.near_limit));
                let tests = runs.sample(&self.cluster.under_test, &tight).tests;
                self.add(ProvedChange { candidate, tests, runs: FRESH_SEEDS }, cluster);
            }
        }
    }

    /// All changes as one remedy. Timers may have changed twice, so options and timers are named by their
    /// final values.
    pub(super) fn remedy(&self) -> Remedy {
        let changes = self.changes.iter().map(|proved| &proved.change);
        let others = changes.filter(|change| change.remedy.kind.is_other_setting());
        let with_others = self.with(others.clone()).unwrap_or_else(|| self.start.under_test.clone());

        let planned = &self.cluster.under_test.scenario;
        let of_raft = single_changes(&with_others.scenario, planned);
        let mut remedies = Vec::from_iter(of_raft.iter().chain(others.map(|change| &change.remedy)));
        remedies.sort_by_key(|remedy| remedy.precedence());
        Remedy::of_all(self.start.remedies.iter().chain(remedies), planned.clone())
    }

    /// Whether any of its changes was made for this row.
    pub(super) fn is_for(&self, row: RowId) -> bool {
        let helps = |Proved { under_test, tests, .. }: &Proved| {
            tests.iter().any(|test| under_test.row_of(*test) == row)
        };
        self.changes.iter().any(helps) || row.is_about_layout() && !self.start.remedies.is_empty()
    }

    pub(super) fn undoes_regressions(&self) -> bool {
        self.start.remedies.iter().any(|remedy| remedy.kind == Kind::Undo)
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.changes.is_empty() && self.start.remedies.is_empty()
    }

    /// The cluster of the start with only these changes.
    fn with<'a>(&self, mut changes: impl Iterator<Item = &'a FileChange>) -> Option<ClusterUnderTest> {
        changes.try_fold(self.start.under_test.clone(), |under_test, change| change.applied_to(&under_test))
    }

    /// Whether a candidate keeps the timers within reach, and all other changes as they are.
    fn is_consistent_with(&self, Candidate { under_test, .. }: &Candidate) -> bool {
        let [old, new] = [&self.start.under_test, under_test].map(|one| Setting::of(&one.plan));
        let is_near =
            |old: Duration, new: Duration| old.max(new).nanos() / REACH_OF_TIMERS <= old.min(new).nanos();
        let has_new_timers = Setting::of(&self.cluster.under_test.plan) != old;
        let is_kept = |Proved { change, .. }: &Proved| {
            change.remedy.kind == Kind::Timers
                || change.applied_to(under_test).is_some_and(|again| again.scenario == under_test.scenario)
        };

        let is_second_change = has_new_timers && Setting::of(&self.cluster.under_test.plan) != new;
        (!is_second_change || is_near(old.least, new.least) && is_near(old.heartbeat, new.heartbeat))
            && self.changes.iter().all(is_kept)
    }

    /// Adds the change of a step. Returns the number of its parts.
    fn add(
        &mut self,
        ProvedChange { candidate, tests, runs }: ProvedChange,
        cluster: TestedVariant,
    ) -> usize {
        let before = std::mem::replace(&mut self.cluster, cluster).under_test;
        let parts = candidate.change.parts();
        let count = parts.len();
        self.changes.extend(parts.into_iter().map(|change| Proved {
            change,
            under_test: before.clone(),
            tests: tests.clone(),
            runs,
        }));
        count
    }

    /// Adds the change of a step, and drops those that are then needless.
    fn take(&mut self, step: ProvedChange, cluster: TestedVariant, runs: &Runs<'_>) {
        let proved_alone = usize::from(self.add(step, cluster) == 1);
        for index in (0..self.changes.len() - proved_alone).rev() {
            if self.changes.len() > 1
                && !self.changes[index].change.is_standard_defence()
                && !self.changes[index].change.is_safeguard
                && let Some(simpler) = self.without_needless(index, runs)
            {
                self.changes.remove(index);
                self.cluster = TestedVariant::new(simpler);
            }
        }
    }

    /// The cluster without one of the changes, if it does as well wherever that change or a later one gained.
    fn without_needless(&self, index: usize, runs: &Runs<'_>) -> Option<ClusterUnderTest> {
        let others = self.changes[..index].iter().chain(&self.changes[index + 1..]);
        let simpler = self.with(others.map(|other| &other.change))?;
        if simpler.scenario == self.cluster.under_test.scenario {
            return Some(simpler);
        }

        let mut proofs: Vec<&Proved> = self.changes[index..].iter().collect();
        proofs.dedup_by_key(|proved| proved.tests.clone());
        for proved in proofs {
            let sample = runs.sample_of_tests(&proved.under_test, proved.tests.clone());
            let with = runs.first(proved.runs, &sample, &self.cluster.under_test)?;
            let without = runs.first(proved.runs, &sample, &simpler)?;

            if is_needed(&with, &without) {
                return None;
            }
        }
        Some(simpler)
    }
}

/// Whether a row fails, and other settings are the right answer. They would only hide a bug of the software,
/// and nobody tunes a cluster for its cold start.
pub(super) fn is_curable(row: &Row, under_test: &ClusterUnderTest) -> bool {
    let cluster = &under_test.plan.cluster;
    let is_own = cluster.implementation == Implementation::Squall && cluster.raft.bug.is_none();
    let is_by_settings = row.verdict() == RunVerdict::Expectation
        || row.verdict() == RunVerdict::Safety && is_own
        || row.missing_defence(under_test).is_some();

    // A plan edits no faults. The table itself says to turn fsync on, and `explain` has the remedies for the
    // user's own faults.
    row.fails_the_table()
        && is_by_settings
        && !row.is_as_written()
        && !row.fails_by_cold_start()
        && !row.lacks_fsync(under_test)
}
