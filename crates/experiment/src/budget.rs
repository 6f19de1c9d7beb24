//! The one limit to the runs behind an answer.
//!
//! It is counted in events, not in seconds, so that every machine gives the same answer. Events that take
//! longer than usual count more.

use squall_core::plan::Plan;
use squall_fuzzer::weighted_events;
use squall_report::Report;
use std::cell::Cell;
use std::rc::Rc;

/// The events for one answer: a few seconds of one processor.
///
/// With 4.5 million, one drawn scenario in fifteen loses its first remedy.
const BUDGET: u64 = 7_000_000;

/// A long run may be repeated this often in any case, which is enough to prove one fault.
const FEWEST_RUNS: u64 = 12;

/// The events that further runs may take. Its clones pay from the same events.
#[derive(Clone)]
pub struct Budget {
    events: Rc<Cell<u64>>,
    /// The part of these that is kept for later work.
    reserved: u64,
    /// The cost of a run of the scenario as it stands.
    pub run: u64,
}

impl Budget {
    pub fn new(events: u64, run: u64) -> Self {
        Self { events: Rc::new(events.into()), reserved: 0, run }
    }

    /// The budget for an answer about this run.
    pub fn for_run(plan: &Plan, report: &Report) -> Self {
        let run = weighted_events(plan, &report.assessment());
        Self::new(BUDGET.max(run.saturating_mul(FEWEST_RUNS)), run)
    }

    /// A budget for work that the user has asked for, whatever it takes.
    pub fn unlimited(run: u64) -> Self {
        Self::new(u64::MAX, run)
    }

    /// This budget for work that has to leave one in `parts` of the remaining events for later.
    pub fn keeping_one_in(&self, parts: u64) -> Self {
        Self { reserved: self.reserved + self.left() / parts, ..self.clone() }
    }

    /// The events after which a changed run is given up, so that it can't take those of all others.
    pub fn most_for_one_run(&self) -> u64 {
        (BUDGET / FEWEST_RUNS).max(self.run.saturating_mul(4))
    }

    pub fn left(&self) -> u64 {
        self.events.get().saturating_sub(self.reserved)
    }

    pub fn spend(&self, events: u64) {
        self.events.set(self.events.get().saturating_sub(events));
    }
}
