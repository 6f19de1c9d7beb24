//! The number of events at which a random run counts as a livelock.
//!
//! Software that answers each message with more messages would keep one run busy for hours. The limit is far
//! above what the timers and the load of a plan explain, and it depends on no clock.
//!
//! Such a flood also fills the memory. So a run first gets a lower limit, which few reach. If it was taking
//! events faster than its timers and load explain when it got there, it is a livelock at once. The others are
//! made again with the full limit.
//!
//! A child process needs minutes to reach even the lower limit, so a [`FloodGauge`] watches its pace.

use super::estimates::seconds;
use super::floods::Floods;
use squall_core::plan::{Arrival, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Record};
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

/// Number of steps over which a [`FloodGauge`] measures the pace. A process takes a few seconds for them.
const STEPS_PER_WINDOW: u32 = 50_000;

/// Detects a flood while the run is under way.
pub(crate) struct FloodGauge {
    plan: Plan,
    window_start: Time,
    /// The messages and timers since `window_start`.
    steps: u32,
    pub(crate) is_flooded: bool,
}

impl FloodGauge {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self { plan: plan.clone(), window_start: Time::ZERO, steps: 0, is_flooded: false }
    }

    pub(crate) fn observe(&mut self, record: &Record) {
        if matches!(record.body, Body::Delivered { .. } | Body::Woke) {
            self.count_step(record.time);
        }
    }

    fn count_step(&mut self, now: Time) {
        self.steps += 1;
        if self.steps == STEPS_PER_WINDOW {
            let explained = explained_events(&self.plan, now.since(self.window_start));
            self.is_flooded |= explained < f64::from(self.steps);
            (self.window_start, self.steps) = (now, 0);
        }
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_is_detected_after_a_long_calm_but_polling_is_not() {
        let text = r#"(format: 1, name: "idle", duration: "600s", cluster: (voters: 3))"#;
        let mut gauge = FloodGauge::new(&squall_language::scenario::read(text).expect("a scenario").0);
        let mut now = 0;
        let mut is_flooded_after = |steps: u32, nanos_apart: u64| {
            for _ in 0..steps {
                now += nanos_apart;
                gauge.count_step(Time::from_nanos(now));
            }
            gauge.is_flooded
        };

        assert!(!is_flooded_after(STEPS_PER_WINDOW * 5 / 2, 100_000));
        assert!(is_flooded_after(STEPS_PER_WINDOW * 2, 1_000));
    }
}
