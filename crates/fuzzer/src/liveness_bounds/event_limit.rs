//! The number of events at which a random run counts as a livelock.
//!
//! Software that answers each message with more messages would keep one run busy for hours. The limit is far
//! above what the timers and the load of a plan explain, and it depends on no clock.
//!
//! A flood also fills the memory. So a run first gets a lower limit, which few reach. One that reaches it far
//! sooner than its timers and load explain is a livelock at once. The others are made again with the full
//! limit.

use super::overload::flooded;
use super::owed_after_settling::seconds;
use squall_core::plan::{Arrival, Plan};
use squall_core::time::Duration;
use std::num::NonZeroU64;

/// Every run may take this many events, which is about a second with Squall's Raft.
const LEAST: f64 = 3e6;

/// The limit of the first attempt at a run.
pub(crate) const FIRST_LIMIT: NonZeroU64 = NonZeroU64::new(1_000_000).expect("above 0");

/// The events that a node may cause for each operation, and for each heartbeat to each other node. A handful
/// is usual; retries and the repair of logs add more.
const EVENTS_PER_CAUSE: f64 = 100.0;

/// Software that counts ticks may wake this often in a second.
const TICKS: f64 = 10_000.0;

/// The most events that a run of this plan may take.
pub(crate) fn event_limit(plan: &Plan) -> Option<NonZeroU64> {
    NonZeroU64::new((LEAST + explained(plan, plan.duration)) as u64)
}

/// Whether a run that has reached [`FIRST_LIMIT`] after this time has spent most of it on a flood.
pub(crate) fn is_flood(plan: &Plan, after: Duration) -> bool {
    2.0 * explained(plan, after) < FIRST_LIMIT.get() as f64
}

/// The most events that the timers and the load of a plan explain in this time.
fn explained(plan: &Plan, time: Duration) -> f64 {
    let nodes = f64::from(plan.cluster.nodes());
    let length = seconds(time);

    let heartbeats = length * nodes / seconds(plan.cluster.raft.heartbeat);
    let operations = length * operations_per_second(plan) + flooded(plan).0;
    let of_each_node = EVENTS_PER_CAUSE * (heartbeats + operations) + TICKS * length;
    nodes * of_each_node
}

fn operations_per_second(plan: &Plan) -> f64 {
    let Some(clients) = &plan.clients else { return 0.0 };
    let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) = clients.arrival;
    f64::from(clients.count) / seconds(pause)
}
