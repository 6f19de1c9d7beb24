//! Hand-written sequences of records, for tests.
//!
//! A script boots its nodes at time 0. It keeps a log for each node, and what of it was flushed, so that
//! hashes and recovered state come out as a host would record them. [`RecordBuilder::record`] writes what no
//! host would do.

use super::{Check, Checkers, Property, Verdict};
use crate::ids::{
    Address, CallId, ClientId, Epoch, Index, NodeId, NodeSet, OperationId, RecordId, RequestId, Term, WriteId,
};
use crate::replica::{HardState, Role};
use crate::time::Time;
use crate::trace::digest::chain;
use crate::trace::{ActionKind, Body, FaultSource, Observer, Operation, Outcome, Record};
use std::num::NonZeroU64;

/// A kind of message that does not commit its sender to its term.
const PROMISES_NOTHING: u8 = 9;

/// The records written, and the state needed to write the next ones.
#[derive(Clone, Debug)]
pub struct RecordBuilder {
    voters: u32,
    records: Vec<Record>,
    now: Time,
    event: Option<RecordId>,
    nodes: Vec<Actor>,
}

#[derive(Clone, Debug, Default)]
struct Actor {
    epoch: u64,
    write: u64,
    memory: Stored,
    flushed: Stored,
    commit: u64,
    applied: u64,
    blank: bool,
}

#[derive(Clone, Debug, Default)]
struct Stored {
    hard_state: HardState,
    /// The term and the chained hash of each entry.
    log: Vec<(Term, u64)>,
}

impl RecordBuilder {
    /// A cluster of `voters` voters, all booted at time 0.
    pub fn of(voters: u32) -> Self {
        let nodes = vec![Actor::default(); voters as usize];
        let mut script = Self { voters, records: Vec::new(), now: Time::ZERO, event: None, nodes };
        for node in 1..=voters {
            script.restarts(node);
        }
        script
    }

    /// The records.
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    /// Shows all records to an observer.
    pub fn play<O: Observer>(&self, mut observer: O) -> O {
        self.records.iter().for_each(|record| observer.observe(record));
        observer
    }

    /// Sets the time, in milliseconds since the start.
    pub fn ms(&mut self, millis: u64) -> &mut Self {
        self.now = Time::from_nanos(millis * 1_000_000);
        self
    }

    /// Writes any record, caused by the last event.
    pub fn record(&mut self, node: impl Into<Address>, body: Body) -> &mut Self {
        let id = RecordId(NonZeroU64::new(self.records.len() as u64 + 1).expect("counted from 1"));
        self.records.push(Record { id, cause: self.event, time: self.now, node: node.into(), body });
        self
    }

    /// Writes any record, with this cause.
    pub fn record_of(&mut self, cause: Option<RecordId>, node: impl Into<Address>, body: Body) -> &mut Self {
        let event = std::mem::replace(&mut self.event, cause);
        self.record(node, body);
        self.event = event;
        self
    }

    /// Writes any record that is an event, which causes the records after it.
    pub fn event(&mut self, node: impl Into<Address>, body: Body) -> &mut Self {
        self.event = None;
        self.record(node, body);
        self.event = self.records.last().map(|record| record.id);
        self
    }

    /// A node is woken, which begins a new step.
    pub fn wakes(&mut self, node: u32) -> &mut Self {
        self.event(NodeId(node), Body::Woke)
    }

    // ---- logs and disks ----

    /// A node appends entries of one term, in one write. Their contents are words.
    pub fn appends(&mut self, node: u32, term: u64, words: &str) -> &mut Self {
        let write = self.next_write(node);
        for word in words.split_whitespace() {
            let actor = self.actor(node);
            let previous = actor.memory.log.last().map_or(0, |(_, hash)| *hash);
            let hash = chain(previous, Term(term), word.as_bytes());
            actor.memory.log.push((Term(term), hash));
            let index = Index(actor.memory.log.len() as u64);
            self.record(NodeId(node), Body::Appended { write, index, term: Term(term), hash });
        }
        self
    }

    /// A node's log loses its end.
    pub fn truncates(&mut self, node: u32, from: u64) -> &mut Self {
        self.actor(node).memory.log.truncate(from as usize - 1);
        let write = self.next_write(node);
        self.record(NodeId(node), Body::Truncated { write, from: Index(from) })
    }

    /// A node takes a snapshot of its state machine, with the entries up to `index` applied.
    pub fn takes_snapshot(&mut self, node: u32, index: u64, store: u64) -> &mut Self {
        let (index, term, hash) = self.entry(node, index);
        self.record(NodeId(node), Body::SnapshotTaken { index, term, hash, store })
    }

    /// A node writes a snapshot that covers its log up to `index`.
    pub fn writes_snapshot(&mut self, node: u32, index: u64) -> &mut Self {
        let entry = self.entry(node, index);
        self.snapshot_written(node, entry)
    }

    /// A node cuts off its log up to `index`.
    pub fn compacts(&mut self, node: u32, index: u64) -> &mut Self {
        let (index, term, hash) = self.entry(node, index);
        let write = self.next_write(node);
        self.record(NodeId(node), Body::Compacted { write, index, term, hash })
    }

    /// A node installs another node's snapshot, which covers the log up to `index`.
    pub fn installs(&mut self, node: u32, from: u32, index: u64, store: u64) -> &mut Self {
        let (last, term, hash) = self.entry(from, index);
        let log = self.actor(from).memory.log[..index as usize].to_vec();
        let actor = self.actor(node);
        (actor.commit, actor.applied) = (index, index);
        if actor.memory.log.get(index as usize - 1) != log.last() {
            actor.memory.log = log;
        }
        self.snapshot_written(node, (last, term, hash));
        self.record(NodeId(node), Body::Restored { index: last, term, hash, store, at_start: false })
    }

    /// A node that has just started loads the snapshot on its disk.
    pub fn restores(&mut self, node: u32, index: u64, store: u64) -> &mut Self {
        let (last, term, hash) = self.entry(node, index);
        let actor = self.actor(node);
        (actor.commit, actor.applied) = (index, index);
        self.record(NodeId(node), Body::Restored { index: last, term, hash, store, at_start: true })
    }

    fn snapshot_written(&mut self, node: u32, (index, term, hash): (Index, Term, u64)) -> &mut Self {
        let write = self.next_write(node);
        self.record(NodeId(node), Body::SnapshotWritten { write, index, term, hash, bytes: 100 })
    }

    fn next_write(&mut self, node: u32) -> WriteId {
        let actor = self.actor(node);
        actor.write += 1;
        WriteId(actor.write)
    }

    fn entry(&mut self, node: u32, index: u64) -> (Index, Term, u64) {
        let (term, hash) = self.actor(node).memory.log[index as usize - 1];
        (Index(index), term, hash)
    }

    /// A node writes its term, and its vote if it has one.
    pub fn writes(&mut self, node: u32, term: u64, vote: Option<u32>) -> &mut Self {
        let (write, term, vote) = (self.next_write(node), Term(term), vote.map(NodeId));
        self.actor(node).memory.hard_state = HardState { term, vote };
        self.record(NodeId(node), Body::HardStateWritten { write, term, vote })
    }

    /// Everything that a node has written becomes durable.
    pub fn flushes(&mut self, node: u32) -> &mut Self {
        let actor = self.actor(node);
        actor.flushed = actor.memory.clone();
        let write = WriteId(actor.write);
        self.event(NodeId(node), Body::Flushed { write })
    }

    /// A node appends entries and flushes them.
    pub fn stores(&mut self, node: u32, term: u64, words: &str) -> &mut Self {
        self.appends(node, term, words).flushes(node)
    }

    /// A node loses power, and everything that is not flushed.
    pub fn crashes(&mut self, node: u32) -> &mut Self {
        let actor = self.actor(node);
        actor.memory = actor.flushed.clone();
        self.event(NodeId(node), Body::Crashed)
    }

    /// A crashed node gets a blank disk.
    pub fn wipes(&mut self, node: u32) -> &mut Self {
        let actor = self.actor(node);
        actor.memory = Stored::default();
        actor.flushed = Stored::default();
        actor.blank = true;
        self.event(NodeId(node), Body::Wiped)
    }

    /// A node starts with what was flushed.
    pub fn restarts(&mut self, node: u32) -> &mut Self {
        let actor = self.actor(node);
        actor.epoch += 1;
        (actor.write, actor.commit, actor.applied) = (0, 0, 0);
        let stored = &actor.memory;
        let body = Body::Booted {
            epoch: Epoch(actor.epoch),
            blank: actor.blank,
            term: stored.hard_state.term,
            vote: stored.hard_state.vote,
            last: Index(stored.log.len() as u64),
            hash: stored.log.last().map_or(0, |(_, hash)| *hash),
        };
        self.event(NodeId(node), body)
    }

    /// Changes what a node holds on disk without a record. It shows at the next start.
    pub fn finds(&mut self, node: u32, hard_state: (u64, Option<u32>), entries: usize) -> &mut Self {
        let actor = self.actor(node);
        let (term, vote) = hard_state;
        actor.memory.hard_state = HardState { term: Term(term), vote: vote.map(NodeId) };
        actor.memory.log.truncate(entries);
        self
    }

    // ---- roles ----

    /// A node becomes a candidate.
    pub fn campaigns(&mut self, node: u32, term: u64) -> &mut Self {
        self.role(node, Role::Candidate, term, None)
    }

    /// A node becomes leader.
    pub fn leads(&mut self, node: u32, term: u64) -> &mut Self {
        self.role(node, Role::Leader, term, Some(node))
    }

    /// A node becomes a follower; `leader` is the leader if it knows one.
    pub fn follows(&mut self, node: u32, term: u64, leader: Option<u32>) -> &mut Self {
        self.role(node, Role::Follower, term, leader)
    }

    fn role(&mut self, node: u32, role: Role, term: u64, leader: Option<u32>) -> &mut Self {
        let leader = leader.map(NodeId);
        self.record(NodeId(node), Body::RoleChanged { role, term: Term(term), leader })
    }

    // ---- messages ----

    /// A node sends a message.
    pub fn sends(&mut self, from: u32, to: u32, term: u64) -> &mut Self {
        self.frame(from, to, (1, term), false)
    }

    /// A node sends a message that does not commit it to this term.
    pub fn asks(&mut self, from: u32, to: u32, term: u64) -> &mut Self {
        self.frame(from, to, (PROMISES_NOTHING, term), false)
    }

    /// A node sends a vote.
    pub fn grants(&mut self, from: u32, to: u32, term: u64) -> &mut Self {
        self.frame(from, to, (1, term), true)
    }

    fn frame(&mut self, from: u32, to: u32, (kind, term): (u8, u64), grants_vote: bool) -> &mut Self {
        let to = NodeId(to).into();
        let (call, term) = (CallId(1), Term(term));
        self.record(NodeId(from), Body::Sent { to, kind, call, bytes: 40, hash: 7, term, grants_vote })
    }

    /// The last message sent on a link arrives.
    pub fn receives(&mut self, node: u32, from: u32) -> &mut Self {
        let (from, to): (Address, Address) = (NodeId(from).into(), NodeId(node).into());
        let sent = |record: &&Record| {
            record.node == from && matches!(record.body, Body::Sent { to: receiver, .. } if receiver == to)
        };
        let cause = self.records.iter().rev().find(sent).expect("a frame was sent on the link").id;
        self.event(NodeId(node), Body::Delivered { from, kind: 1, call: CallId(1), bytes: 40, hash: 7 });
        self.records.last_mut().expect("just made").cause = Some(cause);
        self
    }

    /// Both links between two nodes are cut.
    pub fn cuts(&mut self, a: u32, b: u32) -> &mut Self {
        self.event(NodeId(a), Body::Cut { to: NodeId(b).into() });
        self.record(NodeId(b), Body::Cut { to: NodeId(a).into() })
    }

    /// Both links between two nodes are restored.
    pub fn heals(&mut self, a: u32, b: u32) -> &mut Self {
        self.event(NodeId(a), Body::Healed { to: NodeId(b).into() });
        self.record(NodeId(b), Body::Healed { to: NodeId(a).into() })
    }

    // ---- faults ----

    /// The fault at this place in the plan begins.
    pub fn begins(&mut self, place: u32) -> &mut Self {
        let (source, action, nodes) = (FaultSource::Fault(place), ActionKind::Partition, NodeSet::EMPTY);
        self.event(Address::WORLD, Body::FaultStarted { fault: place, source, action, nodes })
    }

    /// The fault at this place in the plan ends; if not `last`, it will begin again.
    pub fn ends(&mut self, place: u32, last: bool) -> &mut Self {
        let (source, action, nodes) = (FaultSource::Fault(place), ActionKind::Partition, NodeSet::EMPTY);
        self.event(Address::WORLD, Body::FaultEnded { fault: place, source, action, nodes, last })
    }

    /// The fault at this place in the plan is skipped.
    pub fn skips(&mut self, place: u32) -> &mut Self {
        let (source, action) = (FaultSource::Fault(place), ActionKind::Partition);
        self.event(Address::WORLD, Body::FaultSkipped { source, action })
    }

    // ---- commits and clients ----

    /// A node commits the entries of its log up to this one.
    pub fn commits(&mut self, node: u32, up_to: u64) -> &mut Self {
        for index in self.actor(node).commit + 1..=up_to {
            self.actor(node).commit = index;
            let (index, term, hash) = self.entry(node, index);
            self.record(NodeId(node), Body::Committed { index, term, hash });
        }
        self
    }

    /// A node applies the entries of its log up to this one.
    pub fn applies(&mut self, node: u32, up_to: u64) -> &mut Self {
        for index in self.actor(node).applied + 1..=up_to {
            self.actor(node).applied = index;
            let (index, term, hash) = self.entry(node, index);
            self.record(NodeId(node), Body::Applied { index, term, hash });
        }
        self
    }

    /// A leader appends an entry for a request.
    pub fn accepts(&mut self, node: u32, index: u64, term: u64) -> &mut Self {
        let (index, term) = (Index(index), Term(term));
        self.record(NodeId(node), Body::Accepted { request: RequestId(index.0), index, term })
    }

    /// A node tells a client that an entry is done.
    pub fn acknowledges(&mut self, node: u32, index: u64, term: u64) -> &mut Self {
        let (index, term) = (Index(index), Term(term));
        self.record(NodeId(node), Body::Acknowledged { request: RequestId(index.0), index, term })
    }

    /// A client begins an operation.
    pub fn invokes(&mut self, client: u32, operation: u64) -> &mut Self {
        // Each operation has its own key, so that none has to find what another has written.
        let request = Operation::Put { key: operation as u32, value: operation };
        self.event(ClientId(client), Body::Invoked { operation: OperationId(operation), request })
    }

    /// A client's operation ends.
    pub fn returns(&mut self, client: u32, operation: u64, outcome: Outcome) -> &mut Self {
        self.event(ClientId(client), Body::Returned { operation: OperationId(operation), outcome })
    }

    /// A client begins to write or read this key.
    pub fn turns_to(&mut self, client: u32, operation: u64, key: u32, writes: bool) -> &mut Self {
        let write = Operation::Put { key, value: operation };
        let request = if writes { write } else { Operation::Get { key } };
        self.event(ClientId(client), Body::Invoked { operation: OperationId(operation), request })
    }

    /// The operation is done. It has found what the entry `index` has written, or nothing if that is 0.
    pub fn is_told(&mut self, client: u32, operation: u64, index: u64, written: bool) -> &mut Self {
        let previous = (index > 0).then_some(index);
        self.returns(client, operation, Outcome::Done { previous, previous_index: Index(index), written })
    }

    /// A client's operation is done.
    pub fn done(&mut self, client: u32, operation: u64) -> &mut Self {
        let outcome = Outcome::Done { previous: None, previous_index: Index::ZERO, written: true };
        self.returns(client, operation, outcome)
    }

    fn actor(&mut self, node: u32) -> &mut Actor {
        &mut self.nodes[NodeId(node).slot()]
    }

    // ---- verdicts ----

    /// The verdicts of all checkers.
    pub fn verdicts(&self) -> Vec<Check> {
        let mut checkers = Checkers::new(self.voters);
        checkers.binding[usize::from(PROMISES_NOTHING)] = false;
        self.play(checkers).verdicts()
    }

    /// The verdict on one property.
    pub fn verdict(&self, property: Property) -> Verdict {
        let check = self.verdicts().into_iter().find(|check| check.name == property.name());
        check.expect("every property has a verdict").verdict
    }

    /// Asserts that no property is violated, and that this one was examined.
    #[track_caller]
    pub fn is_innocent(&self, property: Property) {
        assert!(matches!(self.verdict(property), Verdict::Held(_)), "{property:?} was not examined");
        for check in self.verdicts() {
            assert!(!matches!(check.verdict, Verdict::Violated(_)), "{check:?}");
        }
    }

    /// Asserts that exactly these properties are violated. Returns the message of the first.
    #[track_caller]
    pub fn is_guilty_of(&self, properties: &[Property]) -> String {
        let violated: Vec<&str> = self
            .verdicts()
            .iter()
            .filter(|check| matches!(check.verdict, Verdict::Violated(_)))
            .map(|check| check.name)
            .collect();
        let expected: Vec<&str> = properties.iter().map(|property| property.name()).collect();
        assert_eq!(violated, expected, "{:#?}", self.verdicts());
        match self.verdict(properties[0]) {
            Verdict::Violated(violation) => violation.message,
            other => unreachable!("violated a moment ago, now {other:?}"),
        }
    }
}
