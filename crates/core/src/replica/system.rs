//! The real systems that a cluster can be like, and what each does that no setting describes.
//!
//! The settings that they bring are in the language, `scenario/schema/systems`. Their rules for operators and
//! disks are in `operations`. `reports/real/models.md` names the sources.

use crate::time::Duration;

/// A real system whose behaviour a cluster imitates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum System {
    /// The etcd server.
    Etcd,
    /// TiKV's Placement Driver, which embeds etcd.
    Pd,
    /// Consul's servers.
    Consul,
    /// Nomad's servers.
    Nomad,
    /// Vault with integrated storage.
    Vault,
    /// One region of TiKV.
    Tikv,
}

/// How election timers run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timers {
    /// As in the Raft paper.
    Exact,
    /// In whole ticks, as in etcd's raft and raft-rs.
    Ticks { per_heartbeat: u64 },
    /// As in hashicorp/raft: a follower checks at random intervals how long ago it heard from its leader.
    Polled,
}

impl System {
    /// Its name as its makers spell it.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Etcd => "etcd",
            Self::Pd => "PD",
            Self::Consul => "Consul",
            Self::Nomad => "Nomad",
            Self::Vault => "Vault",
            Self::Tikv => "TiKV",
        }
    }

    pub(crate) const fn timers(self) -> Timers {
        match self {
            Self::Etcd | Self::Pd => Timers::Ticks { per_heartbeat: 1 },
            Self::Tikv => Timers::Ticks { per_heartbeat: 2 },
            Self::Consul | Self::Nomad | Self::Vault => Timers::Polled,
        }
    }

    /// Whether clients spread their operations over all voters, and a voter without a leader keeps them
    /// waiting.
    pub(crate) const fn spreads_requests(self) -> bool {
        matches!(self, Self::Etcd)
    }

    /// Whether two members exchange messages if either can dial the other. In `rafthttp` a member reads from
    /// streams that it has opened, and sends by a pipeline of its own to a peer that has opened none.
    pub const fn dials_both_ways(self) -> bool {
        matches!(self, Self::Etcd | Self::Pd)
    }

    /// Whether a follower forwards a request as a message of Raft, and so never learns that it was lost.
    pub(crate) const fn forwards_blindly(self) -> bool {
        matches!(self, Self::Etcd | Self::Pd)
    }

    /// Whether a leader transfers its leadership when it is stopped.
    pub const fn hands_over(self) -> bool {
        !matches!(self, Self::Consul | Self::Nomad)
    }

    /// How long a new leader waits for every member to answer before it serves clients.
    pub fn roll_call(self) -> Option<Duration> {
        // `establishLeadership` calls `Start` of raft-autopilot, whose first update has this time limit.
        (self == Self::Nomad).then(|| Duration::from_secs(1))
    }

    /// How long a new leader works before it serves clients.
    pub(crate) fn set_up(self) -> Option<Duration> {
        // The median of 58 takeovers in the logs of small clusters, until "post-unseal setup complete".
        (self == Self::Vault).then(|| Duration::from_millis(60))
    }

    /// How long a leader serves no clients before it asks its successor to campaign.
    pub(crate) fn drain(self) -> Option<Duration> {
        // `preSeal` stops the handler of forwarded requests, which sleeps for `ListenerAcceptDeadline`.
        (self == Self::Vault).then(|| Duration::from_millis(500))
    }

    /// The time after which a server gives a request up, by its minimum election timeout; `None` for never.
    pub(crate) fn request_timeout(self, election_timeout: Duration) -> Option<Duration> {
        (self == Self::Etcd)
            .then(|| election_timeout.saturating_mul(2).saturating_add(Duration::from_secs(5)))
    }
}
