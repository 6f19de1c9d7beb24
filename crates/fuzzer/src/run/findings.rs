//! Runs for finding failures: each is judged and written down as a script.

use super::one::Run;
use crate::script::resolve::Resolver;
use crate::shrink::search::Trial;
use crate::shrink::signature::Failure;
use squall_core::plan::Plan;
use squall_judges::report::{Assessment, Evidence, Judges};
use squall_language::scenario::{self, Errors};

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
/// [`attempts_like`](super::shrink_attempts::attempts_like) also compares the cause of a failed expectation.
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

/// Makes a script a valid scenario, by removing expectations that are invalid for it.
///
/// # Errors
/// What is wrong with the script, if that is not enough.
pub fn statable(mut script: Plan) -> Result<Plan, String> {
    let errors = |script: &Plan| read_back(script).err();
    if errors(&script).is_some() {
        let all = std::mem::take(&mut script.expectations);
        if errors(&script).is_none() {
            for expectation in all {
                script.expectations.push(expectation);
                if errors(&script).is_some() {
                    script.expectations.pop();
                }
            }
        }
    }
    match errors(&script).as_ref().and_then(|errors| errors.problems().first().cloned()) {
        None => Ok(script),
        Some(problem) => Err(problem.message().to_string()),
    }
}

/// Whether a plan is a valid scenario that reads back as written.
fn is_scenario(plan: &Plan) -> bool {
    let Ok(mut read) = read_back(plan) else { return false };

    // The writer marks each operation that is certain to be refused. No run depends on that mark.
    read.faults.iter_mut().zip(&plan.faults).for_each(|(read, planned)| read.refused = planned.refused);
    read == *plan
}

/// Writes a plan and reads it again. It keeps its software, which a file can't name if it was handed in.
fn read_back(plan: &Plan) -> Result<Plan, Errors> {
    let (read, _warnings) = scenario::read_for(&scenario::write(plan), Some(plan.cluster.implementation))?;
    Ok(read)
}
