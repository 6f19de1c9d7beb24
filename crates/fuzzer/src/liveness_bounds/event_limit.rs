//! The number of events at which a random run counts as a livelock.
//!
//! Software that answers each message with more messages would keep one run busy for hours. The limit is far
//! above what the timers and the load of a plan explain, and it depends on no clock.
//!
//! Such a flood also fills the memory. So a run first gets a lower limit, which few reach. If it was taking
//! events faster than its timers and load explain when it got there, it is a livelock at once. The others are
//! made again with the full limit.

use super::estimates::seconds;
use super::floods::Floods;
use squall_core::plan::{Arrival, Plan};
use squall_core::time::Duration;
use std::num::NonZeroU64;

/// Every run may take this many events, which is about a second with Squall's Raft.
const LEAST_LIMIT: f64 = 3e6;

/// The limit of the first attempt at a run.
pub(crate) const FIRST_LIMIT: NonZeroU64 = NonZeroU64::new(1_000_000).expect("above 0");

/// The events after which the pace of a first attempt is measured.
pub(crate) const HALF_OF_FIRST_LIMIT: NonZeroU64 = NonZeroU64::new(FIRST_LIMIT.get() / 2).expect("above 0");

/// The events that a node may cause for each operation, and for each heartbeat to each other node. A handful
/// is usual; retries and the repair of logs add more.
const EVENTS_PER_CAUSE: f64 = 100.0;

/// Software that counts ticks may wake this often.
const TICKS_PER_SECOND: f64 = 10_000.0;

/// The most events that a run of this plan may take.
pub(crate) fn event_limit(plan: &Plan) -> Option<NonZeroU64> {
    let limit = LEAST_LIMIT + explained_events(plan, plan.duration);
    NonZeroU64::new(limit as u64)
}

/// Whether a run is a flood if it has taken [`HALF_OF_FIRST_LIMIT`] events within this simulated time.
pub(crate) fn is_flood(plan: &Plan, within: Duration) -> bool {
    explained_events(plan, within) < HALF_OF_FIRST_LIMIT.get() as f64
}

/// The most events that the timers and the load of a plan explain in this time.
fn explained_events(plan: &Plan, time: Duration) -> f64 {
    let nodes = f64::from(plan.cluster.nodes());
    let length = seconds(time);

    // At worst each node sends heartbeats to all nodes, and takes part in every operation.
    let heartbeats = length * nodes / seconds(plan.cluster.raft.heartbeat);
    let operations = length * operations_per_second(plan) + Floods::new(plan).entries;
    let events_per_node = EVENTS_PER_CAUSE * (heartbeats + operations) + TICKS_PER_SECOND * length;

    nodes * events_per_node
}

/// The operations that all clients together begin in a second, if each is answered at once.
fn operations_per_second(plan: &Plan) -> f64 {
    let Some(clients) = &plan.clients else { return 0.0 };
    let gap = match clients.arrival {
        Arrival::OpenLoop { mean } => mean,
        Arrival::ClosedLoop { think } => think,
    };
    f64::from(clients.count) / seconds(gap)
}
