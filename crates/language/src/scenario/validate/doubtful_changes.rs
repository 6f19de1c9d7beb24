//! Changes of the members and transfers that will be refused if all those before them are made.

use super::changes::target;
use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::{EXPECT, FAULTS};
use squall_core::collections::SharedSort;
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Expectation, Fault, Milestone, Moment, Plan, Start};
use squall_core::replica::{Bug, Members};
use squall_core::time::{Duration, Time};

/// Warns of them, unless they are meant to be refused.
pub(super) fn warn(plan: &Plan, notes: &mut Notes<'_>) {
    let setting = &Setting::of_plan(plan);
    let mut members = plan.cluster.members();
    let mut last: Option<(Time, usize)> = None;
    for (at, place) in in_order(&plan.faults).into_iter().filter(|(_, place)| !plan.faults[*place].refused) {
        let (action, item) = (&plan.faults[place].action, FAULTS.item(place));
        if let Some((message, mut help)) = problem(action, &members, setting) {
            if last.is_some() {
                help += "; if an earlier change is meant to fail, write `refused: true`";
            }
            notes.warn(&item.field("do"), message, help);
        } else if action.changes_members() {
            if let Some((_, other)) = last.filter(|(before, _)| *before == at) {
                let message =
                    "two changes of the members at one instant: the second is refused, as the first is open";
                let help = "let it come later, or wait for the first: `when: Changed(1)`";
                let other = FAULTS.item(other);
                notes.warn_beside(&item.field("do"), message, help, (&other.field("do"), "the first"));
            }
            last = Some((at, place));
            carry_out(action, &mut members, setting);
        }
    }
    let has_changes = plan.actions().any(Action::changes_members);
    let refuses_early_changes = plan.cluster.raft.bug != Some(Bug::ChangeBeforeOwnCommit);
    for (place, fault) in plan.faults.iter().enumerate() {
        if !has_changes && matches!(fault.start, Start::When { milestone: Milestone::Changed(_), .. }) {
            let message = "nobody changes the members, so this never happens";
            notes.warn(
                &FAULTS.item(place).field("when"),
                message,
                "add a change, for example `Remove(Node(1))`",
            );
        } else if refuses_early_changes && !fault.refused && is_hasty(fault) {
            let message = "a leader refuses changes until an entry of its own term is committed, and it has just been elected";
            notes.warn(
                &FAULTS.item(place).field("when"),
                message,
                "wait a little, for example `after: \"100ms\"`",
            );
        }
    }
}

/// The changes and transfers in the order of their times; nothing unless all have times, since otherwise the
/// members aren't known.
fn in_order(faults: &[Fault]) -> Vec<(Time, usize)> {
    let mut ordered = Vec::new();
    if faults.iter().any(|fault| matches!(fault.action, Action::ForceVoters(_) | Action::OperatorAt(_))) {
        return ordered;
    }
    for (place, fault) in faults.iter().enumerate() {
        match (&fault.action, fault.start) {
            (action, Start::At(at)) if target(action).is_some() && fault.spread == Duration::ZERO => {
                ordered.push((at, place));
            }
            (action, _) if action.changes_members() => return Vec::new(),
            _ => {}
        }
    }
    ordered.sort_shared();
    ordered
}

/// Whether it asks for other members at the instant at which a leader is elected.
fn is_hasty(fault: &Fault) -> bool {
    let at_once = |after| after == Duration::ZERO && fault.spread == Duration::ZERO;
    fault.action.changes_members()
        && matches!(
            fault.start,
            Start::When { milestone: Milestone::Elected(_) | Milestone::Leader(_), after } if at_once(after)
        )
}

/// Why a change is refused with these members, and what to do.
fn problem(action: &Action, members: &Members, setting: &Setting<'_>) -> Option<(String, String)> {
    let node = setting.node(target(action)?)?;
    let before = |what: &str| format!("let it come after the change that makes node {} {what}", node.0);
    match action {
        Action::Transfer(_) if !members.votes(node) => {
            Some((format!("by then node {} is no voter: it can't lead", node.0), before("a voter")))
        }
        Action::AddLearner(_) if members.contains(node) => {
            Some((format!("by then node {} is a member already", node.0), "remove it".into()))
        }
        Action::Promote(_) | Action::AddVoter(_) if members.votes(node) => {
            Some((format!("by then node {} is a voter already", node.0), "remove it".into()))
        }
        Action::Promote(_) | Action::Remove(_) if !members.contains(node) => {
            Some((format!("by then node {} is no member", node.0), before("a member")))
        }
        Action::Remove(_) | Action::Demote(_) if members.votes(node) && members.voters.len() == 1 => Some((
            "with this every voter is removed, and none would be left to make a quorum".into(),
            "let one stay, or make another node a voter first: `Promote(Node(4))`".into(),
        )),
        Action::Replace { .. } | Action::Demote(_) if !members.votes(node) => {
            Some((format!("by then node {} is no voter", node.0), before("a voter")))
        }
        Action::Replace { new, .. } if members.votes(*new) => {
            Some((format!("by then node {} is a voter already", new.0), "name another node as `new`".into()))
        }
        _ => None,
    }
}

/// Applies a change to the members, if its node is known before the run.
fn carry_out(action: &Action, members: &mut Members, setting: &Setting<'_>) {
    if let Action::SetVoters(target) = action
        && let Some(voters) = setting.numbered(*target)
    {
        members.voters = voters;
        voters.iter().for_each(|node| members.learners.remove(node));
    }
    let Some(node) = target(action).and_then(|target| setting.node(target)) else { return };
    let mut comes = |node: NodeId, as_voter: bool| {
        members.learners.remove(node);
        let set = if as_voter { &mut members.voters } else { &mut members.learners };
        set.insert(node);
    };
    match action {
        Action::AddLearner(_) => comes(node, false),
        Action::Promote(_) | Action::AddVoter(_) => comes(node, true),
        Action::Demote(_) => {
            comes(node, false);
            members.voters.remove(node);
        }
        Action::Replace { new, .. } => {
            comes(*new, true);
            members.voters.remove(node);
        }
        Action::Remove(_) => {
            members.voters.remove(node);
            members.learners.remove(node);
        }
        _ => {}
    }
}

/// Warns of a leader that is expected soon after a transfer or a change began: the old one still leads then.
pub(super) fn leader_all_along(plan: &Plan, notes: &mut Notes<'_>) {
    for (place, expectation) in plan.expectations.iter().enumerate() {
        let Expectation::LeaderWithin { after: Moment::Fault(fault), .. } = expectation else { continue };
        let action = &plan.faults[*fault as usize].action;
        if target(action).is_some() {
            let message = "this is always met: the old leader still leads when that begins";
            let help = match action {
                Action::Transfer(_) => {
                    "expect `Sometimes(TransferAsked)`, and what follows: `LeaderChanges(at_least: 1)`"
                }
                _ => "expect `Sometimes(ChangeDone)`, and what follows: `LeaderChanges(at_least: 1)`",
            };
            notes.warn(&EXPECT.item(place), message, help);
        }
    }
}
