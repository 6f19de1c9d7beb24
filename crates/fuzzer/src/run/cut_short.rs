//! Ends the random runs of a process at their first broken rule.
//!
//! Other findings go on for some seconds, to show what follows from the broken rule. But a step of a process
//! takes hundreds of times as long, and broken software often floods its peers. The rest of one run could
//! take minutes then, and again for each report on it.

use super::findings::statable;
use super::one::Run;
use crate::script::resolve::Resolver;
use crate::shrink::remove::{drop_events_after_end, drop_recovery};
use crate::shrink::signature::Failure;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_judges::report::Assessment;
use squall_language::adapters::command_in;

/// How long a finding goes on after its failure.
const AFTERMATH: Duration = Duration::from_millis(1);

/// Whether the runs of this plan stop at a broken rule. Their assessments are no findings before [`finding`].
pub(crate) fn applies_to(plan: &Plan) -> bool {
    command_in(plan.cluster.implementation.name()).is_some()
}

/// A scenario that ends just after the plan has broken a rule, with its assessment.
pub(crate) fn finding(plan: &Plan, failure: &Failure) -> (Plan, Assessment) {
    let with_report = |plan: Plan| {
        let assessment = Run::new(&plan).judge().assess();
        (plan, assessment)
    };
    let short = script_until(plan, failure.at + AFTERMATH).map(with_report);

    // Some rules are judged later than the time that they name, and need the whole run. But the short one may
    // fail by another rule, since harm in its aftermath outweighs a wrong step.
    let breaks_rule = |(_, assessment): &(Plan, Assessment)| {
        Failure::of(assessment).is_some_and(|it| it.signature.rule().is_some())
    };
    short
        .filter(breaks_rule)
        .unwrap_or_else(|| with_report(Plan { expectations: Vec::new(), ..plan.clone() }))
}

/// The beginning of a plan's run as a scenario; `None` if that is not valid.
fn script_until(plan: &Plan, end: Time) -> Option<Plan> {
    // After a panic, the faults up to there are all that is needed.
    let mut faults = Resolver::default();
    let _ = Run::new(plan).until(end).watch(&mut faults);

    let mut script = faults.script(plan, plan.seed);
    script.duration = end.since(Time::ZERO).min(plan.duration);

    // Settling changes the links, so it stays if the run gets that far.
    let settle = script.settle.filter(|settle| settle.from < end);
    drop_recovery(&mut script);
    drop_events_after_end(&mut script);
    statable(Plan { settle, ..script }).ok()
}
