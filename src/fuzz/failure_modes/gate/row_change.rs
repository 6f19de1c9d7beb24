//! Rules whether one row got better or worse.
//!
//! **A change counts only if it is clear and material.** It is clear if luck can hardly explain it, with any
//! seeds in either table. It is material if a team would act on it.

use crate::fuzz::failure_modes::SavedTable;
use squall_experiment::{FEWEST, Ruling};
use squall_failure_modes::{Demand, Figure, Row, RowId, RowStatus};

/// The two tables that are compared. Its methods are the rules.
pub(super) struct Rules<'a> {
    pub(super) old: &'a SavedTable,
    pub(super) new: &'a SavedTable,
    /// The share by which a figure may get worse, if that is more than usual.
    pub(super) tolerated: f64,
}

/// What became of one row.
pub(crate) struct RowChange {
    /// None if the old table lacks this row.
    pub(crate) old: Option<Row>,
    pub(crate) new: Row,
    pub(crate) ruling: Ruling,
    pub(crate) regressed: bool,
    /// Whether it looks materially worse, but may be chance.
    pub(crate) in_doubt: bool,
    /// The shifts behind the ruling or the doubt, the clear ones first.
    pub(super) shifts: Vec<Shift>,
}

/// A material change of one quantity in a row.
pub(super) struct Shift {
    pub(super) quantity: Quantity,
    pub(super) is_worse: bool,
    pub(super) is_clear: bool,
}

/// What has shifted.
pub(super) enum Quantity {
    /// The row has a verdict that is graver than a missed demand, such as a safety violation.
    Violation,
    /// The row is new, and misses a demand.
    NewWeakness,
    /// The file as it is written fails with its own seed, as it did not before.
    OwnSeed,
    /// The number of runs that miss a demand, or that fail in any way.
    FailedRuns { demand: Option<Demand>, before: u64, after: u64 },
    /// The mean of a figure, for a group of clients or for all.
    Mean { figure: Figure, clients: Option<String>, before: f64, after: f64 },
}

impl Rules<'_> {
    pub(super) fn change(&self, new: &Row) -> RowChange {
        let old = self.old.row(new.id).filter(|_| self.draw_alike(new.id));
        let mut shifts: Vec<Shift> = match old
            .filter(|old| counts(old) || !counts(new) || old.only_informs() && new.failures.is_assumed)
        {
            // Which pairs a table has depends on the modes that fail alone, so their figures can't be
            // compared.
            Some(old) if new.is_of_pairs() => self.of_failures(old, new),
            Some(old) if new.is_as_written() && !new.is_weak() && !self.have_same_script() => {
                self.of_failures(old, new)
            }
            Some(old) => self.of_failures(old, new).into_iter().chain(self.of_figures(old, new)).collect(),
            None => self.of_new_row(new).into_iter().collect(),
        };

        let may_be_worse = shifts.iter().any(|shift| shift.is_worse);
        let is_clearly = |worse: bool| shifts.iter().any(|shift| shift.is_clear && shift.is_worse == worse);
        let ruling = match old {
            _ if is_clearly(true) => Ruling::Worse,
            _ if is_clearly(false) && !may_be_worse => Ruling::Better,
            Some(old)
                if shifts.is_empty() && old.of_all_clients.outages_ns == new.of_all_clients.outages_ns =>
            {
                Ruling::Same
            }
            Some(old) if has_few_runs(old) || has_few_runs(new) => Ruling::TooFew,
            _ => Ruling::NoneShown,
        };

        shifts.retain(|shift| if ruling == Ruling::Better { shift.is_clear } else { shift.is_worse });
        shifts.sort_by_key(|shift| !shift.is_clear);
        RowChange {
            old: old.cloned(),
            new: new.clone(),
            ruling,
            regressed: ruling == Ruling::Worse && !new.only_informs(),
            in_doubt: ruling != Ruling::Worse && may_be_worse && !new.only_informs(),
            shifts,
        }
    }

    /// Whether both files have the same faults of their own. Harder ones are no regression for as long as the
    /// file passes.
    fn have_same_script(&self) -> bool {
        self.old.clusters_with(self.new).is_some_and(|[old, new]| old.has_script_of(new))
    }

    /// Whether the revisions of both tables have the same fault for this row.
    pub(super) fn draw_alike(&self, row: RowId) -> bool {
        row.has_same_fault_in(self.old.revision, self.new.revision)
    }
}

/// Whether a row has a verdict that counts.
pub(super) fn counts(row: &Row) -> bool {
    !row.only_informs() && row.standing != RowStatus::Untested
}

pub(crate) fn mostly_have_few_runs(rows: &[Row]) -> bool {
    rows.iter().filter(|row| has_few_runs(row)).count() > rows.len() / 2
}

pub(super) const fn has_few_runs(row: &Row) -> bool {
    row.runs.saturating_sub(row.thin_runs) < FEWEST as u64
}
