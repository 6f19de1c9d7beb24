//! What a client requests, and the state of each request.
//!
//! After a timeout the client asks another node, but a late answer to the first call still counts. So a
//! timeout shorter than a commit costs messages, not operations. Late hints at a leader are ignored.

use crate::ids::{CallId, CommandId, NodeId, OperationId, RecordId};
use crate::rpc::store::Reply;
use crate::time::{Duration, Time};
use crate::trace::{Operation, Purpose};

/// Something that a client requests until it gets an answer or gives up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
// With a whole word for the tag both numbers have one place. Otherwise each timer is copied in odd pieces,
// on which the processor stalls.
#[repr(u64)]
pub enum Errand {
    /// An operation.
    Operation(OperationId),
    /// A session; this is the client's n-th attempt to open one.
    Registration(u32),
}

/// An operation that has not ended.
#[derive(Clone)]
pub(super) struct OpenOperation {
    pub(super) operation: OperationId,
    pub(super) request: Operation,
    /// Its number in the session; `None` without sessions, and while it waits for one.
    pub(super) command: Option<CommandId>,
    pub(super) state: RequestState,
    /// Whether the plan lists it. A closed loop does not wait for such an operation.
    pub(super) is_scripted: bool,
}

/// The state of a request. It has a current call, or waits for the next one.
#[derive(Clone, Debug, Default)]
pub(super) struct RequestState {
    /// The current call: its id, the node asked, and the record of the message.
    pub(super) call: Option<(CallId, NodeId, RecordId)>,
    /// The node to ask first, if not the leader.
    pub(super) first: Option<NodeId>,
    /// When that call was sent.
    pub(super) sent_at: Time,
    /// Earlier calls that timed out and may still be answered.
    pub(super) earlier: Vec<CallId>,
    /// Whether it may take effect even if nodes refuse it: some call was never answered.
    pub(super) in_doubt: bool,
    /// Number of waits in a row.
    pub(super) refusals: u32,
    /// Length of the last wait.
    pub(super) waited: Duration,
    /// Number of retries. A hint that was followed does not count.
    pub(super) retries: u32,
    /// The cause of the current wait.
    pub(super) waits_since: Option<RecordId>,
    /// Whether the last call followed a hint. Then the next hint has to wait, or two nodes that name each
    /// other would keep the client busy for ever.
    pub(super) followed_hint: bool,
}

impl RequestState {
    /// All calls that may still be answered.
    pub(super) fn calls(&self) -> impl Iterator<Item = CallId> + '_ {
        self.earlier.iter().copied().chain(self.call.map(|(call, ..)| call))
    }
}

impl Errand {
    /// The errand as observers know it.
    pub(super) const fn purpose(self) -> Purpose {
        match self {
            Self::Operation(operation) => Purpose::Operation(operation),
            Self::Registration(number) => Purpose::Session(number),
        }
    }

    /// Whether a reply of this kind can answer it.
    pub(super) fn is_answered_by(self, reply: &Reply) -> bool {
        match reply {
            Reply::NotLeader { .. } | Reply::Unknown | Reply::Busy => true,
            Reply::Registered(_) => matches!(self, Self::Registration(_)),
            Reply::Applied(_) | Reply::NoSession => matches!(self, Self::Operation(_)),
        }
    }
}
