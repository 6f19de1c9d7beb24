//! The one comparison of two tables, for `--baseline`, `squall diff` and the plan.
//!
//! **Both clusters meet the same faults.** In its own table each has faults that follow its timers, so short
//! timers would seem to gain. The gate therefore makes `runs` of its own, and takes them from a table only
//! where they are the same.
//!
//! **No cluster fails on the runs that raised the suspicion.** Suspected rows get more on both sides, until
//! one regression is confirmed or all doubts are gone.
//!
//! The [`Difference`] rules on each row by its `failures` and its `figures`, and on the whole cluster by its
//! `guarantees`.

mod difference;
mod failures;
mod figures;
mod guarantees;
mod runs;
mod text;

pub(crate) use difference::Difference;
pub(super) use difference::mostly_have_few_runs;
pub(super) use runs::Effort;

use super::SavedTable;
use crate::experiment::Runner;
use runs::{Rounds, Runs};
use squall_fuzzer::failure_modes::{Excuses, Observation, Row, RowId};

/// A table, and those of its runs that are at hand.
#[derive(Clone, Copy)]
pub(super) struct Side<'a> {
    pub(super) table: &'a SavedTable,
    pub(super) runs: &'a [(u64, Observation)],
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
        let Some((old_testbed, new_testbed)) = old.repeatable().zip(new.repeatable()) else {
            return difference;
        };

        let is_fair = old.has_faults_of(new) && old.has_measurements() && new.has_measurements();
        let has_few_runs = mostly_have_few_runs(&old.rows) || mostly_have_few_runs(&new.rows);
        let is_decided = difference.regressed || difference.suspects().is_empty() && !has_few_runs;
        let was_left_out = |row: &Row| {
            row.is_weak() && old.row(row.id).is_none() && !old_testbed.tests_of(row.id).is_empty()
        };
        let has_rows = !old.rows.is_empty() && !new.rows.is_empty() && !new.rows.iter().any(was_left_out);
        let is_unchanged = old_testbed.runs_like(new_testbed) && old.judges_shares_like(new);
        if has_rows && (is_unchanged || is_fair && is_decided) {
            return difference;
        }

        let mut repeated = self.compare(Side { table: old, runs: &[] }, Side { table: new, runs: &[] });

        // Other runs may miss a rule that broke in the saved ones.
        repeated.keep_violations_of(difference);
        repeated
    }

    /// Compares the rows of the `new` table, whose cluster can run, with the `old` one.
    pub(super) fn compare(self, old: Side<'_>, new: Side<'_>) -> Difference {
        self.compare_with(Effort::Full { unchanged: &[] }, old, new)
    }

    pub(super) fn compare_with(self, effort: Effort<'_>, old: Side<'_>, new: Side<'_>) -> Difference {
        let testbed = new.table.testbed.as_ref().expect("the new cluster can run");

        // An unchanged cluster needs no further runs.
        if new.table.has_all_rows() && old.table.repeatable().is_some_and(|old| old.runs_like(testbed)) {
            return Difference::new(new.table, new.table, self.tolerated);
        }

        let (mut old_runs, mut new_runs) = Runs::of_both(old, new, testbed);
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

            let is_settled = !difference.lost_guarantees.is_empty()
                || difference.violation().is_some()
                || difference.regressions().any(|change| suspects.contains(&change.new.id));
            suspects = difference.suspects();
            if !is_complete || is_settled || !rounds.double(&suspects) {
                // No row is missing that the old table lacked too, or that only had no time.
                difference.missing.retain(|row| old.table.rows.is_empty() || old.table.row(*row).is_some());
                difference.missing.retain(|row| is_complete || new.table.row(*row).is_none());
                return difference;
            }
        }
    }

    fn difference(self, old: &SavedTable, new: &Runs<'_>) -> Difference {
        let excuses = Excuses::accepting(self.accepted).and_weaknesses_of(&old.rows);
        let mut difference = Difference::new(old, &new.table(&excuses), self.tolerated);
        difference.excuse(|row| excuses.allow_regression(old.row(row.id), row));
        difference
    }
}
