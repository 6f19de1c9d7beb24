//! Proposes other ways to do planned work, such as a stop or a leadership transfer, that is blamed for the
//! trouble of a run.
//!
//! A [`Case`] is one blamed node, the *suspect*, with the plan and the report of its run. A plan lists the
//! operator's work among its `faults`, and `place` is the index of the blamed work there. Each alternative is
//! proposed as a closure that changes a copy of the plan.

use super::case::{Case, Intervention, action_at, rounded};
use super::measures::Kind;
use super::proposals::Proposals;
use super::suspects::Culprit;
use crate::remedy::cost::{Burden, Cost};
use squall_core::plan::{Action, Hits, Start, Target};
use squall_core::time::Time;
use squall_core::trace::FaultSource;

/// Proposes gentler ways to do the work that the suspect is blamed for.
pub(super) fn propose(case: &Case<'_>, proposals: &mut Proposals<'_>) {
    // Only work that the plan lists can be changed, not that of a storm, which draws its faults at random.
    let Culprit::Fault(FaultSource::Fault(place)) = case.suspect.culprit else { return };
    let place = place as usize;
    let node = case.suspect.node;

    // A script that repeats a step needs its remedy each time.
    let for_all = |step| Kind::OnAll { step, culprit: None };

    match case.plan.faults[place].action {
        // The node that got the leadership was not fit for it.
        Action::Transfer(_) => {
            transfer_to_other_node(case, place, proposals);
            transfer_after_catching_up(case, place, proposals);
        }

        // A learner does not count for the quorum while it catches up.
        Action::AddVoter(target) => {
            let name = format!("{node} added as a learner");
            let cost = Cost::new(Burden::Slight, "it has to be promoted later");
            proposals.add(case.kind(Intervention::AsLearner), name, cost, |plan| {
                plan.faults[place].action = Action::AddLearner(target);
            });

            let cost = Cost::new(Burden::Slight, "they have to be promoted later");
            proposals.add(
                for_all(Intervention::AsLearner),
                "each new voter added as a learner",
                cost,
                |plan| {
                    for fault in &mut plan.faults {
                        if let Action::AddVoter(target) = fault.action {
                            fault.action = Action::AddLearner(target);
                        }
                    }
                },
            );
        }

        // A leader that just stops leaves the others to wait for their election timeouts.
        Action::Stop { target, hand_over: false } if case.suspect_leads(case.suspect.from) => {
            let name = format!("a handover before {node} is stopped");
            proposals.add(
                case.kind(Intervention::HandOverFirst),
                name,
                Cost::default().and_election(),
                |plan| {
                    plan.faults[place].action = Action::Stop { target, hand_over: true };
                },
            );

            proposals.add(
                for_all(Intervention::HandOverFirst),
                "a handover before each stop",
                Cost::default().and_election(),
                |plan| {
                    for fault in &mut plan.faults {
                        if let Action::Stop { hand_over, .. } = &mut fault.action {
                            *hand_over = true;
                        }
                    }
                },
            );
        }

        Action::Remove(_) | Action::Demote(_) | Action::Replace { .. } | Action::StepDown(_) => {
            hand_over_before_work(case, place, proposals);
        }
        _ => {}
    }
}

/// Proposes to transfer the leadership to a healthy node instead of the suspect.
fn transfer_to_other_node(case: &Case<'_>, place: usize, proposals: &mut Proposals<'_>) {
    let node = case.suspect.node;
    let at = case.suspect.from;
    let Some(other) = case.successor(at) else { return };

    let name = format!("the handover at {} to {other} instead of {node}", rounded(at));
    let cost = Cost::new(Burden::Slight, format!("{node} does not lead"));
    proposals.add(case.kind(Intervention::OtherSuccessor), name, cost, |plan| {
        plan.faults[place].action = Action::Transfer(Target::Node(other));
    });
}

/// If the suspect lagged when it was to take over, proposes to wait with the transfer until it has caught up.
fn transfer_after_catching_up(case: &Case<'_>, place: usize, proposals: &mut Proposals<'_>) {
    let node = case.suspect.node;
    let at = case.suspect.from;

    let lags_by_then = case.report.lags.iter().filter(|lag| lag.node == node && lag.from <= at);
    let Some(caught_up) = lags_by_then.filter_map(|lag| lag.to).find(|end| *end > at) else { return };
    let later = rounded(caught_up);

    let name = format!("the handover to {node} put off until it has caught up, at {later}");
    let cost = Cost::new(Burden::Slight, format!("{node} leads later"));
    proposals.add(case.kind(Intervention::LaterHandover), name, cost, |plan| {
        plan.faults[place].start = Start::At(later);
    });
}

/// If the work costs the suspect its leadership, proposes to transfer the leadership beforehand.
///
/// If the leader n1 is removed at 5 s and the minimum election timeout is 1 s, it hands over at 4 s.
fn hand_over_before_work(case: &Case<'_>, place: usize, proposals: &mut Proposals<'_>) {
    // The transfer gets one election timeout to finish.
    let shortest_timeout = case.plan.cluster.raft.election_timeout.0;
    let before = Time::from_nanos(case.suspect.from.nanos().saturating_sub(shortest_timeout.nanos()));
    if !case.suspect_leads(before) {
        return;
    }
    let Some(successor) = case.successor(before) else { return };

    let node = case.suspect.node;
    let name = format!("a handover to {successor} before {node} gives up its role");
    proposals.add(case.kind(Intervention::HandOverFirst), name, Cost::default().and_election(), |plan| {
        // Work that is aimed at "the leader" would hit the successor, so it has to name the node.
        if let Hits::Nodes(target) = plan.faults[place].action.hits_mut() {
            *target = Target::Node(node);
        }
        plan.faults.push(action_at(before, Action::Transfer(Target::Node(successor))));
    });
}
