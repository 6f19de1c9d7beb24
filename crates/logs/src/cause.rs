//! The causes, and what a report says about each.

use crate::diagnosis::System;
use serde::Serialize;
use std::fmt;

/// Why a leader was lost, or a member campaigned in vain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Cause {
    /// Members had just started.
    Start,
    /// The leader handed over.
    Transfer,
    /// The leader was shut down or removed.
    Shutdown,
    /// The leader's process ended, and no shutdown is in the logs.
    Crash,
    /// A disk was slow or hung.
    Disk,
    /// The leader's process did not run for a while.
    Pause,
    /// The leader ran, but sent its heartbeats late.
    Overload,
    /// A member ran, but reached no quorum.
    Isolation,
    /// A member did not hear the leader, but reached others.
    Link,
    /// Too many members were down.
    QuorumDown,
    /// A member with a higher term deposed a working leader.
    Disruption,
    /// The logs don't tell.
    Unknown,
}

/// How sure a cause is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Certainty {
    /// Several causes fit the lines equally well.
    Unknown,
    /// The lines fit this cause best, but another could have left them.
    Likely,
    /// Lines state it, and the other causes contradict them.
    Shown,
}

impl fmt::Display for Certainty {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(match self {
            Self::Unknown => "unknown",
            Self::Likely => "likely",
            Self::Shown => "shown",
        })
    }
}

impl Cause {
    /// The cause in a few words.
    pub const fn title(self) -> &'static str {
        match self {
            Self::Start => "A member started",
            Self::Transfer => "Leadership transfer",
            Self::Shutdown => "The leader was shut down",
            Self::Crash => "The leader's process ended",
            Self::Disk => "Slow disk",
            Self::Pause => "The leader was paused",
            Self::Overload => "The leader was overloaded",
            Self::Isolation => "A member was cut off",
            Self::Link => "A link to the leader failed",
            Self::QuorumDown => "Too many members were down",
            Self::Disruption => "A member deposed a working leader",
            Self::Unknown => "No cause in these logs",
        }
    }

    /// The log or metric that would confirm the cause for a member, or name another.
    pub(crate) fn to_decide(self, system: System, member: &str) -> Option<String> {
        let (disk, network) = match system {
            System::Etcd => {
                ("etcd_disk_wal_fsync_duration_seconds", "etcd_network_peer_round_trip_time_seconds")
            }
            _ => ("raft.commitTime", "raft.leader.lastContact"),
        };
        let pause = "steal time, swapping and CPU throttling";
        Some(match self {
            Self::Start => return None,
            Self::Transfer => format!("the log of {member}, if possible at level debug"),
            Self::Shutdown | Self::Crash => format!(
                "the last lines of {member} (`kubectl logs --previous`), its exit status, and its kernel's log \
                 (`journalctl -k`)"
            ),
            Self::Disk | Self::Pause | Self::Overload => {
                format!("on {member}, {pause} (a pause), and the disk's latency in `iostat -x` or {disk}")
            }
            Self::Isolation | Self::Link | Self::Disruption => {
                format!(
                    "the logs of all members, and {network} or packet loss between {member} and the others"
                )
            }
            Self::QuorumDown => "the logs of the other members".into(),
            Self::Unknown => format!(
                "the whole logs of all members, above all of {member}; there {disk} (disk), {pause} (pause), and \
                 {network} (network)"
            ),
        })
    }

    /// What to change.
    pub(crate) fn advice(self, system: System, pre_vote: Option<bool>) -> Option<String> {
        let (timeout, transfer, enable_pre_vote) = match system {
            System::Etcd => ("--election-timeout", "etcdctl move-leader", "Set `--pre-vote` on all members"),
            System::Consul => {
                ("performance.raft_multiplier", "consul operator raft transfer-leader", UPGRADE)
            }
            System::Nomad => ("server.raft_multiplier", "nomad operator raft transfer-leadership", UPGRADE),
            System::Vault => ("performance_multiplier", "vault operator step-down", UPGRADE),
            System::HashiCorp => ("HeartbeatTimeout", "LeadershipTransfer", UPGRADE),
        };
        let or_wait = format!("Raising `{timeout}` rides out longer stalls, but slows every failover.");
        Some(match self {
            Self::Start | Self::Transfer | Self::Unknown => return None,
            Self::Shutdown if system == System::Etcd => {
                "Stop one member at a time. A leader hands over on SIGTERM if it has a connected follower."
                    .into()
            }
            Self::Shutdown => format!("Hand over before a planned stop, with `{transfer}`."),
            Self::Crash => "Find what ended it: the OOM killer, a liveness probe, or a panic.".into(),
            // HashiCorp's heartbeats don't wait for the disk.
            Self::Disk if system != System::Etcd => "Give Raft's log a fast disk of its own.".into(),
            Self::Disk => format!("Give Raft's log a fast disk of its own. {or_wait}"),
            Self::Pause => {
                format!("Look for CPU limits, swapping, and snapshots or migration of the VM. {or_wait}")
            }
            Self::Overload => format!("Give the members more processor time and a faster disk. {or_wait}"),
            Self::Isolation | Self::Link => "Check routes and firewalls for the peer port, both ways.".into(),
            Self::QuorumDown => {
                "Keep a majority up: restart one member at a time, and wait until it is back.".into()
            }
            Self::Disruption if pre_vote == Some(true) => {
                "Find out why the member stopped hearing the leader.".into()
            }
            Self::Disruption => {
                format!("{enable_pre_vote}, so that a member that was cut off keeps its term.")
            }
        })
    }
}

const UPGRADE: &str = "Use a version with pre-vote (HashiCorp's Raft 1.7 or later)";
