//! Proposes to change the members because of a blamed node: to take it out, alone or with those that share
//! its fate, to replace it, or to force a new cluster without it.

use super::case::{Case, Intervention, REACTION, action_at, is_down_for_good, rounded};
use super::measures::Kind;
use super::new_machine;
use super::proposals::Proposals;
use super::suspects::Suspect;
use crate::remedy::cost::{Burden, Cost};
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Plan, System, Target};
use squall_core::time::{Duration, Time};
use squall_judges::FaultSpan;

/// With fewer voters, those that are left when one is stopped are no quorum, and can't change the members.
const FEWEST_VOTERS_TO_TAKE_ONE_OUT: u32 = 3;

/// Proposes all changes of the members that the suspect calls for.
pub(super) fn propose(case: &Case<'_>, proposals: &mut Proposals<'_>) {
    if let Some(at) = time_to_remove(case) {
        // A node that the operator has just restarted is meant to stay, so the cluster keeps its size.
        if case.back_from_planned_restart().is_none() {
            let Suspect { node, culprit, .. } = *case.suspect;
            let is_alike = |other: &Suspect<'_>| other.culprit == culprit;
            let on_all = |culprit| Kind::OnAll { step: Intervention::TakeOut, culprit };
            take_out(
                case,
                case.kind(Intervention::TakeOut),
                |other| is_alike(other) && other.node == node,
                proposals,
            );
            take_out(case, on_all(Some(culprit)), is_alike, proposals);
            take_out(case, on_all(None), is_gone, proposals);
        }
        replace(case, at, proposals);
    }
    force_voters(case, proposals);
}

/// When an operator would remove the suspect; `None` if that makes no sense.
fn time_to_remove(case: &Case<'_>) -> Option<Time> {
    // A node that is down for a while, and comes back with its data, needs no repair.
    let comes_back = |fault: &FaultSpan| {
        fault.action.takes_down() && fault.to_ns.is_some() && !fault.action.leaves_damage()
    };
    if case.suspect.fault.is_some_and(comes_back) {
        return None;
    }

    // During a planned restart the operator first waits to see how the node comes back.
    let at = match case.back_from_planned_restart() {
        Some(back) => rounded(back + REACTION),
        None => case.reaction_time(),
    };
    let voters = case.members_at(at).voters.len();
    (voters >= FEWEST_VOTERS_TO_TAKE_ONE_OUT && case.is_worth_stopping(at)).then_some(at)
}

/// Proposes to remove the blamed nodes that are `chosen`, each soon after its own trouble began.
fn take_out(
    case: &Case<'_>,
    kind: Kind,
    chosen: impl Fn(&Suspect<'_>) -> bool,
    proposals: &mut Proposals<'_>,
) {
    let mut nodes = NodeSet::EMPTY;
    let mut removals = Vec::new();
    for &suspect in case.blamed.iter().filter(|suspect| chosen(suspect)) {
        if !nodes.contains(suspect.node)
            && let Some(at) = time_to_remove(&Case { suspect, ..*case })
        {
            nodes.insert(suspect.node);
            removals.push((at, suspect));
        }
    }
    removals.sort_shared_by_key(|(at, suspect)| (*at, suspect.node));
    let Some(&(first, _)) = removals.first() else { return };

    // A voter that is gone protects against nothing, so the cluster loses no tolerance with it.
    let are_gone = removals.iter().all(|(_, suspect)| is_gone(suspect));
    let mut cost = if are_gone {
        Cost::new(Burden::Work, format!("{nodes} can come back only by rejoining"))
    } else {
        let voters = case.members_at(first).voters.len();
        case.cost_of_stop(first).and_voters(voters, voters.saturating_sub(nodes.len()))
    };
    cost.drops_voters = true;

    let killed = if are_gone { "" } else { "killed and " };
    let when = if nodes.len() == 1 { format!("at {first}") } else { format!("in turn, from {first} on") };
    proposals.add(kind, format!("{nodes} {killed}taken out of the cluster {when}"), cost, |plan| {
        // A leader takes one change at a time.
        let mut earliest = first;
        for (at, suspect) in removals {
            let at = at.max(earliest);
            kill_and_change_members(plan, suspect, at, Action::Remove(Target::Node(suspect.node)));
            earliest = at + REACTION;
        }
    });
}

/// Proposes to replace the suspect at this time, if its data or its machine is beyond recovery.
fn replace(case: &Case<'_>, at: Time, proposals: &mut Proposals<'_>) {
    let old = case.suspect.node;
    let Some((with_spare, new)) = new_machine::beside(case.plan, case.suspect) else { return };

    // Emptying a node is no use while a fault goes on damaging its data.
    let needs_machine = new_machine::is_called_for(case.plan, case.suspect);
    let has_faulty_machine = needs_machine && !is_gone(case.suspect);
    let is_damaged = case.suspect.fault.is_some_and(|fault| fault.action.leaves_damage());

    let (name, mut cost) = if is_damaged && !has_faulty_machine {
        let killed = if is_gone(case.suspect) { "" } else { "killed, " };
        let name = format!("{old} {killed}removed, emptied and added again as {new} at {at}");
        (name, case.cost_of_stop(at).and(Burden::Work, "all data is copied to it"))
    } else if needs_machine {
        let killed = if is_gone(case.suspect) { "" } else { "killed and " };
        let name = format!("{old} {killed}replaced by a new node, {new}, at {at}");
        (name, case.cost_of_stop(at).and(Burden::Hardware, "a new machine"))
    } else {
        return;
    };

    // Stopping a node that still takes part weakens the cluster until the new node has joined.
    if !is_lost(case.suspect) {
        cost = cost.and_one_down(case.members_at(at).voters.len());
    }

    proposals.add(case.kind(Intervention::Replace), name, cost, |plan| {
        *plan = with_spare;

        // These systems count a new member as a voter that is down, so the old one has to go first.
        if matches!(plan.cluster.system, Some(System::Etcd | System::Pd)) {
            kill_and_change_members(plan, case.suspect, at, Action::Remove(Target::Node(old)));
            plan.faults.push(action_at(at + REACTION, Action::AddVoter(Target::Node(new))));
        } else {
            kill_and_change_members(plan, case.suspect, at, Action::Replace { old: Target::Node(old), new });
        }
    });
}

/// Adds to a plan that the suspect is killed at this time, and that `change` of the members follows.
fn kill_and_change_members(plan: &mut Plan, suspect: &Suspect<'_>, at: Time, change: Action) {
    // A node that is removed while it runs may go on campaigning.
    if !is_gone(suspect) {
        plan.faults.push(action_at(at, Action::Crash(Target::Node(suspect.node))));
    }

    // The request comes a moment later, since it has to reach the next leader and not the killed one.
    plan.faults.push(action_at(at + Duration::from_millis(1), change));
}

/// Proposes the last resort if a quorum is lost for good: to force a new cluster of the remaining voters,
/// or else of the learners.
fn force_voters(case: &Case<'_>, proposals: &mut Proposals<'_>) {
    let lost: Vec<&Suspect<'_>> = case.blamed.iter().copied().filter(|suspect| is_lost(suspect)).collect();
    let Some(last_loss) = lost.iter().map(|suspect| suspect.from).max() else { return };

    // The quorum may have gone only with a later change of the members.
    let last_outage = case.report.outages.last().map_or(last_loss, |outage| outage.from);
    let at = rounded(last_loss.max(last_outage) + REACTION);

    // Force is needed only if the survivors can't change the members in the regular way.
    let members = case.members_at(at);
    let has_survived = |voter: &NodeId| lost.iter().all(|suspect| suspect.node != *voter);
    let survivors: NodeSet = members.voters.iter().filter(has_survived).collect();
    if members.is_quorum(survivors) {
        return;
    }
    let (survivors, role) = match survivors.is_empty() {
        true => (members.learners.iter().filter(has_survived).collect(), ", which had not been promoted,"),
        false => (survivors, ""),
    };
    if survivors.is_empty() {
        return;
    }

    let name = format!("a forced new cluster of {survivors}{role} at {at}");
    let cost = Cost::new(Burden::Data, "acknowledged writes may be lost")
        .and_voters(members.voters.len(), survivors.len());
    proposals.add(Kind::OnAll { step: Intervention::ForceVoters, culprit: None }, name, cost, |plan| {
        plan.faults.push(action_at(at, Action::ForceVoters(Target::Nodes(survivors))));
    });
}

/// Whether a suspect's fault has taken it down until the end of the run.
fn is_gone(suspect: &Suspect<'_>) -> bool {
    suspect.fault.is_some_and(is_down_for_good)
}

/// Whether a suspect is gone, or can't vote for lack of a sound disk.
fn is_lost(suspect: &Suspect<'_>) -> bool {
    is_gone(suspect) || suspect.fault.is_some_and(|fault| fault.action.takes_disks())
}
