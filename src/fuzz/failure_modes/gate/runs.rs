//! The runs of a comparison: the same rounds of seeds, with the same faults, for both clusters.

use super::counterparts::in_terms_of;
use super::difference::Difference;
use super::rounds::{Effort, Rounds};
use crate::experiment::Runner;
use crate::fuzz::failure_modes::SavedTable;
use crate::fuzz::failure_modes::version::Version;
use crate::fuzz::failure_modes::workers::RunnerWorkers;

use squall_fuzzer::failure_modes::{Excuses, Observation, RowId, RunRequest, Table, Testbed};
use std::collections::{BTreeMap, BTreeSet};

/// A table, and those of its runs that are at hand.
#[derive(Clone, Copy)]
pub(in crate::fuzz::failure_modes) struct Side<'a> {
    pub(in crate::fuzz::failure_modes) table: &'a SavedTable,
    pub(in crate::fuzz::failure_modes) runs: &'a [(u64, Observation)],
}

/// How tables are compared.
#[derive(Clone, Copy)]
pub(crate) struct Gate<'a> {
    /// The share by which a figure may get worse, if that is more than usual.
    pub(crate) tolerated: f64,
    /// These rows may become weak. One that was weak before must still not get worse.
    pub(crate) accepted: &'a [RowId],
    pub(crate) runner: &'a Runner,
}

impl Gate<'_> {
    /// Compares two saved tables. Their clusters run again only if the saved runs can't tell what a change of
    /// settings did.
    pub(crate) fn compare_saved(self, old: &SavedTable, new: &SavedTable) -> Difference {
        let difference = Difference::new(old, new, self.tolerated);
        if !difference.needs_new_runs(old, new) {
            return difference;
        }

        let mut repeated = self.compare(Side { table: old, runs: &[] }, Side { table: new, runs: &[] });

        // Other runs may miss a rule that broke in the saved ones.
        repeated.keep_violations_of(difference);
        repeated
    }

    /// Compares the rows of the `new` table, whose cluster can run, with the `old` one.
    pub(in crate::fuzz::failure_modes) fn compare(self, old: Side<'_>, new: Side<'_>) -> Difference {
        self.compare_with(Effort::Full { unchanged: &[] }, old, new)
    }

    pub(in crate::fuzz::failure_modes) fn compare_with(
        self,
        effort: Effort<'_>,
        old: Side<'_>,
        new: Side<'_>,
    ) -> Difference {
        let testbed = new.table.testbed.as_ref().expect("the new cluster can run");

        // An unchanged cluster needs no further runs.
        let before = old.table.repeatable().map(|before| with_lighter_load(before, testbed));
        if new.table.has_all_rows() && before.as_ref().is_some_and(|before| before.runs_like(testbed)) {
            return Difference {
                settings: new.table.changes_since(old.table),
                ..Difference::new(new.table, new.table, self.tolerated)
            };
        }

        let (mut old_runs, mut new_runs) = Runs::of_both(old, new, before.as_ref(), testbed);
        let mut rounds = Rounds::new(testbed, &new.table.rows, effort);
        let runner = self.runner.searching("comparing the clusters");
        let mut suspects = Vec::new();
        loop {
            let is_complete = old_runs
                .iter_mut()
                .chain([&mut new_runs])
                .all(|runs| runs.complete(&rounds, &runner).is_some());
            let repeated = old_runs.as_ref().map(|runs| runs.table(&Excuses::default()));
            let mut difference = self.difference(repeated.as_ref().unwrap_or(old.table), &new_runs);
            difference.is_complete = is_complete;

            let is_settled = difference.is_settled(&suspects);
            suspects = difference.suspects();
            if !is_complete || is_settled || !rounds.double(&suspects) {
                difference.limit_missing_to(old.table, new.table);
                return difference;
            }
        }
    }

    fn difference(self, old: &SavedTable, new: &Runs<'_>) -> Difference {
        let known = in_terms_of(old, &SavedTable::new(&new.testbed, &[]));
        let excuses = Excuses::accepting(self.accepted).and_weaknesses_of(&known.rows);
        let mut difference = Difference::new(old, &new.table(&excuses), self.tolerated);
        difference.excuse(|row| excuses.allow_regression(old.row(row.id), row));
        difference
    }
}

/// The runs of one cluster.
struct Runs<'a> {
    testbed: Testbed,
    /// Those of its own table, by seed, if that has the same faults.
    at_hand: BTreeMap<u64, &'a Observation>,
    made: Table,
    /// Whether it has to show all its rows, so that those are noticed which the other side lacks.
    shows_all_rows: bool,
}

impl<'a> Runs<'a> {
    /// The runs of the old cluster if it can run again as `before`, and of the new one as `testbed`.
    fn of_both(
        old: Side<'a>,
        new: Side<'a>,
        before: Option<&Testbed>,
        testbed: &Testbed,
    ) -> (Option<Self>, Self) {
        if let Some(before) = before {
            let old = Self { shows_all_rows: true, ..Self::new(old, before.with_faults_covering(testbed)) };
            return (Some(old), Self::new(new, testbed.with_faults_covering(before)));
        }

        // Only the saved runs are left of the old software, so their faults and their load are the shared
        // ones.
        let mut testbed = testbed.clone();
        if let Some(before) = &old.table.testbed {
            if testbed.has_lighter_load_than(before) {
                testbed = testbed.with_load_of(before);
            }
            testbed.schedule = before.schedule;
            testbed.is_shuffled &= old.table.version == Version::Current;
        }
        (None, Self::new(new, testbed))
    }

    fn new(side: Side<'a>, testbed: Testbed) -> Self {
        let has_own_faults = side.table.testbed.as_ref().is_some_and(|own| own.runs_like(&testbed));
        let at_hand = side
            .runs
            .iter()
            .filter(|(_, run)| has_own_faults && !run.is_thin)
            .map(|(seed, run)| (*seed, run))
            .collect();
        Self { testbed, at_hand, made: Table::default(), shows_all_rows: false }
    }

    /// Adds the runs of these rounds that it lacks. `None` if they were stopped.
    fn complete(&mut self, rounds: &Rounds, runner: &Runner) -> Option<()> {
        let made = BTreeSet::from_iter(self.made.runs.iter().map(|(seed, _)| *seed));
        let mut lacking = Vec::new();
        for seed in self.seeds_of(rounds).difference(&made) {
            match self.at_hand.get(seed) {
                Some(run) => self.made.runs.push((*seed, Observation::clone(run))),
                None => lacking.push(RunRequest::full(*seed)),
            }
        }

        if !lacking.is_empty() {
            self.made.run(&self.testbed, &lacking, &mut RunnerWorkers::new(&self.testbed, runner))?;
        }
        Some(())
    }

    fn table(&self, excuses: &Excuses) -> SavedTable {
        SavedTable::new(&self.testbed, &self.made.rows(&self.testbed, excuses))
    }

    fn seeds_of(&self, rounds: &Rounds) -> BTreeSet<u64> {
        let per_round = self.testbed.seeds_per_round();
        let otherwise: &[u64] = if self.shows_all_rows { &[0] } else { &[] };

        let mut seeds = BTreeSet::new();
        for row in RowId::all() {
            let tests = self.testbed.tests_of(row);
            for round in rounds.of(row).unwrap_or(otherwise) {
                let first = round % (u64::MAX / per_round) * per_round;
                seeds.extend(tests.iter().map(|test| first + test));
            }
        }
        seeds
    }
}

/// The `old` cluster, with the load of the `new` one if that is lighter.
pub(super) fn with_lighter_load(old: &Testbed, new: &Testbed) -> Testbed {
    if new.has_lighter_load_than(old) { old.with_load_of(new) } else { old.clone() }
}
