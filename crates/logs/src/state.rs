//! The states of members, and of the cluster when its logs end.

use crate::time::Time;
use serde::Serialize;
use std::fmt;

/// What a member does. Where several apply, the later one in this list counts, except for `Stuck`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum State {
    /// The logs don't show it.
    Unknown,
    /// It leads, or follows a leader.
    Serving,
    /// It runs, but there is no leader.
    Waiting,
    /// It answers nobody and logs nothing, or it waits for its disk for longer than the election timeout.
    Silent,
    /// It runs, but it and a peer that it needs don't reach each other.
    CutOff,
    /// It needs a snapshot, and gets none.
    Behind,
    /// Its disk is full, or its database has reached the quota.
    OutOfSpace,
    /// Its process does not run.
    Down,
    /// It runs, but its Raft does not until it is unsealed.
    Sealed,
    /// It belongs to another cluster.
    InAnotherCluster,
    /// Its process ends soon after each start.
    FailingToStart,
    /// It is no member any more.
    Removed,
    /// It runs, but its requests fail, and no other state says why.
    Stuck,
    /// It runs with the id and a copy of the data of another member.
    Duplicate,
}

impl State {
    /// Whether a member in this state is no help to a quorum.
    pub(crate) fn is_absent(self) -> bool {
        self > Self::Waiting
    }
}

/// The words after "the member is".
impl fmt::Display for State {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(match self {
            Self::Unknown => "in an unknown state",
            Self::Serving => "serving",
            Self::Waiting => "without a leader",
            Self::Silent => "silent",
            Self::CutOff => "unable to reach a peer",
            Self::Behind => "unable to catch up",
            Self::OutOfSpace => "out of space",
            Self::Down => "down",
            Self::Sealed => "sealed",
            Self::InAnotherCluster => "in another cluster",
            Self::FailingToStart => "failing to start",
            Self::Removed => "removed",
            Self::Stuck => "stuck",
            Self::Duplicate => "running with the id of another member",
        })
    }
}

/// A state of a member, which lasts until its next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct StatePeriod {
    /// The state.
    pub state: State,
    /// Its start.
    pub from: Time,
    /// Whether lines mark that start. Otherwise it is the earliest that they allow.
    pub exact: bool,
}

/// How things stand when the logs of a cluster end.
#[derive(Debug, Serialize)]
#[non_exhaustive]
pub struct StateAtEnd {
    /// Whether clients can write; `None` if the logs don't show it.
    pub can_write: Option<bool>,
    /// Whether the logs show a leader and all members serving, and nothing is wrong in all of them.
    pub is_healthy: bool,
    /// The leader.
    pub leader: Option<String>,
    /// Number of voters, if the logs show it.
    pub voters: Option<usize>,
    /// Number of further voters that may fail without an end to writes, if the logs show it.
    pub spare_failures: Option<usize>,
    /// The members that each lead a cluster of their own, if no common one is left.
    pub separate_leaders: Vec<String>,
    /// What all this rests on, or what the logs can't show, in sentences.
    pub reason: String,
}
