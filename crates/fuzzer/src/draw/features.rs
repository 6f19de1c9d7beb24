//! Features of random runs, which a campaign counts.

use super::retries::USUAL_BACKOFF;
use serde::{Deserialize, Serialize};
use squall_core::collections::SharedSort;
use squall_core::plan::{Action, Arrival, Core, Expectation, Integrity, Logs, Plan};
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
    /// The features of a plan, in order.
    pub fn of(plan: &Plan) -> Vec<Self> {
        let mut drawn: Vec<Self> = plan.actions().filter_map(Self::from_action).collect();
        let link = &plan.network.default;
        drawn.extend((link.loss != Rate::ZERO).then_some(Self::Loss));
        drawn.extend((link.duplicate != Rate::ZERO).then_some(Self::Duplicates));
        drawn.extend((plan.cluster.torn != Rate::ZERO).then_some(Self::TornTails));
        drawn.extend(drawn.is_empty().then_some(Self::Calm));
        drawn.extend((plan.cluster.logs != Logs::Same).then_some(Self::ShuffledLogs));
        drawn.extend(plan.cluster.raft.snapshot_every.map(|_| Self::Snapshots));
        drawn.extend(match plan.cluster.integrity {
            Integrity::Crc32c => None,
            Integrity::Keyed { .. } => Some(Self::Keyed),
            Integrity::Unchecked => Some(Self::Unchecked),
        });
        let reads = plan.clients.is_some().then_some(plan.cluster.raft.reads.by);
        drawn.extend(reads.filter(|by| *by != ReadBy::Log).map(|_| Self::Reads));
        drawn.extend(reads.filter(|by| *by == ReadBy::Lease).map(|_| Self::Leases));
        drawn.extend(plan.cluster.cpu.costs().then_some(Self::Costs));
        drawn.extend((!plan.cluster.drifts_ppm.is_empty()).then_some(Self::Drift));
        let clients = plan.clients.as_ref();
        let breakers = plan.cluster.breaker.or_else(|| clients.and_then(|clients| clients.breaker));
        drawn.extend(breakers.map(|_| Self::Breakers));
        let restrained = clients.is_some_and(|clients| clients.backoff != USUAL_BACKOFF);
        drawn.extend(restrained.then_some(Self::Restraint));
        drawn.extend(plan.settle.filter(|settle| settle.core != Core::All).map(|_| Self::Core));
        drawn.push(match plan.clients.as_ref().map(|clients| &clients.arrival) {
            Some(Arrival::OpenLoop { .. }) => Self::OpenLoop,
            Some(Arrival::ClosedLoop { .. }) => Self::ClosedLoop,
            None => Self::Idle,
        });
        drawn.extend(plan.expectations.iter().filter_map(|expectation| match expectation {
            Expectation::LeaderWithin { .. } => Some(Self::OwesLeader),
            Expectation::Progress { .. } => Some(Self::OwesProgress),
            Expectation::Returns { .. } => Some(Self::OwesService),
            Expectation::Settled { .. } => Some(Self::OwesSettled),
            _ => None,
        }));
        drawn.sort_shared();
        drawn.dedup();
        drawn
    }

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
