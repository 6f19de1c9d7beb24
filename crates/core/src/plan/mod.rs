//! A plan: a scenario as plain, validated data. Targets exist, durations are ordered, rates are integers.

mod action;
mod cpu;
mod expectations;
mod extras;
mod faults;
mod frame_faults;
mod implementation;
mod lacks;
pub mod plain;
mod profile;
mod study;
mod targets;
mod transport;
mod triggers;
mod tuning;

pub use crate::property::Property;
pub use crate::replica::{DiskPart, NodeState, StateCosts, System};
pub use action::{Action, Hits};
pub use cpu::{Cpu, Lanes, WhenFull};
pub use expectations::{Event, Expectation, Goodput, Moment, Span};
pub use extras::Premise;
pub use extras::{ClientGroup, Extras, GroupName, Machine, MeasuredFlushes, Overrides, Request, Strict};
pub use faults::{Core, End, Fault, Milestone, Settle, Start, Storm};
pub use frame_faults::{Corruption, FrameFault, Integrity};
pub use implementation::{Guest, Implementation};
pub use lacks::Lack;
pub use profile::{
    Between, Chance, ChangeRanges, ClientRanges, ClockRanges, ClusterRanges, FaultRanges, FlowRanges,
    HostRanges, LimitRange, NetworkRanges, Profile, ReadRanges, SessionRanges, SnapshotRanges, StartRanges,
    StormRanges,
};
pub use study::{Cell, Measure, Study};
pub use targets::{Edge, Shape, Target};
pub use transport::Transport;
pub use triggers::{StormTrigger, Trigger};
pub use tuning::Tuning;

use crate::ids::{NodeId, Term};
use crate::replica::{Members, Options};
use crate::rng::{Distribution, Rate};
use crate::time::Duration;
use std::num::{NonZeroU32, NonZeroU64};

/// Everything that a run depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The scenario's name.
    pub name: String,
    /// A description for people.
    pub about: String,
    /// The seed of every random stream.
    pub seed: u64,
    /// Length of the run.
    pub duration: Duration,
    /// Maximum number of events, if limited. A run with more fails as a livelock.
    pub events: Option<NonZeroU64>,
    /// The nodes.
    pub cluster: Cluster,
    /// The links.
    pub network: Network,
    /// The load; `None` for an idle cluster.
    pub clients: Option<Clients>,
    /// Names for targets, each bound at its first use.
    pub names: Vec<Name>,
    /// Scripted faults, in the order of the file.
    pub faults: Vec<Fault>,
    /// Random faults, in the order of the file.
    pub storms: Vec<Storm>,
    /// When all faults are over, if the run settles.
    pub settle: Option<Settle>,
    /// What the scenario expects of the run.
    pub expectations: Vec<Expectation>,
    /// Where the scenario comes from, if random runs found it.
    pub found: Option<Found>,
    /// Settings that most scenarios leave out.
    pub extras: Extras,
}

impl Plan {
    /// The actions of all faults, then those of all storms.
    pub fn actions(&self) -> impl Iterator<Item = &Action> + Clone {
        self.faults.iter().map(|fault| &fault.action).chain(self.storms.iter().map(|storm| &storm.action))
    }

    /// Removes the storms that are not to be kept. The others keep their triggers.
    pub fn retain_storms(&mut self, mut is_kept: impl FnMut(&Storm) -> bool) {
        let triggers = std::mem::take(&mut self.extras.storm_triggers);
        for (place, storm) in (0..).zip(std::mem::take(&mut self.storms)) {
            if is_kept(&storm) {
                self.add_storm(storm, triggers.get(&place).copied());
            }
        }
    }

    /// Adds a storm, with what its faults wait for.
    pub fn add_storm(&mut self, storm: Storm, trigger: Option<StormTrigger>) {
        self.extras.storm_triggers.extend(trigger.map(|trigger| (self.storms.len() as u32, trigger)));
        self.storms.push(storm);
    }

    /// Whether there are learners, spare nodes or membership changes.
    pub fn members_vary(&self) -> bool {
        self.cluster.nodes() > self.cluster.voters || self.actions().any(Action::changes_members)
    }
}

/// The origin of a scenario that random runs found. A run does not depend on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// The version of Squall.
    pub version: String,
    /// The seed.
    pub seed: u64,
    /// The digest of the run that failed.
    pub digest: u128,
}

/// A name for a target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Name {
    /// The name.
    pub name: String,
    /// The target that it stands for: neither another name nor `Rest`.
    pub target: Target,
}

/// The nodes. [`Plan::machine`] has the settings of a single one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cluster {
    /// The implementation of Raft.
    pub implementation: Implementation,
    /// Number of voters, which are numbered from 1.
    pub voters: u32,
    /// Number of learners, numbered after the voters. They receive the log but have no vote.
    pub learners: u32,
    /// Number of spare nodes that can be added, numbered after the learners.
    pub spares: u32,
    /// The preferred first leader: its first election timeout ends at once.
    pub first_leader: Option<NodeId>,
    /// The election priority of each node; empty if all are alike.
    pub priorities: Vec<u32>,
    /// How fast the clock of each node is, in parts per million above -1,000,000; empty if all are right.
    pub drifts_ppm: Vec<i32>,
    /// The initial logs.
    pub logs: Logs,
    /// The options of the protocol.
    pub raft: Options,
    /// The cost of serving messages, and the inbox.
    pub cpu: Cpu,
    /// Latency of a flush of the disk.
    pub flush: Distribution,
    /// Probability that a crash leaves part of the unflushed writes on disk, with a torn one at the end.
    pub torn: Rate,
    /// Whether a node serves no messages during a flush, like a server with synchronous writes.
    pub blocking: bool,
    /// Time after which an unanswered request to another node counts as failed.
    pub call_timeout: Duration,
    /// Circuit breakers of leaders: a peer that does not answer gets only heartbeats for a while.
    pub breaker: Option<Breaker>,
    /// How the integrity of messages is checked.
    pub integrity: Integrity,
}

impl Cluster {
    /// Number of nodes, including spare ones.
    pub fn nodes(&self) -> u32 {
        self.voters + self.learners + self.spares
    }

    /// The initial members.
    pub fn members(&self) -> Members {
        let learners = self.voters + 1..=self.voters + self.learners;
        Members {
            learners: learners.map(NodeId).collect(),
            ..Members::of_voters((1..=self.voters).map(NodeId))
        }
    }
}

/// The initial logs, which are durable. All nodes have seen the highest term in them, and know of no
/// committed entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Logs {
    /// Empty.
    Same,
    /// Entries of term 1. The lengths are 0, 1, 2 and so on, in random order.
    Shuffled,
    /// The terms of the entries of each voter. Logs with an entry of the same index and term agree up to
    /// there.
    Each(Vec<Vec<Term>>),
}

/// The links between nodes and clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Network {
    /// Links between nodes.
    pub default: Link,
    /// Exceptions for directed links between nodes. The last one for a pair counts.
    pub links: Vec<(NodeId, NodeId, Link)>,
    /// Links between clients and nodes, in both directions.
    pub clients: Link,
}

/// The properties of a directed link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// Latency of a message.
    pub latency: Distribution,
    /// Probability that a message is lost.
    pub loss: Rate,
    /// Probability that a message arrives twice.
    pub duplicate: Rate,
    /// Bandwidth in bytes per second, if limited.
    pub bandwidth: Option<NonZeroU64>,
}

/// The load on the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clients {
    /// Number of clients.
    pub count: u32,
    /// When each client begins its operations.
    pub arrival: Arrival,
    /// The shares of puts, gets and compare-and-sets.
    pub mix: Mix,
    /// Number of keys, which all clients share.
    pub keys: u32,
    /// Length of a value, at least 8 bytes.
    pub value_bytes: u32,
    /// Time after which a client gives an operation up, with all its retries.
    pub timeout: Duration,
    /// Waits and limits for retries.
    pub backoff: Backoff,
    /// Time after which a client without an answer asks another node; `None` if it waits until `timeout`.
    /// Without sessions the operation may then take effect twice.
    pub retry_after: Option<Duration>,
    /// Sessions, with which an operation takes effect once however often it is sent.
    pub sessions: Option<Sessions>,
    /// Circuit breakers of clients: a node that does not answer gets no requests for a while.
    pub breaker: Option<Breaker>,
}

impl Clients {
    /// Whether clients may send an operation twice.
    pub fn repeat(&self) -> bool {
        self.retry_after.is_some() || self.sessions.is_some()
    }
}

/// Client sessions (Raft thesis, section 6.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sessions {
    /// Maximum number of sessions, at least 1. One more drops the session that was unused for longest.
    pub most: u32,
}

/// When operations begin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Arrival {
    /// By a Poisson process, whether or not earlier operations have ended.
    OpenLoop {
        /// The mean time between two operations of one client.
        mean: Duration,
    },
    /// Each client begins an operation some time after its last one has ended.
    ClosedLoop {
        /// The time between the two.
        think: Duration,
    },
}

/// The shares of the kinds of operations, in parts of 2^32. They add up to 2^32.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mix {
    /// Writes.
    pub put: u64,
    /// Reads.
    pub get: u64,
    /// Compare-and-sets.
    pub cas: u64,
}

/// Exponential backoff: the wait after the n-th refusal in a row is `base * 2^(n-1)`, but at most `cap`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    /// The wait after the first refusal.
    pub base: Duration,
    /// The maximum wait.
    pub cap: Duration,
    /// Randomness, so that clients don't all retry at once.
    pub jitter: Jitter,
    /// Whether a client also waits after a call without an answer.
    pub after_silence: bool,
    /// Maximum number of attempts for an operation, if limited. Following a hint at the leader is no new
    /// attempt.
    pub attempts: Option<NonZeroU32>,
    /// A budget for retries, if limited.
    pub budget: Option<Budget>,
}

/// A token bucket for retries, which starts full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// Tokens added by each new operation: the maximum number of retries for each operation in the long run.
    pub ratio: Rate,
    /// Maximum number of tokens.
    pub burst: u32,
}

/// How a wait is randomised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Jitter {
    /// Not at all.
    NoJitter,
    /// Uniform between 0 and the whole wait.
    Full,
    /// Uniform between half and the whole wait.
    Equal,
    /// Uniform between the base and three times the last wait, but at most the cap.
    Decorrelated,
}

/// A circuit breaker: after too many failed calls it lets none through for a while, and then a few as probes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Breaker {
    /// Number of last calls that count, from 1 to 64.
    pub window: u32,
    /// Share of them that has to fail to open the breaker, above 0.
    pub open_at: Rate,
    /// Time for which it stays open.
    pub cool_down: Duration,
    /// Number of probes that have to succeed to close it, at least 1.
    pub probes: u32,
}
