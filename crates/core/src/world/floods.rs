//! Floods: a Poisson process of client requests to each target, for whose answers nobody waits.
//!
//! The requests come from outside the simulated network, so no link delays or cuts them. To the host they are
//! like requests of clients: they cost as much, the leader appends an entry for each, and other nodes
//! redirect them. Each writes a value of its own to a key that no client uses. The answers are dropped.

use super::{CLUSTER, Event, World};
use crate::collections::SortedMap;
use crate::ids::{Address, CallId, NodeId, NodeSet, RecordId, Term};
use crate::net::{Payload, Wire};
use crate::rng::{Stream, exponential};
use crate::rpc::frame::{CLIENT_REQUEST, Header};
use crate::rpc::store::{Command, encode_command};
use crate::time::{Duration, Time};
use crate::trace::{Act, Loss, Observer, Operation};

/// The key that all flood requests write.
const KEY: u32 = u32::MAX;
/// Clients' values count up from 1, so these can't be confused with them.
const FIRST_VALUE: u64 = 1 << 63;

/// The active floods.
#[derive(Clone, Debug, Default)]
pub(super) struct Floods {
    flows: SortedMap<u32, Flow>,
    /// Number of flows begun.
    begun: u32,
    /// Number of requests made.
    requests: u64,
    payload: Vec<u8>,
}

/// The requests of one flood to one node. One word is drawn for each: the time until the next.
#[derive(Clone, Debug)]
struct Flow {
    fault: u32,
    began: Time,
    cause: Option<RecordId>,
    node: NodeId,
    mean: Duration,
    bytes: u32,
    stream: Stream,
}

impl Floods {
    /// Stops the flood of this fault.
    pub(super) fn end(&mut self, fault: u32) {
        self.flows.retain(|_, flow| flow.fault != fault);
    }

    /// Stops all floods of these nodes.
    pub(super) fn stop_at(&mut self, nodes: NodeSet) {
        self.flows.retain(|_, flow| !nodes.contains(flow.node));
    }
}

impl<O: Observer> World<'_, O> {
    /// Begins to flood these nodes. Random streams are named by time and target, so removing another fault
    /// leaves them unchanged.
    pub(super) fn start_flood(&mut self, fault: u32, nodes: NodeSet, (mean, bytes): (Duration, u32)) {
        for node in nodes.iter() {
            let alike = |flow: &&Flow| flow.began == self.now && flow.node == node;
            let alike = self.floods.flows.values().filter(alike).count() as u64;
            let key = u64::from(node.0) << 32 | alike;
            let stream = Stream::new(self.setup.seed, "flood", self.now.nanos(), key);
            let (began, cause) = (self.now, self.trace.current());
            let number = self.floods.begun;
            self.floods.begun += 1;
            self.floods.flows.insert(number, Flow { fault, began, cause, node, mean, bytes, stream });
            self.schedule_request(number);
        }
    }

    fn schedule_request(&mut self, number: u32) {
        if let Some(flow) = self.floods.flows.get_mut(&number) {
            let gap = exponential(flow.stream.word(), flow.mean);
            self.push(self.now + gap, Event::Flood(number));
        }
    }

    /// Delivers the next request of a flow, if the flood is still active.
    #[cold]
    pub(super) fn flood(&mut self, number: u32) {
        let Floods { flows, requests, payload, .. } = &mut self.floods;
        let Some(flow) = flows.get(&number) else { return };
        *requests += 1;
        let call = CallId(*requests);
        let operation = Operation::Put { key: KEY, value: FIRST_VALUE + *requests };
        encode_command(&Command::Plain(operation), flow.bytes as usize, payload);
        let (node, to) = (flow.node, flow.node.into());
        let header = Header { kind: CLIENT_REQUEST, cluster: CLUSTER, from: Address::CROWD, to, call };
        let Self { now, trace, frames, out, .. } = self;
        let mut wire = Wire { now: *now, trace, frames, out };
        let frame = wire.frame(&header, &Payload::new(payload));
        let sent = wire.trace.event(wire.now, Address::CROWD, flow.cause, frame.sent(Term::ZERO, false));
        wire.frames.get_mut(frame.slot).sent = Some(sent);
        wire.trace.act(Act::Flooded, node);
        if self.hangs(node) {
            self.wire().lose(frame.slot, Loss::Starved);
        } else {
            self.deliver(frame.slot);
        }
        self.schedule_request(number);
    }
}
