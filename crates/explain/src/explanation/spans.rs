//! The outages without a leader, each repeated without its main obstacle.

use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_findings::Tried;
use squall_judges::Election;
use squall_render::times::longest;
use squall_report::Report;
use std::cmp::Reverse;

/// How many spans of a run are repeated unless one is chosen: the longest.
pub(super) const SPANS: usize = 20;

/// A span of a run, and the result of a run without its cause.
pub(super) struct Explained {
    /// Its place among the run's spans, from 1.
    pub(super) number: usize,
    pub(super) span: Election,
    /// None if nothing can be removed, or if the run would have taken too long.
    pub(super) tried: Option<Tried>,
}

impl Explained {
    pub(super) fn helps(&self) -> bool {
        self.tried.is_some_and(|tried| tried.helps)
    }
}

/// The span that begins at `wanted`, or else the longest ones, in order of time. Each is tried without its
/// cause, the longest first, until `most_runs` whole runs would have cost as much.
pub(super) fn explained(
    plan: &Plan,
    report: &Report,
    wanted: Option<Time>,
    most_runs: u64,
) -> Vec<Explained> {
    let spans = (1..).zip(&report.elections).filter(|(_, span)| wanted.is_none_or(|from| span.from == from));
    let mut spans = longest(spans, SPANS, |(_, span)| span.vacant, |(number, _)| *number);
    spans.sort_shared_by_key(|(_, span)| Reverse(span.vacant));

    // A run ends with its span.
    let mut time_left = report.simulated.nanos().saturating_mul(most_runs);
    let mut all = Vec::new();
    for (number, span) in spans {
        let tried = if time_left > 0 { squall_findings::without_cause(plan, span) } else { None };
        time_left = time_left.saturating_sub((span.from + span.vacant).nanos());
        all.push(Explained { number, span: span.clone(), tried });
    }

    all.sort_shared_by_key(|explained| explained.number);
    all
}
