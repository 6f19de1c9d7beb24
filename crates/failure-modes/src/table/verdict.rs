//! What the rows of a table say together, and what they leave open.

use super::row::Row;
use super::standing::{Excuses, RowStatus};
use crate::cluster::demand::Demand;
use crate::draw::cluster_under_test::{ClusterUnderTest, NotTested, Test};
use crate::modes::row_id::RowId;
use squall_judges::RunVerdict;

/// The verdict of all rows together. A pass needs a run of each failure mode, at least one that met a fault
/// and had a verdict, and some part of the user's goal that could be tested.
pub fn verdict_of_table(under_test: &ClusterUnderTest, rows: &[Row], excuses: &Excuses) -> RunVerdict {
    // Counting quorums needs no run, so too few seeds can't hide a weak layout.
    let of_layout = fails_by_layout(under_test, excuses).then_some(RunVerdict::Expectation);
    let weakness = rows.iter().filter(|row| row.fails_the_table()).map(Row::verdict).max().max(of_layout);

    let is_tested = |row: &Row| row.standing == RowStatus::Passes || row.is_accepted();
    let has_tested = if under_test.only.is_empty() {
        rows.iter().any(|row| !row.is_calm() && !row.is_as_written() && !row.only_informs() && is_tested(row))
    } else {
        let has_verdict =
            |id: &RowId| rows.iter().any(|row| row.id == *id && row.verdict() != RunVerdict::Vacuous);
        under_test.only.iter().all(has_verdict)
            && rows.iter().any(|row| !row.only_informs() && is_tested(row))
    };
    let is_proved = has_tested
        && !under_test.goal.is_untestable
        && (under_test.may_lack_rows || !lacks_runs(under_test, rows));

    // The table is no pass where `squall run` has no verdict.
    let untested_file = rows.iter().find(|row| row.is_as_written() && row.standing == RowStatus::Untested);
    let of_file = untested_file.filter(|row| !excuses.accepted.contains(&row.id)).map(Row::verdict);
    weakness.or(of_file).unwrap_or(if is_proved { RunVerdict::Pass } else { RunVerdict::Vacuous })
}

/// Whether more seeds would test a further row. If a mode is weak, they may give no pair that counts.
fn lacks_runs(under_test: &ClusterUnderTest, rows: &[Row]) -> bool {
    let may_lack = |name: &str| name == RowId::TwoFaults.name() && rows.iter().any(Row::is_weak);
    let lacks_calm = under_test.is_asked(RowId::NoFault) && !rows.iter().any(Row::is_calm);
    lacks_calm
        || not_tested(under_test, rows)
            .iter()
            .any(|one| one.needs == NotTested::MORE_SEEDS && !may_lack(&one.name))
}

/// Whether the layout has a weakness that the user does not know of.
pub fn fails_by_layout(under_test: &ClusterUnderTest, excuses: &Excuses) -> bool {
    under_test
        .weaknesses_of_layout()
        .any(|(row, _)| under_test.is_asked(row) && !excuses.cover(row, &Demand::Quorum))
}

/// The failures that these rows say nothing about.
pub fn not_tested(under_test: &ClusterUnderTest, rows: &[Row]) -> Vec<NotTested> {
    let mut not_tested = under_test.not_tested.clone();
    for test in under_test.tests.iter().filter(|test| test.row() != RowId::NoFault).chain([&Test::AsWritten])
    {
        let lacking = match (rows.iter().find(|row| row.id == test.row()), under_test.place_of(*test)) {
            (None, _) => test.row().to_string(),
            (Some(row), Some(site)) if row.lacks_site(&site) => {
                format!("the loss of {}", row.lost(&site))
            }
            _ => continue,
        };
        if not_tested.iter().all(|known| known.name != lacking) {
            let needs = match test.row() {
                row if !under_test.is_asked(row) => "a run without `--only`",
                RowId::AsWritten if under_test.may_lack_rows => "merged shards of this version",
                _ => NotTested::MORE_SEEDS,
            };
            not_tested.push(NotTested { name: lacking, needs: needs.into() });
        }
    }
    not_tested
}
