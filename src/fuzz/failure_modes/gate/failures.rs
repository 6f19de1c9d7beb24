//! Compares how often a row misses each part of its goal.

use super::row_change::{Quantity, Rules, Shift, has_few_runs};
use squall_experiment::Samples;
use squall_failure_modes::{Demand, Revision, Row};
use squall_judges::RunVerdict;

/// The share of failed runs has to double, or to rise by this much.
const MATERIAL_RISE: f64 = 0.15;

/// The probability that luck makes a row fail clearly more often. A table has only a few that fail by luck.
const ERROR: f64 = 0.002;

/// The same for a row with few runs that did not fail before. Four failures in four runs are just enough.
const ERROR_WITH_FEW_RUNS: f64 = 0.015;

/// Rows that miss a demand in less than this share of both sides' runs are also tested together.
const RARE: f64 = 0.1;
const ERROR_OF_ALL_ROWS: f64 = 0.000_5;

impl Rules<'_> {
    pub(super) fn of_new_row(&self, new: &Row) -> Option<Shift> {
        // An older revision did not test every mode, so a row that it lacks may always have been weak.
        let may_be_old = self.old.revision == Revision::FIRST && self.new.revision > Revision::FIRST
            || !self.draw_alike(new.id)
            || !new.id.has_same_needs_in(self.old.revision)
            || new.is_as_written()
                && self.old.clusters_with(self.new).is_none_or(|[old, new]| old.runs_like(new));
        let counts = new.failures.count_without_old_row(|demand| !may_be_old && self.both_demand(demand));
        let quantity = if new.verdict() == RunVerdict::Expectation {
            Quantity::NewWeakness
        } else {
            Quantity::Violation
        };
        counts.then_some(Shift { quantity, is_worse: true, is_clear: true })
    }

    pub(super) fn of_failures(&self, old: &Row, new: &Row) -> Vec<Shift> {
        // One run is enough to show that a rule can break.
        if new.verdict() > old.verdict().max(RunVerdict::Expectation) {
            return vec![Shift { quantity: Quantity::Violation, is_worse: true, is_clear: true }];
        }

        // The same holds for the one run of `squall run`, unless the old file failed with many seeds too.
        if new.fails_own_seed && !old.fails_own_seed && (old.failed as f64) < RARE * old.runs as f64 {
            return vec![Shift { quantity: Quantity::OwnSeed, is_worse: true, is_clear: true }];
        }

        let has_same_goal = self.have_same_goal();
        let of_all = of_count(None, (old, old.failed), (new, new.failed)).filter(|_| has_same_goal);
        let mut shifts = Vec::from_iter(of_all);
        if shifts.iter().any(|shift| shift.is_worse && shift.is_clear) {
            return shifts;
        }

        // A row that always misses one demand can't fail more often, but it can begin to miss another.
        for missed in new.failures.missed.iter().filter(|missed| self.both_demand(&missed.demand)) {
            let before = runs_missing(old, &missed.demand);
            let is_clear_overall = missed.runs > before && self.rises_in_all_rows(&missed.demand);
            if is_clear_overall || !has_same_goal || (before, missed.runs) != (old.failed, new.failed) {
                let shift = of_count(Some(&missed.demand), (old, before), (new, missed.runs))
                    .filter(|shift| shift.is_worse);
                shifts.extend(
                    shift.map(|shift| Shift { is_clear: shift.is_clear || is_clear_overall, ..shift }),
                );
            }
        }
        shifts
    }

    pub(super) fn have_same_goal(&self) -> bool {
        self.old.has_goal_of(self.new) && self.old.judges_shares_like(self.new)
    }

    /// Whether a demand of the new table means the same in the old one.
    fn both_demand(&self, demand: &Demand) -> bool {
        self.old.demands(demand, self.new)
            && (self.old.judges_shares_like(self.new) || !demand.may_be_of_share())
    }

    /// Whether a rare failure has clearly become twice as frequent. No single row may have enough runs for
    /// that.
    fn rises_in_all_rows(&self, demand: &Demand) -> bool {
        let [mut before, mut after] = [(0, 0); 2];
        for new in self.new.rows.iter().filter(|row| !row.only_informs() && self.draw_alike(row.id)) {
            let Some(old) = self.old.row(new.id) else { continue };
            let [missed_before, missed_after] = [old, new].map(|row| runs_missing(row, demand));
            if ((missed_before + missed_after) as f64) < RARE * (old.runs + new.runs) as f64 {
                before = (before.0 + missed_before, before.1 + old.runs);
                after = (after.0 + missed_after, after.1 + new.runs);
            }
        }

        let share = |(missed, runs): (u64, u64)| missed as f64 / runs as f64;
        share(after) > 2.0 * share(before) && Samples::share_rose(before, after, ERROR_OF_ALL_ROWS)
    }
}

fn runs_missing(row: &Row, demand: &Demand) -> u64 {
    row.failures.missed.iter().find(|missed| missed.demand.includes(demand)).map_or(0, |missed| missed.runs)
}

/// The change in how many of a row's runs miss a demand, or fail in any way.
fn of_count(demand: Option<&Demand>, old: (&Row, u64), new: (&Row, u64)) -> Option<Shift> {
    let share = |(row, failed): (&Row, u64)| failed as f64 / row.runs as f64;
    let is_worse = share(new) > share(old);
    let (good, bad) = if is_worse { (old, new) } else { (new, old) };
    let is_material = share(bad) > (2.0 * share(good)).min(share(good) + MATERIAL_RISE);

    let has_turned = (has_few_runs(old.0) || has_few_runs(new.0)) && good.1 == 0 && share(bad) > 0.5;
    let error = if has_turned { ERROR_WITH_FEW_RUNS } else { ERROR };

    let quantity = Quantity::FailedRuns { demand: demand.cloned(), before: old.1, after: new.1 };
    let [good, bad] = [good, bad].map(|(row, failed)| (failed, row.runs));
    is_material.then(|| Shift { quantity, is_worse, is_clear: Samples::share_rose(good, bad, error) })
}
