//! Hindrances: which fault or setting dropped or held up what, and where.
//!
//! Records say what happened. A hindrance says why something did not, or not yet. Observers get them through
//! [`Observer::hindered`](super::Observer::hindered); they have no numbers and are no part of the digest.
//!
//! A fault that closes a whole channel is reported once, when it begins. A slow or full inbox is reported at
//! intervals, and everything else for each message or flush.
//! Delays below a quarter of the shortest timeout are left out, so a calm run has no hindrances.

use crate::action_kind::{ActionKind, DataLeft, Hindered};
use crate::ids::{Address, NodeId, RecordId};
use crate::replica::Function;
use crate::time::Time;
use serde::Serialize;

/// Something that a fault or a setting did to a channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hindrance {
    /// When it was noticed.
    pub time: Time,
    /// Where.
    pub channel: Channel,
    /// What was done.
    pub impact: Impact,
    /// The fault or setting that did it.
    pub by: Origin,
    /// The function of the message, if only messages like it are affected.
    pub function: Option<Function>,
    /// The sending of the message, or else the event during which it was noticed.
    pub record: Option<RecordId>,
}

/// Something that messages or work have to pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Channel {
    /// The link from the first node or client to the second.
    Link(Address, Address),
    /// The way of messages into a node, from any sender.
    Inbox(NodeId),
    /// The process of a node.
    Process(NodeId),
    /// The timers of a node.
    Timer(NodeId),
    /// The disk of a node.
    Disk(NodeId),
    /// The log and the term of a node.
    Log(NodeId),
    /// The state machine of a node.
    StateMachine(NodeId),
    /// The way in which a leader takes commands.
    Commands(NodeId),
    /// The role of a node.
    Role(NodeId),
    /// The membership of a node.
    Membership(NodeId),
}

impl Channel {
    /// The node that it belongs to; none for a link.
    pub const fn node(self) -> Option<NodeId> {
        match self {
            Self::Link(..) => None,
            Self::Inbox(node)
            | Self::Process(node)
            | Self::Timer(node)
            | Self::Disk(node)
            | Self::Log(node)
            | Self::StateMachine(node)
            | Self::Commands(node)
            | Self::Role(node)
            | Self::Membership(node) => Some(node),
        }
    }

    /// Its node, or the nodes at the ends of a link.
    pub fn nodes(self) -> impl Iterator<Item = NodeId> {
        let ends = if let Self::Link(from, to) = self {
            [from.as_node(), to.as_node()]
        } else {
            [self.node(), None]
        };
        ends.into_iter().flatten()
    }
}

/// What a hindrance does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Impact {
    /// Nothing passes for as long as the fault lasts.
    Blocked,
    /// One message was dropped. The next may pass.
    Dropped,
    /// One message, flush or entry is held up from the first time to the second.
    Delayed(Time, Time),
    /// The channel works differently for as long as the fault lasts: a clock is off, or an inbox has more to
    /// do.
    Changed,
    /// The fault leaves something behind that outlasts it: a lost disk, an order, another membership.
    Marked,
    /// A delay of this channel has ended sooner than was reported.
    Ended,
}

/// A fault or a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Origin {
    /// The fault with this number, as in [`Body::FaultStarted`](super::Body::FaultStarted).
    Fault(u32),
    /// A setting of the scenario.
    Setting(Setting),
}

/// A property of the cluster or its clients that can hold things up without any fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Setting {
    /// A link loses messages at random.
    Loss,
    /// The latency of a link.
    Latency,
    /// Messages queue for the bandwidth of a link.
    Bandwidth,
    /// The latency of a flush.
    Flush,
    /// Messages wait in an inbox, or find it full.
    Inbox,
    /// A circuit breaker is open.
    Breaker,
    /// A send queue is full.
    SendQueue,
    /// A leader serves one follower at a time.
    SerialCalls,
    /// A node waits before it calls a peer again.
    ReconnectBackoff,
    /// A client stays with a node that does not answer, or that is busy.
    ClientWait,
    /// Clients may not ask the leader, and followers forward no requests.
    Endpoints,
    /// The software itself: it has panicked, refused to start, or begun a leadership transfer.
    Software,
    /// A round trip to the nearest quorum takes a good part of the outage.
    Distance,
    /// A node that could have been elected is a witness.
    Witness,
    /// A voter refuses a candidate because its own priority is higher.
    Priority,
    /// A node has a longer election timeout than the cluster.
    ElectionTimeout,
    /// Election timeouts are so alike that candidates split the votes.
    TimeoutRange,
    /// The leader has compacted entries that a member needs.
    Compaction,
    /// A TCP connection has lost packets, and waits before it sends or dials again.
    TcpBackoff,
}

impl Hindrance {
    /// What a fault of this kind does to a node from its beginning on. Nothing if it affects only links or
    /// single messages, or if that depends on its parameters.
    pub const fn of_node(time: Time, fault: u32, action: ActionKind, node: NodeId) -> [Option<Self>; 2] {
        use ActionKind as Kind;
        use Channel::{Commands, Disk, Inbox, Log, Membership, Process, Role, StateMachine, Timer};
        use Impact::{Blocked, Changed, Marked};
        let down = Some((Process(node), Blocked));
        let (first, second) = match action {
            // A node with a blank disk takes no part.
            Kind::Wipe => (Some((Process(node), Marked)), None),
            Kind::DiskStall => (Some((Disk(node), Blocked)), None),
            Kind::Rot => (Some((Disk(node), Marked)), None),
            // The process runs until it has something to write.
            Kind::DiskFull => {
                let mark = Self::new(time, Disk(node), Marked, Origin::Fault(fault));
                return [
                    Some(mark),
                    Some(Self { impact: Blocked, function: Some(Function::AppendEntries), ..mark }),
                ];
            }
            Kind::LoseFlush => (Some((Log(node), Marked)), None),
            Kind::ApplyStall => (Some((StateMachine(node), Blocked)), None),
            Kind::QuotaAlarm => (Some((Commands(node), Blocked)), None),
            Kind::WriteErrors => {
                let refusal = Self::new(time, Commands(node), Blocked, Origin::Fault(fault));
                return [
                    Some(refusal),
                    Some(Self { channel: Inbox(node), function: Some(Function::AppendEntries), ..refusal }),
                ];
            }
            Kind::Hang => (Some((Timer(node), Blocked)), None),
            Kind::Drift => (Some((Timer(node), Changed)), None),
            _ => match (action.hinders(), action.leaves()) {
                (Hindered::Process, DataLeft::LostEntries) => (down, Some((Log(node), Marked))),
                (Hindered::Process, _) => (down, None),
                (Hindered::Processor, _) => (Some((Inbox(node), Changed)), None),
                (Hindered::Role, _) => (Some((Role(node), Marked)), None),
                (Hindered::Membership, _) => (Some((Membership(node), Marked)), None),
                _ => (None, None),
            },
        };
        const fn made(time: Time, fault: u32, what: Option<(Channel, Impact)>) -> Option<Hindrance> {
            let Some((channel, impact)) = what else { return None };
            Some(Hindrance::new(time, channel, impact, Origin::Fault(fault)))
        }
        [made(time, fault, first), made(time, fault, second)]
    }

    /// A hindrance of all messages, without a record.
    pub const fn new(time: Time, channel: Channel, impact: Impact, by: Origin) -> Self {
        Self { time, channel, impact, by, function: None, record: None }
    }
}
