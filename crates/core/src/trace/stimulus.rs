//! The inputs of the defences and of state machines. Records show what these do, but not all that they react
//! to.

use super::Operation;
use crate::ids::{Address, CallId, Index, NodeId, NodeSet, OperationId, RecordId};
use crate::replica::{Class, Software, Status};
use crate::time::Time;

/// Something that a defence or a state machine has to react to. It is no part of the digest.
///
/// The caller of a defence reports it, so a defence that does nothing can't hide that it was asked.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub enum Stimulus<'a> {
    /// A run of the cluster with this id begins. An observer that misses this gets no other stimulus either.
    Start { cluster: u64 },

    /// A node with circuit breakers wants to send a request. Entries and snapshots are bulk.
    Call { to: Address, call: CallId, is_bulk: bool },
    /// A call of a client, or of a leader, was answered in time or has failed.
    CallEnded { to: NodeId, call: CallId, is_answered: bool },
    /// A node with send queues wants to send a request, while this many others to that peer are open.
    Queueing { to: Address, open_calls: usize },

    /// A call of a node that backs off has met its backoff, which has held it back or let it pass.
    Dialled { to: NodeId, is_held_back: bool },
    /// A call of such a node has reached its peer, or has found it down or cut off.
    Connection { to: NodeId, is_made: bool },

    /// A client wants to send a request to `wanted`. It may ask only its `endpoints`, if it has any.
    Attempt { purpose: Purpose, call: CallId, wanted: NodeId, endpoints: Option<NodeSet> },
    /// A client's attempt has failed in a way that calls for a retry.
    Setback { purpose: Purpose, how: Setback },
    /// A client has set its timer for a retry.
    RetryTimer { purpose: Purpose, due: Time },

    /// The message of the record `sent` arrives at an inbox.
    Arrival { sent: Option<RecordId>, kind: u8, is_intact: bool },
    /// A node begins to serve the next message of its inbox.
    Service,

    /// The message that was just delivered is corrupted or forged. Only a node has a `replica`.
    Altered { from: Address, bytes: &'a [u8], replica: Option<(&'a dyn Software, &'a Status)> },
    /// The message that was just delivered to a node is a valid one of another node.
    Message(Class),
    /// The message that was just delivered to a node is a valid request of a client.
    Request { is_read: bool },

    /// A state machine has applied the entry with this `data`. `write` is what it stored, if anything.
    Applied { index: Index, data: &'a [u8], write: Option<Operation> },
}

/// What a client sends a request for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Purpose {
    Operation(OperationId),
    /// The client's n-th attempt to open a session.
    Session(u32),
}

/// How the attempt of a client has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Setback {
    /// The request was refused, perhaps with a hint at a node that is worth asking.
    Refusal { hint: Option<NodeId> },
    /// No answer came in time.
    Silence,
}
