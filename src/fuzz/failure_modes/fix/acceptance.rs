//! Decides whether a finished plan is proposed, and which rows it fixes.

use crate::fuzz::failure_modes::Difference;
use squall_experiment::Ruling;
use squall_failure_modes::{Demand, Row, RowId};
use squall_judges::RunVerdict;

/// What a plan has achieved on fresh seeds and in its table.
#[derive(Clone, Copy)]
pub(super) struct Achievement {
    /// The verdict of the table without the plan, and with it.
    pub(super) verdicts: [RunVerdict; 2],
    pub(super) undoes_regressions: bool,
    pub(super) fails_less: bool,
    pub(super) serves_better: bool,
}

impl Achievement {
    /// Whether that outweighs the `difference` which the gate sees.
    pub(super) fn is_worth_proposing(self, difference: &Difference) -> bool {
        // No gain makes up for a safety rule that held before.
        let [before, after] = self.verdicts;
        let is_graver = after.max(difference.verdict()) > before.max(RunVerdict::Expectation);

        let is_net_gain =
            !difference.regressed || improved_rows(difference).count() > difference.regressions().count();
        let is_made_safe = before == RunVerdict::Safety && after <= RunVerdict::Expectation;
        !is_graver
            && (is_made_safe
                || self.undoes_regressions
                || self.fails_less
                || self.serves_better && is_net_gain)
    }
}

/// The rows that failed `before` a plan, and pass among its own `rows`.
pub(super) fn cured_rows(before: &[Row], rows: &[Row]) -> Vec<RowId> {
    // A run with a fault ends after one good period, which even a cluster that hardly serves may have.
    let mut missed_anyway = rows.iter().filter(|row| row.is_calm()).flat_map(|row| &row.failures.missed);
    let serves = missed_anyway.all(|missed| missed.demand != Demand::Recovery);

    let is_cured = |id: &RowId| match rows.iter().find(|row| row.id == *id) {
        Some(row) => serves && row.verdict() == RunVerdict::Pass,
        None => id.is_about_layout(),
    };
    before.iter().filter(|row| row.fails_the_table()).map(|row| row.id).filter(is_cured).collect()
}

pub(super) fn improved_rows(difference: &Difference) -> impl Iterator<Item = RowId> {
    let better = difference.changes.iter().filter(|change| change.ruling == Ruling::Better);
    better.filter(|change| !change.new.only_informs()).map(|change| change.new.id)
}

/// Whether a row passes, but may well fail with other seeds.
pub(super) fn is_near_limit(row: &Row) -> bool {
    row.near_limit && !row.is_weak() && !row.only_informs()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fuzz::failure_modes::examples::{ExampleRow, id, row, table};

    /// The difference if three rows have these outages instead of 400 ms.
    fn with_outages(millis: [u64; 3]) -> Difference {
        let names = ["leader-crash", "leader-deaf", "link-cut"];
        let new =
            Vec::from_iter(names.into_iter().zip(millis).map(|(name, millis)| row(name).outage(millis)));
        Difference::new(&table(&names.map(row)), &table(&new), 0.0)
    }

    #[test]
    fn better_service_alone_has_to_improve_more_rows_than_it_harms() {
        let verdicts = [RunVerdict::Expectation; 2];
        let nothing =
            Achievement { verdicts, undoes_regressions: false, fails_less: false, serves_better: false };
        let serves = Achievement { serves_better: true, ..nothing };
        let fails_less = Achievement { fails_less: true, ..nothing };

        for (achievement, outages, expected) in [
            (nothing, [200, 200, 200], false),
            (serves, [400, 400, 400], true),
            (serves, [200, 400, 800], false),
            (serves, [200, 200, 800], true),
            (fails_less, [400, 800, 800], true),
            (Achievement { undoes_regressions: true, ..nothing }, [800, 800, 800], true),
            (
                Achievement { verdicts: [RunVerdict::Expectation, RunVerdict::Safety], ..fails_less },
                [200; 3],
                false,
            ),
        ] {
            assert_eq!(achievement.is_worth_proposing(&with_outages(outages)), expected, "{outages:?}");
        }
    }

    #[test]
    fn a_row_is_cured_if_it_passes_in_a_cluster_that_serves_or_if_its_weak_layout_is_gone() {
        let before = ["leader-crash", "leader-deaf", "link-cut", "critical-node"]
            .map(|name| row(name).failing(9, 40).build());
        let cured = |calm: ExampleRow| {
            cured_rows(
                &before,
                &[row("leader-crash"), row("leader-deaf").failing(1, 40), calm].map(|row| row.build()),
            )
        };
        assert_eq!(cured(row("no-fault")), ["leader-crash", "critical-node"].map(id));
        assert_eq!(cured(row("no-fault").missing(&Demand::Recovery, 1)), [id("critical-node")]);
    }
}
