//! The outages without a leader, each repeated without its main obstacle.

use crate::render::times::longest;
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_fuzzer::runner::{self, Tried};
use squall_judges::report::{Election, Report};

/// How many spans of a run are repeated unless one is chosen: the longest.
pub(super) const SPANS: usize = 20;

/// A span of a run, and the result of a run without its cause.
pub(super) struct Explained {
    /// Its place among the run's spans, from 1.
    pub(super) number: usize,
    pub(super) span: Election,
    pub(super) tried: Option<Tried>,
}

impl Explained {
    pub(super) fn helps(&self) -> bool {
        self.tried.is_some_and(|tried| tried.helps)
    }
}

/// The span that begins at `wanted`, or else the longest ones, each tried without its cause.
pub(super) fn explained(plan: &Plan, report: &Report, wanted: Option<Time>) -> Vec<Explained> {
    let spans = (1..).zip(&report.elections).filter(|(_, span)| wanted.is_none_or(|from| span.from == from));
    let spans = longest(spans, SPANS, |(_, span)| span.vacant, |(number, _)| *number);
    let explain = |(number, span): (usize, &Election)| {
        let tried = runner::without_cause(plan, span);
        Explained { number, span: span.clone(), tried }
    };
    spans.into_iter().map(explain).collect()
}
