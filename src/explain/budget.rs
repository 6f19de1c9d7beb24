//! The one limit to the runs behind an answer.
//!
//! It is counted in events, not in seconds, so that every machine gives the same answer. Proofs come first,
//! but leave a part. The measures get all that is left then.

use crate::advise::{BUDGET, cost};
use squall_core::plan::Plan;
use squall_judges::report::Report;
use std::cell::Cell;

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

    pub(super) fn left(&self) -> u64 {
        self.left.get()
    }

    pub(super) fn spend(&self, events: u64) {
        self.left.set(self.left().saturating_sub(events));
    }
}

#[cfg(test)]
mod tests {
    use super::super::{periods, proofs, stories};
    use super::*;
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
    fn snapshots_cost_by_the_size_of_the_store() {
        let cost = |plan: &Plan| Budget::new(plan, &extended_report(plan)).run;
        let mut plan = plan("snapshot_every: 1", "");
        let large = cost(&plan);
        plan.clients.as_mut().unwrap().keys = 1;
        assert!(large > 3 * cost(&plan));
    }
}
