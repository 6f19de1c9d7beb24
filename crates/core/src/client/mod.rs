//! A client: it begins operations, sends them to the node that it takes for the leader, follows hints,
//! retries and gives up.
//!
//! An operation that a node refused had no effect, and the client sends it again. An operation without an
//! answer may still take effect. By default it is not sent again and ends as unknown. With `retry_after` the
//! client sends it to another node; then it may take effect twice, unless the client has a session
//! (`session`).
//!
//! If messages of clients may be duplicated, no refusal is certain, because the copy may reach a leader. Then
//! a refused operation ends as unknown too.

mod backoff;
mod long_waits;
mod request;
mod retries;
mod server_timeout;
mod session;

pub use request::Errand;
pub(crate) use retries::breaker_limits;

use crate::collections::IdMap;
use crate::ids::{Address, CallId, ClientId, NodeId, NodeSet, OperationId, RecordId, Term};
use crate::net::{Payload, Slot, Wire};
use crate::plan::{Arrival, ClientGroup, Clients, Request};
use crate::replica::{Function, System};
use crate::rng::{Stream, below, exponential};
use crate::rpc::frame::{self, CLIENT_REPLY, CLIENT_REQUEST, Header};
use crate::rpc::store::{Command, Reply, decode_reply, encode_command};
use crate::time::{Duration, Time};
use crate::trace::{
    Act, Backlog, Body, Channel, Impact, Observer, Operation, Outcome, Rejection, Setback, Setting, Stimulus,
};
use request::{OpenOperation, RequestState};
use retries::RetryPolicy;
use session::SessionState;
use std::collections::VecDeque;

/// A request that waits at a server for a leader is repeated at most this often in an election timeout. With
/// a fixed interval, the cost of simulating an election would grow with the square of the timeout.
const POLLS: u64 = 50;

/// The reason to wake a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Timer {
    /// To begin its next operation.
    Arrival,
    /// To give up an errand.
    Deadline(Errand),
    /// To send a request again after a refusal.
    Retry(Errand),
    /// To ask another node if this call still has no answer.
    Silence(Errand, CallId),
}

impl Timer {
    /// Whether the client may send a request when this timer ends.
    pub const fn asks(self) -> bool {
        matches!(self, Self::Arrival | Self::Retry(_) | Self::Silence(..))
    }
}

/// A client.
///
/// - Open operations are ordered by their beginning.
/// - `calls` has the current call of each request, and earlier ones whose answers still count.
#[derive(Clone)]
pub struct Client<'p> {
    id: ClientId,
    model: &'p Clients,
    nodes: u32,
    cluster: u64,
    /// Whether its messages may be duplicated. Then no refusal is certain.
    frames_repeat: bool,
    /// Nodes 1 to this one may answer reads, and a random one of them is asked first. `None` if only the
    /// leader may.
    readable: Option<u32>,
    /// It spreads all operations over nodes 1 to this one, unless it has nodes of its own.
    spread: Option<u32>,
    /// How often it asks a node again that would keep its request until there is a leader.
    poll: Duration,
    /// The time after which an operation is given up, by this client or by the server.
    timeout: Duration,
    overdue: Vec<server_timeout::Overdue>,
    group: Option<&'p ClientGroup>,
    /// The current members, if it discovers them.
    pub(crate) members: Option<NodeSet>,
    stream: Stream,
    /// The node that it takes for the leader.
    leader: NodeId,
    /// The last node that did not answer. The next hint at it is not followed, since the node that gives the
    /// hint may be partitioned together with it. The hint after that is followed: a single message may have
    /// been lost.
    silent: Option<NodeId>,
    last_call: CallId,
    open: VecDeque<OpenOperation>,
    /// Where in `open` an operation was last found. An event looks for the same one several times, and in an
    /// outage there are many to search.
    last_found: usize,
    calls: IdMap<CallId, (Errand, NodeId)>,
    session: SessionState,
    /// The last value seen of each key, to expect in a compare-and-set.
    seen: IdMap<u32, u64>,
    timers: Vec<(Time, Timer)>,
    retries: RetryPolicy,
    /// The cause of its next operation: in a closed loop the end of the last one.
    last_return: Option<RecordId>,
    request: Vec<u8>,
}

impl<'p> Client<'p> {
    /// A client whose first operation is scheduled.
    pub fn new(id: ClientId, model: &'p Clients, nodes: u32, cluster: u64, seed: u64) -> Self {
        let mut stream = Stream::new(seed, "client", u64::from(id.0), 0);
        let leader = NodeId(1 + below(stream.word(), u64::from(nodes)) as u32);
        let first = match model.arrival {
            Arrival::OpenLoop { mean } => exponential(stream.word(), mean),
            Arrival::ClosedLoop { think } => think,
        };
        Self {
            id,
            model,
            nodes,
            cluster,
            frames_repeat: false,
            readable: None,
            spread: None,
            poll: model.backoff.base,
            timeout: model.timeout,
            overdue: Vec::new(),
            group: None,
            members: None,

            stream,
            leader,
            silent: None,
            last_call: CallId::ZERO,
            open: VecDeque::new(),
            last_found: 0,
            calls: IdMap::default(),
            session: SessionState::default(),
            seen: IdMap::default(),
            timers: if model.only_requests {
                Vec::new()
            } else {
                vec![(model.start + first, Timer::Arrival)]
            },
            retries: RetryPolicy::new(model, nodes),
            last_return: None,
            request: Vec::new(),
        }
    }

    /// Makes it a member of a group. The clients of a group begin with its nodes in turn.
    pub(crate) fn join(&mut self, group: &'p ClientGroup) {
        self.group = Some(group);
        if let Some(nodes) = group.nodes {
            self.leader =
                nodes.iter().nth(self.id.slot() % nodes.len() as usize).expect("a group has a node");
        }
    }

    /// The only nodes that it asks; `None` for all.
    fn own_nodes(&self) -> Option<NodeSet> {
        self.group.and_then(|group| group.nodes).or(self.members)
    }

    fn may_ask(&self, node: NodeId) -> bool {
        self.own_nodes().is_none_or(|nodes| nodes.contains(node))
    }

    /// Makes it a client of this system, which starts with this number of voters and this minimum election
    /// timeout.
    pub(crate) fn like(self, system: Option<System>, voters: u32, election_timeout: Duration) -> Self {
        let Some(system) = system else { return self };
        let timeout =
            system.request_timeout(election_timeout).map_or(self.timeout, |it| it.min(self.timeout));
        let poll = self.poll.max(Duration::from_nanos(election_timeout.nanos() / POLLS));
        Self { spread: system.spreads_requests().then_some(voters), poll, timeout, ..self }
    }

    /// Says whether messages of this client may be duplicated.
    pub(crate) fn whose_frames_repeat(self, frames_repeat: bool) -> Self {
        Self { frames_repeat, ..self }
    }

    /// Says which nodes may answer reads: nodes 1 to `readable`, or only the leader if `None`.
    pub(crate) fn who_reads_at(self, readable: Option<u32>) -> Self {
        Self { readable, ..self }
    }

    /// Its address on the network.
    pub fn address(&self) -> Address {
        self.id.into()
    }

    /// Takes the timers set since the last call.
    pub(crate) fn take_timers(&mut self) -> impl Iterator<Item = (Time, Timer)> + '_ {
        self.timers.drain(..)
    }

    /// Gives it the random stream of another seed.
    pub(crate) fn reseed(&mut self, seed: u64) {
        self.stream = Stream::new(seed, "client", u64::from(self.id.0), 0);
    }

    /// Number of random words drawn.
    pub fn words_drawn(&self) -> u64 {
        self.stream.position()
    }

    /// Begins an operation. Four random words decide when the next one comes, what this one does, with which
    /// key, and for a read which node is asked first.
    pub fn arrive<O: Observer>(&mut self, operation: OperationId, wire: &mut Wire<'_, O>) {
        let [gap, kind, key, first] = std::array::from_fn(|_| self.stream.word());
        if let Arrival::OpenLoop { mean } = self.model.arrival {
            self.timers.push((wire.now + exponential(gap, mean), Timer::Arrival));
        }
        let request = self.choose_operation(kind, key, operation);
        let is_read = matches!(request, Operation::Get { .. });
        let readable = self.readable.filter(|_| is_read).or(self.spread);
        let first = readable.and_then(|nodes| match self.own_nodes() {
            Some(own) => draw_node(own, first),
            None => Some(NodeId(1 + below(first, u64::from(nodes)) as u32)),
        });
        let (cause, state) = (self.last_return.take(), RequestState { first, ..RequestState::default() });
        self.begin(
            OpenOperation { operation, request, command: None, state, is_scripted: false },
            cause,
            wire,
        );
    }

    /// Begins an operation that the plan lists.
    pub(crate) fn begin_scripted<O: Observer>(
        &mut self,
        operation: OperationId,
        Request { node, key, reads, .. }: Request,
        wire: &mut Wire<'_, O>,
    ) {
        let request = if reads { Operation::Get { key } } else { Operation::Put { key, value: operation.0 } };
        let state = RequestState { first: Some(node), ..RequestState::default() };
        self.begin(OpenOperation { operation, request, command: None, state, is_scripted: true }, None, wire);
    }

    #[inline(always)]
    fn begin<O: Observer>(&mut self, open: OpenOperation, cause: Option<RecordId>, wire: &mut Wire<'_, O>) {
        let OpenOperation { operation, request, .. } = open;
        wire.trace.event_in_place(wire.now, self.address(), cause, Body::Invoked { operation, request });
        let errand = Errand::Operation(operation);
        self.retries.refill();
        self.timers.push((wire.now + self.timeout, Timer::Deadline(errand)));
        self.open.push_back(open);
        if self.model.sessions.is_some() {
            self.send_in_session(self.open.len() - 1, wire);
        } else {
            self.send_request(errand, wire);
        }
    }

    fn choose_operation(&self, kind: u64, key: u64, operation: OperationId) -> Operation {
        let mix = self.group.and_then(|group| group.mix).unwrap_or(self.model.mix);
        let key = below(key, u64::from(self.model.keys)) as u32;
        let value = operation.0;
        // The high half of the word decides the kind.
        let deletes = self.model.deletes.hits(kind.rotate_left(32));
        match below(kind, mix.put + mix.get + mix.cas) {
            kind if kind < mix.put && deletes => Operation::Delete { key },
            kind if kind < mix.put => Operation::Put { key, value },
            kind if kind < mix.put + mix.get => Operation::Get { key },
            _ => Operation::Cas { key, expected: self.seen.get(&key).copied(), value },
        }
    }

    /// Sends the request for an errand, by default to the leader.
    fn send_request<O: Observer>(&mut self, errand: Errand, wire: &mut Wire<'_, O>) {
        let Some(command) = self.command(errand) else { return };
        self.last_call = self.last_call.next();
        let first = self.state(errand).and_then(|state| state.first.take());
        let (call, wanted) = (self.last_call, first.unwrap_or(self.leader));
        let (purpose, endpoints) = (errand.purpose(), self.own_nodes());
        wire.stimulus(self.id, Stimulus::Attempt { purpose, call, wanted, endpoints });
        let Some(to) = self.node_to_ask(wanted, wire) else {
            wire.stimulus(self.id, refusal(errand, None));
            return self.skip_request(errand, wanted, wire);
        };

        let header =
            Header { kind: CLIENT_REQUEST, cluster: self.cluster, from: self.address(), to: to.into(), call };
        encode_command(&command, self.model.value_bytes as usize, &mut self.request);
        let frame = wire.frame(&header, &Payload::new(&self.request));
        let sent = wire.trace.effect_in_place(self.address(), frame.sent(Term::ZERO, false));
        wire.frames.get_mut(frame.slot).sent = Some(sent);
        wire.out.push(frame.slot);
        self.calls.insert(call, (errand, to));
        let in_doubt = self.frames_repeat;
        if let Some(state) = self.state(errand) {
            (state.call, state.sent_at) = (Some((call, to, sent)), wire.now);
            state.in_doubt |= in_doubt;
        }
        if let Some(patience) = self.model.retry_after {
            self.timers.push((wire.now + patience, Timer::Silence(errand, call)));
        }
    }

    fn command(&self, errand: Errand) -> Option<Command> {
        match errand {
            Errand::Registration(_) => Some(Command::Register),
            Errand::Operation(operation) => {
                let OpenOperation { request, command, .. } = self.open[self.position(operation)?];
                Some(command.map_or(Command::Plain(request), |id| self.session_command(id, request)))
            }
        }
    }

    /// Handles a message that has arrived.
    pub fn receive<O: Observer>(&mut self, slot: Slot, wire: &mut Wire<'_, O>) {
        let frame = wire.frames.get(slot);
        let (from, intact, kind, call) = (frame.from, frame.intact, frame.kind, frame.call);
        if !intact {
            let altered = Stimulus::Altered { from, bytes: &frame.bytes, replica: None };
            wire.trace.stimulus(wire.now, self.address(), &altered);
        }
        let read = frame::decode(&frame.bytes, intact, &wire.frames.integrity);
        let admitted = read.and_then(|(header, payload)| self.admit(from, &header, payload));
        wire.frames.release(slot);
        match admitted {
            Ok((errand, node, reply)) => {
                if !intact {
                    wire.trace.effect(self.address(), Body::Believed { from, kind });
                }
                let current = self.state(errand).filter(|it| it.call.is_some_and(|it| it.0 == call));
                if let Some(sent_at) = current.map(|state| state.sent_at) {
                    self.note_long_wait(node, sent_at, wire);
                    wire.stimulus(self.id, Stimulus::CallEnded { to: node, call, is_answered: true });
                    self.note_call_result(node, call, true, wire);
                }
                self.handle_reply(errand, node, reply, wire);
            }
            Err(why) => {
                wire.trace.effect(self.address(), Body::Rejected { from, why });
            }
        }
    }

    /// Checks a message. Returns the errand that it answers, the node and the reply.
    fn admit(
        &mut self,
        from: Address,
        header: &Header,
        payload: &[u8],
    ) -> Result<(Errand, NodeId, Reply), Rejection> {
        if header.cluster != self.cluster {
            return Err(Rejection::Cluster);
        }
        if header.to != self.address() || header.from != from {
            return Err(Rejection::Address);
        }
        let reply = decode_reply(payload).filter(|_| header.kind == CLIENT_REPLY);
        let reply = reply.ok_or(Rejection::Undecodable)?;
        let call = self.calls.get(&header.call).filter(|(_, node)| Address::from(*node) == from);
        let (errand, node) = *call.ok_or(Rejection::Late)?;
        if !errand.is_answered_by(&reply) {
            return Err(Rejection::Undecodable);
        }
        let state = self.state(errand).ok_or(Rejection::Late)?;
        let is_current = state.call.is_some_and(|(call, ..)| call == header.call);
        // A late outcome counts; a late refusal is ignored.
        if !is_current && matches!(reply, Reply::NotLeader { .. } | Reply::Unknown | Reply::Busy) {
            return Err(Rejection::Late);
        }
        Ok((errand, node, reply))
    }

    fn handle_reply<O: Observer>(
        &mut self,
        errand: Errand,
        from: NodeId,
        reply: Reply,
        wire: &mut Wire<'_, O>,
    ) {
        self.silent = self.silent.filter(|silent| *silent != from);
        match (errand, reply) {
            (Errand::Operation(operation), Reply::Applied(outcome)) => {
                self.note_value(operation, outcome);
                self.end(operation, outcome, wire);
            }
            (_, Reply::Registered(session)) => self.begin_session(session, wire),
            (Errand::Operation(operation), Reply::NoSession) => self.lose_session(operation, wire),
            (Errand::Operation(operation), Reply::Unknown) if self.model.sessions.is_none() => {
                self.end(operation, Outcome::Unknown, wire);
            }
            (_, Reply::NotLeader { hint: None }) if self.spread.is_some() => {
                self.note_put_off(from, wire);
                self.wait_at(errand, from, wire);
            }
            (_, Reply::NotLeader { hint }) => self.follow_hint(errand, from, hint, wire),
            (_, Reply::Busy) if self.model.leave_busy => self.follow_hint(errand, from, None, wire),
            (_, Reply::Busy) => {
                self.note_put_off(from, wire);
                wire.stimulus(self.id, refusal(errand, None));
                self.retry_same_node(errand, wire);
            }
            // In a session it is safe to send the operation again.
            _ => {
                wire.stimulus(self.id, refusal(errand, None));
                self.end_call(errand);
                if let Some(state) = self.state(errand) {
                    state.in_doubt = true;
                }
                self.retry_elsewhere(errand, from, wire);
            }
        }
    }

    /// Handles a refused connection like a refusal without a hint.
    pub(crate) fn connection_refused<O: Observer>(
        &mut self,
        node: NodeId,
        call: CallId,
        wire: &mut Wire<'_, O>,
    ) {
        let Some(&(errand, _)) = self.calls.get(&call) else { return };
        if self.state(errand).and_then(|state| state.call).is_some_and(|it| (it.0, it.1) == (call, node)) {
            wire.stimulus(self.id, Stimulus::CallEnded { to: node, call, is_answered: false });
            self.note_call_result(node, call, false, wire);
            self.follow_hint(errand, node, None, wire);
        }
    }

    /// Asks the node that a hint names. Without a useful hint it waits, and asks another node.
    fn follow_hint<O: Observer>(
        &mut self,
        errand: Errand,
        from: NodeId,
        hint: Option<NodeId>,
        wire: &mut Wire<'_, O>,
    ) {
        let useful = hint.filter(|hint| *hint != from && Some(*hint) != self.silent && self.may_ask(*hint));
        wire.stimulus(self.id, refusal(errand, useful));

        self.end_call(errand);
        let Some(state) = self.state(errand) else { return };
        let is_second = std::mem::replace(&mut state.followed_hint, true);
        match useful {
            Some(hint) if !is_second && self.breaker_allows(hint, wire) => {
                // A corrupted hint may name a node that does not exist.
                self.leader = if (1..=self.nodes).contains(&hint.0) { hint } else { self.leader };
                self.send_request(errand, wire);
            }
            _ => {
                self.silent = self.silent.filter(|silent| Some(*silent) != hint);
                self.retry_elsewhere(errand, from, wire);
            }
        }
    }

    /// Waits, then asks the same node again, because a busy leader still leads. Draws two random words, like
    /// [`retry_elsewhere`](Self::retry_elsewhere).
    fn retry_same_node<O: Observer>(&mut self, errand: Errand, wire: &mut Wire<'_, O>) {
        self.end_call(errand);
        self.wait_and_retry(errand, wire);
        self.stream.word();
    }

    /// Stands in for a server that keeps a request until it has a leader: asks that node again at short
    /// intervals. This counts as no retry.
    fn wait_at<O: Observer>(&mut self, errand: Errand, node: NodeId, wire: &mut Wire<'_, O>) {
        self.end_call(errand);
        let is_member = self.may_ask(node);
        let Some(state) = self.state(errand) else { return };
        (state.first, state.waits_since) = (is_member.then_some(node), wire.trace.current());
        self.timers.push((wire.now + self.poll, Timer::Retry(errand)));
        if !is_member {
            self.change_leader(node);
        }
    }

    /// The state of a request; `None` if it has ended.
    #[inline]
    fn state(&mut self, errand: Errand) -> Option<&mut RequestState> {
        match errand {
            Errand::Operation(operation) => {
                self.last_found = self.position(operation)?;
                Some(&mut self.open[self.last_found].state)
            }
            Errand::Registration(number) => self.session.registration(number),
        }
    }

    /// Ends the current call.
    fn end_call(&mut self, errand: Errand) {
        let call = self.state(errand).and_then(|state| state.call.take());
        if let Some((call, ..)) = call {
            self.calls.remove(&call);
        }
    }

    fn note_value(&mut self, operation: OperationId, outcome: Outcome) {
        let Outcome::Done { previous, written, .. } = outcome else { return };
        let Some(at) = self.position(operation) else { return };
        let (key, holds) = match self.open[at].request {
            Operation::Get { key } => (key, previous),
            Operation::Delete { key } => (key, None),
            Operation::Put { key, value } => (key, Some(value)),
            Operation::Cas { key, value, .. } => (key, if written { Some(value) } else { previous }),
        };
        match holds {
            Some(value) => self.seen.insert(key, value),
            None => self.seen.remove(&key),
        };
    }

    /// Waits, then asks another node than the one that refused. Draws two random words: for the wait and for
    /// the node.
    fn retry_elsewhere<O: Observer>(&mut self, errand: Errand, asked: NodeId, wire: &mut Wire<'_, O>) {
        self.wait_and_retry(errand, wire);
        self.change_leader(asked);
    }

    /// Takes a random other node for the leader, if the one asked in vain was taken for it. Random, because
    /// the next one in order may be on the wrong side of a partition.
    fn change_leader(&mut self, asked: NodeId) {
        let word = self.stream.word();
        if asked != self.leader {
            return;
        }
        if let Some(mut others) = self.own_nodes() {
            others.remove(asked);
            self.leader = draw_node(others, word).unwrap_or(asked);
        } else if self.nodes > 1 {
            let step = 1 + below(word, u64::from(self.nodes) - 1) as u32;
            self.leader = NodeId((self.leader.0 - 1 + step) % self.nodes + 1);
        }
    }

    /// Sets the timer at which a request is sent again.
    fn schedule_retry<O: Observer>(&mut self, errand: Errand, due: Time, wire: &mut Wire<'_, O>) {
        wire.stimulus(self.id, Stimulus::RetryTimer { purpose: errand.purpose(), due });
        self.timers.push((due, Timer::Retry(errand)));
    }

    /// Sends a request again after its wait.
    pub fn retry<O: Observer>(&mut self, errand: Errand, wire: &mut Wire<'_, O>) {
        if let Some(state) = self.state(errand) {
            let since = state.waits_since;
            wire.trace.event(wire.now, self.address(), since, Body::Woke);
            if let Errand::Operation(operation) = errand {
                wire.trace.backlog(wire.now, Backlog::Retries(operation));
            }
            self.send_request(errand, wire);
        }
    }

    /// Asks another node if this call still has no answer. A late answer still counts.
    pub fn lose_patience<O: Observer>(&mut self, errand: Errand, call: CallId, wire: &mut Wire<'_, O>) {
        let Some(state) = self.state(errand) else { return };
        let Some((_, node, sent)) = state.call.take_if(|(current, ..)| *current == call) else { return };
        state.earlier.push(call);
        (state.in_doubt, state.followed_hint) = (true, false);
        let sent_at = state.sent_at;
        self.note_timeout(call, node, (sent, sent_at), wire);
        wire.stimulus(self.id, Stimulus::Setback { purpose: errand.purpose(), how: Setback::Silence });
        if self.retries.backoff.after_silence {
            wire.trace.act(Act::NotRepeatedAtOnce, self.id);
            self.wait_and_retry(errand, wire);
        } else if self.may_retry(errand, wire) {
            self.send_request(errand, wire);
        }
    }

    /// Reports that the client stays with a node which has not served its request.
    fn note_put_off<O: Observer>(&self, node: NodeId, wire: &mut Wire<'_, O>) {
        let link = Channel::Link(self.address(), node.into());
        wire.hinder(link, Impact::Dropped, Setting::ClientWait, Some(Function::Propose));
    }

    /// Records that a call was not answered in time, and takes another node for the leader. Draws one random
    /// word.
    fn note_timeout<O: Observer>(
        &mut self,
        call: CallId,
        node: NodeId,
        (sent, sent_at): (RecordId, Time),
        wire: &mut Wire<'_, O>,
    ) {
        let body = Body::CallFailed { to: node.into(), kind: CLIENT_REQUEST, call };
        wire.trace.event(wire.now, self.address(), Some(sent), body);
        wire.note_wait(
            Channel::Link(self.address(), node.into()),
            wire.now.since(sent_at),
            Setting::ClientWait,
        );
        wire.stimulus(self.id, Stimulus::CallEnded { to: node, call, is_answered: false });
        self.note_call_result(node, call, false, wire);
        self.silent = Some(node);
        self.change_leader(node);
    }

    /// Gives an errand up whose time is over.
    pub fn give_up<O: Observer>(&mut self, errand: Errand, wire: &mut Wire<'_, O>) {
        let Some(state) = self.state(errand) else { return };
        let RequestState { call, sent_at, waits_since: since, in_doubt, .. } = *state;
        match call {
            Some((call, node, sent)) => self.note_timeout(call, node, (sent, sent_at), wire),
            None => {
                wire.trace.event(wire.now, self.address(), since, Body::Woke);
            }
        }
        match errand {
            Errand::Operation(operation) => {
                let known = call.is_none() && !in_doubt;
                self.end(operation, if known { Outcome::Refused } else { Outcome::Unknown }, wire);
            }
            Errand::Registration(_) => self.retry_registration(wire),
        }
    }

    #[inline]
    fn position(&self, operation: OperationId) -> Option<usize> {
        if self.open.get(self.last_found).is_some_and(|open| open.operation == operation) {
            return Some(self.last_found);
        }

        // Mostly it is the oldest, one that has ended before that, or the newest.
        let oldest = self.open.front()?.operation;
        if operation <= oldest {
            return (operation == oldest).then_some(0);
        }
        if self.open.back()?.operation == operation {
            return Some(self.open.len() - 1);
        }
        self.open.binary_search_by_key(&operation, |open| open.operation).ok()
    }

    fn end<O: Observer>(&mut self, operation: OperationId, outcome: Outcome, wire: &mut Wire<'_, O>) {
        let Some(open) = self.position(operation).and_then(|at| self.open.remove(at)) else { return };
        self.forget_calls(&open.state);
        let returned = wire.trace.effect_in_place(self.address(), Body::Returned { operation, outcome });
        if let Arrival::ClosedLoop { think } = self.model.arrival
            && !open.is_scripted
        {
            self.last_return = Some(returned);
            self.timers.push((wire.now + think, Timer::Arrival));
        }
    }

    /// Removes all calls of a request that has ended.
    fn forget_calls(&mut self, state: &RequestState) {
        for call in state.calls() {
            self.calls.remove(&call);
        }
    }
}

const fn refusal(errand: Errand, hint: Option<NodeId>) -> Stimulus<'static> {
    Stimulus::Setback { purpose: errand.purpose(), how: Setback::Refusal { hint } }
}

/// One of these nodes, chosen by a random word.
fn draw_node(nodes: NodeSet, word: u64) -> Option<NodeId> {
    nodes.iter().nth(below(word, u64::from(nodes.len().max(1))) as usize)
}

#[cfg(test)]
mod tests;
