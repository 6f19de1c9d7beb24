//! The causes of trouble, and how sure they are.

use serde::Serialize;
use std::fmt;

/// Why a cluster or one of its members was in trouble.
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
    /// A member did not hear the leader, but reached others; or answers came late.
    Link,
    /// Too many members were down.
    QuorumDown,
    /// A member with a higher term deposed a working leader.
    Disruption,
    /// The logs don't tell.
    Unknown,
    /// All members were down at the same time.
    AllDown,
    /// A member's process did not run.
    MemberDown,
    /// A member answered nobody and logged nothing.
    Silence,
    /// A server of Vault was sealed.
    Sealed,
    /// A certificate was refused, or only one side used TLS.
    Certificate,
    /// A name did not resolve.
    Resolution,
    /// A member is not at the address at which it should be.
    Address,
    /// Members belong to different clusters.
    ClusterId,
    /// A member was removed, or added wrongly.
    Membership,
    /// The servers did not form a cluster.
    Bootstrap,
    /// The database reached its quota.
    Quota,
    /// A disk was full.
    DiskFull,
    /// A member's data is damaged or lost.
    DamagedData,
    /// A member could not use its files.
    Access,
    /// A process ran out of memory.
    Memory,
    /// A process reached its limit of open files.
    Limit,
    /// A member needs a snapshot, which fails or takes long.
    Snapshot,
    /// Defragmentation or compaction took long.
    Maintenance,
    /// Requests took long.
    Slowness,
    /// The clocks of members differ.
    Clock,
    /// A version does not fit the cluster or its data.
    Version,
    /// A setting is wrong.
    Configuration,
    /// A member complains of something that Squall does not know.
    Complaint,
    /// Another process has a member's port.
    Port,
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
            Self::Link => "A link failed or was slow",
            Self::QuorumDown => "Too many members were down",
            Self::Disruption => "A member deposed a working leader",
            Self::Unknown => "No cause in these logs",
            Self::AllDown => "All members were down at once",
            Self::MemberDown => "A member was down",
            Self::Silence => "A member was silent",
            Self::Sealed => "Vault was sealed",
            Self::Certificate => "Certificates or TLS",
            Self::Resolution => "Names do not resolve",
            Self::Address => "Wrong addresses",
            Self::Port => "A port is in use",
            Self::ClusterId => "Members of different clusters",
            Self::Membership => "Membership",
            Self::Bootstrap => "The servers did not form one cluster",
            Self::Quota => "The database reached its quota",
            Self::DiskFull => "Full disk",
            Self::DamagedData => "Damaged or missing data",
            Self::Access => "No access to files",
            Self::Memory => "Out of memory",
            Self::Limit => "Too many open files",
            Self::Snapshot => "A member waited for a snapshot",
            Self::Maintenance => "Long maintenance",
            Self::Slowness => "Slow requests",
            Self::Clock => "Clocks differ",
            Self::Version => "Incompatible versions",
            Self::Configuration => "Wrong settings",
            Self::Complaint => "An unrecognized error",
        }
    }
}
