//! What a run costs, as a count that is the same on every machine.

use squall_core::plan::{Expectation, Implementation, Plan};
use squall_judges::{Assessment, Counters};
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

/// An event takes twice as long while this many faults are active, since it is checked against each.
const FAULTS_PER_EVENT: u64 = 25;

/// To begin, end and report a fault takes as long as this many events, and one more for each active fault.
const EVENTS_PER_FAULT: u64 = 20;

/// To send, check and store this many bytes of a value on one node takes as long as an event.
const BYTES_PER_EVENT: u64 = 512;

/// The cost of the run of this assessment, in usual events.
pub fn weighted_events(plan: &Plan, assessment: &Assessment) -> u64 {
    let end = assessment.simulated.nanos();
    let lengths =
        assessment.faults.iter().filter_map(|fault| fault.to_ns.unwrap_or(end).checked_sub(fault.from_ns?));
    let mean_active = lengths.fold(0, u64::saturating_add) / end.max(1);

    let events = cost_of_run(plan, &assessment.counters).max(assessment.events);
    let of_faults = assessment.faults.len() as u64 * (EVENTS_PER_FAULT + mean_active);

    let value_bytes = plan.clients.as_ref().map_or(0, |clients| u64::from(clients.value_bytes));
    let of_values =
        assessment.service.invoked * u64::from(plan.cluster.nodes()) * (value_bytes / BYTES_PER_EVENT);
    of_values + events.saturating_mul(FAULTS_PER_EVENT + mean_active) / FAULTS_PER_EVENT + of_faults
}

/// The cost of a run with these counters, in usual events of Squall's Raft; at least 1.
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

#[cfg(test)]
mod tests {
    use super::*;
    use squall_runner::Run;

    #[test]
    fn large_values_cost_more_than_their_events() {
        let text = r#"(format: 1, name: "blobs", duration: "1s", cluster: (voters: 3),
            clients: (count: 1, arrival: OpenLoop(rate: 20), value_bytes: "128KiB"))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a valid scenario");
        let assessment = Run::new(&plan).judge().assess();
        assert!(weighted_events(&plan, &assessment) > 10 * assessment.events);
    }

    #[test]
    fn faults_cost_more_if_many_are_active_at_once() {
        let factor = |length: &str| {
            let text = format!(
                r#"(format: 1, name: "storm", duration: "1s", cluster: (voters: 3), storm: [(every: Constant("2ms"),
                    for: Constant("{length}"), do: Starve(kind: Heartbeats, to: Node(1)))])"#
            );
            let (plan, _) = squall_language::scenario::read(&text).expect("a valid scenario");
            let assessment = Run::new(&plan).judge().assess();
            let of_events =
                weighted_events(&plan, &assessment) - assessment.faults.len() as u64 * EVENTS_PER_FAULT;
            of_events / cost_of_run(&plan, &assessment.counters).max(assessment.events)
        };
        assert_eq!(factor("1ms"), 1);
        assert!(factor("300ms") > 3);
    }
}
