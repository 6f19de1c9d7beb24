//! Faults with fixed times: how the lab adds them to a plan, and reads them from the script of a run.

use squall_core::plan::{Action, End, Fault, Plan, Shape, Start, Target};
use squall_core::time::{Duration, Time};
use std::ops::Range;

/// When a fault begins; `None` if it waits for an event.
pub(super) const fn start_of(fault: &Fault) -> Option<Time> {
    match fault.start {
        Start::At(start) => Some(start),
        Start::When { .. } => None,
    }
}

/// When a fault ends, if it has fixed times.
pub(super) fn end_of(fault: &Fault) -> Option<Time> {
    match (fault.start, fault.end) {
        (_, End::Until(end)) => Some(end),
        (Start::At(start), End::For(length)) => Some(start + length),
        _ => None,
    }
}

/// Adds a fault that lasts for this span.
pub(super) fn add_fault(plan: &mut Plan, span: Range<Time>, action: Action) {
    plan.faults.push(Fault {
        id: None,
        start: Start::At(span.start),
        spread: Duration::ZERO,
        end: End::Until(span.end),
        action,
        refused: false,
    });
}

/// Removes the faults that don't begin before this time.
pub(super) fn remove_faults_from(plan: &mut Plan, time: Time) {
    plan.faults.retain(|fault| start_of(fault).is_some_and(|start| start < time));
}

/// Cuts all links between these servers and the others.
pub(super) const fn cut_off(target: Target) -> Action {
    Action::Partition(Shape::Isolate(target))
}
