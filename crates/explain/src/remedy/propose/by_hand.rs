//! Proposes what an operator could have done with a node that is blamed for the trouble of a run.
//!
//! **An operator can't foresee a fault.** A step against a fault comes [`REACTION`] after the fault has
//! begun, and only while the fault lasts.
//!
//! A [`Case`] is one blamed node, the *suspect*, with the plan and the report of its run. Each step is
//! proposed as a closure that changes a copy of the plan. A plan lists the actions of an operator among its
//! `faults`.

use super::case::{Case, Intervention, REACTION, action_at, is_down_for_good, rounded};
use super::proposals::Proposals;
use super::script::is_maintenance;
use super::suspects::{Culprit, Suspect, Suspects};
use super::{members, planned_work};
use crate::remedy::cost::{Burden, Cost};
use crate::remedy::rollout::deployable::uses_hashicorp_raft;
use squall_core::ids::NodeSet;
use squall_core::plan::{Action, ClientGroup, Clients, End, Fault, GroupName, Plan, Target};
use squall_core::time::Time;
use squall_core::trace::{ActionKind, FaultSource, Setting};
use squall_report::Report;

/// Only this many suspects are acted on, those that did most harm. Each proposal costs runs.
const MOST_SUSPECTS: usize = 3;

/// Proposes steps on the nodes that did most harm in a run.
pub(super) fn propose(plan: &Plan, report: &Report, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    let blamed: Vec<&Suspect<'_>> =
        suspects.nodes.iter().filter(|suspect| belongs_to_machine(suspect.culprit)).collect();

    let mut acted_on = 0;
    for (place, suspect) in blamed.iter().enumerate() {
        let earlier_proposals = proposals.count();
        let rank = blamed[..place].iter().filter(|earlier| earlier.culprit == suspect.culprit).count();
        let case = Case { plan, report, blamed: &blamed, suspect, rank };

        // If the operator's own work is to blame, it could have been done differently.
        let is_own_work = suspect.fault.is_some_and(|fault| fault.action.is_planned());
        if is_own_work {
            planned_work::propose(&case, proposals);
        }

        // Any other trouble calls for a repair, and so does a node that was stopped and never came back.
        if !is_own_work || suspect.fault.is_some_and(is_down_for_good) {
            hand_over(&case, proposals);
            drain(&case, proposals);
            restart(&case, proposals);
            members::propose(&case, proposals);
        }

        // A suspect about which nothing can be done leaves its turn to the next.
        acted_on += usize::from(proposals.count() > earlier_proposals);
        if acted_on == MOST_SUSPECTS {
            break;
        }
    }
}

/// Whether a culprit is a property of one machine or its links. Otherwise another machine would do no better.
const fn belongs_to_machine(culprit: Culprit) -> bool {
    use Setting::{Bandwidth, Flush, Inbox, Latency, Loss};
    match culprit {
        Culprit::Fault(_) => true,
        Culprit::Setting(setting) => matches!(setting, Flush | Inbox | Latency | Loss | Bandwidth),
    }
}

/// Proposes to transfer the leadership from the suspect to a healthy node.
fn hand_over(case: &Case<'_>, proposals: &mut Proposals<'_>) {
    // In hashicorp/raft the loop that would hand over is the one that waits for the disk (`leaderLoop`).
    let has_hung_disk = case.suspect.fault.is_some_and(|fault| fault.action == ActionKind::DiskStall);
    if has_hung_disk && case.plan.cluster.system.is_some_and(uses_hashicorp_raft) {
        return;
    }

    let Some(at) = time_to_hand_over(case) else { return };
    let Some(successor) = case.successor(at) else { return };

    let name = format!("a handover from {} to {successor} at {at}", case.suspect.node);
    proposals.add(case.kind(Intervention::HandOver), name, Cost::default().and_election(), |plan| {
        plan.faults.push(action_at(at, Action::Transfer(Target::Node(successor))));
    });
}

/// The first time at which the suspect has led in trouble for long enough to be noticed, and still does.
///
/// If n1's disk is slow from 2 s on, n1 leads from 5 s on, and the longest election timeout is 300 ms, this
/// returns 5.3 s.
fn time_to_hand_over(case: &Case<'_>) -> Option<Time> {
    // A handover comes sooner than other steps if the election timeouts are short.
    let longest_timeout = case.plan.cluster.raft.election_timeout.1;
    let reaction = longest_timeout.min(REACTION);

    for leadership in &case.report.leaderships {
        if leadership.leader != case.suspect.node {
            continue;
        }
        let leads_in_trouble_since = leadership.from.max(case.suspect.from);
        let at = rounded(leads_in_trouble_since + reaction);
        if at < leadership.to && case.trouble_lasts(at) {
            return Some(at);
        }
    }
    None
}

/// Proposes to keep clients from the suspect. Where any node takes requests, a sick one holds up its own
/// clients although the cluster works. A plan's endpoints are fixed, so this holds for the whole run.
fn drain(case: &Case<'_>, proposals: &mut Proposals<'_>) {
    let Some(clients) = case.plan.clients.as_ref().filter(|_| case.plan.cluster.rpc.forward) else { return };
    let is_down = case.suspect.fault.is_some_and(|fault| fault.action.takes_down());
    if is_down || !case.is_worth_stopping(case.reaction_time()) {
        return;
    }

    let node = case.suspect.node;
    let mut others: NodeSet = case.members_at(case.suspect.from).voters;
    others.remove(node);
    if others.is_empty() {
        return;
    }

    // Only planned work and a standing condition are known before they hold up a client.
    let cost = if case.suspect.fault.is_none_or(is_maintenance) {
        Cost::new(Burden::Work, "a health check that turns them away in time")
    } else {
        Cost::new(Burden::Foresight, "a health check that turns them away before the fault begins")
    };
    proposals.add(case.kind(Intervention::Drain), format!("clients kept away from {node}"), cost, |plan| {
        // Only groups have endpoints, so the clients outside of any become one.
        let Some(Clients { groups, .. }) = &mut plan.clients else { return };
        let count = clients.count.saturating_sub(groups.iter().map(|group| group.count).sum());
        if count > 0 {
            let name = GroupName::new("redirected");
            groups.push(ClientGroup {
                name,
                count,
                nodes: None,
                beside: None,
                mix: None,
                local_reads: false,
            });
        }
        for group in groups.iter_mut().filter(|group| group.nodes.is_none_or(|nodes| nodes.contains(node))) {
            group.nodes = Some(others);
        }
    });
}

/// Proposes to kill and restart the suspect. That replaces a leader that can't hand over, and frees a stuck
/// process. A clean shutdown would not do: it may wait for the very disk or loop that hangs.
fn restart(case: &Case<'_>, proposals: &mut Proposals<'_>) {
    // A restart changes no setting, and does nothing for a node that is down or is being restarted anyway.
    let Some(fault) = case.suspect.fault else { return };
    if fault.action.takes_down() || case.back_from_planned_restart().is_some() {
        return;
    }
    let at = case.reaction_time();
    if !case.is_worth_stopping(at) {
        return;
    }

    // The node stays down for long enough that the others elect a leader without it.
    let longest_timeout = case.plan.cluster.raft.election_timeout.1;
    let downtime = longest_timeout.saturating_mul(2);

    let node = case.suspect.node;
    let name = format!("the process of {node} killed at {at} and restarted {downtime} later");
    let mut cost = case.cost_of_stop(at).and_one_down(case.members_at(at).voters.len());

    // A hang that would never end is taken to lie in the process, and to end with it.
    let is_stuck = matches!(fault.action, ActionKind::Hang | ActionKind::ApplyStall)
        && fault.to_ns.is_none()
        && fault.nodes.len() == 1;
    if is_stuck {
        cost = cost.and(Burden::Risk, "it helps only if the new process does not hang too");
    }

    proposals.add(case.kind(Intervention::Restart), name, cost, |plan| {
        if is_stuck && let FaultSource::Fault(place) = fault.source {
            plan.faults[place as usize].end = End::Until(at);
        }
        let crash = action_at(at, Action::Crash(Target::Node(node)));
        plan.faults.push(Fault { end: End::For(downtime), ..crash });
    });
}
