//! Parts of records: operations, outcomes and reasons.

use crate::ids::Index;
use serde::Serialize;

/// An operation on the key-value store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "op", rename_all = "snake_case")]
pub enum Operation {
    /// Read a key.
    Get {
        /// The key.
        key: u32,
    },
    /// Write a key.
    Put {
        /// The key.
        key: u32,
        /// The value, unique in the run.
        value: u64,
    },
    /// Write a key if it has the expected value.
    Cas {
        /// The key.
        key: u32,
        /// The expected value; `None` for an absent key.
        expected: Option<u64>,
        /// The new value, unique in the run.
        value: u64,
    },
    /// Delete a key.
    Delete {
        /// The key.
        key: u32,
    },
}

impl Operation {
    /// Its key.
    pub const fn key(self) -> u32 {
        match self {
            Self::Get { key } | Self::Delete { key } | Self::Put { key, .. } | Self::Cas { key, .. } => key,
        }
    }
}

/// How a client's operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "outcome", rename_all = "snake_case")]
pub enum Outcome {
    /// It succeeded. A compare-and-set may have found another value than expected.
    Done {
        /// The value before the operation; `None` for an absent key.
        previous: Option<u64>,
        /// The index of the entry that wrote this value; 0 for an absent key.
        previous_index: Index,
        /// Whether the key was written.
        written: bool,
    },
    /// It was refused and has no effect.
    Refused,
    /// There was no answer in time. It may have taken effect, or still may.
    Unknown,
}

/// Why a message was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Loss {
    /// At random.
    Random = 0,
    /// The link was cut when it was sent.
    CutAtSending = 1,
    /// The link was cut while it was in flight.
    CutAtArrival = 2,
    /// The receiver was down.
    ReceiverDown = 3,
    /// The receiver's inbox was full.
    InboxFull = 10,
    /// A fault withholds this kind of traffic from the receiver.
    Starved = 20,
}

/// Why a message was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Rejection {
    /// Its length is wrong.
    Length = 0,
    /// Its checksum is wrong.
    Checksum = 1,
    /// It is not of this protocol and version.
    Magic = 2,
    /// It is from another cluster.
    Cluster = 3,
    /// Its addresses are not those of the link.
    Address = 4,
    /// Its kind is unknown, or its payload can't be decoded.
    Undecodable = 5,
    /// It replies to a call that was given up or never made.
    Late = 6,
    /// Its terms and indexes are contradictory or impossible.
    Indexes = 7,
    /// The number or the terms of its entries are wrong.
    Entries = 8,
    /// No cluster can have reached its term.
    TermJump = 9,
    /// It exceeds the maximum length.
    TooLong = 10,
}

/// How a message was corrupted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CorruptionKind {
    /// Bits were flipped.
    BitFlip = 0,
    /// Bytes were removed from its end.
    Truncate = 1,
    /// Bytes were added at its end.
    Extend = 2,
    /// It was replaced by random bytes.
    Garbage = 3,
}

/// The kind of a forged message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Forgery {
    /// A valid message, as if from a node of the cluster.
    Message = 0,
    /// A random payload with a valid header, as if from a node of the cluster.
    Payload = 1,
    /// Random bytes.
    Garbage = 2,
    /// A valid message from another cluster.
    OtherCluster = 3,
    /// A valid message from a node that does not exist.
    Unknown = 4,
    /// A valid message between nodes, from a client.
    Client = 5,
}

/// Why a sender has no right to what its message asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Denial {
    /// The message is from another cluster.
    Cluster = 0,
    /// The sender does not exist.
    Stranger = 1,
    /// The message names another sender than its link.
    Impostor = 2,
    /// This kind of sender may never ask for it: a client sent a message of nodes, or a node one of clients.
    Function = 3,
}

impl Denial {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Cluster, Self::Stranger, Self::Impostor, Self::Function];
}

/// The state of a circuit breaker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum BreakerState {
    /// All calls are made.
    #[default]
    Closed = 0,
    /// Calls have failed; none are made for a while.
    Open = 1,
    /// A few calls are made as probes.
    HalfOpen = 2,
}

/// Why a client may not retry an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Forgone {
    /// It has made the maximum number of attempts.
    Attempts = 0,
    /// Its retry budget is used up.
    Budget = 1,
}

/// Why a command was not executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Disowned {
    /// Its session does not exist, or was dropped.
    NoSession,
    /// Its client no longer waits for it. It may have been executed before.
    NotAwaited,
}

/// Why a process stopped by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum StopReason {
    /// Its disk can't be recovered.
    Unrecoverable = 0,
    /// Its disk is full.
    DiskFull = 1,
    /// Its software panicked.
    Panicked = 2,
}

/// The place of a fault in the plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FaultSource {
    /// A scripted fault, by its place from 0.
    Fault(u32),
    /// A fault of a storm, by the storm's place from 0.
    Storm(u32),
}

impl FaultSource {
    /// Why a fault from this source is skipped. A scripted fault waits for its milestone and target, one of a
    /// storm does not.
    pub const fn why_skipped(self) -> &'static str {
        match self {
            Self::Fault(_) => "what it waited for never came",
            Self::Storm(_) => "no such target, or no leader",
        }
    }
}

impl Serialize for FaultSource {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Some of the members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum MembersPart {
    /// Members without a vote.
    Learners,
    /// The voters of the previous configuration, whose majority is needed too.
    Outgoing,
    /// The voters.
    Voters,
}
