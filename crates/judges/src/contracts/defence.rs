//! Names for single defences, such as the breaker of n1 for n3.

use squall_core::check::mistake::Wrong;
use squall_core::ids::Address;
use squall_core::trace::Purpose;
use std::fmt;

/// A caller, and the node that it calls.
pub(super) type Link = (Address, Address);

/// A client, and what it asks for.
pub(super) type Request = (Address, Purpose);

/// One defence of a node or a client. Each kind is a rule of its own in reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Defence {
    Breaker(Link),
    SendQueue(Link),
    Reconnection(Link),
    Backoff(Request),
    Inbox(Address),
    Validation(Address),
    Rights(Address),
}

impl Defence {
    pub(super) const fn owner(self) -> Address {
        match self {
            Self::Breaker((owner, _))
            | Self::SendQueue((owner, _))
            | Self::Reconnection((owner, _))
            | Self::Backoff((owner, _))
            | Self::Inbox(owner)
            | Self::Validation(owner)
            | Self::Rights(owner) => owner,
        }
    }

    /// The breach of its contract. `deed` continues a sentence about its owner.
    pub(super) const fn breach(self, deed: String) -> Wrong {
        let who = self.owner();
        match self {
            Self::Breaker(_) => Wrong::BreakerFailed { who, deed },
            Self::SendQueue(_) => Wrong::SendQueueFailed { who, deed },
            Self::Reconnection(_) => Wrong::ReconnectionFailed { who, deed },
            Self::Backoff(_) => Wrong::BackoffFailed { who, deed },
            Self::Inbox(_) => Wrong::InboxFailed { who, deed },
            Self::Validation(_) => Wrong::ValidationFailed { who, deed },
            Self::Rights(_) => Wrong::RightsFailed { who, deed },
        }
    }
}

impl fmt::Display for Defence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Breaker((owner, peer)) => write!(f, "breaker of {owner} for {peer}"),
            Self::SendQueue((owner, peer)) => write!(f, "send queue of {owner} for {peer}"),
            Self::Reconnection((owner, peer)) => write!(f, "reconnect backoff of {owner} for {peer}"),
            Self::Backoff((owner, Purpose::Operation(operation))) => {
                write!(f, "retries of {owner} for operation {operation}")
            }
            Self::Backoff((owner, Purpose::Session(_))) => write!(f, "retries of {owner} for a session"),
            Self::Inbox(owner) => write!(f, "inbox of {owner}"),
            Self::Validation(owner) => write!(f, "validation at {owner}"),
            Self::Rights(owner) => write!(f, "access by role at {owner}"),
        }
    }
}
