//! What `squall check` would say about a changed plan.
//!
//! Only scenarios are validated, not plans. So the plan is written as a scenario and read again.

use squall_core::plan::Plan;
use squall_language::scenario;

/// Why a plan is not a valid scenario; `None` if it is valid.
pub(super) fn mistake(plan: &Plan) -> Option<String> {
    let errors = scenario::read(&scenario::write(plan)).err()?;
    let message = errors.problems().first().map_or("it is not valid", |problem| problem.message());
    Some(message.to_owned())
}

/// The first warning that only the changed plan has; `None` unless it has more warnings than the original.
pub(super) fn new_warning(original: &Plan, changed: &Plan) -> Option<String> {
    let after = warnings(changed);
    if after.is_empty() {
        return None;
    }

    // A warning may quote the changed values, so a different text alone does not make it new.
    let before = warnings(original);
    if after.len() <= before.len() {
        return None;
    }
    after.into_iter().find(|warning| !before.contains(warning))
}

/// The messages of a plan's warnings; empty if the plan is not valid at all.
fn warnings(plan: &Plan) -> Vec<String> {
    let Ok((_, warnings)) = scenario::read(&scenario::write(plan)) else { return Vec::new() };
    warnings.iter().map(|warning| warning.problem().message().to_owned()).collect()
}
