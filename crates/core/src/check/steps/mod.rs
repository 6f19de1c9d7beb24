//! The model of Raft that judges single steps, for hunts and for explanations.
//!
//! Many mistakes do harm only with much bad luck: a vote for a stale request, or a commit of an old entry by
//! counting its copies. The model objects to each step that the paper does not allow after what the node has
//! been told. It only forbids. What a node *has* to do is left to expectations.
//!
//! | file | a node | source |
//! |---|---|---|
//! | `elections` | votes for one that has asked and deserves it, and leads by a quorum | paper, 5.2, 5.4.1 |
//! | `acknowledgements` | acknowledges only its leader's durable entries, and keeps them | 5.1, 5.3 |
//! | `commits` | counts only durable copies, with an entry of its own term | 5.3, 5.4.2 |
//! | `durability` | makes its term durable before whatever depends on it | figure 2 |
//! | `members` | changes the voters so that quorums meet | thesis, 4.1, 4.3 |
//! | `forced_members` | gives an entry that no leader has made a new term | |
//! | `reads`, `leases` | answers from a state that it knows to be current | 6.4 |
//! | `stability` | stands and votes only when timeout, pre-vote and stickiness allow | 4.2.3, 9.6 |
//! | `requests` | hands over and changes members as it was asked to | 3.10, 4.1 |
//! | `flow` | sends and accepts no more than its limits allow | 10.2.2 |
//!
//! Rules that need only rare records judge every run. Those that follow each message judge strict runs, and
//! runs that are repeated for an inquiry. Only an inquiry calls `doubts`, keeps `histories`, and asks the
//! rules for their `evidence`.
//!
//! **No rule judges without its premise.** Each says what it assumes, and is silent where that does not hold.
//! Those that follow messages share one: the records show all that a node knows. So they stop at a message
//! that is unknown or altered, and when an operator changes a disk.

mod acknowledgements;
mod commits;
mod doubts;
mod durability;
mod elections;
mod evidence;
mod flow;
mod forced_members;
mod histories;
mod leases;
mod members;
mod reads;
mod requests;
mod stability;
#[cfg(test)]
mod tests;

pub(super) use doubts::Doubts;
pub(super) use histories::Histories;

use super::committed::CommittedChain;
use super::finding::Findings;
use super::mistake::{Entry, Mistake, Wrong};
use crate::ids::{NodeId, NodeSet, RecordId, Term};
use crate::replica::{HardState, Options, Role, Software, Topic};
use crate::time::Time;
use crate::trace::{ActionKind, Body, FIRST_CLIENT_KIND, Note, Record};
use crate::view::{Message, Messages, Node, Passage, View};
use acknowledgements::Acknowledgements;
use commits::Commits;
use elections::Elections;
use flow::Flow;
use forced_members::ForcedMembers;
use leases::Leases;
use reads::Reads;
use requests::Requests;
use stability::Stability;

/// What the nodes have promised and been told. All else about them is in the view.
#[derive(Clone, Debug)]
pub(super) struct Steps {
    elections: Elections,
    commits: Commits,
    leases: Leases,
    forced_members: ForcedMembers,
    needs_term_before_log: bool,
    /// `None` unless messages are followed.
    strict: Option<Box<(Messages, StrictRules)>>,
}

/// The rules that have nothing to judge without messages.
#[derive(Clone, Debug)]
struct StrictRules {
    /// The options whose promises each node has to keep, if it has to keep any.
    options: Vec<Option<Options>>,
    acknowledgements: Acknowledgements,
    reads: Reads,
    stability: Stability,
    requests: Requests,
    flow: Flow,
}

/// The record of a node that a rule judges.
struct JudgedStep<'a> {
    view: &'a View,
    node: &'a Node,
    record: RecordId,
    time: Time,
    findings: &'a mut Findings,
}

impl<'a> JudgedStep<'a> {
    /// `None` for a record of a client or of the world.
    #[inline(always)]
    fn new(view: &'a View, record: &Record, findings: &'a mut Findings) -> Option<Self> {
        Some(Self { view, node: view.node(record.node)?, record: record.id, time: record.time, findings })
    }

    #[inline(always)]
    fn object(&mut self, what: Wrong) {
        self.findings.accuse_at((self.record, self.time), what);
    }

    /// Objects to an earlier step, which this one shows to be wrong.
    fn object_to(&mut self, step: RecordId, what: Wrong) {
        self.findings.add(Mistake { step, ..Mistake::new((self.record, self.time), what) });
    }

    /// Whether the node and these others are a quorum of its members.
    fn is_quorum_with(&self, mut others: NodeSet) -> bool {
        others.insert(self.node.id);
        self.view.members.in_force(self.node).is_quorum(others)
    }
}

impl Steps {
    pub(super) fn new(nodes: usize) -> Self {
        Self {
            elections: Elections::new(nodes),
            commits: Commits::new(nodes),
            leases: Leases::default(),
            forced_members: ForcedMembers::default(),
            needs_term_before_log: false,
            strict: None,
        }
    }

    /// Adds the rules that follow messages, before a run begins.
    pub(super) fn follow_messages(&mut self, nodes: usize) {
        let rules = StrictRules {
            options: vec![None; nodes],
            acknowledgements: Acknowledgements::new(nodes),
            reads: Reads::new(nodes),
            stability: Stability::new(nodes),
            requests: Requests::new(nodes),
            flow: Flow::new(nodes),
        };
        self.strict.get_or_insert(Box::new((Messages::new(nodes), rules)));
    }

    /// Whether messages are still followed: the premise of those rules has held up to here.
    pub(super) const fn follows_messages(&self) -> bool {
        self.strict.is_some()
    }

    /// A node has other options from now on. Its timers and its counts of flow begin anew.
    pub(super) fn hold_to(&mut self, node: NodeId, options: Option<Options>) {
        let Some((_, rules)) = self.strict.as_deref_mut() else { return };
        rules.options[node.slot()] = options;
        rules.stability.may_stand(node);
        rules.flow.forget(node);
    }

    pub(super) fn set_clock(&mut self, node: NodeId, ppm: i32) {
        self.leases.set_clock(node, ppm);
    }

    /// Takes a record of the world.
    #[inline(always)]
    pub(super) fn follow_fault(&mut self, record: &Record, findings: &Findings) {
        if let Body::FaultStarted { action: ActionKind::ForceVoters, nodes, .. } = record.body
            && findings.is_strict
            && !findings.is_misled
        {
            self.forced_members.are_ordered(nodes);
        }
    }

    pub(super) fn begins(&mut self, software: &dyn Software) {
        self.needs_term_before_log = software.needs_term_before_log();
        let hidden = software.hidden();
        if hidden.log || hidden.term_and_vote || hidden.steps {
            self.strict = None;
        }
    }

    /// A replica has made a message with this payload.
    #[inline(always)]
    pub(super) fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        if let Some((messages, _)) = self.strict.as_deref_mut() {
            messages.payload(software, kind, payload);
        }
    }

    #[inline(always)]
    pub(super) fn noted(
        &mut self,
        (view, chain): (&View, &CommittedChain),
        note: &Note<'_>,
        findings: &mut Findings,
    ) {
        let Some(node) = view.nodes.get(note.node.slot()) else { return };
        let mut step = JudgedStep { view, node, record: note.record, time: note.time, findings };
        match note.topic {
            Topic::Matched { follower, index } => self.commits.counts(&mut step, follower, index),
            Topic::Acknowledges { index, after } => acknowledgements::waits_for(&mut step, index, after),
            Topic::GrantsLease { lasts } => self.leases.grants(node, note.time, lasts),
            Topic::ReadsByLease => {
                let answered = chain.acknowledged.map_or(Term::ZERO, |(_, term, _)| term);
                self.leases.reads(step, answered);
            }
            Topic::Queued { to } => self.queues(step, to),
            _ => {}
        }
    }

    #[cold]
    fn queues(&mut self, mut step: JudgedStep<'_>, to: NodeId) {
        if let Some((messages, rules)) = self.strict.as_deref_mut()
            && let Some(message) = messages.queue(step.node, to)
        {
            rules.makes(&mut step, &mut self.elections, message);
        }
    }

    /// Judges a record of any run by the view before it.
    #[inline(always)]
    pub(super) fn judge_before(&mut self, view: &View, record: &Record, findings: &mut Findings) {
        // Nearly no message is a vote, and a step would be built for each in vain.
        if let Body::Sent { grants_vote: false, .. } = record.body {
            return;
        }

        let Some(mut step) = JudgedStep::new(view, record, findings) else { return };
        let node = step.node;
        match record.body {
            Body::Sent { to, term, grants_vote: true, .. } => {
                if let Some(candidate) = to.as_node() {
                    self.elections.sends_vote(node, (candidate, term), record.id);
                    self.leases.votes(step, candidate, term);
                }
            }
            Body::HardStateWritten { term, vote, .. } => {
                self.elections.writes(node, HardState { term, vote })
            }
            Body::RoleChanged { role: role @ (Role::Candidate | Role::Leader), term, .. } => {
                self.elections.stands(node, term);
                members::stands(&mut step);
                if role == Role::Leader && !node.leads(term) {
                    self.leases.elected(term);
                    self.elections.wins(step, term);
                }
            }
            // The writes before a truncation or a snapshot can still become durable.
            Body::Truncated { .. } => self.commits.may_lose(node, &node.memory),
            Body::SnapshotWritten { index, term, .. } if node.memory.log.term_at(index) != Some(term) => {
                self.commits.may_lose(node, &node.memory);
            }
            Body::Crashed | Body::Stopped { .. } => self.commits.may_lose(node, &node.disk.stored),
            Body::Transfer { step, .. } => self.leases.transfers(node, step),
            Body::ClockRate { ppm } => self.leases.set_clock(node.id, ppm),
            Body::Booted { .. } => self.forced_members.boots(node.id, record.time),
            Body::MembersWritten { index, in_snapshot: false, .. } => {
                self.forced_members.appends(step, index)
            }
            _ => {}
        }
    }

    /// Judges a record of any run by the view after it.
    #[inline(always)]
    pub(super) fn judge_after(&mut self, view: &View, record: &Record, findings: &mut Findings) {
        let Some(step) = JudgedStep::new(view, record, findings) else { return };
        match record.body {
            Body::Membership { index, .. } => members::changes(step, index),
            Body::Booted { epoch, blank: false, .. } => self.elections.has_booted(step, epoch),
            _ => {}
        }
    }

    /// Judges a record by the view before it, if messages are followed.
    #[inline(always)]
    pub(super) fn judge_strictly(&mut self, view: &View, record: &Record, findings: &mut Findings) {
        if self.strict.is_none() {
            return;
        }
        match record.body {
            Body::Held { to: peer, kind, .. }
            | Body::Shed { to: peer, kind }
            | Body::Sent { to: peer, kind, .. }
            | Body::Delivered { from: peer, kind, .. }
                if kind < FIRST_CLIENT_KIND =>
            {
                if let Some(peer) = peer.as_node() {
                    self.judge_message(view, peer, &record.apart(), findings);
                }
            }
            // These are frequent, and need no call.
            Body::Appended { term, .. } => {
                self.commits.appends(record.node, term);
                if view.node(record.node).is_some_and(|node| node.hard_state.term < term) {
                    self.judge_other(view, &record.apart(), findings);
                }
            }
            Body::Flushed { .. } => self.elections.begins_step(),
            Body::Committed { index, .. } if index <= view.committed => {}
            Body::Applied { .. }
            | Body::Invoked { .. }
            | Body::Returned { .. }
            | Body::Waited { .. }
            | Body::Lost { .. }
            | Body::Refused { .. }
            | Body::Executed { .. } => {}
            _ => self.judge_other(view, &record.apart(), findings),
        }
    }

    #[inline(never)]
    fn judge_message(&mut self, view: &View, peer: NodeId, record: &Record, findings: &mut Findings) {
        let Some((messages, rules)) = self.strict.as_deref_mut() else { return };
        let Some(step) = &mut JudgedStep::new(view, record, findings) else { return };
        match messages.follow(step.node, peer, record) {
            Passage::Unknown => self.strict = None,
            Passage::Nothing => {}
            Passage::Made(message) => rules.makes(step, &mut self.elections, message),
            Passage::Released(message) => {
                acknowledgements::sends(step, message);
                durability::sends(step, message);
            }
            Passage::MadeAndSent(message) => {
                rules.makes(step, &mut self.elections, message);
                acknowledgements::sends(step, message);
                durability::sends(step, message);
            }
            Passage::Arrived(message) => {
                let options = rules.options[step.node.id.slot()].as_ref();
                rules.acknowledgements.begins_step(step);
                rules.acknowledgements.receives(step.node, message);
                self.elections.receives(step.node, message);
                self.commits.receives(step.node, message);
                rules.stability.receives(step, options, message);
                rules.flow.receives(step.node, message);
            }
        }
    }

    #[inline(never)]
    fn judge_other(&mut self, view: &View, record: &Record, findings: &mut Findings) {
        let Some((messages, rules)) = self.strict.as_deref_mut() else { return };
        let Some(step) = &mut JudgedStep::new(view, record, findings) else {
            return match record.body {
                Body::FaultStarted { action: ActionKind::Campaign, nodes, .. } => {
                    nodes.iter().for_each(|node| rules.stability.may_stand(node));
                }
                Body::FaultStarted { action: ActionKind::ForceVoters | ActionKind::TruncateLog, .. } => {
                    self.strict = None;
                }
                _ => rules.reads.follow_client(record),
            };
        };

        let node = step.node;
        let options = rules.options[node.id.slot()].as_ref();
        match record.body {
            Body::Woke => {
                self.elections.begins_step();
                rules.acknowledgements.begins_step(step);
            }
            Body::RoleChanged { role, term, leader } => {
                if role == Role::Leader && !node.leads(term) {
                    rules.flow.forget(node.id);
                    durability::leads(step, term);
                }
                self.elections.changes_role(step, (role, term), leader);
                rules.stability.changes_role(step, options, (role, term));
                rules.reads.changes_quorum(step);
            }
            Body::Rejected { .. } | Body::Denied { .. } => rules.stability.rejects(node.id),
            Body::Appended { index, term, .. } if self.needs_term_before_log => {
                durability::writes(step, "its log", Entry { index, term });
            }
            Body::SnapshotWritten { index, term, .. } if self.needs_term_before_log => {
                durability::writes(step, "a snapshot", Entry { index, term });
            }
            Body::Truncated { from, .. } => rules.acknowledgements.truncates(step, from),
            Body::Committed { index, term, .. } => self.commits.commits_first(step, index, term),
            Body::Accepted { index, .. } => rules.flow.accepts(step, options, index),
            Body::Acknowledged { index, .. } => rules.reads.acknowledges(index),
            Body::Delivered { from, call, .. } => rules.reads.receives(step, (from, call)),
            Body::Served { right, applied, .. } => rules.reads.serves(step, applied, right),
            Body::Sent { to, call, .. } => rules.reads.answers(step, (to, call), messages),
            Body::Transfer { to, step: stage } => rules.requests.transfers(step, options, (to, stage)),
            Body::Change { step: stage, .. } => rules.requests.changes(step, options, stage),
            Body::MembersWritten { in_snapshot: false, .. } => rules.reads.changes_quorum(step),
            Body::Membership { index, .. } => {
                requests::goes_by(step, options, index);
                rules.reads.changes_quorum(step);
            }
            Body::Booted { .. } => {
                messages.boots(node.id);
                rules.acknowledgements.boots(node);
                rules.stability.boots(node, self.leases.has_granted(node.id));
                rules.requests.boots(node);
            }
            Body::Believed { .. } | Body::DiskReplaced { .. } => self.strict = None,
            _ => {}
        }
    }
}

impl StrictRules {
    /// A node decides to send a message, which may still have to wait for its disk.
    fn makes(&mut self, step: &mut JudgedStep<'_>, elections: &mut Elections, message: &Message) {
        let options = self.options[step.node.id.slot()].as_ref();
        elections.makes(step, message);
        self.acknowledgements.makes(step, elections, message);
        self.stability.makes(step, options, message);
        self.flow.makes(step, options, message);
    }
}
