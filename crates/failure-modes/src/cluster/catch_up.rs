//! The time that a member gets to catch up after a fault.
//!
//! A cluster that serves again has not recovered while a member stays behind: the next failure may stop it.
//! But a long transfer is no failure. So a run goes on for as long as the settings say that a member may
//! need, and at its end each member has to lag by less than it did when it was back.

use super::automation::time_to_readmit;
use super::standing_faults::standing_actions;
use squall_core::plan::{Action, Plan};
use squall_core::time::Duration;
use squall_judges::SnapshotTransfer;

/// A run has time for this many transfers. The first may be cut off, and the entries that were written
/// meanwhile have to follow the second.
const TRANSFERS: u64 = 3;

/// No run waits for a snapshot that takes longer.
pub(crate) const LONGEST_TRANSFER: Duration = Duration::from_secs(600);

/// A lost chunk is sent again after two heartbeats, and over TCP after at least this time.
const RETRANSMISSION: Duration = Duration::from_millis(200);

/// On links with loss, a run allows for this many lost retransmissions in a row.
const LOST_RETRANSMISSIONS: u32 = 3;

/// What may delay a member that is back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CatchUp {
    /// The time until a leader calls it again.
    pub(crate) wait: Duration,
    /// The time to send a snapshot and to load it; zero without snapshots.
    pub(crate) transfer: Duration,
    /// The time to load it, which a node also needs when it starts.
    pub(crate) load: Duration,
}

impl CatchUp {
    /// For faults of this length, and with this longest election timeout.
    pub(crate) fn new(plan: &Plan, fault: Duration, timeout: Duration) -> Self {
        // Each retransmission that is lost doubles the wait for the next.
        let lost = if highest_loss(plan) > 0.0 { LOST_RETRANSMISSIONS } else { 0 };
        let backoffs = (0..=lost).map(|doubled| plan.longest_tcp_backoff(fault.saturating_mul(1 << doubled)));

        let waits = [
            plan.cluster.rpc.reconnect_backoff.map_or(Duration::ZERO, |(_, longest)| longest),
            plan.cluster.rpc.breaker.map_or(Duration::ZERO, |breaker| breaker.cool_down),
            plan.cluster.rpc.timeout,
            time_to_readmit(plan).min(LONGEST_TRANSFER),
        ];
        let load = load_time(plan);
        Self {
            wait: backoffs.chain(waits).fold(timeout, Duration::saturating_add),
            transfer: transfer_time(plan).saturating_add(load),
            load,
        }
    }

    pub(crate) fn covering(self, other: Self) -> Self {
        let longer = self.transfer.max(other.transfer);
        let transfer = if longer <= LONGEST_TRANSFER { longer } else { self.transfer.min(other.transfer) };
        Self { wait: self.wait.max(other.wait), transfer, load: self.load.max(other.load) }
    }

    /// The time for which a member may show no progress; none if a run can't wait that long.
    pub(crate) fn patience(self) -> Option<Duration> {
        (self.transfer <= LONGEST_TRANSFER)
            .then(|| self.wait.saturating_add(self.transfer.saturating_mul(TRANSFERS)))
    }

    /// The lag below which a member is on its way, if it had to make up for an `absence` of this length.
    pub(crate) fn tolerated_lag(self, absence: Duration) -> Duration {
        // A member that needs one snapshot after the other always lags by a whole transfer.
        absence.max(Duration::from_nanos(self.transfer.nanos() / 2)).saturating_add(self.wait)
    }
}

/// The longest time that a state machine always needs to load a snapshot.
fn load_time(plan: &Plan) -> Duration {
    let loads = standing_actions(plan).filter_map(|action| match action {
        Action::SlowStateMachine { costs, .. } if plan.takes_snapshots() => Some(costs.load),
        _ => None,
    });
    loads.max().unwrap_or_default()
}

/// About the longest time to send a snapshot, in whole tenths of a second.
fn transfer_time(plan: &Plan) -> Duration {
    let raft = &plan.cluster.raft;
    if raft.snapshot_every.is_none() {
        return Duration::ZERO;
    }
    let SnapshotTransfer { bytes, chunks, time, .. } = SnapshotTransfer::new(plan, raft);

    // Each chunk has an answer, and either may be lost.
    let messages = 2.0 * chunks as f64;
    let repeating =
        messages * highest_loss(plan) * raft.heartbeat.saturating_mul(2).max(RETRANSMISSION).as_secs_f64();

    let costs = plan.machines().map(|machine| {
        messages * machine.cpu.cost_per_frame.as_secs_f64()
            + bytes as f64 / 1_024.0 * machine.cpu.cost_per_kib.as_secs_f64()
    });
    let seconds = time.as_secs_f64() + repeating + costs.fold(0.0, f64::max);
    Duration::from_millis(100).saturating_mul((seconds * 10.0).ceil() as u64)
}

/// The share of messages that the worst link between nodes loses.
pub(crate) fn highest_loss(plan: &Plan) -> f64 {
    let links = plan.network.links.iter().map(|(_, _, link)| link).chain([&plan.network.default]);
    let standing = standing_actions(plan).filter_map(|action| match action {
        Action::Lose { rate, .. } | Action::Corrupt { rate, .. } => Some(*rate),
        _ => None,
    });
    links.map(|link| link.loss).chain(standing).map(|loss| loss.as_f64()).fold(0.0, f64::max)
}
