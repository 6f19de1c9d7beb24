//! Compares what all clients, and each group of them, got in a row.

use super::row_change::{Quantity, Rules, Shift, has_few_runs};
use squall_experiment::Samples;
use squall_failure_modes::{Figure, Measurement, Revision, Row, ServiceGrade};
use squall_judges::PATIENCE;

/// The probability that luck makes one test find one figure of one row clearly worse. A table has hundreds of
/// figures, but few of them vary enough for a material change.
const ERROR: f64 = 0.000_3;

/// A change deserves more runs if luck would cause it with at most this probability.
const SUSPICION: f64 = 0.25;

/// Shares are in parts per billion.
pub(super) const WHOLE: f64 = 1e9;

impl Rules<'_> {
    pub(super) fn of_figures(&self, old: &Row, new: &Row) -> Vec<Shift> {
        let oldest = self.old.revision.min(self.new.revision);
        let is_measured = oldest >= Revision::MEASUREMENTS;

        // Without measurements, the figures of a run include its cold start if that missed the goal.
        let has_cold_start =
            |row: &Row| row.failures.missed.iter().any(|missed| missed.demand.is_of_cold_start());
        if !is_measured && has_cold_start(old) != has_cold_start(new) {
            return Vec::new();
        }

        let [before, after] = [old, new].map(|row| match is_measured {
            true => row.measurements.clone(),
            false => old_figures(row, oldest),
        });
        let is_fair = is_measured && self.old.has_faults_of(self.new) && self.old.has_load_of(self.new);

        let mut shifts: Vec<(Figure, Shift)> = Vec::new();
        for after in after.iter().filter(|after| self.can_compare(after.figure, old, new)) {
            // The order of the groups must not matter.
            if after.clients.is_some() && new.id.has_reader() {
                continue;
            }
            let Some(before) = before.iter().find(|before| before.is_like(after)) else { continue };
            if self.may_have_overlooked(before, after) {
                continue;
            }
            let Some(shift) = self.of_figure(&before.value, after, [old, new]) else { continue };

            // All clients come first, and a group that fares like them adds nothing.
            let is_known = shifts.iter().any(|(figure, known)| {
                *figure == after.figure
                    && known.is_worse == shift.is_worse
                    && known.is_clear >= shift.is_clear
            });

            // Older revisions also counted the wait for the next write as catching up.
            let is_redefined = after.figure == Figure::CatchUp
                && (self.old.revision < Revision::SHUFFLED) != (self.new.revision < Revision::SHUFFLED);
            if !is_known && (is_fair && !is_redefined || shift.is_worse) {
                shifts.push((after.figure, shift));
            }
        }
        shifts.into_iter().map(|(_, shift)| shift).collect()
    }

    /// Whether the old runs may have had the new outages too. Older revisions overlooked those of under a
    /// second in which only one operation was late.
    fn may_have_overlooked(&self, old: &Measurement<Vec<u64>>, new: &Measurement<Vec<u64>>) -> bool {
        (self.old.revision < Revision::OPERATIONS && self.new.revision >= Revision::OPERATIONS)
            && new.figure == Figure::Outage
            && old.value.contains(&0)
            && new.figure.mean(&new.value) <= PATIENCE.nanos() as f64
    }

    fn can_compare(&self, figure: Figure, old: &Row, new: &Row) -> bool {
        let has_equal_lengths = self.old.long_fault_ns == self.new.long_fault_ns;
        match figure {
            // Clients that ask less often notice its end later.
            Figure::Outage if self.new.has_lighter_load_than(self.old) => false,
            // An outage that ends only with its fault is as long as that fault was drawn.
            Figure::Outage => {
                has_equal_lengths || old.impact.course.min(new.impact.course) < ServiceGrade::Down
            }
            Figure::Throughput if !self.old.has_load_of(self.new) => false,
            // The same failover takes a greater share of a shorter fault.
            _ => has_equal_lengths || new.is_calm(),
        }
    }

    fn of_figure(&self, old: &[u64], new: &Measurement<Vec<u64>>, rows: [&Row; 2]) -> Option<Shift> {
        let Measurement { figure, clients, value: new } = new;
        let [before, after] = Samples { old, new }.means()?;
        let is_rise = after > before;
        let rising = if is_rise { Samples { old, new } } else { Samples { old: new, new: old } };
        if !self.is_material(*figure, rising, rows[0].is_calm()) {
            return None;
        }

        (rows.into_iter().any(has_few_runs) || rising.rose(SUSPICION)).then(|| Shift {
            is_worse: is_rise != figure.is_better_when_higher(),
            is_clear: rising.rose(ERROR),
            quantity: Quantity::Mean { figure: *figure, clients: clients.clone(), before, after },
        })
    }

    /// Whether a team would act on the difference between the lower and the higher values of a figure.
    fn is_material(&self, figure: Figure, rising: Samples<'_>, is_calm: bool) -> bool {
        let [low, high] = [rising.old, rising.new].map(|values| figure.mean(values));
        let tolerated = self.tolerated * if figure == Figure::Served { WHOLE } else { low };
        high - low > figure.material_difference(low, is_calm).max(tolerated)
    }
}

/// The figures that a revision without measurements kept of a row.
fn old_figures(row: &Row, revision: Revision) -> Vec<Measurement<Vec<u64>>> {
    let outages =
        if revision == Revision::FIRST { &row.of_all_clients.outages_ns } else { &row.impact.outages_ns };
    let figures = [(Figure::Outage, outages), (Figure::Served, &row.impact.served_ppb)];
    figures.map(|(figure, values)| Measurement { figure, clients: None, value: values.clone() }).into()
}
