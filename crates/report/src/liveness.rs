//! Whether a run could have failed by liveness: a cluster that stops breaks no rule of safety.

use super::run_report::Report;
use squall_core::plan::{Event, Expectation, NodeState, Span};
use squall_core::time::Duration;
use squall_judges::RunVerdict;
use squall_judges::words::parameters::CLIENT_GROUPS;

impl Report {
    /// Why a run that passed would have passed with a deadlock too, and what to do; none if it would not.
    pub fn liveness_not_judged(&self) -> Option<&'static str> {
        let is_judged = self.expectations.iter().any(|it| demands_liveness(&it.expectation));
        (self.verdict == RunVerdict::Pass && !is_judged).then_some(match self.service.invoked {
            _ if self.cut => "the run was stopped early; let it run to its end",
            0 => "a cluster that hangs would pass too; add `LeaderWithin` to `expect`",
            _ if self.parameters.iter().any(|(name, _)| *name == CLIENT_GROUPS) => {
                "a cluster that hangs would pass too; expect a `Downtime(of: Writes)`, and another with \
                 `clients` for each group"
            }
            // The threshold is the shortest election timeout.
            _ if self.service.threshold > Duration::from_secs(1) => {
                "a cluster that hangs would pass too; expect a `Downtime(of: Writes)` of at most ten election \
                 timeouts"
            }
            _ => "a cluster that hangs would pass too; add `Downtime(of: Writes, at_most: \"5s\")` to `expect`",
        })
    }
}

/// Whether this fails in a cluster that stops electing or serving.
const fn demands_liveness(expectation: &Expectation) -> bool {
    match expectation {
        // One early commit meets it.
        Expectation::Progress { during: Span::Run } => false,
        Expectation::LeaderWithin { .. }
        | Expectation::Progress { .. }
        | Expectation::Returns { .. }
        | Expectation::Settled { .. } => true,
        Expectation::Availability { at_least, .. } | Expectation::AvailabilityFor { at_least, .. } => {
            at_least.is_some()
        }
        Expectation::Latency { at_most, .. } | Expectation::Downtime { at_most, .. } => at_most.is_some(),
        Expectation::LeaderChanges { at_least, .. }
        | Expectation::Count { event: Event::LeaderElected | Event::OperationDone, at_least, .. } => {
            matches!(at_least, Some(1..))
        }
        Expectation::InState { state: NodeState::Leaderless, at_most, .. } => at_most.is_some(),
        _ => false,
    }
}
