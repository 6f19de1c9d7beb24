//! What got better and worse between two tables, row by row. Both `squall diff` and a baseline use it.
//!
//! **A change counts only if it is clear and material.** It is clear if luck can hardly explain it, with any
//! seeds in either table. It is material if a team would act on it.

use super::Saved;
use super::text::time;
use crate::experiment::{FEWEST, Ruling, Samples};
use serde::Serialize;
use squall_fuzzer::failure_modes::{Course, Row, RowId, Standing};
use squall_judges::report::RunVerdict;
use squall_judges::report::format::{count, percent};

/// The mean outage has to grow by this share and by this time, and the share served to fall by this much.
const MATERIAL_GROWTH: f64 = 0.25;
const MATERIAL_OUTAGE_NS: f64 = 50e6;
const MATERIAL_LOSS: f64 = 0.05;

/// The share of failed runs has to double, or to rise by this much.
const MATERIAL_FAILURES: f64 = 0.15;

/// The probability that luck makes one figure of one row clearly worse. A table has up to seventy such
/// figures, but only a few rows that fail by luck.
const ERROR_OF_FIGURE: f64 = 0.000_3;
const ERROR_OF_FAILURES: f64 = 0.002;

/// The changes between two tables.
#[derive(Serialize)]
pub(crate) struct Difference {
    pub(crate) regressed: bool,
    /// The rows of the old table that the new one does not test.
    pub(crate) missing: Vec<RowId>,
    /// The weaknesses of the old layout that the new one does not have.
    pub(super) resolved: Vec<RowId>,
    /// If the goals differ, it is no change that a row now meets or misses its goal.
    pub(super) goal_changed: bool,
    pub(super) changes: Vec<Change>,
}

#[derive(Serialize)]
pub(super) struct Change {
    /// None if the old table lacks this row.
    pub(super) old: Option<Row>,
    pub(super) new: Row,
    pub(super) ruling: Ruling,
    pub(super) regressed: bool,
    /// Whether it looks materially worse, but may be chance.
    pub(super) in_doubt: bool,
    /// The figures behind the ruling or the doubt, in words.
    pub(super) reasons: Vec<String>,
}

/// A material change of one figure.
struct Shift {
    is_worse: bool,
    is_clear: bool,
    words: String,
}

/// How two tables are compared.
struct Terms<'a> {
    old: &'a Saved,
    new: &'a Saved,
    tolerated: f64,
}

impl Difference {
    /// `tolerated` is a share by which outages may grow and the share served may fall, if that is more than
    /// usual.
    pub(crate) fn new(old: &Saved, new: &Saved, tolerated: f64) -> Self {
        let terms = Terms { old, new, tolerated };
        let mut changes: Vec<Change> = new.rows.iter().map(|row| terms.change(row)).collect();
        changes.sort_by_key(|change| {
            (!change.regressed, change.ruling != Ruling::Worse, change.ruling != Ruling::Better)
        });

        // The row of a critical site also goes if somebody only deletes the sites.
        let tests_sites = new.rows.iter().any(|row| row.id.takes_site());
        let is_resolved = |row: &RowId| row.is_about_layout() && (!row.takes_site() || tests_sites);

        // No pair may be left whose modes both pass alone.
        let tested = old.rows.iter().filter(|row| counts(row) && !row.is_of_pairs());
        let untested = tested.filter(|row| !new.row(row.id).is_some_and(counts));
        let (resolved, missing) = untested.map(|row| row.id).partition(is_resolved);

        Self {
            regressed: changes.iter().any(|change| change.regressed),
            missing,
            resolved,
            goal_changed: !old.has_goal_of(new),
            changes,
        }
    }

    pub(super) fn regressions(&self) -> impl Iterator<Item = &Change> {
        self.changes.iter().filter(|change| change.regressed)
    }
}

/// Whether a row has a verdict that counts.
fn counts(row: &Row) -> bool {
    !row.only_informs() && row.standing != Standing::Untested
}

impl Terms<'_> {
    fn change(&self, new: &Row) -> Change {
        let old = self.old.row(new.id).filter(|_| self.draw_alike(new.id));
        let shifts: Vec<Shift> = match old.filter(|old| counts(old) || !counts(new)) {
            // Which pairs a table has depends on the modes that fail alone, so their figures can't be
            // compared.
            Some(old) if new.is_of_pairs() => self.of_failures(old, new),
            Some(old) => {
                let of_figures = self.of_outages(old, new).into_iter().chain(self.of_service(old, new));
                self.of_failures(old, new).into_iter().chain(of_figures).collect()
            }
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
            _ if !better.is_empty() => (Ruling::Better, better),
            Some(old)
                if old.of_all_clients.outages_ns == new.of_all_clients.outages_ns && shifts.is_empty() =>
            {
                (Ruling::Same, doubts)
            }
            Some(old) if has_few_runs(old) || has_few_runs(new) => (Ruling::TooFew, doubts),
            _ => (Ruling::NoneShown, doubts),
        };
        let regressed = ruling == Ruling::Worse && !new.only_informs();
        Change { old: old.cloned(), new: new.clone(), ruling, regressed, in_doubt, reasons }
    }

    fn of_new_row(&self, new: &Row) -> Option<Shift> {
        // An older version did not test every mode, so a row that it lacks may always have been weak.
        let may_be_old = self.old.is_older() && !self.new.is_older() || !self.draw_alike(new.id);
        let is_by_goal = !self.old.has_goal_of(self.new) && !new.id.is_about_layout();
        let is_excused = new.verdict() == RunVerdict::Expectation && (may_be_old || is_by_goal);
        let words = format!("a new row that fails {}", failures(new));
        (new.is_weak() && !is_excused).then_some(Shift { is_worse: true, is_clear: true, words })
    }

    fn of_failures(&self, old: &Row, new: &Row) -> Vec<Shift> {
        // One run is enough to show that a rule can break.
        if new.verdict() > old.verdict().max(RunVerdict::Expectation) {
            return vec![Shift { is_worse: true, is_clear: true, words: new.failure() }];
        }

        let mut shifts = Vec::from_iter(self.of_count("fails", (old, old.failed), (new, new.failed)));
        if shifts.iter().any(|shift| shift.is_worse && shift.is_clear) {
            return shifts;
        }

        // A row that always misses one demand can't fail more often, but it can begin to miss another.
        for missed in &new.failures.missed {
            let known = old.failures.missed.iter().find(|known| known.demand.includes(&missed.demand));
            let before = known.map_or(0, |known| known.runs);
            if (before, missed.runs) != (old.failed, new.failed) {
                let verb = format!("{} in", missed.demand.failure());
                shifts
                    .extend(self.of_count(&verb, (old, before), (new, missed.runs)).filter(|it| it.is_worse));
            }
        }
        shifts
    }

    /// The change in how many of a row's runs do what the `verb` says.
    fn of_count(&self, verb: &str, old: (&Row, u64), new: (&Row, u64)) -> Option<Shift> {
        let share = |(row, failed): (&Row, u64)| failed as f64 / row.runs as f64;
        let is_worse = share(new) > share(old);
        let (good, bad) = if is_worse { (old, new) } else { (new, old) };
        let is_material = share(bad) > (2.0 * share(good)).min(share(good) + MATERIAL_FAILURES);
        let is_by_goal = !self.old.has_goal_of(self.new) && bad.0.verdict() == RunVerdict::Expectation;

        // A few runs prove nothing, but a row that turns from passing to mostly failing must not slip
        // through.
        let has_turned = (has_few_runs(old.0) || has_few_runs(new.0)) && good.1 == 0 && share(bad) > 0.5;
        let [good, bad] = [good, bad].map(|(row, failed)| (failed, row.runs));
        let [old, new] = [old, new].map(|(row, failed)| format!("{} of {}", count(failed), count(row.runs)));
        (is_material && !is_by_goal).then(|| Shift {
            is_worse,
            is_clear: has_turned || Samples::share_rose(good, bad, ERROR_OF_FAILURES),
            words: format!("{verb} {new} instead of {old}"),
        })
    }

    fn of_outages(&self, old: &Row, new: &Row) -> Option<Shift> {
        // An outage that ends only with its fault is as long as that fault was drawn.
        if !self.has_equal_faults() && old.impact.course.min(new.impact.course) >= Course::Down {
            return None;
        }

        let samples = if old.impact.is_estimated || new.impact.is_estimated {
            Samples { old: &old.of_all_clients.outages_ns, new: &new.of_all_clients.outages_ns }
        } else {
            Samples { old: &old.impact.outages_ns, new: &new.impact.outages_ns }
        };
        let [before, after] = samples.means()?;
        let least = MATERIAL_OUTAGE_NS.max(before.min(after) * MATERIAL_GROWTH.max(self.tolerated));
        ((after - before).abs() > least).then(|| Shift {
            is_worse: after > before,
            is_clear: is_clear(samples, after > before),
            words: format!("mean outage {} instead of {}", time(after as u64), time(before as u64)),
        })
    }

    fn of_service(&self, old: &Row, new: &Row) -> Option<Shift> {
        let (old, new) = (&old.impact, &new.impact);
        let samples = Samples { old: &old.served_ppb, new: &new.served_ppb };
        let [before, after] = samples.means()?.map(|parts| parts / 1e9);

        // The same failover takes a greater share of a shorter fault. So the time lost has to agree.
        let loses_more_time =
            (1.0 - after) * self.new.long_fault_ns as f64 > (1.0 - before) * self.old.long_fault_ns as f64;
        let is_worse = after < before;
        let is_lasting = (if is_worse { new } else { old }).course >= Course::Degraded;
        let is_material = (after - before).abs() > MATERIAL_LOSS.max(self.tolerated);
        (is_material && (is_lasting || is_worse == loses_more_time)).then(|| Shift {
            is_worse,
            is_clear: is_clear(samples, !is_worse),
            words: format!("{} served instead of {}", percent(after), percent(before)),
        })
    }

    /// Whether the versions of both tables have the same fault for this row.
    fn draw_alike(&self, row: RowId) -> bool {
        row.is_as_released() || self.old.has_fixed_sizes() == self.new.has_fixed_sizes()
    }

    const fn has_equal_faults(&self) -> bool {
        self.old.long_fault_ns == self.new.long_fault_ns
    }
}

fn is_clear(Samples { old, new }: Samples<'_>, is_rise: bool) -> bool {
    let rising = if is_rise { Samples { old, new } } else { Samples { old: new, new: old } };
    rising.rose(ERROR_OF_FIGURE)
}

pub(super) fn mostly_have_few_runs(rows: &[Row]) -> bool {
    rows.iter().filter(|row| has_few_runs(row)).count() > rows.len() / 2
}

const fn has_few_runs(row: &Row) -> bool {
    row.runs < FEWEST as u64
}

pub(super) fn failures(row: &Row) -> String {
    format!("{} of {}", count(row.failed), count(row.runs))
}
