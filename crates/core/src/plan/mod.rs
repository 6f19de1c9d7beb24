//! A plan: a scenario as plain, validated data. Targets exist, durations are ordered, rates are integers.
//!
//! A plan mirrors the scenario file: the setting `cluster.rpc.forward` is the field `cluster.rpc.forward`.
//! So these types grow with the language: any release may add fields and variants. To be safe from that, read
//! a plan from a scenario and change its fields, instead of writing its structs out.

mod action;
mod clients;
mod cluster;
mod cpu;
mod expectations;
mod faults;
mod frame_faults;
mod implementation;
mod judging;
mod lacks;
mod machine;
mod network;
pub mod plain;
mod profile;
mod study;
mod targets;
mod triggers;
mod tuning;

pub use crate::property::Property;
pub use crate::replica::{DiskPart, NodeState, StateCosts, System};
pub use action::{Action, Hits};
pub use clients::{
    Arrival, Backoff, Budget, ClientGroup, Clients, GroupName, Jitter, Mix, Request, Sessions,
};
pub use cluster::{Breaker, Cluster, Disk, Logs, MeasuredFlushes, Rpc};
pub use cpu::{Cpu, Lanes, WhenFull};
pub use expectations::{Event, Expectation, Goodput, Moment, Operations, Span};
pub use faults::{Core, End, Fault, Milestone, Settle, Start, Storm, StormId};
pub use frame_faults::{Corruption, FrameFault, Integrity};
pub use implementation::{Guest, Implementation};
pub use judging::{Premise, Strict};
pub use lacks::Lack;
pub use machine::{Machine, Overrides};
pub use network::{Link, Network, Site, Transport};
pub use profile::{
    Between, Chance, ChangeRanges, ClientRanges, ClockRanges, ClusterRanges, FaultRanges, FlowRanges,
    HostRanges, LimitRange, NetworkRanges, Profile, ReadRanges, SessionRanges, SnapshotRanges, StartRanges,
    StormRanges,
};
pub use study::{Cell, Measure, Study};
pub use targets::{Edge, Shape, Target};
pub use triggers::{StormTrigger, Trigger};
pub use tuning::Tuning;

use crate::time::Duration;
use std::num::NonZeroU64;

/// Everything that a run and its verdict depend on.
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
    /// What the expectations take for granted. If one of these does not hold, they are all waived.
    pub premises: Vec<Premise>,
    /// Whether a run passes although faults that break Raft's assumptions lose acknowledged writes, or make
    /// replicas apply different commands.
    pub allows_data_loss: bool,
    /// What the scenario expects of the run.
    pub expectations: Vec<Expectation>,
    /// What the expectations demand, in words such as "a leader has to be elected".
    pub demand: Option<String>,
    /// The rules for single steps that are judged too.
    pub strict: Strict,
    /// Where the scenario comes from, if random runs found it.
    pub found: Option<Found>,
    /// Whether its run may pass although it tests nothing: one of the random runs of a profile, or a resolved
    /// run whose file has the verdict of a release that allowed this. No scenario can ask for it.
    pub passes_untested: bool,
}

impl Plan {
    /// The actions of all faults, then those of all storms.
    pub fn actions(&self) -> impl Iterator<Item = &Action> + Clone {
        self.faults.iter().map(|fault| &fault.action).chain(self.storms.iter().map(|storm| &storm.action))
    }

    /// The text `about` the plan, followed by what its expectations demand.
    pub fn description(&self) -> String {
        match self.demand.as_ref().filter(|_| !self.expectations.is_empty()) {
            Some(demand) => format!("{} Expected: {demand}.", self.about).trim_start().to_owned(),
            None => self.about.clone(),
        }
    }

    /// Whether snapshots that are sent are recorded: if they can time out, an expectation counts them, or a
    /// fault waits for them.
    pub fn counts_sent_snapshots(&self) -> bool {
        self.cluster.raft.quirks.snapshot_timeout.is_some()
            || self.triggers().any(|event| event == Trigger::SnapshotSent)
            || self.expectations.iter().any(|it| it.event() == Some(Event::SnapshotSent))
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
