//! Changes of the members: what can be known not to work before the run.

use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::FAULTS;
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Cluster, Plan, Target};

/// Everything that the changes of a plan can do, whatever is drawn and in whatever order they come.
struct Changes<'a> {
    plan: &'a Plan,
    setting: Setting<'a>,
}

/// Notes an error for each scripted change or transfer that is certainly refused, unless it is meant to be;
/// and for each other fault that is meant to be refused.
pub(super) fn check(plan: &Plan, notes: &mut Notes<'_>) {
    for (place, (fault, problem)) in plan.faults.iter().zip(problems(plan)).enumerate() {
        if let Some((message, help)) = problem.filter(|_| !fault.refused) {
            let help = format!("{help}; or write `refused: true` if it is meant to be refused");
            notes.error(&FAULTS.item(place).field("do"), message, help);
        } else if fault.refused
            && target(&fault.action).is_none()
            && !plan.resigns_by_transfer(fault.action.kind())
        {
            let help = "remove it; only changes of the members and transfers can be refused";
            notes.error(&FAULTS.item(place).field("refused"), "nobody can refuse this", help);
        }
    }
}

/// For each fault of a plan whether it needs `refused: true`.
pub(in crate::scenario) fn refused(plan: &Plan) -> Vec<bool> {
    problems(plan).iter().map(Option::is_some).collect()
}

/// For each fault that is a change that can't be made, the reason and what to do.
fn problems(plan: &Plan) -> Vec<Option<(String, String)>> {
    // After a forced membership, nodes may disagree about who is a member.
    if plan.actions().any(|action| matches!(action, Action::ForceVoters(_))) {
        return vec![None; plan.faults.len()];
    }
    let changes = Changes { plan, setting: Setting::of_plan(plan) };
    plan.faults.iter().map(|fault| changes.problem(&fault.action)).collect()
}

/// The node that a change is about; of a replacement the old one.
pub(super) fn target(action: &Action) -> Option<Target> {
    match action {
        Action::Transfer(target)
        | Action::AddLearner(target)
        | Action::Promote(target)
        | Action::Remove(target)
        | Action::AddVoter(target)
        | Action::Demote(target)
        | Action::SetVoters(target)
        | Action::Replace { old: target, .. } => Some(*target),
        _ => None,
    }
}

const fn promotes(action: &Action) -> bool {
    matches!(action, Action::Promote(_) | Action::AddVoter(_) | Action::SetVoters(_))
}

const fn adds(action: &Action) -> bool {
    matches!(action, Action::AddLearner(_) | Action::AddVoter(_) | Action::SetVoters(_))
}

impl Changes<'_> {
    /// Whether a change may be about a node.
    fn may_be_about(&self, action: &Action, node: NodeId) -> bool {
        target(action).is_some_and(|target| self.setting.node(target).is_none_or(|named| named == node))
    }

    /// Whether a replacement, or some change of this kind, may bring a node in.
    fn may_come(&self, node: NodeId, is_kind: fn(&Action) -> bool) -> bool {
        self.plan.actions().any(|action| match action {
            Action::Replace { new, .. } => *new == node,
            _ => is_kind(action) && self.may_be_about(action, node),
        })
    }

    fn may_go(&self, node: NodeId) -> bool {
        self.plan.actions().any(|action| match action {
            Action::Remove(_) | Action::Replace { .. } | Action::Demote(_) => self.may_be_about(action, node),
            _ => matches!(action, Action::SetVoters(_)),
        })
    }

    /// Why a change can't be made, and what to do.
    fn problem(&self, action: &Action) -> Option<(String, String)> {
        const ALWAYS_VOTES: &str = "is a voter from the beginning";
        const NEVER_VOTES: &str = "is no voter, and nothing makes it one";
        const NEVER_MEMBER: &str = "is no member, and nothing makes it one";
        const NAME_A_VOTER: &str = "name a voter, for example `Node(1)`, `Follower(1)`";
        const ADD_A_SPARE: &str = "add a node that is none: ask for some with `cluster: (spares: 1)`";
        if let Some(problem) = self.of_a_voter(action) {
            return Some(problem);
        }
        let (node, members) = (self.setting.node(target(action)?)?, self.plan.cluster.members());
        let always_votes = |node| members.votes(node) && !self.may_go(node);
        let never_votes = || !members.votes(node) && !self.may_come(node, promotes);
        let never_member = || !members.contains(node) && !self.may_come(node, adds);
        let others_come =
            || self.plan.actions().any(|it| promotes(it) || matches!(it, Action::Replace { .. }));
        let refuse =
            |node: NodeId, why: &str, help: &str| Some((format!("node {} {why}", node.0), help.into()));
        match *action {
            Action::Transfer(_) if never_votes() => {
                refuse(node, &format!("{NEVER_VOTES}: it can't lead"), NAME_A_VOTER)
            }
            Action::AddVoter(_) if always_votes(node) => refuse(node, ALWAYS_VOTES, ADD_A_SPARE),
            Action::Demote(_) if never_votes() => refuse(node, NEVER_VOTES, NAME_A_VOTER),
            Action::AddLearner(_) if members.contains(node) && !self.may_go(node) => {
                refuse(node, "is a member from the beginning", ADD_A_SPARE)
            }
            Action::Promote(_) if always_votes(node) => {
                let help = "promote a learner: one of `cluster: (learners: 1)`, or one that is added before";
                refuse(node, ALWAYS_VOTES, help)
            }
            Action::Promote(_) if never_member() => {
                let help = format!(
                    "add it before with `AddLearner(Node({0}))`, or at once: `AddVoter(Node({0}))`",
                    node.0
                );
                refuse(node, NEVER_MEMBER, &help)
            }
            Action::Remove(_) if never_member() => {
                let help =
                    format!("add it before, for example `(at: \"1s\", do: AddLearner(Node({})))`", node.0);
                refuse(node, NEVER_MEMBER, &help)
            }
            Action::Remove(_) | Action::Demote(_)
                if members.voters.len() == 1 && members.votes(node) && !others_come() =>
            {
                let help = "make another node a voter first, or put one in its place with `Replace`";
                refuse(node, "is the only voter, and without it there is no quorum", help)
            }
            Action::Replace { new, .. } if new == node => {
                refuse(node, "can't take its own place", "name another node as `new`")
            }
            Action::Replace { new, .. } if always_votes(new) => refuse(
                new,
                ALWAYS_VOTES,
                "name a node that is none: ask for some with `cluster: (spares: 1)`",
            ),
            Action::Replace { .. } if never_votes() => {
                refuse(node, NEVER_VOTES, "name a voter as `old`, for example `Node(1)`, `Follower(1)`")
            }
            _ => None,
        }
    }

    /// The leader and its followers are always voters, which can't be added or promoted.
    fn of_a_voter(&self, action: &Action) -> Option<(String, String)> {
        let (
            Some(Target::Leader | Target::Follower(_)),
            Action::AddLearner(_) | Action::Promote(_) | Action::AddVoter(_),
        ) = (target(action), action)
        else {
            return None;
        };
        let Cluster { voters, learners, spares, .. } = self.plan.cluster;
        let (what, named, ask, (count, first)) = match action {
            Action::Promote(_) => ("promoted", "a learner", "learners: 1", (learners, voters + 1)),
            _ => ("added", "a spare", "spares: 1", (spares, voters + learners + 1)),
        };
        let help = match count {
            0 => format!("ask for {named} with `cluster: ({ask})`, and name it: `Node({first})`"),
            _ => format!("name {named}: `Node({first})`"),
        };
        let message = format!("the leader and its followers are voters, which can't be {what}");
        Some((message, help))
    }
}
