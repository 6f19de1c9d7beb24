//! Lists the features of a random run: its kinds of faults, its settings, its clients and what it owes.
//!
//! A campaign counts the runs with each feature, so that its report can say what was tested.

use crate::common_values::USUAL_BACKOFF;
use serde::{Deserialize, Serialize};
use squall_core::collections::SharedSort;
use squall_core::plan::{Action, Arrival, Cluster, Core, Expectation, Integrity, Logs, Plan};
use squall_core::replica::ReadBy;
use squall_core::rng::Rate;

/// A feature of a random run: something that was drawn for it, or that is expected of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Drawn {
    /// Crashes.
    Crashes,
    /// Crashes that destroy the disk.
    Wipes,
    /// Paused processes.
    Pauses,
    /// Nodes that receive nothing, or whose messages are all lost.
    DeafOrMute,
    /// Disks that finish no flush for a while.
    Stalls,
    /// Disks that are full for a while.
    FullDisks,
    /// Disks that lie about flushes.
    LostFlushes,
    /// Disks with a flipped bit.
    Rot,
    /// Wall clocks that are set forward or back.
    WallClock,
    /// Crashes that leave torn writes.
    TornTails,
    /// Leadership transfers.
    Transfers,
    /// Membership changes.
    Changes,
    /// Slow nodes.
    Slowness,
    /// Floods of requests.
    Floods,
    /// Partitions.
    Partitions,
    /// Links that hold messages back.
    Clogs,
    /// Flapping links.
    Flaps,
    /// Nodes that receive no messages of one kind of traffic.
    Starved,
    /// Links that lose, duplicate, delay, misdirect or replay messages for a while.
    FrameFaults,
    /// Corrupted messages.
    Corruption,
    /// Forged messages.
    Forgeries,
    /// Messages lost at random.
    Loss,
    /// Messages duplicated at random.
    Duplicates,
    /// No fault of any kind.
    Calm,
    /// Initial logs of different lengths.
    ShuffledLogs,
    /// Snapshots and log compaction.
    Snapshots,
    /// Messages with a keyed tag.
    Keyed,
    /// Messages without a checksum.
    Unchecked,
    /// Reads without a log entry.
    Reads,
    /// Reads by lease.
    Leases,
    /// Messages that take time to serve.
    Costs,
    /// Clocks that drift.
    Drift,
    /// Circuit breakers, of leaders or of clients.
    Breakers,
    /// Clients with unusual rules for retries.
    Restraint,
    /// Clients that begin operations without waiting for answers.
    OpenLoop,
    /// Clients that wait for each answer.
    ClosedLoop,
    /// No clients.
    Idle,
    /// A leader is expected once the run has settled.
    OwesLeader,
    /// Progress is expected.
    OwesProgress,
    /// Service is expected.
    OwesService,
    /// The run settles for a random core only.
    Core,
    /// The core is expected to work like a cluster without faults.
    OwesSettled,
}

impl Drawn {
    /// The features of a plan, each once and in the order of the variants.
    pub fn of(plan: &Plan) -> Vec<Self> {
        let mut features = Vec::new();
        Self::add_faults(plan, &mut features);
        if features.is_empty() {
            features.push(Self::Calm);
        }

        Self::add_cluster(&plan.cluster, &mut features);
        Self::add_clients(plan, &mut features);
        Self::add_owed(plan, &mut features);

        features.sort_shared();
        features.dedup();
        features
    }

    /// Adds the kinds of the plan's faults and storms, and the mishaps of its links and disks.
    fn add_faults(plan: &Plan, features: &mut Vec<Self>) {
        features.extend(plan.actions().filter_map(Self::from_action));

        let link = &plan.network.default;
        if link.loss != Rate::ZERO {
            features.push(Self::Loss);
        }
        if link.duplicate != Rate::ZERO {
            features.push(Self::Duplicates);
        }
        if plan.cluster.disk.torn != Rate::ZERO {
            features.push(Self::TornTails);
        }
    }

    /// Adds the settings in which the nodes differ from the plainest cluster.
    fn add_cluster(cluster: &Cluster, features: &mut Vec<Self>) {
        if cluster.logs != Logs::Same {
            features.push(Self::ShuffledLogs);
        }
        if cluster.raft.snapshot_every.is_some() {
            features.push(Self::Snapshots);
        }
        if cluster.cpu.costs() {
            features.push(Self::Costs);
        }
        if !cluster.drifts_ppm.is_empty() {
            features.push(Self::Drift);
        }
        if cluster.rpc.breaker.is_some() {
            features.push(Self::Breakers);
        }

        match cluster.integrity {
            Integrity::Crc32c => {}
            Integrity::Keyed { .. } => features.push(Self::Keyed),
            Integrity::Unchecked => features.push(Self::Unchecked),
        }
    }

    /// Adds how the plan's clients behave, and how their reads are served.
    fn add_clients(plan: &Plan, features: &mut Vec<Self>) {
        let Some(clients) = &plan.clients else {
            features.push(Self::Idle);
            return;
        };

        features.push(match clients.arrival {
            Arrival::OpenLoop { .. } => Self::OpenLoop,
            Arrival::ClosedLoop { .. } => Self::ClosedLoop,
        });
        if clients.breaker.is_some() {
            features.push(Self::Breakers);
        }
        if clients.backoff != USUAL_BACKOFF {
            features.push(Self::Restraint);
        }

        // The way of reading is an option of the nodes, but it is tested only if there are clients.
        let read_by = plan.cluster.raft.reads.by;
        if read_by != ReadBy::Log {
            features.push(Self::Reads);
        }
        if read_by == ReadBy::Lease {
            features.push(Self::Leases);
        }
    }

    /// Adds what is expected of the run once its faults are over, and whether they end only for a *core*: a
    /// quorum that has to recover while the other nodes stay faulty.
    fn add_owed(plan: &Plan, features: &mut Vec<Self>) {
        if plan.settle.is_some_and(|settle| settle.core != Core::All) {
            features.push(Self::Core);
        }

        for expectation in &plan.expectations {
            match expectation {
                Expectation::LeaderWithin { .. } => features.push(Self::OwesLeader),
                Expectation::Progress { .. } => features.push(Self::OwesProgress),
                Expectation::Returns { .. } => features.push(Self::OwesService),
                Expectation::Settled { .. } => features.push(Self::OwesSettled),
                _ => {}
            }
        }
    }

    /// The feature that an action counts as; `None` for actions that are not counted.
    const fn from_action(action: &Action) -> Option<Self> {
        Some(match action {
            Action::Crash(_) | Action::Stop { .. } => Self::Crashes,
            Action::Wipe(_)
            | Action::Amnesia(_)
            | Action::Reinstall(_)
            | Action::CopyDisk { .. }
            | Action::TruncateLog { .. }
            | Action::Restore { .. } => Self::Wipes,
            Action::Deaf(_) | Action::Mute(_) => Self::DeafOrMute,
            Action::DiskStall(_)
            | Action::SlowDisk { .. }
            | Action::ApplyStall(_)
            | Action::SlowStateMachine { .. } => Self::Stalls,
            Action::DiskFull(_) | Action::WriteErrors(_) | Action::QuotaAlarm(_) => Self::FullDisks,
            Action::LoseFlush(_) => Self::LostFlushes,
            Action::Rot(_) | Action::RotIn { .. } => Self::Rot,
            Action::Drift { .. } => Self::Drift,
            Action::Starve { .. } | Action::NewAddress(_) | Action::SizeLimit { .. } => Self::Starved,
            Action::Skew { .. } | Action::Step { .. } => Self::WallClock,
            Action::Pause(_) => Self::Pauses,
            Action::Slow { .. } => Self::Slowness,
            Action::Flood { .. } => Self::Floods,
            Action::Transfer(_) => Self::Transfers,
            Action::AddLearner(_)
            | Action::Promote(_)
            | Action::Remove(_)
            | Action::Replace { .. }
            | Action::AddVoter(_)
            | Action::Demote(_)
            | Action::SetVoters(_)
            | Action::OperatorAt(_)
            | Action::ForceVoters(_) => Self::Changes,
            Action::Partition(_) | Action::NewClusterId(_) => Self::Partitions,
            Action::Clog(_) => Self::Clogs,
            Action::Flap { .. } => Self::Flaps,
            Action::Lose { .. }
            | Action::Duplicate { .. }
            | Action::Delay { .. }
            | Action::Misdirect { .. }
            | Action::Replay { .. } => Self::FrameFaults,
            Action::Corrupt { .. } => Self::Corruption,
            Action::Forge { .. } => Self::Forgeries,
            _ => return None,
        })
    }

    /// Its name in reports.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Crashes => "crashes",
            Self::Wipes => "wipes",
            Self::Pauses => "pauses",
            Self::DeafOrMute => "deaf or mute nodes",
            Self::Stalls => "stalled disks",
            Self::FullDisks => "full disks",
            Self::LostFlushes => "lost flushes",
            Self::Rot => "rot",
            Self::WallClock => "wrong clocks",
            Self::TornTails => "torn writes",
            Self::Slowness => "slow hosts",
            Self::Floods => "floods",
            Self::Costs => "costs per frame",
            Self::Transfers => "transfers",
            Self::Changes => "membership changes",
            Self::Partitions => "partitions",
            Self::Clogs => "clogs",
            Self::Flaps => "flaps",
            Self::FrameFaults => "frame faults",
            Self::Corruption => "corruption",
            Self::Forgeries => "forgeries",
            Self::Keyed => "keyed frames",
            Self::Unchecked => "unchecked frames",
            Self::Loss => "loss",
            Self::Duplicates => "duplicates",
            Self::Calm => "no fault",
            Self::ShuffledLogs => "shuffled logs",
            Self::Snapshots => "snapshots",
            Self::Reads => "reads",
            Self::Leases => "leases",
            Self::Drift => "drift",
            Self::Starved => "starved nodes",
            Self::Breakers => "breakers",
            Self::Restraint => "restraint",
            Self::OpenLoop => "open loop",
            Self::ClosedLoop => "closed loop",
            Self::Idle => "no clients",
            Self::OwesLeader => "leader owed",
            Self::OwesProgress => "progress owed",
            Self::OwesService => "service owed",
            Self::Core => "settled for a core",
            Self::OwesSettled => "settled core owed",
        }
    }
}
