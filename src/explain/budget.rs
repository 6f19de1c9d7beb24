//! The one limit to the runs behind an answer.
//!
//! It is counted in events, not in seconds, so that every machine gives the same answer. The most useful
//! parts come first: proofs, which leave half of it; then measures and their rollouts; last the time at which
//! the failure was decided.

use crate::advise::cost;
use squall_core::plan::Plan;
use squall_judges::report::Report;
use std::cell::Cell;

/// The events for one answer: a few seconds of one processor.
///
/// With 4.5 million, one drawn scenario in fifteen loses its first measure.
const BUDGET: u64 = 7_000_000;

/// The events for the elections that only JSON repeats. They come on top if none are left, so that JSON and
/// text have the same proofs and measures.
const FOR_SPANS: u64 = BUDGET / 8;

/// A long run may be repeated this often in any case, which is enough to prove one fault.
const FEWEST_RUNS: u64 = 12;

/// The events that further runs may take.
pub(super) struct Budget {
    left: Cell<u64>,
    /// The cost of the run that is explained.
    pub(super) run: u64,
}

impl Budget {
    /// The budget for an answer about this run.
    pub(super) fn new(plan: &Plan, report: &Report) -> Self {
        let run = cost(plan, report);
        Self { left: Cell::new(BUDGET.max(run.saturating_mul(FEWEST_RUNS))), run }
    }

    /// A budget for work that the user has asked for, whatever it takes. It takes nothing from this one.
    pub(super) const fn unlimited(&self) -> Self {
        Self { left: Cell::new(u64::MAX), run: self.run }
    }

    /// The events after which a changed run is given up, so that it can't take those of all others.
    pub(super) fn most_for_one_run(&self) -> u64 {
        (BUDGET / FEWEST_RUNS).max(self.run.saturating_mul(4))
    }

    /// The number of runs for repeating elections without their obstacles; at least one.
    pub(super) fn runs_for_spans(&self) -> u64 {
        self.left().max(FOR_SPANS).div_ceil(self.run)
    }

    pub(super) fn left(&self) -> u64 {
        self.left.get()
    }

    /// Does some work that has to leave these events for later.
    pub(super) fn keeping<T>(&self, events: u64, work: impl FnOnce() -> T) -> T {
        let kept = events.min(self.left());
        self.spend(kept);
        let result = work();
        self.left.set(self.left() + kept);
        result
    }

    pub(super) fn spend(&self, events: u64) {
        self.left.set(self.left().saturating_sub(events));
    }
}

#[cfg(test)]
mod tests {
    use super::super::{periods, proofs, spans, stories};
    use super::*;
    use crate::advise::{Rollout, Threads};
    use squall_core::time::Duration;
    use squall_fuzzer::runner::extended_report;

    fn plan(raft: &str, faults: &str) -> Plan {
        let text = format!(
            r#"(format: 1, name: "test", duration: "3s", cluster: (voters: 3, raft: ({raft})),
                clients: (count: 2, keys: 100000, arrival: ClosedLoop(think: "1ms")), faults: [{faults}])"#
        );
        squall_language::scenario::read(&text).unwrap().0
    }

    #[test]
    fn a_proof_ends_without_a_result_if_its_runs_cost_more_than_the_explained_one_suggests() {
        let plan = plan("", r#"(at: "400ms", do: Crash(All))"#);
        let report = extended_report(&plan);
        let periods = periods::all(&report);
        let stories = stories::all(&plan, &periods);
        let is_proved = |budget: &Budget| {
            let all = proofs::all(&plan, &report, &stories, budget);
            all.iter().flat_map(|proofs| &proofs.faults).any(|tested| tested.proven.is_some())
        };

        let budget = Budget::new(&plan, &report);
        assert!(is_proved(&budget));
        budget.left.set(budget.run * FEWEST_RUNS);
        assert!(!is_proved(&budget));
    }

    #[test]
    fn a_rehearsal_ends_with_its_events() {
        let text = r#"(format: 1, name: "test", duration: "3s", cluster: (voters: 3, like: Etcd))"#;
        let (plan, _) = squall_language::scenario::read(text).unwrap();
        let mut variant = plan.clone();
        variant.cluster.raft.election_timeout = (Duration::from_secs(2), Duration::from_secs(4));
        let rehearse = |events: u64| {
            let laboratory = Threads::new(&plan, 1, false).within(events);
            let rollout = Rollout::of_timers(&plan, &variant, &laboratory);
            (rollout.flatten().is_some(), events - laboratory.events_left())
        };

        let (is_found, spent) = rehearse(BUDGET);
        assert!(is_found && spent > 0);
        assert_eq!(rehearse(spent / 2), (false, spent / 2));
    }

    #[test]
    fn elections_are_repeated_as_far_as_the_runs_go_and_the_longest_first() {
        let crashes = r#"(at: "2s", for: "100ms", do: Crash(Leader)), (at: "2400ms", do: Crash(All))"#;
        let plan = plan("", crashes);
        let report = extended_report(&plan);
        let tried = |runs: u64| -> Vec<bool> {
            spans::explained(&plan, &report, None, runs).iter().map(|span| span.tried.is_some()).collect()
        };
        assert_eq!(tried(3), [true, true, true]);
        assert_eq!(tried(1), [false, false, true]);
    }

    #[test]
    fn snapshots_cost_by_the_size_of_the_store() {
        let cost = |plan: &Plan| Budget::new(plan, &extended_report(plan)).run;
        let mut plan = plan("snapshot_every: 1", "");
        let large = cost(&plan);
        plan.clients.as_mut().unwrap().keys = 1;
        assert!(large > 3 * cost(&plan));
    }
}
