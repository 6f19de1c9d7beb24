//! The faults of a scenario that are in truth settings.
//!
//! **What lasts for the whole run describes the cluster**, so drawn runs have it too. An example is the
//! `LoseFlush` that `squall from` writes for servers that never call fsync.

use squall_core::ids::NodeSet;
use squall_core::plan::{Action, End, Fault, Plan, Shape, Start, Target};
use squall_core::rng::Distribution;
use squall_core::time::{Duration, Time};

/// Whether a fault of this plan holds for fixed nodes, from before the cluster serves until its end.
pub(crate) fn is_standing(fault: &Fault, plan: &Plan) -> bool {
    let Start::At(start) = fault.start else { return false };
    let end_of_run = Time::ZERO + plan.duration;
    let lasts = match fault.end {
        End::Never => true,
        End::Until(end) => end >= end_of_run,
        End::For(length) => start + length >= end_of_run,
        End::When(_) => false,
    };

    // Nodes that wait for their first election timeout have not yet been a healthy cluster.
    let precedes_elections = || {
        let latest = start.since(Time::ZERO).saturating_add(fault.spread);
        plan.settle.is_none() && plan.machines().all(|machine| latest < machine.raft.election_timeout.0)
    };

    // A disk that lies does its harm only in a crash, so it does not matter when it began to.
    let is_early =
        start <= plan.clients_start() || precedes_elections() || matches!(fault.action, Action::LoseFlush(_));
    let is_fixed =
        |target: &Target| matches!(target, Target::All | Target::Node(_) | Target::Nodes(_) | Target::Rest);
    lasts && is_early && !fault.action.is_done_at_once() && fault.action.targets().iter().all(is_fixed)
}

/// The standing faults of a plan. Each begins at once, and has no end.
pub(crate) fn standing_faults(plan: &Plan) -> Vec<Fault> {
    let throughout = |fault: &Fault| Fault {
        id: None,
        start: Start::At(Time::ZERO),
        spread: Duration::ZERO,
        end: End::Never,
        action: fault.action.clone(),
        refused: false,
    };
    plan.faults.iter().filter(|fault| is_standing(fault, plan)).map(throughout).collect()
}

/// The actions of the standing faults, in a scenario or in a drawn run.
pub(crate) fn standing_actions(plan: &Plan) -> impl Iterator<Item = &Action> {
    plan.faults.iter().filter(|fault| is_standing(fault, plan)).map(|fault| &fault.action)
}

/// Whether no node calls fsync: flushes take no time, and make nothing durable.
pub(crate) fn is_without_fsync(plan: &Plan) -> bool {
    plan.cluster.disk.flush == Distribution::Constant(Duration::ZERO)
        && standing_actions(plan).any(|action| *action == Action::LoseFlush(Target::All))
}

/// The nodes that a standing fault keeps from running, or from reaching any other.
pub(crate) fn absent_nodes(plan: &Plan) -> NodeSet {
    let target = |action: &Action| match action {
        Action::Pause(target) | Action::Partition(Shape::Isolate(target)) => Some(*target),
        _ => action.targets().pop().filter(|_| action.takes_down()),
    };
    let nodes = |target| match target {
        Target::Node(node) => NodeSet::from_iter([node]),
        Target::Nodes(nodes) => nodes,
        _ => NodeSet::EMPTY,
    };
    standing_actions(plan).filter_map(target).map(nodes).fold(NodeSet::EMPTY, NodeSet::union)
}
