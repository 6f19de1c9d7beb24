//! The storms of a scenario that belong to its cluster, such as a liveness probe. Every run keeps them.

use squall_core::plan::{Action, NodeState, Plan, Storm};
use squall_core::time::Duration;

/// Whoever lets a rule wait for longer means to deal with nodes that are gone for good.
const LONGEST_GRACE: Duration = Duration::from_secs(60);

pub(crate) fn automation(plan: &Plan) -> impl Iterator<Item = &Storm> {
    plan.storms.iter().filter(|storm| storm.is_automation)
}

/// Whether a cluster may end with other members than the operator has given it.
pub(crate) fn changes_members(plan: &Plan) -> bool {
    automation(plan).any(|rule| rule.action.changes_members())
}

/// The time that the rules take to give a node its vote back.
pub(crate) fn time_to_readmit(plan: &Plan) -> Duration {
    let admits = |rule: &&Storm| {
        matches!(rule.action, Action::AddLearner(_) | Action::AddVoter(_) | Action::Promote(_))
    };
    let of_system = plan.cluster.system.map_or(Duration::ZERO, |system| system.operations().longest_wait());
    let waits = automation(plan).filter(admits).filter_map(|rule| {
        let trigger = rule.trigger?;
        let lasting = trigger.event.state().map_or(Duration::ZERO, |(_, lasting)| lasting);
        Some(lasting.saturating_add(trigger.after.max()))
    });
    waits.reduce(Duration::saturating_add).map_or(Duration::ZERO, |waits| waits.saturating_add(of_system))
}

/// Whether a rule may act otherwise if clients ask less, as one on snapshots does.
pub(crate) fn reacts_to_load(plan: &Plan) -> bool {
    use NodeState::{Backlog, Behind, LogLength, NeedsSnapshot, NoProgress};
    automation(plan).filter_map(|rule| rule.trigger).any(|trigger| {
        let of_load =
            |state| matches!(state, Behind(_) | Backlog(_) | LogLength(_) | NeedsSnapshot | NoProgress);
        trigger.event.state().is_none_or(|(state, _)| of_load(state)) || trigger.state.is_some_and(of_load)
    })
}

/// The longest time for which a rule lets a node stay in this state; none if no fault can last that long.
pub(crate) fn grace_period(plan: &Plan, state: NodeState) -> Option<Duration> {
    let waits = automation(plan).filter_map(|rule| rule.trigger?.event.state());
    waits.filter(|(own, wait)| *own == state && *wait <= LONGEST_GRACE).map(|(_, wait)| wait).max()
}
