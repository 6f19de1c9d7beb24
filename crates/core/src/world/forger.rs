//! A forger: someone outside the cluster who sends its nodes made-up messages.
//!
//! The forger knows the protocol, the cluster's term and the length of its logs, but not its secret. So it
//! can seal messages with a checksum, but not with a key. When messages come and what they are is drawn from
//! one stream for each node, whichever fault they belong to.

use super::fault_schedule::FaultEvent;
use super::faults::Active;
use super::{CLUSTER, World};
use crate::ids::{Address, CallId, ClientId, NodeId, NodeSet};
use crate::plan::Action;
use crate::replica::Status;
use crate::rng::{Expansion, Stream, below, exponential};
use crate::rpc::Integrity;
use crate::rpc::frame::{self, Header};
use crate::time::Duration;
use crate::trace::digest::content;
use crate::trace::{Body, Forgery, Observer};

/// The maximum length of a random payload, in bytes.
const MOST_NONSENSE: u64 = 200;
/// One in this many garbage messages is longer than allowed.
const TOO_LONG_ONE_IN: u64 = 16;

struct Forged {
    like: Forgery,
    /// The sender that it claims.
    from: Address,
    header: Header,
    bytes: Vec<u8>,
    hash: u64,
}

impl<O: Observer> World<'_, O> {
    /// Begins to send forged messages to these nodes.
    pub(super) fn begin_forging(&mut self, fault: u32, mean: Duration, nodes: NodeSet) {
        for node in nodes.iter() {
            self.schedule_forgery(fault, mean, node);
        }
    }

    /// Draws when the next forged message comes. Its content is drawn when it does.
    fn schedule_forgery(&mut self, fault: u32, mean: Duration, node: NodeId) {
        let word = self.forger_stream(node).word();
        let wait = exponential(word, mean).clamp(Duration::from_nanos(1), mean.saturating_mul(20));
        self.schedule_fault_event(self.now + wait, FaultEvent::Forge(fault, node));
    }

    fn forger_stream(&mut self, node: NodeId) -> &mut Stream {
        let seed = self.setup.seed;
        let stream = || Stream::new(seed, "forger", u64::from(node.0), 0);
        self.faults.forgers.get_or_insert_with(node, stream)
    }

    /// Delivers the next forged message to a node, if the fault is still active.
    pub(super) fn forge(&mut self, fault: u32, node: NodeId) {
        let Some(&Active { action, started, .. }) = self.faults.active.get(&fault) else { return };
        let Action::Forge { mean, .. } = *action else { return };
        let word = self.forger_stream(node).word();
        let Forged { like, from, header, bytes, hash } = self.forge_message(node, Expansion::new(word));
        let body = Body::Forged { from, kind: header.kind, like, bytes: bytes.len() as u32 };
        let record = self.trace.event(self.now, node.into(), Some(started), body);
        let slot = self.frames.take(from, node.into(), header.kind, header.call);
        let frame = self.frames.get_mut(slot);
        (frame.bytes, frame.hash, frame.intact, frame.sent) = (bytes, hash, false, Some(record));
        self.deliver(slot);
        self.schedule_forgery(fault, mean, node);
    }

    fn forge_message(&self, node: NodeId, mut words: Expansion) -> Forged {
        let mut one_of = |many: u64| below(words.word(), many);
        let like = match one_of(10) {
            0..5 => Forgery::Message,
            5 => Forgery::Payload,
            6 => Forgery::Garbage,
            7 => Forgery::OtherCluster,
            8 => Forgery::Unknown,
            _ => Forgery::Client,
        };
        let nodes = self.hosts.len() as u64;
        // Any node but the receiver, unless that is the only one.
        let others = (nodes - 1).max(1);
        let peer = NodeId(1 + ((u64::from(node.0) + one_of(others)) % nodes) as u32);
        let (call, cluster) = (CallId(one_of(1 << 20)), one_of(u64::MAX));
        let mut payload = Vec::new();
        let kind = if like == Forgery::Payload {
            let kind = one_of(256) as u8;
            let length = one_of(MOST_NONSENSE);
            payload.extend((0..length).map(|_| one_of(256) as u8));
            kind
        } else {
            self.setup.software.forge(self.overheard(), &mut words, &mut payload)
        };
        let claimed = match like {
            Forgery::Unknown => NodeId(self.hosts.len() as u32 + 1 + (call.0 % 1_000) as u32).into(),
            Forgery::Client if !self.clients.is_empty() => ClientId(1).into(),
            _ => Address::from(peer),
        };
        let cluster = if like == Forgery::OtherCluster { cluster } else { CLUSTER };
        let header = Header { kind, cluster, from: claimed, to: node.into(), call };
        let mut bytes = Vec::new();
        frame::encode(&header, &payload, &self.forger_integrity(), &mut bytes);
        if like == Forgery::Garbage {
            bytes.iter_mut().for_each(|byte| *byte = words.word() as u8);
            if call.0 % TOO_LONG_ONE_IN == 0 {
                bytes.resize(frame::LIMIT + 1, 0);
            }
        }
        // There is no link from a node that does not exist.
        let from = if like == Forgery::Unknown { Address::WORLD } else { claimed };
        Forged { like, from, header, bytes, hash: content(&payload) }
    }

    /// How the forger seals messages: as the cluster does, except that it has to guess a key.
    fn forger_integrity(&self) -> Integrity {
        match &self.frames.integrity {
            Integrity::Keyed(_) => Integrity::keyed("a guess"),
            open => open.clone(),
        }
    }

    /// What can be learnt by listening: the highest term and the length of the logs.
    fn overheard(&self) -> Status {
        let statuses = self.hosts.iter().filter_map(|host| host.status());
        statuses.max_by_key(|status| (status.term, status.last)).unwrap_or_default()
    }
}
