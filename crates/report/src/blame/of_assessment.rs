//! The blame for a run that has been assessed.

use super::Run;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_judges::{Assessment, Judges, Metrics};

/// The time for which members lagged, summed over all of them.
pub fn time_lagging(assessment: &Assessment, plan: &Plan, judges: &Judges) -> Duration {
    let lags = to_blame(assessment, plan, judges.metrics()).lag_spans();
    let lengths = lags.iter().map(|lag| lag.to.unwrap_or(assessment.end()).since(lag.from));
    lengths.fold(Duration::ZERO, Duration::saturating_add)
}

/// The parts of the run that blame is found from.
pub(crate) fn to_blame<'a>(assessment: &'a Assessment, plan: &'a Plan, metrics: &'a Metrics) -> Run<'a> {
    let Assessment { faults, elections, leaderships, counters, .. } = assessment;
    let omissions = metrics.mistakes.seen.omissions(plan, counters);
    Run { plan, metrics, faults, elections, leaderships, omissions, end: assessment.end() }
}
