//! What a run costs, as a count that is the same on every machine.

use squall_core::plan::{Expectation, Implementation, Plan};
use squall_judges::report::Counters;
use squall_language::adapters;

/// The usual number of records for one event.
const RECORDS_PER_EVENT: u64 = 3;

/// The states of this many nodes are looked up in the time of one event.
const STATES_PER_EVENT: u64 = 10;

/// A snapshot sorts, copies and hashes about this many bytes in the time of one event.
const SNAPSHOT_BYTES_PER_EVENT: u64 = 2_048;

/// Sorting a key takes as long as copying and hashing this many bytes.
const BYTES_PER_KEY: u64 = 192;

/// An event takes about this many times as long with a module or openraft as with Squall's Raft.
const GUEST_COST: u64 = 30;

/// The cost of a run with these counters, in usual events of Squall's Raft; at least 1.
#[doc(hidden)]
pub fn cost_of_run(plan: &Plan, counters: &Counters) -> u64 {
    let is_slow = match plan.cluster.implementation {
        Implementation::Guest(guest) => adapters::usual() != Some(guest.name),
        _ => false,
    };

    // Heartbeats leave few records, but each is built, checked and delivered.
    let messages = counters.frames_sent + counters.client_frames_sent;
    let mut events = (counters.records / RECORDS_PER_EVENT).max(messages + messages / 2);

    // A state that the plan asks about is looked up on each node, after each event.
    let asks_states = plan.triggers().any(|trigger| trigger.state().is_some())
        || plan.conditions().any(|(_, state)| state.is_some())
        || plan.expectations.iter().any(|expected| matches!(expected, Expectation::InState { .. }));
    if asks_states {
        events += events.saturating_mul(plan.cluster.nodes().into()) / STATES_PER_EVENT;
    }
    events = events.saturating_mul(if is_slow { GUEST_COST } else { 1 });

    // A snapshot is one event, but goes through the whole store. Frequent ones can take most of a run's time.
    let store = plan.clients.as_ref().map_or(0, |clients| {
        let keys = counters.entries_committed.min(clients.keys.into());
        keys.saturating_mul(BYTES_PER_KEY + u64::from(clients.value_bytes))
    });
    let snapshots = counters.snapshots_taken + counters.snapshots_installed;
    events.saturating_add(snapshots.saturating_mul(store) / SNAPSHOT_BYTES_PER_EVENT).max(1)
}
