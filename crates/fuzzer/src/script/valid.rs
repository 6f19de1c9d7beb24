//! Keeps a script a valid scenario when it is cut.

use super::faults::{begin, finish};
use squall_core::plan::{End, Expectation, Plan};
use squall_core::time::Time;
use squall_language::scenario::{self, Errors};

/// Removes settling, premises, and all expectations except those of a violation.
pub fn drop_recovery(plan: &mut Plan) {
    plan.settle = None;
    plan.premises.clear();
    plan.demand = None;
    plan.expectations.retain(|expectation| matches!(expectation, Expectation::Violates(_)));
}

/// Removes faults that begin after the end of the run, and ends of faults after it.
pub fn drop_events_after_end(plan: &mut Plan) {
    let end = Time::ZERO + plan.duration;
    plan.faults.retain(|fault| begin(fault) < end);
    plan.change_clients(|clients| clients.requests.retain(|request| request.at < end));
    for fault in &mut plan.faults {
        if finish(fault).is_some_and(|until| until >= end) {
            fault.end = End::Never;
        }
    }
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
pub fn is_scenario(plan: &Plan) -> bool {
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
