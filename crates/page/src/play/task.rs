//! Judges the task of a lesson by the records of a run, however they came about.

use squall_core::check::Verdict;
use squall_core::ids::{Index, NodeId, Term};
use squall_core::plan::Plan;
use squall_core::property::Property;
use squall_core::replica::{Role, VoteRefusal};
use squall_core::time::Time;
use squall_core::trace::{
    ActionKind, Backlog, Body, BreakerState, Loss, Observer, Outcome, Record, Rejection,
};
use squall_core::view::View;
use squall_judges::{RoundResult, Rounds};
use squall_report::Report;
use std::collections::BTreeSet;

/// What has to happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Goal {
    /// This node becomes leader.
    Leads(u32),
    /// This node becomes leader, and no leader has handed over to it.
    Elected(u32),
    /// The same, after it was refused a vote because of its log.
    ElectedAfterRefusal(u32),
    /// A node becomes leader while the leader before it is down.
    Successor,
    /// A client learns that its write is done, while at least this many nodes are down.
    Written { down: usize },
    /// A term with several candidates and no leader is followed by another.
    SplitVote,
    /// A node throws away an entry that it accepted from a client as leader.
    CommandLost,
    /// A node throws away an entry that a majority has had.
    MajorityLost,
    /// A read is out of date.
    StaleRead,
    /// A node that has asked for pre-votes follows a leader again, in the same term.
    QuietReturn,
    /// A node takes over a leader's snapshot.
    Snapshot,
    /// A circuit breaker closes again, after it has kept a message back.
    BreakerRecovers,
    /// A flood ends, and nobody has campaigned during it.
    FloodWithstood,
    /// A node that has found a wrong checksum gets an entry after all.
    CorruptionRepaired,
    /// A leader empties its inbox after that was full.
    InboxDrained,
}

#[derive(Clone, Debug, Default)]
struct Node {
    was_handed_over_to: bool,
    was_refused_for_its_log: bool,
    has_shed: bool,
    has_had_full_inbox: bool,
    has_found_wrong_checksum: bool,
    /// The term in which it asks for pre-votes, if it does.
    asks_in: Option<Term>,
    accepted: BTreeSet<(Index, Term)>,
}

/// Watches a run for its goal.
#[derive(Debug, Default)]
pub(super) struct Examiner {
    goal: Option<Goal>,
    solved: Option<Time>,
    /// The nodes before the record at hand.
    view: View,
    nodes: Vec<Node>,
    majority: usize,
    /// Whether a flood has begun, and nobody has campaigned since.
    withstands_flood: bool,
    rounds: Rounds,
    /// The entries that a majority has had at the same time.
    spread: BTreeSet<(Index, Term)>,
}

impl Examiner {
    pub(super) fn new(goal: Option<Goal>, plan: &Plan) -> Self {
        let nodes = vec![Node::default(); plan.cluster.nodes() as usize];
        Self {
            goal,
            view: View::new(plan),
            nodes,
            majority: plan.cluster.voters as usize / 2 + 1,
            ..Self::default()
        }
    }

    /// When the goal was first reached in the run of this report.
    pub(super) fn solved(&self, report: &Report) -> Option<Time> {
        if self.goal != Some(Goal::StaleRead) {
            return self.solved;
        }
        let check = report.checks.iter().find(|check| check.name == Property::Linearizability.name())?;
        if let Verdict::Violated(violation) = &check.verdict { Some(violation.time) } else { None }
    }

    /// Takes a record of a node. Returns whether it reaches the goal.
    fn reaches(&mut self, goal: Goal, id: NodeId, body: Body) -> bool {
        let node = &mut self.nodes[id.slot()];
        match body {
            Body::RoleChanged { role, term, leader } => {
                return self.changes_role(goal, id, (role, term), leader);
            }
            Body::Crashed => node.asks_in = None,
            Body::Accepted { index, term, .. } => _ = node.accepted.insert((index, term)),
            Body::Appended { index, term, .. } | Body::Preloaded { index, term, .. } => {
                if goal == Goal::CorruptionRepaired {
                    return node.has_found_wrong_checksum;
                }
                let others =
                    self.view.nodes.iter().filter(|other| other.memory.log.term_at(index) == Some(term));
                if others.count() + 1 >= self.majority {
                    self.spread.insert((index, term));
                }
            }
            Body::Truncated { from, .. } => {
                let log = &self.view.nodes[id.slot()].memory.log;
                let is_lost =
                    |&(index, term): &(Index, Term)| index >= from && log.term_at(index) == Some(term);
                return goal == Goal::CommandLost && node.accepted.iter().any(is_lost)
                    || goal == Goal::MajorityLost && self.spread.iter().any(is_lost);
            }
            Body::Transfer { to, .. } => self.change(to, |node| node.was_handed_over_to = true),
            Body::VoteRefused { candidate, why: VoteRefusal::LogBehind, .. } => {
                self.change(candidate, |node| node.was_refused_for_its_log = true);
            }
            Body::Shed { .. } => node.has_shed = true,
            Body::Breaker { is: BreakerState::Closed, .. } => {
                return goal == Goal::BreakerRecovers && node.has_shed;
            }
            Body::Rejected { why: Rejection::Checksum, .. } => node.has_found_wrong_checksum = true,
            Body::Restored { at_start, .. } => return goal == Goal::Snapshot && !at_start,
            _ => {}
        }
        false
    }

    /// Changes a node that a record names. A corrupted message may name one that does not exist.
    fn change(&mut self, id: NodeId, change: impl FnOnce(&mut Node)) {
        if let Some(node) = self.nodes.get_mut(id.slot()) {
            change(node);
        }
    }

    fn changes_role(
        &mut self,
        goal: Goal,
        id: NodeId,
        (role, term): (Role, Term),
        leader: Option<NodeId>,
    ) -> bool {
        let asks_in = &mut self.nodes[id.slot()].asks_in;
        match role {
            Role::PreCandidate => {
                *asks_in = Some(term);
                false
            }
            Role::Follower => goal == Goal::QuietReturn && leader.is_some() && asks_in.take() == Some(term),
            Role::Candidate => {
                self.withstands_flood = false;
                goal == Goal::SplitVote
                    && self.rounds.results().any(|(_, result)| result == RoundResult::Split)
            }
            Role::Leader => {
                let before = self.view.latest_leader;
                let node = &self.nodes[id.slot()];
                let is_elected = |wanted| id.0 == wanted && !node.was_handed_over_to;
                match goal {
                    Goal::Leads(wanted) => id.0 == wanted,
                    Goal::Elected(wanted) => is_elected(wanted),
                    Goal::ElectedAfterRefusal(wanted) => is_elected(wanted) && node.was_refused_for_its_log,
                    Goal::Successor => {
                        before.is_some_and(|(_, old)| !self.view.nodes[old.slot()].process.is_up)
                    }
                    _ => false,
                }
            }
        }
    }
}

impl Observer for Examiner {
    fn backlog(&mut self, time: Time, backlog: Backlog) {
        let (Some(Goal::InboxDrained), Backlog::Inbox(id, 0)) = (self.goal, backlog) else { return };
        let leads = self.view.latest_leader.is_some_and(|(_, leader)| leader == id);
        if leads && self.nodes[id.slot()].has_had_full_inbox {
            self.solved.get_or_insert(time);
        }
    }

    fn observe(&mut self, record: &Record) {
        let Some(goal) = self.goal.filter(|_| self.solved.is_none()) else { return };
        if let (Some(node), Body::RoleChanged { role, term, .. }) = (record.node.as_node(), record.body) {
            self.rounds.role_changed(record.time, node, role, term);
        }

        let is_reached = match (record.node.as_node(), record.body, goal) {
            (_, Body::FaultStarted { action: ActionKind::Flood, .. }, _) => {
                self.withstands_flood = true;
                false
            }
            (_, Body::FaultEnded { action: ActionKind::Flood, .. }, Goal::FloodWithstood) => {
                self.withstands_flood
            }
            (_, Body::Lost { to, why: Loss::InboxFull, .. }, _) => {
                if let Some(receiver) = to.as_node() {
                    self.change(receiver, |node| node.has_had_full_inbox = true);
                }
                false
            }
            (Some(node), body, _) => self.reaches(goal, node, body),
            (
                _,
                Body::Returned { outcome: Outcome::Done { written: true, .. }, .. },
                Goal::Written { down },
            ) => self.view.nodes.iter().filter(|node| !node.process.is_up).count() >= down,
            _ => false,
        };
        self.view.observe(record);
        self.solved = is_reached.then_some(record.time);
    }
}
