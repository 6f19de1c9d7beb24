//! The operator's steps in a plan, and changes to them that keep the meaning of its expectations.

use squall_core::collections::SharedSort;
use squall_core::plan::{End, Expectation, Fault, Milestone, Moment, Plan, Span, Start};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, FaultSource};
use squall_judges::FaultSpan;
use squall_judges::format::counted;
use squall_report::Report;

/// A scripted step of the operator, as it happened in the run.
#[derive(Clone, Copy)]
pub(super) struct OperatorStep<'a> {
    /// Its index in the plan's faults.
    pub(super) place: usize,
    pub(super) from: Time,
    pub(super) fault: &'a FaultSpan,
}

impl OperatorStep<'_> {
    /// For how long it keeps its nodes out of service; `None` unless it does, and they come back.
    pub(super) fn downtime(&self) -> Option<Duration> {
        let back = self.fault.to_ns.filter(|_| is_maintenance(self.fault))?;
        Some(Time::from_nanos(back).since(self.from))
    }

    /// Its entry in the plan with another start. `None` if it would then escape from an expectation or from
    /// the time of faults: the run might pass only because nobody looks.
    pub(super) fn moved(&self, plan: &Plan, start: Time) -> Option<Fault> {
        let escapes = |mut expectation: Expectation| match expectation.span_mut() {
            Some(&mut Span::Between(from, to)) => {
                (from..to).contains(&self.from) && !(from..to).contains(&start)
            }
            _ => false,
        };
        let has_settled = plan.settle.is_some_and(|settle| settle.from <= start);
        if has_settled || plan.expectations.iter().copied().any(escapes) {
            return None;
        }

        let fault = plan.faults[self.place].clone();
        let end = match fault.end {
            End::Until(until) => End::Until(start + until.since(self.from)),
            end => end,
        };
        Some(Fault { start: Start::At(start), spread: Duration::ZERO, end, ..fault })
    }
}

/// The scripted steps that the operator made in a run, in order of time.
pub(super) fn operator_steps(report: &Report) -> Vec<OperatorStep<'_>> {
    let mut steps = Vec::new();
    for fault in report.faults.iter().filter(|fault| fault.action.is_planned() || is_maintenance(fault)) {
        if let FaultSource::Fault(place) = fault.source
            && let Some(from) = fault.from_ns
        {
            steps.push(OperatorStep { place: place as usize, from: Time::from_nanos(from), fault });
        }
    }
    steps.sort_shared_by_key(|step| step.from);
    steps
}

/// One or more steps in words.
pub(super) fn name_of(steps: &[OperatorStep<'_>]) -> String {
    let first = &steps[0].fault.name;
    match steps.len() - 1 {
        0 => first.clone(),
        later => format!("{first} and {}", counted(later as u64, "later step")),
    }
}

/// Whether a fault stands for work on a node that has an end: a restart, a reinstallation, a defragmentation.
pub(super) const fn is_maintenance(fault: &FaultSpan) -> bool {
    use ActionKind::{ApplyStall, Reinstall, Stop};
    matches!(fault.action, Stop | Reinstall | ApplyStall) && fault.to_ns.is_some()
}

/// The plan without the faults at these indexes; `None` if an expectation or another fault refers to one.
pub(super) fn without_faults(mut plan: Plan, mut places: Vec<usize>) -> Option<Plan> {
    places.sort_shared();
    for &place in places.iter().rev() {
        plan.faults.remove(place);
    }
    for reference in references_to_faults(&mut plan) {
        let removed_before = places.binary_search(&(*reference as usize)).err()?;
        *reference -= removed_before as u32;
    }
    Some(plan)
}

/// All indexes of faults that a plan's faults and expectations hold.
fn references_to_faults(plan: &mut Plan) -> Vec<&mut u32> {
    let mut places = Vec::new();
    for Fault { start, end, .. } in &mut plan.faults {
        if let Start::When { milestone: Milestone::Fault(place) | Milestone::End(place), .. } = start {
            places.push(place);
        }
        if let End::When(Milestone::Fault(place) | Milestone::End(place)) = end {
            places.push(place);
        }
    }

    let mut moments = Vec::new();
    for expectation in &mut plan.expectations {
        if expectation.span_mut().is_none() {
            moments.extend(expectation.moments_mut());
        } else if let Some(Span::Fault(place)) = expectation.span_mut() {
            places.push(place);
        }
    }
    for moment in moments {
        if let Moment::Fault(place) | Moment::End(place) = moment {
            places.push(place);
        }
    }
    places
}
