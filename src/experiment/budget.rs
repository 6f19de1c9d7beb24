//! The one limit to the runs behind an answer.
//!
//! It is counted in events, not in seconds, so that every machine gives the same answer. Events that take
//! longer than usual count more.

use squall_core::plan::Plan;
use squall_fuzzer::runner::cost_of_run;
use squall_judges::report::Report;
use std::cell::Cell;
use std::rc::Rc;

/// The events for one answer: a few seconds of one processor.
///
/// With 4.5 million, one drawn scenario in fifteen loses its first remedy.
const BUDGET: u64 = 7_000_000;

/// A long run may be repeated this often in any case, which is enough to prove one fault.
const FEWEST_RUNS: u64 = 12;

/// An event takes twice as long while this many faults are active, since it is checked against each.
const FAULTS_PER_EVENT: u64 = 25;

/// To begin, end and report a fault takes as long as this many events, and one more for each active fault.
const EVENTS_PER_FAULT: u64 = 20;

/// To send, check and store this many bytes of a value on one node takes as long as an event.
const BYTES_PER_EVENT: u64 = 512;

/// The events that further runs may take. Its clones pay from the same events.
#[derive(Clone)]
pub(crate) struct Budget {
    events: Rc<Cell<u64>>,
    /// The part of these that is kept for later work.
    reserved: u64,
    /// The cost of a run of the scenario as it stands.
    pub(crate) run: u64,
}

impl Budget {
    pub(crate) fn new(events: u64, run: u64) -> Self {
        Self { events: Rc::new(events.into()), reserved: 0, run }
    }

    /// The budget for an answer about this run.
    pub(crate) fn for_run(plan: &Plan, report: &Report) -> Self {
        let run = cost(plan, report);
        Self::new(BUDGET.max(run.saturating_mul(FEWEST_RUNS)), run)
    }

    /// A budget for work that the user has asked for, whatever it takes.
    pub(crate) fn unlimited(run: u64) -> Self {
        Self::new(u64::MAX, run)
    }

    /// This budget for work that has to leave one in `parts` of the remaining events for later.
    pub(crate) fn keeping_one_in(&self, parts: u64) -> Self {
        Self { reserved: self.reserved + self.left() / parts, ..self.clone() }
    }

    /// The events after which a changed run is given up, so that it can't take those of all others.
    pub(crate) fn most_for_one_run(&self) -> u64 {
        (BUDGET / FEWEST_RUNS).max(self.run.saturating_mul(4))
    }

    pub(crate) fn left(&self) -> u64 {
        self.events.get().saturating_sub(self.reserved)
    }

    pub(crate) fn spend(&self, events: u64) {
        self.events.set(self.events.get().saturating_sub(events));
    }
}

/// The cost of the run of this report, in usual events.
pub(crate) fn cost(plan: &Plan, report: &Report) -> u64 {
    let end = report.simulated.nanos();
    let lengths =
        report.faults.iter().filter_map(|fault| fault.to_ns.unwrap_or(end).checked_sub(fault.from_ns?));
    let mean_active = lengths.fold(0, u64::saturating_add) / end.max(1);

    let events = cost_of_run(plan, &report.counters).max(report.events);
    let of_faults = report.faults.len() as u64 * (EVENTS_PER_FAULT + mean_active);

    let value_bytes = plan.clients.as_ref().map_or(0, |clients| u64::from(clients.value_bytes));
    let of_values =
        report.service.invoked * u64::from(plan.cluster.nodes()) * (value_bytes / BYTES_PER_EVENT);
    of_values + events.saturating_mul(FAULTS_PER_EVENT + mean_active) / FAULTS_PER_EVENT + of_faults
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_values_cost_more_than_their_events() {
        let text = r#"(format: 1, name: "blobs", duration: "1s", cluster: (voters: 3),
            clients: (count: 1, arrival: OpenLoop(rate: 20), value_bytes: "128KiB"))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a valid scenario");
        let report = squall_fuzzer::runner::report(&plan);
        assert!(cost(&plan, &report) > 10 * report.events);
    }

    #[test]
    fn faults_cost_more_if_many_are_active_at_once() {
        let factor = |length: &str| {
            let text = format!(
                r#"(format: 1, name: "storm", duration: "1s", cluster: (voters: 3), storm: [(every: Constant("2ms"),
                    for: Constant("{length}"), do: Starve(kind: Heartbeats, to: Node(1)))])"#
            );
            let (plan, _) = squall_language::scenario::read(&text).expect("a valid scenario");
            let report = squall_fuzzer::runner::report(&plan);
            let of_events = cost(&plan, &report) - report.faults.len() as u64 * EVENTS_PER_FAULT;
            of_events / cost_of_run(&plan, &report.counters).max(report.events)
        };
        assert_eq!(factor("1ms"), 1);
        assert!(factor("300ms") > 3);
    }
}
