//! What got better and worse between two tables, row by row.
//!
//! **A change counts only if it is clear and material.** It is clear if luck can hardly explain it, with any
//! seeds in either table. It is material if a team would act on it.

use super::guarantees;
use crate::experiment::{FEWEST, Ruling};
use crate::fuzz::failure_modes::SavedTable;
use serde::Serialize;
use squall_fuzzer::failure_modes::{Row, RowId, Standing};
use squall_judges::report::RunVerdict;

/// One regression settles the verdict, so only this many rows get the runs to confirm theirs.
const CONFIRMED_ROWS: usize = 4;

/// The changes between two tables.
#[derive(Serialize)]
pub(crate) struct Difference {
    pub(crate) regressed: bool,
    /// The settings that changed, in words.
    pub(super) settings: Vec<String>,
    pub(crate) lost_guarantees: Vec<String>,
    /// The rows of the old table that the new one does not test.
    pub(crate) missing: Vec<RowId>,
    /// The weaknesses of the old layout that the new one does not have.
    pub(crate) resolved: Vec<RowId>,
    /// If the goals differ, it is no change that a row now meets or misses its goal.
    pub(crate) goal_changed: bool,
    pub(crate) changes: Vec<RowChange>,
    /// Whether all runs were made that it needs.
    #[serde(skip)]
    pub(crate) is_complete: bool,
    #[serde(skip)]
    pub(super) has_same_faults: bool,
    #[serde(skip)]
    pub(super) has_same_load: bool,
}

#[derive(Serialize)]
pub(crate) struct RowChange {
    /// None if the old table lacks this row.
    pub(crate) old: Option<Row>,
    pub(crate) new: Row,
    pub(crate) ruling: Ruling,
    pub(crate) regressed: bool,
    /// Whether it looks materially worse, but may be chance.
    pub(crate) in_doubt: bool,
    /// The figures behind the ruling or the doubt, in words.
    pub(crate) reasons: Vec<String>,
}

/// A material change of one figure.
pub(super) struct Shift {
    pub(super) is_worse: bool,
    pub(super) is_clear: bool,
    pub(super) words: String,
}

/// How two tables are compared.
pub(super) struct Rules<'a> {
    pub(super) old: &'a SavedTable,
    pub(super) new: &'a SavedTable,
    pub(super) tolerated: f64,
}

impl Difference {
    /// Compares the runs that two tables have.
    pub(in crate::fuzz::failure_modes) fn new(old: &SavedTable, new: &SavedTable, tolerated: f64) -> Self {
        let rules = Rules { old, new, tolerated };

        // The row of a critical site also goes if somebody only deletes the sites.
        let tests_sites = new.rows.iter().any(|row| row.id.takes_site());
        let is_resolved = |row: &RowId| row.is_about_layout() && (!row.takes_site() || tests_sites);

        // No pair may be left whose modes both pass alone.
        let tested = old.rows.iter().filter(|row| counts(row) && !row.is_of_pairs());
        let untested = tested.filter(|row| !new.row(row.id).is_some_and(counts));
        let (resolved, missing) = untested.map(|row| row.id).partition(is_resolved);

        let mut difference = Self {
            regressed: false,
            settings: new.changes_since(old),
            lost_guarantees: guarantees::lost(old, new),
            missing,
            resolved,
            goal_changed: !rules.have_same_goal(),
            changes: new.rows.iter().map(|row| rules.change(row)).collect(),
            is_complete: true,
            has_same_faults: old.has_faults_of(new),
            has_same_load: old.has_load_of(new),
        };
        difference.sum_up();
        difference
    }

    /// The best verdict that a table with this difference can have.
    pub(crate) fn verdict(&self) -> RunVerdict {
        match self.violation() {
            Some(row) => row.verdict(),
            None if self.regressed => RunVerdict::Expectation,
            None if self.missing.is_empty() && self.is_complete => RunVerdict::Pass,
            None => RunVerdict::Vacuous,
        }
    }

    /// The new row with the gravest verdict, if nothing excuses that.
    pub(crate) fn violation(&self) -> Option<&Row> {
        let rows = self.changes.iter().map(|change| &change.new);
        rows.max_by_key(|row| row.verdict()).filter(|row| row.verdict() > RunVerdict::Expectation)
    }

    /// The number of rows that regressed, and of lost guarantees.
    pub(crate) fn count_regressions(&self) -> usize {
        self.regressions().count() + self.lost_guarantees.len()
    }

    /// The rows that need more runs: a few that are worse, or else all that may be.
    pub(super) fn suspects(&self) -> Vec<RowId> {
        let suspects = self.changes.iter().filter(|change| change.regressed || change.in_doubt);
        let most = if self.regressed { CONFIRMED_ROWS } else { usize::MAX };
        suspects.take(most).map(|change| change.new.id).collect()
    }

    /// Clears the new rows that meet a condition.
    pub(super) fn excuse(&mut self, is_excused: impl Fn(&Row) -> bool) {
        for change in self.changes.iter_mut().filter(|change| is_excused(&change.new)) {
            (change.regressed, change.in_doubt) = (false, false);
        }
        self.sum_up();
    }

    /// Takes over the rows in which a rule newly broke from another comparison of the same clusters.
    pub(super) fn keep_violations_of(&mut self, other: Self) {
        for change in other.changes {
            if change.regressed && change.new.verdict() > RunVerdict::Expectation {
                self.changes.retain(|own| own.new.id != change.new.id);
                self.changes.push(change);
            }
        }
        self.sum_up();
    }

    /// What gets worse without any fault shows in most other rows too, so it comes early.
    fn sum_up(&mut self) {
        self.regressed = self.count_regressions() > 0;
        self.changes.sort_by_key(|RowChange { new, ruling, regressed, .. }| {
            let is_safe = new.verdict() <= RunVerdict::Expectation;
            (!regressed, *ruling != Ruling::Worse, *ruling != Ruling::Better, is_safe, !new.is_calm())
        });
    }

    pub(crate) fn regressions(&self) -> impl Iterator<Item = &RowChange> {
        self.changes.iter().filter(|change| change.regressed)
    }
}

/// Whether a row has a verdict that counts.
fn counts(row: &Row) -> bool {
    !row.only_informs() && row.standing != Standing::Untested
}

impl Rules<'_> {
    fn change(&self, new: &Row) -> RowChange {
        let old = self.old.row(new.id).filter(|_| self.draw_alike(new.id));
        let shifts: Vec<Shift> = match old.filter(|old| counts(old) || !counts(new)) {
            // Which pairs a table has depends on the modes that fail alone, so their figures can't be
            // compared.
            Some(old) if new.is_of_pairs() => self.of_failures(old, new),
            Some(old) => self.of_failures(old, new).into_iter().chain(self.of_figures(old, new)).collect(),
            None => self.of_new_row(new).into_iter().collect(),
        };
        let words = |is_worse: bool, is_clear: bool| -> Vec<String> {
            let chosen =
                shifts.iter().filter(|shift| shift.is_worse == is_worse && shift.is_clear == is_clear);
            chosen.map(|shift| shift.words.clone()).collect()
        };

        let (worse, better, doubts) = (words(true, true), words(false, true), words(true, false));
        let in_doubt = worse.is_empty() && !doubts.is_empty() && !new.only_informs();
        let (ruling, reasons) = match old {
            _ if !worse.is_empty() => (
                Ruling::Worse,
                worse.into_iter().chain(doubts.iter().map(|doubt| format!("perhaps {doubt}"))).collect(),
            ),
            _ if !better.is_empty() && doubts.is_empty() => (Ruling::Better, better),
            Some(old)
                if old.of_all_clients.outages_ns == new.of_all_clients.outages_ns && shifts.is_empty() =>
            {
                (Ruling::Same, doubts)
            }
            Some(old) if has_few_runs(old) || has_few_runs(new) => (Ruling::TooFew, doubts),
            _ => (Ruling::NoneShown, doubts),
        };
        let regressed = ruling == Ruling::Worse && !new.only_informs();
        RowChange { old: old.cloned(), new: new.clone(), ruling, regressed, in_doubt, reasons }
    }

    /// Whether the versions of both tables have the same fault for this row.
    pub(super) fn draw_alike(&self, row: RowId) -> bool {
        row.is_as_in_0_1_12() || self.old.has_fixed_sizes() == self.new.has_fixed_sizes()
    }
}

pub(crate) fn mostly_have_few_runs(rows: &[Row]) -> bool {
    rows.iter().filter(|row| has_few_runs(row)).count() > rows.len() / 2
}

pub(super) const fn has_few_runs(row: &Row) -> bool {
    row.runs.saturating_sub(row.thin_runs) < FEWEST as u64
}
