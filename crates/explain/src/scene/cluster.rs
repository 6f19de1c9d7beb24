//! Repeats a run up to some point, and keeps the state of all nodes there.

use super::harness;
use super::node::{Message, Node, Traffic};
use squall_core::collections::{IdMap, SortedMap};
use squall_core::ids::{Address, CallId, Index, NodeId, NodeSet, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::replica::{Content, Function, Role, Software};
use squall_core::time::{Duration, Time};
use squall_core::trace::{
    ActionKind, Body, CLIENT_REQUEST, FIRST_CLIENT_KIND, Observer, Operation, Record, digest,
};
use squall_core::view::View;
use squall_runner::Run;

/// The last record that is looked at.
#[derive(Clone, Copy)]
pub(super) enum Until {
    Record(RecordId),
    Time(Time),
}

impl Until {
    pub(super) fn is_passed_by(self, record: &Record) -> bool {
        match self {
            Self::Record(last) => record.id > last,
            Self::Time(last) => record.time > last,
        }
    }
}

/// All nodes at some point of a run.
pub(super) struct Cluster<'p> {
    pub(super) plan: &'p Plan,
    /// Messages are counted from this time on.
    pub(super) recent: Time,
    pub(super) now: Time,
    pub(super) hides_logs: bool,
    /// Whether its nodes are a Go package in Squall's [`harness`].
    pub(super) has_harness: bool,
    pub(super) view: View,
    pub(super) nodes: Vec<Node>,
    /// The nodes that have no more faults, if others do.
    core: Option<NodeSet>,
    /// The nodes that an operator last made the only voters, and when.
    pub(super) forced_voters: Option<(NodeSet, Time)>,
    /// When a fault last changed the settings of a node. From then on, those of the plan may not hold.
    pub(super) configured_at: Option<Time>,
    /// The first step against each leader, in order.
    pub(super) challenges: Vec<Challenge>,
    /// The recent requests of clients that have no answer.
    pub(super) unanswered: SortedMap<(Address, CallId), Request>,
    /// The first recent read that a node refused, although it leads or followers serve reads.
    pub(super) refused_read: Option<Request>,
    /// The last request that reached a node.
    last_request: Option<Request>,
    /// The last entry that was committed before the recent time.
    pub(super) committed_earlier: Index,
    /// The recent operations of clients, by the hash of their request.
    operations: IdMap<u64, Operation>,
    /// The operation that the last record began.
    invoked: Option<Operation>,
    /// What messages say, by their kind and hash.
    contents: IdMap<(u8, u64), Content>,
    /// What the last message of each kind was for.
    functions: IdMap<u8, Function>,
    /// The term of each message, and whether it grants a vote, by its kind and hash.
    headers: IdMap<(u8, u64), (Term, bool)>,
    until: Until,
    is_done: bool,
}

/// A leader steps down, or another node campaigns in a later one.
#[derive(Clone, Copy)]
pub(super) struct Challenge {
    pub(super) record: RecordId,
    pub(super) time: Time,
    pub(super) node: NodeId,
    pub(super) leader: NodeId,
    /// The leader's term.
    term: Term,
    /// Whether no later term was the reason.
    pub(super) is_in_own_term: bool,
}

/// A client's request that has reached a node.
#[derive(Clone, Copy)]
pub(super) struct Request {
    pub(super) record: RecordId,
    pub(super) time: Time,
    pub(super) node: NodeId,
    pub(super) operation: Option<Operation>,
}

impl<'p> Cluster<'p> {
    /// The nodes after the last record that is looked at, or after the last before a panic.
    pub(super) fn at(plan: &'p Plan, until: Until, recent: Time) -> Self {
        let view = View::new(plan);
        let mut cluster = Self {
            plan,
            recent,
            now: Time::ZERO,
            hides_logs: false,
            has_harness: harness::is_used_by(plan),
            nodes: view.nodes.iter().map(Node::new).collect(),
            view,
            core: None,
            forced_voters: None,
            configured_at: None,
            challenges: Vec::new(),
            unanswered: SortedMap::new(),
            refused_read: None,
            last_request: None,
            committed_earlier: Index::ZERO,
            operations: IdMap::default(),
            invoked: None,
            contents: IdMap::default(),
            functions: IdMap::default(),
            headers: IdMap::default(),
            until,
            is_done: false,
        };
        let _ = Run::new(plan).watch(&mut cluster);

        for (node, state) in cluster.nodes.iter_mut().zip(&cluster.view.nodes) {
            node.state = state.clone();
        }
        cluster
    }

    pub(super) fn node(&self, id: NodeId) -> Option<&Node> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// The nodes that have no lasting fault.
    pub(super) fn spared(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| self.core.is_none_or(|core| core.contains(node.id)))
    }

    /// The nodes that run, and have no lasting fault.
    pub(super) fn healthy(&self) -> impl Iterator<Item = &Node> {
        self.spared().filter(|node| node.runs())
    }

    /// The healthy leader with the latest term.
    pub(super) fn leader(&self) -> Option<&Node> {
        self.healthy().filter(|node| node.role() == Role::Leader).max_by_key(|node| node.term())
    }

    /// Number of recent messages with this function that a node has sent to another.
    pub(super) fn sent_lately(&self, node: &Node, to: NodeId, function: Function) -> u64 {
        let on_link = node.sent.range((to, 0)..=(to, u8::MAX));
        let wanted = on_link.filter(|((_, kind), _)| self.functions.get(kind) == Some(&function));
        wanted.map(|(_, traffic)| traffic.count).sum()
    }

    /// Whether a node has lately sent another a message whose function is unknown.
    pub(super) fn has_sent_unknown_lately(&self, node: &Node, to: NodeId) -> bool {
        let mut on_link = node.sent.range((to, 0)..=(to, u8::MAX));
        on_link.any(|((_, kind), traffic)| traffic.count > 0 && self.functions.get(kind).is_none())
    }

    /// Whether the software reveals what its messages say. If not, no kind can be called missing.
    pub(super) fn shows_contents(&self) -> bool {
        !self.contents.is_empty()
    }

    /// Whether no node has ever sent a message to another.
    pub(super) fn is_silent(&self) -> bool {
        self.nodes.iter().all(|node| node.sent.is_empty())
    }

    /// The longest election timeout.
    pub(super) fn timeout(&self) -> Duration {
        self.plan.cluster.raft.election_timeout.1
    }

    /// Whether a time is so long ago that no message or write of then is still under way.
    pub(super) fn is_long_ago(&self, time: Time) -> bool {
        self.now.since(time) > self.timeout()
    }

    fn note_challenge(&mut self, id: NodeId, record: &Record) {
        let Body::RoleChanged { role, term, .. } = record.body else { return };
        let leaders = self.view.nodes.iter().filter(|node| node.process.is_leader());
        let Some(leader) = leaders.max_by_key(|node| node.term()) else { return };

        let steps_down = id == leader.id && role != Role::Leader;
        let campaigns = role == Role::Candidate && term > leader.term();
        let is_first = self.challenges.last().is_none_or(|last| last.term < leader.term());
        if is_first && (steps_down || campaigns) {
            let Record { id: record, time, .. } = *record;
            self.challenges.push(Challenge {
                record,
                time,
                node: id,
                leader: leader.id,
                term: leader.term(),
                is_in_own_term: term == leader.term(),
            });
        }
    }

    fn note_message(&mut self, id: NodeId, body: Body) {
        let (peer, kind, hash) = match body {
            Body::Sent { to, kind, hash, term, grants_vote, .. } => {
                self.headers.insert((kind, hash), (term, grants_vote));
                (to, kind, hash)
            }
            Body::Delivered { from, kind, hash, .. } => (from, kind, hash),
            _ => return,
        };
        let Some(peer) = peer.as_node().filter(|_| kind < FIRST_CLIENT_KIND) else { return };
        let (term, grants_vote) = self.headers.get(&(kind, hash)).copied().unwrap_or_default();
        let content = self.contents.get(&(kind, hash)).copied();
        let message = Message { time: self.now, kind, hash, term, content };

        let is_sent = matches!(body, Body::Sent { .. });
        if is_sent && self.has_harness && squall_runner::kind_name(kind).starts_with(harness::TRANSPORT) {
            return;
        }
        let node = &mut self.nodes[id.slot()];
        node.has_just_restarted &= !is_sent;
        let links = if is_sent { &mut node.sent } else { &mut node.heard };
        let traffic = links.get_or_insert((peer, kind), Traffic { count: 0, last: message, copies: 0 });
        traffic.count += u64::from(self.now >= self.recent);
        traffic.copies = if traffic.last.hash == hash { traffic.copies + 1 } else { 1 };
        traffic.last = message;

        if is_sent && grants_vote {
            node.unsent_vote = None;
        }

        // Pre-candidates repeat their round without a new role, so a round begins with its requests.
        let process = &self.view.nodes[id.slot()].process;
        let is_grant = match process.role {
            Role::Candidate => grants_vote && term == process.term,
            Role::PreCandidate => !grants_vote && message.content == Some(Content::Vote(true)),
            _ => false,
        };
        if is_sent && matches!(message.content, Some(Content::Candidacy(..))) {
            node.grants = NodeSet::from_iter([id]);
            if process.role == Role::Candidate {
                node.silent_campaign = None;
            }
        } else if !is_sent && is_grant {
            node.grants.insert(peer);
            if process.members.is_quorum(node.grants) {
                node.unused_quorum = Some((self.now, process.role, node.grants));
            }
        }
    }

    fn note_request(&mut self, record: &Record) {
        match (record.body, record.node.as_node()) {
            (Body::Invoked { request, .. }, _) => self.invoked = Some(request),
            (Body::Sent { kind: CLIENT_REQUEST, hash, .. }, None) => {
                self.operations.extend(self.invoked.take().map(|operation| (hash, operation)));
            }
            (Body::Delivered { from, kind: CLIENT_REQUEST, call, hash, .. }, Some(node)) => {
                let operation = self.operations.get(&hash).copied();
                let request = Request { record: record.id, time: self.now, node, operation };
                self.unanswered.insert((from, call), request);
                self.last_request = Some(request);
            }
            (Body::Refused { .. }, Some(id)) if self.refused_read.is_none() => {
                let process = &self.view.nodes[id.slot()].process;
                let serves_reads = process.is_leader()
                    || self.plan.cluster.raft.reads.at_followers && process.leader.is_some();
                let is_this_read = |request: &Request| {
                    Some(request.record) == record.cause
                        && matches!(request.operation, Some(Operation::Get { .. }))
                };
                if serves_reads {
                    self.refused_read = self.last_request.filter(is_this_read);
                }
            }
            (Body::Sent { to, call, .. }, Some(_)) if to.as_node().is_none() => {
                self.unanswered.remove(&(to, call));
            }
            _ => {}
        }
    }
}

impl Observer for Cluster<'_> {
    fn begins(&mut self, software: &dyn Software) {
        self.hides_logs = software.hidden().log;
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        let function = software.classify(kind, payload).and_then(|class| class.function);
        self.functions.extend(function.map(|function| (kind, function)));
        if let Some(content) = software.content(kind, payload) {
            self.contents.insert((kind, digest::content(payload)), content);
        }
    }

    fn observe(&mut self, record: &Record) {
        self.is_done |= self.until.is_passed_by(record);
        if self.is_done {
            return;
        }
        self.now = record.time;
        if self.now >= self.recent {
            self.note_request(record);
        } else if let Body::Committed { index, .. } = record.body {
            self.committed_earlier = self.committed_earlier.max(index);
        }
        match record.body {
            Body::SettledFor { nodes } => self.core = Some(nodes),
            Body::FaultStarted { action: ActionKind::ForceVoters, nodes, .. } => {
                self.forced_voters = Some((nodes, self.now))
            }
            Body::FaultStarted { action: ActionKind::Configure, .. } => self.configured_at = Some(self.now),
            _ => {}
        }

        let Some(id) = record.node.as_node().filter(|id| id.slot() < self.nodes.len()) else {
            return self.view.observe(record);
        };
        if matches!(record.body, Body::Woke | Body::Delivered { .. } | Body::Flushed { .. }) {
            self.nodes[id.slot()].stepped_at = self.now;
        }
        match record.body {
            Body::Sent { .. } | Body::Delivered { .. } => return self.note_message(id, record.body),
            Body::RoleChanged { .. } => self.note_challenge(id, record),
            Body::VoteRefused { candidate, why, .. } => {
                if let Some(candidate) = self.nodes.get_mut(candidate.slot()) {
                    candidate.refusals.insert(id, (self.now, why));
                }
            }
            _ => {}
        }
        self.nodes[id.slot()].follow(&self.view.nodes[id.slot()], self.now, record.body);
        self.view.observe(record);
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}
