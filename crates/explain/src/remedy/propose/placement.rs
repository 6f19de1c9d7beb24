//! Proposes other roles for the members: a leader that is better placed, and witnesses that can lead.
//!
//! Distance slows every operation without ever stopping one, so no outage need blame it.

use super::case::{REACTION, action_at, members_at, rounded};
use super::measures::{Kind, Measure, Remedy};
use super::proposals::Proposals;
use crate::remedy::cost::{Burden, Cost};
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Plan, Target};
use squall_core::time::Duration;
use squall_report::Report;

pub(super) fn propose(plan: &Plan, report: &Report, proposals: &mut Proposals<'_>) {
    move_leader(plan, report, proposals);
    prefer_near_leaders(plan, proposals);
    if let Some(Remedy { measure, cost, .. }) = without_witnesses(plan) {
        proposals.add(Kind::Setting, measure.name, cost, |plan| *plan = measure.plan);
    }
}

/// Makes each witness a full member, if there is any. A witness that has the latest entries can neither lead,
/// nor vote for a member that lacks them.
pub fn without_witnesses(plan: &Plan) -> Option<Remedy> {
    let witnesses: NodeSet =
        plan.cluster.overrides.keys().copied().filter(|node| plan.cluster.is_witness(*node)).collect();
    let name = match witnesses.len() {
        0 => return None,
        1 => format!("the witness {witnesses} made a full member"),
        _ => format!("the witnesses {witnesses} made full members"),
    };

    let mut plan = plan.clone();
    plan.cluster.overrides.values_mut().for_each(|overrides| overrides.witness = false);
    plan.cluster.overrides.retain(|_, overrides| *overrides != Default::default());
    let cost = Cost::new(Burden::Hardware, format!("{witnesses} must store all data, and may lead"));
    Some(Remedy { cost, ..Remedy::new(Measure { name, plan }) })
}

/// Proposes to replace the leader that led longest, if another voter would answer sooner.
fn move_leader(plan: &Plan, report: &Report, proposals: &mut Proposals<'_>) {
    let Some(longest) = report.leaderships.iter().max_by_key(|term| term.to.since(term.from)) else { return };
    let voters = members_at(plan, report, longest.from).voters;
    let time = |leader: &NodeId| time_for_write(plan, voters, *leader);

    // The first leader has had its turn, and whatever deposed it may last.
    let first = &report.leaderships[0];
    let candidates = voters.iter().filter(|node| *node != first.leader && !plan.cluster.is_witness(*node));
    let Some(best) = candidates.min_by_key(time).filter(|best| time(best) < time(&longest.leader)) else {
        return;
    };

    // The move would also take the leadership out of the way of a fault that names its node.
    let mut cost = Cost::default().and_election();
    if plan.actions().any(|action| action.targets().contains(&Target::Node(longest.leader))) {
        cost = cost.and(Burden::Foresight, "knowing which node the faults will hit");
    }

    let name = format!("the leadership moved from {} to the nearer {best}", longest.leader);
    proposals.add(Kind::Setting, name, cost, |plan| {
        if longest.term == first.term {
            plan.cluster.first_leader = Some(best);
        } else {
            let at = rounded(longest.from + REACTION);
            plan.faults.push(action_at(at, Action::Transfer(Target::Node(best))));
        }
    });
}

/// Proposes priorities by which the nearest voter wins each election, and not only the first.
fn prefer_near_leaders(plan: &Plan, proposals: &mut Proposals<'_>) {
    let voters = plan.cluster.members().voters;
    let times = Vec::from_iter(voters.iter().map(|leader| time_for_write(plan, voters, leader)));
    let slower_voters = |own: &Duration| times.iter().filter(|other| *other > own).count() as u32;
    let mut priorities = Vec::from_iter(times.iter().map(slower_voters));
    priorities.resize(plan.cluster.nodes() as usize, 0);

    // Squall knows of no such setting in the real systems.
    if plan.cluster.system.is_none() && priorities.iter().any(|priority| *priority > 0) {
        let name = format!("the priorities {priorities:?}, which prefer near leaders");
        let cost = Cost::new(Burden::Slight, "an election may wait for a preferred node");
        proposals.add(Kind::Placement, name, cost, |plan| plan.cluster.priorities = priorities);
    }
}

/// The round trip from a leader to its nearest quorum, plus that to its farthest group of clients.
fn time_for_write(plan: &Plan, voters: NodeSet, leader: NodeId) -> Duration {
    let round_trip = |node| latency(plan, leader, node).saturating_add(latency(plan, node, leader));
    let mut to_voters: Vec<Duration> = voters.iter().map(round_trip).collect();
    to_voters.sort_shared();

    let to_quorum = to_voters.get(to_voters.len() / 2).copied().unwrap_or_default();
    let to_clients = plan.groups().iter().filter_map(|group| group.beside).map(round_trip).max();
    to_quorum.saturating_add(to_clients.unwrap_or_default())
}

/// A typical latency of a link.
fn latency(plan: &Plan, from: NodeId, to: NodeId) -> Duration {
    if from == to {
        return Duration::ZERO;
    }
    let own = plan.network.links.iter().rfind(|(sender, receiver, _)| (*sender, *receiver) == (from, to));
    own.map_or(&plan.network.default, |(_, _, link)| link).latency.sample(u64::MAX / 2)
}
