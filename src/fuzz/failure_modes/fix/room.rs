//! The last tries before a plan questions the user's goal: the standard defences, and wider election
//! timeouts.

use super::Task;
use super::change::{Candidate, FileChange, standard_defences};
use super::choice::Price;
use super::stable_limit::StableLimit;
use super::tested::TestedVariant;
use crate::fuzz::failure_modes::gate::Effort;
use squall_experiment::Runner;
use squall_explain::remedy::Setting;
use squall_explain::remedy::propose::options_and_timers::single_changes;
use squall_explain::remedy::rollout::deployable;
use squall_failure_modes::{ClusterUnderTest, Row};

/// All standard defences that a cluster lacks, as one change.
pub(super) fn defences(under_test: &ClusterUnderTest, _: &[Row]) -> Vec<Candidate> {
    standard_defences(under_test).pop().into_iter().collect()
}

/// Timeouts that split fewer votes, the shortest first. They slow each failover down, so some row has to
/// fail.
pub(super) fn wider_timeouts(under_test: &ClusterUnderTest, rows: &[Row]) -> Vec<Candidate> {
    let (plan, present) = (&under_test.scenario, Setting::of(&under_test.scenario));
    let settings = match plan.cluster.system {
        _ if failing_rows(rows) == 0 => Vec::new(),
        Some(system) => deployable::choices(system)
            .into_iter()
            .filter(|wider| wider.least > present.least)
            .take(2)
            .collect(),
        None => [(1, 2), (1, 3), (2, 4)]
            .map(|(least, most)| Setting {
                least: present.least.saturating_mul(least),
                most: present.least.saturating_mul(most),
                ..present
            })
            .into(),
    };

    let wider = settings.into_iter().filter(|setting| setting.most > present.most);
    let remedies = wider.flat_map(|setting| single_changes(plan, &deployable::with_timers(plan, setting)));
    remedies.filter_map(|remedy| FileChange::new(plan, remedy).tried_on(under_test)).collect()
}

/// The first candidate that leaves room under the goal, or else the one that comes nearest, with its table.
pub(super) fn roomiest(
    candidates: Vec<Candidate>,
    present: &TestedVariant,
    task: Task<'_>,
    runner: &Runner,
) -> Option<(TestedVariant, Candidate)> {
    let mut tried = Vec::new();
    for candidate in candidates {
        let Some(cluster) = with_room(&candidate, present, task, runner) else { continue };
        let rows = cluster.rows(task);
        let lack =
            (failing_rows(&rows), StableLimit::new(&cluster.under_test, &rows).map(|limit| limit.worst_ns));
        tried.push((lack, (cluster, candidate)));
        if lack == (0, None) {
            break;
        }
    }
    tried.into_iter().min_by_key(|(lack, _)| *lack).map(|(_, best)| best)
}

/// The whole table of a candidate, if it has more room than the `present` cluster at a fair price. Other
/// timers have to halve the failing rows, and a defence only must not add one.
fn with_room(
    candidate: &Candidate,
    present: &TestedVariant,
    task: Task<'_>,
    runner: &Runner,
) -> Option<TestedVariant> {
    let before = failing_rows(&present.rows(task));
    let allowed = if candidate.change.is_standard_defence() { before } else { before / 2 };

    let mut cluster = TestedVariant::new(candidate.under_test.clone());
    while cluster.extend(task, runner)? {
        if failing_rows(&cluster.rows(task)) > allowed {
            return None;
        }
    }

    // Without a failing row to fix, nothing makes up for failing the user's own gate.
    let is_affordable = match Price::of(&cluster.since(present, Effort::Glance, task, runner)) {
        Price::Free => true,
        Price::FairTrade => before > 0 || task.baseline.is_none(),
        Price::TooHigh | Price::Unsafe => false,
    };
    is_affordable.then_some(cluster)
}

fn failing_rows(rows: &[Row]) -> usize {
    rows.iter().filter(|row| row.fails_the_table()).count()
}
