//! Compares how often a row misses each part of its goal.

use super::difference::{Shift, Terms, has_few_runs};
use crate::experiment::Samples;
use crate::failure_modes::text::failures;
use squall_fuzzer::failure_modes::Row;
use squall_judges::report::RunVerdict;
use squall_judges::report::format::count;

/// The share of failed runs has to double, or to rise by this much.
const MATERIAL_RISE: f64 = 0.15;

/// The probability that luck makes a row fail clearly more often. A table has only a few that fail by luck.
const ERROR: f64 = 0.002;

/// The same for a row with few runs that did not fail before. Four failures in four runs are just enough.
const ERROR_WITH_FEW_RUNS: f64 = 0.015;

impl Terms<'_> {
    pub(super) fn of_new_row(&self, new: &Row) -> Option<Shift> {
        // An older version did not test every mode, so a row that it lacks may always have been weak.
        let may_be_old = self.old.is_older() && !self.new.is_older() || !self.draw_alike(new.id);
        let is_by_goal = !new.failures.missed.iter().any(|missed| self.old.demands(&missed.demand, self.new));
        let is_excused = new.verdict() == RunVerdict::Expectation && (may_be_old || is_by_goal);
        let words = format!("a new row that fails {}", failures(new));
        (new.is_weak() && !is_excused).then_some(Shift { is_worse: true, is_clear: true, words })
    }

    pub(super) fn of_failures(&self, old: &Row, new: &Row) -> Vec<Shift> {
        // One run is enough to show that a rule can break.
        if new.verdict() > old.verdict().max(RunVerdict::Expectation) {
            return vec![Shift { is_worse: true, is_clear: true, words: new.failure() }];
        }

        let has_same_goal = self.old.has_goal_of(self.new);
        let of_all = of_count("fails", (old, old.failed), (new, new.failed)).filter(|_| has_same_goal);
        let mut shifts = Vec::from_iter(of_all);
        if shifts.iter().any(|shift| shift.is_worse && shift.is_clear) {
            return shifts;
        }

        // A row that always misses one demand can't fail more often, but it can begin to miss another.
        for missed in new.failures.missed.iter().filter(|missed| self.old.demands(&missed.demand, self.new)) {
            let known = old.failures.missed.iter().find(|known| known.demand.includes(&missed.demand));
            let before = known.map_or(0, |known| known.runs);
            if !has_same_goal || (before, missed.runs) != (old.failed, new.failed) {
                let verb = format!("{} in", missed.demand.failure());
                shifts.extend(
                    of_count(&verb, (old, before), (new, missed.runs)).filter(|shift| shift.is_worse),
                );
            }
        }
        shifts
    }
}

/// The change in how many of a row's runs do what the `verb` says.
fn of_count(verb: &str, old: (&Row, u64), new: (&Row, u64)) -> Option<Shift> {
    let share = |(row, failed): (&Row, u64)| failed as f64 / row.runs as f64;
    let is_worse = share(new) > share(old);
    let (good, bad) = if is_worse { (old, new) } else { (new, old) };
    let is_material = share(bad) > (2.0 * share(good)).min(share(good) + MATERIAL_RISE);

    let has_turned = (has_few_runs(old.0) || has_few_runs(new.0)) && good.1 == 0 && share(bad) > 0.5;
    let error = if has_turned { ERROR_WITH_FEW_RUNS } else { ERROR };

    let [good, bad] = [good, bad].map(|(row, failed)| (failed, row.runs));
    let [old, new] = [old, new].map(|(row, failed)| format!("{} of {}", count(failed), count(row.runs)));
    is_material.then(|| Shift {
        is_worse,
        is_clear: Samples::share_rose(good, bad, error),
        words: format!("{verb} {new} instead of {old}"),
    })
}
