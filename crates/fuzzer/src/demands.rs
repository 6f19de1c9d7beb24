//! What a finding expects, in words. It is the last sentence of the finding's `about`.

use squall_core::plan::{Expectation, Plan};
use squall_judges::report::{Judgement, Report};

/// The beginning of that sentence.
const MARK: &str = "Expected: ";

/// A description with a demand added, such as "a leader has to be elected".
pub(crate) fn with_demand(about: &str, demand: &str) -> String {
    format!("{about} {MARK}{demand}.")
}

/// The sentence in which a plan states its demand, if it has one.
pub fn demand(plan: &Plan) -> Option<&str> {
    let start = plan.about.find(MARK).filter(|_| !plan.expectations.is_empty())?;
    Some(&plan.about[start..])
}

/// Gives a plan a new description, and keeps its demand.
pub fn describe(plan: &mut Plan, about: &str) {
    plan.about = demand(plan).map_or_else(|| about.to_owned(), |demand| format!("{about} {demand}"));
}

/// Adds the failed expectation of a random run to its description, unless that states a demand already.
pub(crate) fn state_failed(plan: &mut Plan, report: &Report) {
    let failed = report.expectations.iter().find(|expected| expected.verdict == Judgement::Failed);
    let Some(failed) = failed.filter(|_| demand(plan).is_none()) else { return };

    let words = match failed.expectation {
        Expectation::LeaderWithin { .. } => "after the faults a leader has to be elected",
        Expectation::Progress { .. } => "after the faults new commands have to be committed",
        Expectation::NoLaggards { .. } => "after the faults every member has to catch up",
        Expectation::Downtime { .. } => "after the faults clients have to be served again",
        Expectation::Returns { .. } => "after the faults every operation has to succeed",
        Expectation::Settled { .. } => "a healthy quorum has to serve clients, whatever the other nodes do",
        Expectation::NoFailedTransfer { .. } => "an undisturbed leadership transfer has to succeed",
        Expectation::NoLeaderWithoutQuorum { .. } => "a leader that hears no quorum has to step down",
        _ => &failed.text,
    };
    plan.about = with_demand(&plan.about, words);
}
