//! What `squall check` would say about a changed plan.
//!
//! Only scenarios are validated, not plans. So the plan is written as a scenario and read again.

use squall_core::plan::Plan;
use squall_language::scenario;

/// The warnings about a plan, or why it is not a valid scenario.
pub(crate) fn check(plan: &Plan) -> Result<Vec<String>, String> {
    match scenario::read(&scenario::write(&plan.without_sites())) {
        Ok((_, warnings)) => Ok(warnings.iter().map(|warning| warning.problem().message().into()).collect()),
        Err(errors) => {
            Err(errors.problems().first().map_or("it is not valid", |first| first.message()).into())
        }
    }
}

/// Why a changed plan must not be advised: it is invalid, or it has a warning that the original lacks.
pub fn objection(original: &Plan, changed: &Plan) -> Option<String> {
    let after = match check(changed) {
        Ok(warnings) if warnings.is_empty() => return None,
        Ok(warnings) => warnings,
        Err(mistake) => return Some(mistake),
    };

    // A warning may quote the changed values, so a different text alone does not make it new.
    let before = check(original).unwrap_or_default();
    let has_more = after.len() > before.len();
    after.into_iter().find(|warning| has_more && !before.contains(warning))
}
