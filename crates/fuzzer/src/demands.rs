//! What a finding expects, in words.

use squall_core::plan::{Expectation, Plan};
use squall_judges::report::{Assessment, Judgement};

/// The plan with a demand, such as "a leader has to be elected".
pub(crate) fn with_demand(mut plan: Plan, demand: &str) -> Plan {
    plan.demand = Some(demand.to_owned());
    plan
}

/// Makes the failed expectation of a random run its demand, unless it has one already.
pub(crate) fn state_failed(plan: &mut Plan, assessment: &Assessment) {
    let failed = assessment.expectations.iter().find(|expected| expected.verdict == Judgement::Failed);
    let Some(failed) = failed.filter(|_| plan.demand.is_none()) else { return };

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
    plan.demand = Some(words.to_owned());
}
