//! One replica: the crate's server, and the effects of its steps.

use super::ballots;
use super::entry::Record;
use super::log::{Log, Store};
use super::rounds::{self, Ticks};
use super::wire::{self, HEAD, HEARTBEAT_REQUEST, KEEP_ALIVE};
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::messages::Message;
use omnipaxos::messages::sequence_paxos::{PaxosMessage, PaxosMsg};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use squall_core::ids::{Index, NodeId, RequestId, Term, WriteId};
use squall_core::replica::{
    Arrival, Boot, Connection, Effect, Effects, Input, Members, ReadBy, ReadRight, Reads, Refusal, Replica,
    Role, Status, Unrecoverable, VoteRefusal,
};
use squall_core::rng::Stream;
use squall_core::time::LocalTime;
use std::cell::RefCell;
use std::num::NonZeroU32;
use std::rc::Rc;

/// A server.
///
/// Invariants:
/// - Ids of writes rise by one from 1, and `durable <= issued`.
/// - The entries before `applied` were handed to the state machine.
pub(super) struct Node {
    id: NodeId,
    omni: OmniPaxos<Record, Store>,
    log: Rc<RefCell<Log>>,
    /// For each node the connection for the log, and the one for heartbeats.
    connections: Vec<[Connection; 2]>,
    /// The other members.
    peers: Vec<NodeId>,
    ticks: Ticks,
    stream: Stream,
    /// Whether it campaigns as soon as it is woken.
    is_first: bool,
    /// The promise with which it started. If that is its own, it no longer leads.
    recovered: Option<Ballot>,
    /// Whether an empty entry waits in the crate for the promises of a majority.
    has_no_op: bool,
    /// The write after which it leads.
    took_over: Option<WriteId>,
    /// The ballot whose leader's log it has accepted.
    followed: Option<Ballot>,
    issued: WriteId,
    durable: WriteId,
    applied: usize,
    reads: Reads,
    max_uncommitted_bytes: Option<NonZeroU32>,
    outgoing: Vec<Message<Record>>,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        match input {
            Input::Wake => self.wake(now),
            Input::Receive { from, kind, payload } => self.receive(from, kind, payload, out),
            Input::Persisted(write) => self.durable = self.durable.max(write),
            Input::Propose { request, command } => self.propose(request, command, out),
            Input::Read { request } => self.read(request, out),
            Input::Campaign => self.omni.try_become_leader(),
            Input::Transfer { .. } | Input::ChangeMembership(_) | Input::SnapshotTaken { .. } => {
                input.refuse(None, out);
            }
        }
        self.process_output(out);
        self.report_status(out);
        out.deadline = Some(self.ticks.next());
    }

    fn words_drawn(&self) -> u64 {
        self.stream.position()
    }
}

impl Node {
    /// # Errors
    /// [`Unrecoverable`] if the disk's contents are none of a server of this kind.
    pub(super) fn boot(boot: &Boot<'_>, members: &Members, out: &mut Effects) -> Result<Self, Unrecoverable> {
        let log = Log::recovered(boot.recovered, boot.commit)?;
        let recovered = log.promise();
        let log = Rc::new(RefCell::new(log));
        let peers: Vec<NodeId> = members.voters.iter().filter(|node| *node != boot.id).collect();
        let cluster = ClusterConfig {
            configuration_id: ballots::CONFIGURATION,
            nodes: members.voters.iter().map(|node| u64::from(node.0)).collect(),
            flexible_quorum: None,
        };
        let server = ServerConfig {
            pid: u64::from(boot.id.0),
            election_tick_timeout: rounds::round(boot.options),
            // Each loss is reported as a lost session, so nothing has to be repeated. And the answer to a
            // repeated promise would be a whole log, behind the one that is still on its way.
            resend_message_tick_timeout: u64::MAX,
            buffer_size: 16,
            batch_size: 1,
            flush_batch_tick_timeout: u64::MAX,
            leader_priority: 0,
        };
        let omni = cluster
            .build_for_server(server, Store(Rc::clone(&log)))
            .map_err(|error| Unrecoverable(error.to_string()))?;
        let mut stream = boot.stream.clone();
        let ticks = Ticks::new(boot.options, boot.now, stream.word());
        let slots = members.voters.iter().map(|node| node.slot() + 1).max().unwrap_or(0);
        let mut node = Self {
            id: boot.id,
            omni,
            log,
            connections: vec![[Connection::new(boot.now), Connection::new(boot.now)]; slots],
            peers,
            ticks,
            stream,
            is_first: boot.is_first,
            recovered,
            has_no_op: false,
            took_over: None,
            followed: None,
            issued: WriteId::ZERO,
            durable: WriteId::ZERO,
            applied: 0,
            reads: boot.options.reads,
            max_uncommitted_bytes: boot.options.flow.max_uncommitted_bytes,
            outgoing: Vec::new(),
        };
        node.report_status(out);
        // The crate's first messages are sent when the replica is woken.
        out.deadline = Some(LocalTime::from_nanos(boot.now.nanos().saturating_add(1)));
        Ok(node)
    }

    fn wake(&mut self, now: LocalTime) {
        if std::mem::take(&mut self.is_first) {
            // Twice, so that its ballot is higher than those with which the others start.
            self.omni.try_become_leader();
            self.omni.try_become_leader();
        }
        if self.ticks.is_due(now) {
            self.omni.tick();
        }
    }

    fn receive(&mut self, from: NodeId, kind: u8, payload: &[u8], out: &mut Effects) {
        // A message that can't be read leaves a gap in its connection.
        let Some((mark, _)) = wire::head(payload).filter(|_| self.peers.contains(&from)) else { return };
        let message = wire::decode(kind, &payload[HEAD..], from, self.id);
        if message.is_none() && kind != KEEP_ALIVE {
            return;
        }

        // Lost heartbeats leave nothing to repair.
        match self.connection(from, kind).receive(mark) {
            Arrival::Stale => return,
            Arrival::Reconnected if !wire::is_heartbeat(kind) => self.omni.reconnected(u64::from(from.0)),
            Arrival::Reconnected | Arrival::InOrder => {}
        }

        let Some(message) = message else { return };
        if let Message::SequencePaxos(PaxosMessage { msg: PaxosMsg::Prepare(prepare), .. }) = &message
            && prepare.n < self.omni.get_promise()
        {
            out.push(Effect::VoteRefused { candidate: from, pre_vote: false, why: VoteRefusal::TermPast });
        }
        self.omni.handle_incoming(message);
    }

    fn connection(&mut self, peer: NodeId, kind: u8) -> &mut Connection {
        &mut self.connections[peer.slot()][usize::from(wire::is_heartbeat(kind))]
    }

    fn propose(&mut self, request: RequestId, command: &[u8], out: &mut Effects) {
        let Status { role, term, leader, .. } = self.status();
        if role != Role::Leader {
            return out.push(Effect::Refuse { request, reason: Refusal::NotLeader { hint: leader } });
        }
        if self.is_busy(command) || self.omni.append(Record::command(term, command)).is_err() {
            return out.push(Effect::Refuse { request, reason: Refusal::Busy });
        }
        let index = Index(self.omni.get_accepted_idx() as u64);
        out.push(Effect::Accepted { request, index, term });
    }

    /// Whether this command would exceed the limit of undecided bytes. One command always fits.
    fn is_busy(&self, command: &[u8]) -> bool {
        self.max_uncommitted_bytes.is_some_and(|most| {
            let taken = self.log.borrow().bytes_from(self.omni.get_decided_idx());
            taken > 0 && taken + command.len() > most.get() as usize
        })
    }

    /// Answers local reads. All others are entries of the log.
    fn read(&self, request: RequestId, out: &mut Effects) {
        let may_answer = self.reads.at_followers || self.status().role == Role::Leader;
        out.push(if self.reads.by == ReadBy::Local && may_answer {
            Effect::Serve { request, at: Index(self.applied as u64), right: ReadRight::Local }
        } else {
            Effect::Refuse { request, reason: Refusal::NotLeader { hint: self.status().leader } }
        });
    }

    /// Carries out what the crate wants done.
    fn process_output(&mut self, out: &mut Effects) {
        if self.is_preparing() && !self.has_no_op {
            // The crate keeps it until a majority has promised. It is then the first entry of its ballot.
            self.has_no_op = self.omni.append(Record::no_op()).is_ok();
        }
        let mut outgoing = std::mem::take(&mut self.outgoing);
        self.omni.take_outgoing_messages(&mut outgoing);
        self.issued = self.log.borrow_mut().write(self.issued, out);
        if self.has_majority() && std::mem::take(&mut self.has_no_op) {
            self.took_over = Some(self.issued);
        }
        self.apply(out);
        let after = (self.issued > self.durable).then_some(self.issued);
        let term = ballots::term(&self.omni.get_promise());
        for message in outgoing.drain(..) {
            self.send(&message, after, term, out);
        }
        self.outgoing = outgoing;
    }

    fn send(&mut self, message: &Message<Record>, after: Option<WriteId>, term: Term, out: &mut Effects) {
        let mut bytes = Vec::new();
        let Some(kind) = wire::encode_message(message, &mut bytes) else {
            // Another server leads, and the crate forwards the waiting entry to it.
            self.has_no_op = false;
            return;
        };
        let receiver = message.get_receiver();
        let Some(&to) = self.peers.iter().find(|peer| u64::from(peer.0) == receiver) else { return };

        // A break shows only with the next message, so each round puts one on the connection for the log.
        let keep_alive = (kind == HEARTBEAT_REQUEST).then_some((KEEP_ALIVE, &[][..]));
        for (kind, bytes) in [(kind, &bytes[..])].into_iter().chain(keep_alive) {
            let mark = self.connection(to, kind).send();
            let payload = out.write(|buffer| {
                wire::encode_head(mark, term, buffer);
                buffer.extend_from_slice(bytes);
            });
            out.push(Effect::Send { to, kind, payload, after });
        }
    }

    /// Applies newly decided entries.
    fn apply(&mut self, out: &mut Effects) {
        let log = self.log.borrow();
        let decided = self.omni.get_decided_idx().min(log.len());
        if decided > self.applied {
            let entries = out.write(|buffer| log.copy(self.applied, decided, buffer));
            out.push(Effect::Apply { first: Index(self.applied as u64 + 1), entries });
            self.applied = decided;
        }
    }

    /// Whether it waits for promises for its own ballot.
    fn is_preparing(&self) -> bool {
        let promise = self.omni.get_promise();
        promise.pid == u64::from(self.id.0) && Some(promise) != self.recovered && !self.has_majority()
    }

    /// Whether a majority has promised its ballot.
    fn has_majority(&self) -> bool {
        self.omni.get_current_leader() == Some((u64::from(self.id.0), true))
    }

    fn status(&self) -> Status {
        let promise = self.omni.get_promise();
        let is_written = self.took_over.is_some_and(|write| write <= self.durable);
        let role = if self.has_majority() && !self.has_no_op && is_written {
            Role::Leader
        } else if self.has_majority() || self.is_preparing() {
            Role::Candidate
        } else {
            Role::Follower
        };
        let leader = match role {
            Role::Leader => Some(self.id),
            _ => self.followed.filter(|ballot| *ballot == promise).and_then(|it| ballots::node(&it)),
        };
        Status {
            role,
            term: ballots::term(&promise),
            leader,
            last: Index(self.log.borrow().len() as u64),
            commit: Index(self.applied as u64),
        }
    }

    fn report_status(&mut self, out: &mut Effects) {
        if let Some((_, true)) = self.omni.get_current_leader()
            && !self.has_majority()
        {
            self.followed = Some(self.omni.get_promise());
        }
        out.status = self.status();
    }
}
