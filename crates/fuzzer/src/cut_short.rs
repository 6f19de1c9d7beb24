//! Ends a random run soon after its first broken rule.
//!
//! The rest of the run may be hours long, and would be simulated again for each report on it. So a run is
//! stopped once it has used up its patience, and its finding is the beginning of that run as a scenario. Most
//! runs end earlier by themselves, and stay whole.
//!
//! A process gets no patience. Its steps take hundreds of times as long, and broken software often floods its
//! peers.

use crate::script::resolve::Resolver;
use crate::script::valid::{drop_events_after_end, drop_recovery, statable};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_judges::{Assessment, Judges};
use squall_language::adapters::command_in;
use squall_runner::{Failure, Run};

/// The number of records that may follow a broken rule. A user's software takes longer for each.
const PATIENCE: u64 = 200_000;
const PATIENCE_WITH_GUEST: u64 = 50_000;

/// How long a finding goes on after its failure, to show what follows from that.
const AFTERMATH: Duration = Duration::from_secs(2);
const LEAST_AFTERMATH: Duration = Duration::from_millis(1);

/// Whether the runs of this plan stop right at a broken rule.
pub(crate) fn stops_at_once(plan: &Plan) -> bool {
    command_in(plan.cluster.implementation.name()).is_some()
}

/// Judges that stop a run of this plan soon after a broken rule. The assessment of a run that they
/// [have stopped](has_stopped) is no finding before [`finding`].
pub(crate) fn judges(plan: &Plan) -> Judges {
    let patience = if plan.cluster.implementation.is_guest() { PATIENCE_WITH_GUEST } else { PATIENCE };
    Judges::new(plan).stopping_at_violation(stops_at_once(plan)).with_patience(plan, patience)
}

/// Whether these judges may have stopped a run of this plan that has broken a rule.
pub(crate) fn has_stopped(judges: &Judges, plan: &Plan) -> bool {
    judges.is_out_of_patience() || stops_at_once(plan)
}

/// A scenario that ends soon after the plan has broken a rule, with its assessment. The run that showed the
/// `failure` was stopped at the time `stopped`.
pub(crate) fn finding(plan: &Plan, failure: &Failure, stopped: Time) -> (Plan, Assessment) {
    let with_report = |plan: Plan| {
        let assessment = Run::new(&plan).judge().assess();
        (plan, assessment)
    };
    let until = |end: Time| script_until(plan, end + LEAST_AFTERMATH).map(with_report);
    let signature = |(_, assessment): &(Plan, Assessment)| Failure::of(assessment).map(|it| it.signature);

    let soon = if stops_at_once(plan) { failure.at } else { stopped.min(failure.at + AFTERMATH) };
    let is_the_same = |short: &(Plan, Assessment)| signature(short).as_ref() == Some(&failure.signature);

    // Some rules are judged later than the time that they name, and need more of the run. But the short one
    // may fail by another rule, since harm in its aftermath outweighs a wrong step.
    let breaks_rule = |short: &(Plan, Assessment)| signature(short).is_some_and(|it| it.rule().is_some());
    until(soon)
        .filter(|short| is_the_same(short) || stops_at_once(plan) && breaks_rule(short))
        .or_else(|| until(stopped).filter(breaks_rule))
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
