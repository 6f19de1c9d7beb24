//! The number of events at which a random run counts as a livelock.
//!
//! Software that answers each message with more messages would keep one run busy for hours. The limit is far
//! above what the timers and the load of a plan explain, and it depends on no clock.

use super::overload::flooded;
use super::owed_after_settling::seconds;
use squall_core::plan::{Arrival, Plan};
use std::num::NonZeroU64;

/// Every run may take this many events, which is about a second with Squall's Raft.
const LEAST: f64 = 3e6;

/// The events that a node may cause for each operation, and for each heartbeat to each other node. A handful
/// is usual; retries and the repair of logs add more.
const EVENTS_PER_CAUSE: f64 = 100.0;

/// Software that counts ticks may wake this often in a second.
const TICKS: f64 = 10_000.0;

/// The most events that a run of this plan may take.
pub(crate) fn event_limit(plan: &Plan) -> Option<NonZeroU64> {
    let nodes = f64::from(plan.cluster.nodes());
    let length = seconds(plan.duration);

    let heartbeats = length * nodes / seconds(plan.cluster.raft.heartbeat);
    let operations = length * operations_per_second(plan) + flooded(plan).0;
    let of_each_node = EVENTS_PER_CAUSE * (heartbeats + operations) + TICKS * length;
    NonZeroU64::new((LEAST + nodes * of_each_node) as u64)
}

fn operations_per_second(plan: &Plan) -> f64 {
    let Some(clients) = &plan.clients else { return 0.0 };
    let (Arrival::OpenLoop { mean: pause } | Arrival::ClosedLoop { think: pause }) = clients.arrival;
    f64::from(clients.count) / seconds(pause)
}
