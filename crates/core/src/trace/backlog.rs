//! Work that waits. Records show a wait only once it is over, and not at all if it is cut short.

use crate::ids::{NodeId, OperationId};

/// A change of the work that waits at a node or a client. It is no part of the digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Backlog {
    /// The inbox of a node holds this many messages, beside the one that is being served.
    Inbox(NodeId, usize),
    /// A client begins to wait before it retries an operation. The operation may end during the wait.
    BacksOff(OperationId),
    /// A client retries an operation after a wait.
    Retries(OperationId),
}
