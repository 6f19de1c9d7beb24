//! What can be expected of a random run that settles for a core of its nodes only.
//!
//! The core is a quorum without faults. The other nodes may campaign for ever. If one of them can get
//! pre-votes but not lead, a node of the core has to campaign first, which happens by chance: a round then
//! succeeds as often as with all nodes, times the core's share of them. Nothing is expected unless servers
//! use pre-votes, check their quorum and ignore candidates while a leader is current, because otherwise a
//! node outside can depose one leader after the other. Nor is anything expected if membership changes, or if
//! retries of clients are limited.
//!
//! The bound for each step of `Settled` includes the time for a stable leader and for catching up (see
//! `owed_after_settling`). A client may also try all nodes outside the core first, each until its timeout. If
//! there is time, clients are quiet for that long first.

use super::overload::Serving;
use super::owed_after_settling::{
    IN_TIME, Load, Times, duration, has_usual_retries, late_messages, may_accept_forgeries,
    may_end_without_quorum, seconds, until_settled,
};
use squall_core::plan::{Action, Core, Expectation, Plan};
use squall_core::rng::Rate;

/// Adds what is expected of this plan, and a quiet time before it.
pub(crate) fn add_expectations(plan: &mut Plan) {
    let has_core = plan.settle.is_some_and(|settle| settle.core != Core::All);
    let raft = &plan.cluster.raft;
    let is_protected = raft.pre_vote && raft.check_quorum && raft.sticky && !plan.members_vary();
    // A node outside the core that keeps one of these can win elections, and then serve nobody.
    let limps = plan
        .actions()
        .any(|it| matches!(it, Action::SlowDisk { .. } | Action::ApplyStall(_) | Action::Configure { .. }));
    if !has_core || !is_protected || limps || may_end_without_quorum(plan) || may_accept_forgeries(plan) {
        return;
    }
    let Some(serving) = Serving::new(plan) else { return };
    let mut times = Times::new(plan, &serving);
    if may_waste_rounds(plan) {
        times = times.of_majority();
    }
    let left = plan.duration.as_secs_f64() - until_settled(plan);
    let late = late_messages(plan) + serving.drain;
    let Some(leader) = times.leader_within(late, left) else { return };
    plan.expectations.push(leader);
    let Some(within) = step_bound(plan, &times).map(|bound| bound + late) else { return };
    let has_time = |much: f64| much <= IN_TIME * left;
    if has_time(within) {
        plan.expectations.push(Expectation::Settled { within: duration(within) });
    }
    if has_time(2.0 * within)
        && let Some(settle) = &mut plan.settle
    {
        settle.quiet = duration(within);
    }
}

/// Whether a node outside the core may get pre-votes from a quorum but no votes: if messages are lost or late
/// at random, a kind of them is withheld, or a node lags behind. Nodes that are down or partitioned get
/// neither, and a node that reaches a quorum leads.
fn may_waste_rounds(plan: &Plan) -> bool {
    let wastes = |action: &Action| {
        action.on_frames().is_some()
            || matches!(
                action,
                Action::Starve { .. } | Action::Slow { .. } | Action::Flood { .. } | Action::Drift { .. }
            )
    };
    let link = &plan.network.default;
    let is_lossy = link.loss != Rate::ZERO || link.duplicate != Rate::ZERO;
    is_lossy || plan.actions().any(wastes)
}

/// The bound for each step, without initial delays; `None` if there is none.
fn step_bound(plan: &Plan, times: &Times) -> Option<f64> {
    let clients = plan.clients.as_ref().filter(|clients| has_usual_retries(clients))?;
    let load = Load::new(clients, times, plan);
    let closed = times.breakers_closed(plan)?;
    let in_vain = f64::from(plan.cluster.voters / 2 + 4) * seconds(clients.timeout);
    Some(times.stable()? + times.caught_up(&load, plan)? + closed + in_vain + 2.0 * load.gap)
}
