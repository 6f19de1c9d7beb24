//! The runs of a comparison: the same rounds of seeds, with the same faults, for both clusters.

use super::Side;
use crate::experiment::Runner;
use crate::fuzz::failure_modes::SavedTable;
use crate::fuzz::failure_modes::workers::RunnerWorkers;
use squall_fuzzer::failure_modes::{Excuses, Observation, Row, RowId, RunRequest, Table, Testbed};
use squall_judges::report::RunVerdict;
use std::collections::{BTreeMap, BTreeSet};

/// Each row gets at least this many rounds. Fewer could not show a clear change of a figure.
const FEWEST_ROUNDS: usize = 12;

/// Most rows begin with no more than this, unless the user has chosen more seeds for all rows.
const USUAL_ROUNDS: usize = 24;

/// A row that decides nothing gets this many, and a glance begins with them.
const FEW_ROUNDS: usize = 4;

/// A row gets no further rounds once it has this many.
const ENOUGH_ROUNDS: usize = 320;
const ENOUGH_FOR_GLANCE: usize = 32;

/// The numbers of the rounds in which each row is compared, in rising order.
pub(super) struct Rounds {
    of_rows: Vec<(RowId, Vec<u64>)>,
    enough: usize,
}

/// How many runs a comparison may make.
#[derive(Clone, Copy)]
pub(in crate::fuzz::failure_modes) enum Effort<'a> {
    /// All that it needs. Only in these rows it is known that both clusters behave alike.
    Full { unchanged: &'a [RowId] },
    /// Enough to show a plain regression.
    Glance,
}

/// The runs of one cluster.
pub(super) struct Runs<'a> {
    testbed: Testbed,
    /// Those of its own table, by seed, if that has the same faults.
    at_hand: BTreeMap<u64, &'a Observation>,
    made: Table,
    /// Whether it has to show all its rows, so that those are noticed which the other side lacks.
    shows_all_rows: bool,
}

impl Rounds {
    /// The first rounds for these rows of a testbed's table, or for all if there are none.
    pub(super) fn new(testbed: &Testbed, rows: &[Row], effort: Effort<'_>) -> Self {
        let of_row =
            |row: &Row| BTreeSet::from_iter(row.seeds.iter().map(|seed| seed / testbed.seeds_per_round()));
        let of_all = rows.iter().filter(|row| !row.is_of_pairs()).map(|row| of_row(row).len()).min();

        let mut all = Vec::new();
        for row in rows {
            let own = of_row(row);
            let is_examined = matches!(effort, Effort::Full { unchanged } if !unchanged.contains(&row.id));
            let count = if row.only_informs() || !is_examined {
                FEW_ROUNDS
            } else if own.is_empty() {
                USUAL_ROUNDS
            } else if (1..row.runs / 4).contains(&row.failed) || row.verdict() > RunVerdict::Expectation {
                // The first rounds may lack a rare failure.
                own.len().max(FEWEST_ROUNDS)
            } else {
                own.len().clamp(FEWEST_ROUNDS, USUAL_ROUNDS.max(of_all.unwrap_or(0)))
            };

            let mut rounds = Vec::from_iter(own.into_iter().take(count));
            extend(&mut rounds, count);
            all.push((row.id, rounds));
        }
        if rows.is_empty() {
            all.extend(RowId::all().map(|row| (row, Vec::from_iter(0..USUAL_ROUNDS as u64))));
        }
        Self {
            of_rows: all,
            enough: if matches!(effort, Effort::Glance) { ENOUGH_FOR_GLANCE } else { ENOUGH_ROUNDS },
        }
    }

    /// Doubles the rounds of these rows. Returns whether any got more.
    pub(super) fn double(&mut self, rows: &[RowId]) -> bool {
        let mut has_grown = false;
        for (row, rounds) in &mut self.of_rows {
            if rows.contains(row) && rounds.len() < self.enough {
                extend(rounds, 2 * rounds.len());
                has_grown = true;
            }
        }
        has_grown
    }

    fn of(&self, row: RowId) -> Option<&[u64]> {
        self.of_rows.iter().find(|(id, _)| *id == row).map(|(_, rounds)| &rounds[..])
    }
}

/// Adds the next rounds until there are `count`.
fn extend(rounds: &mut Vec<u64>, count: usize) {
    let next = rounds.last().map_or(0, |last| last + 1);
    rounds.extend((next..).take(count.saturating_sub(rounds.len())));
}

impl<'a> Runs<'a> {
    /// The runs of the old cluster, if it can run again, and of the new one, which is this `testbed`.
    pub(super) fn of_both(old: Side<'a>, new: Side<'a>, testbed: &Testbed) -> (Option<Self>, Self) {
        if let Some(before) = old.table.repeatable() {
            let old = Self { shows_all_rows: true, ..Self::new(old, before.with_faults_covering(testbed)) };
            return (Some(old), Self::new(new, testbed.with_faults_covering(before)));
        }

        // Only the saved runs are left of the old software, so their faults are the shared ones.
        let mut testbed = testbed.clone();
        if let Some(before) = &old.table.testbed {
            testbed.schedule = before.schedule;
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
    pub(super) fn complete(&mut self, rounds: &Rounds, runner: &Runner) -> Option<()> {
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

    pub(super) fn table(&self, excuses: &Excuses) -> SavedTable {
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
