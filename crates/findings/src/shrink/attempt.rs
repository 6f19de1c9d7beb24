//! Runs for finding failures: each is judged and written down as a script.

use crate::shrink::search::Trial;
use squall_core::plan::Plan;
use squall_fuzzer::{Resolver, is_scenario};
use squall_judges::{Assessment, Evidence, Judges};
use squall_runner::{Failure, Run};

/// A judged run with its script.
#[derive(Debug)]
pub struct Finding {
    /// The verdict.
    pub assessment: Assessment,
    /// The last records before the first violation.
    pub evidence: Option<Evidence>,
    /// The failure; `None` if it did not fail.
    pub failure: Option<Failure>,
    /// The same run as a script.
    pub script: Plan,
}

/// Runs a plan with its seed, judges it and writes it down as a script.
pub fn find(plan: &Plan) -> Finding {
    let mut resolver = Resolver::default();
    let run = Run::new(plan).observed_by(&mut resolver).one_of_many().judge();
    let (assessment, evidence) = (run.assess(), run.evidence());
    Finding {
        failure: Failure::of(&assessment),
        assessment,
        evidence,
        script: resolver.script(plan, plan.seed),
    }
}

/// Runs a plan with its seed up to its first violation, for [`Shrink`](crate::shrink::search::Shrink). Only a
/// run that fails is made again to write it down as a script, because most don't fail. Any failure counts;
/// [`attempts_like`](super::attempts_like::attempts_like) also compares the cause of a failed expectation.
pub fn attempt(plan: &Plan) -> Trial {
    judged_attempt(plan).0
}

/// [`attempt`], with the judges of the run and its assessment, which has no digest.
pub(crate) fn judged_attempt(plan: &Plan) -> (Trial, Assessment, Judges) {
    // A run with expectations is long, and likely to fail again: a second run would cost more than observing
    // the first.
    let mut resolver = (!plan.expectations.is_empty()).then(Resolver::default);
    let judges = Judges::new(plan).stopping_at_violation(true);
    let run = Run::new(plan).without_digest();
    let run = run.maybe_observed_by(resolver.as_mut()).judge_with(judges);
    let assessment = run.assess();

    let failed = Failure::of(&assessment).filter(|_| is_scenario(plan));
    let failed = failed
        .map(|failure| (failure, resolver.map_or_else(|| script(plan), |it| it.script(plan, plan.seed))));
    (Trial { failed, events: assessment.events }, assessment, run.judges)
}

/// The failure of a plan with its seed, up to the first violation. `None` if it does not fail, or is no valid
/// scenario.
pub fn fails(plan: &Plan) -> Option<Failure> {
    attempt(plan).failed.map(|(failure, _)| failure)
}

/// The run of a plan up to its first violation as a script.
fn script(plan: &Plan) -> Plan {
    let mut resolver = Resolver::default();
    let judges = Judges::new(plan).stopping_at_violation(true);
    Run::new(plan).without_digest().observed_by(&mut resolver).judge_with(judges);
    resolver.script(plan, plan.seed)
}
