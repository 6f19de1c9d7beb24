//! What a finding expects, in words, and what has to be said before that.

use squall_core::plan::{Expectation, Plan};
use squall_judges::{Assessment, Judgement, RunVerdict};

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
    let is_calm = assessment.faults.is_empty();
    plan.demand = Some(if is_calm {
        words.replace("after the faults", "even without faults")
    } else {
        words.to_owned()
    });
}

/// What a reader has to know before the failure of a run, since the failure may only follow from it: that a
/// node refused to start, or that an expectation is missed without any fault.
pub fn preface(assessment: &Assessment) -> Option<String> {
    let refusal = assessment.mistakes.iter().find(|mistake| mistake.contains(" refused to start: "));
    let is_calm = assessment.verdict == RunVerdict::Expectation && assessment.faults.is_empty();
    refusal.cloned().or_else(|| is_calm.then(|| "the run fails without any fault".to_owned()))
}
