//! Finds the faults and storms of a plan by the sources that records name.

use squall_core::plan::{Action, Plan};
use squall_core::trace::FaultSource;

/// The action of each fault and storm, with its source.
pub fn actions(plan: &Plan) -> impl Iterator<Item = (FaultSource, &Action)> {
    let faults = (0..plan.faults.len() as u32).map(FaultSource::Fault);
    faults.chain((0..).map(FaultSource::Storm)).zip(plan.actions())
}

/// The faults and storms whose actions meet a condition.
pub(crate) fn matching(plan: &Plan, condition: impl Fn(&Action) -> bool) -> Vec<FaultSource> {
    actions(plan).filter(|(_, action)| condition(action)).map(|(source, _)| source).collect()
}

/// The action of this fault or storm.
pub fn action(plan: &Plan, source: FaultSource) -> Option<&Action> {
    match source {
        FaultSource::Fault(place) => plan.faults.get(place as usize).map(|fault| &fault.action),
        FaultSource::Storm(place) => plan.storms.get(place as usize).map(|storm| &storm.action),
    }
}

/// Whether this is a storm that belongs to the cluster, and so tests nothing.
pub fn is_automation(plan: &Plan, source: FaultSource) -> bool {
    let FaultSource::Storm(place) = source else { return false };
    plan.storms.get(place as usize).is_some_and(|storm| storm.is_automation)
}
