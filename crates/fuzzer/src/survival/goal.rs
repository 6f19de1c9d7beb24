//! What becomes of a scenario's expectations once its faults are replaced.
//!
//! - One about the whole run stays.
//! - One about a fault, or about the time after `settle`, is about the drawn fault.
//! - A limit to elections holds only where the leader can stay in office.
//! - One that was written for the times or the results of the scenario's own faults is left out.
//!
//! Every run also has to recover.

use super::draw::Stage;
use super::modes::{Extent, Mode};
use super::schedule::Schedule;
use squall_core::plan::{Expectation, Moment, Plan, Span, Start};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_judges::report::Expected;

/// A cluster has recovered if it serves this share. More would accuse one whose links are always poor.
const RECOVERED: f64 = 0.5;

/// The expectations that drawn runs have to meet.
pub struct Goal {
    expectations: Vec<Expectation>,
    /// The texts of those that are kept, and of the others.
    pub kept: Vec<String>,
    pub left_out: Vec<String>,
    has_load: bool,
}

impl Goal {
    pub(super) fn new(plan: &Plan) -> Self {
        let (expectations, others): (Vec<_>, Vec<_>) =
            plan.expectations.iter().partition(|expectation| suits_other_faults(**expectation, plan));
        let texts = |all: &[Expectation]| all.iter().map(|one| Expected::text_of(one, plan)).collect();
        let has_load = plan.clients.is_some() && !plan.extras.only_requests;
        Self { kept: texts(&expectations), left_out: texts(&others), expectations, has_load }
    }

    /// The longest wait that any expectation allows.
    pub(super) fn longest_limit(&self) -> Duration {
        let limits = self.expectations.iter().filter_map(|expectation| match *expectation {
            Expectation::Downtime { at_most, .. } | Expectation::Latency { at_most, .. } => at_most,
            Expectation::LeaderWithin { bound: within, .. }
            | Expectation::Returns { within, .. }
            | Expectation::NoLeaderWithoutQuorum { within }
            | Expectation::NoLaggards { within } => Some(within),
            _ => None,
        });
        limits.max().unwrap_or_default()
    }

    /// The time from which all expectations watch. No fault begins earlier.
    pub(super) fn first_judged(&self) -> Time {
        let beginning = |mut expectation: Expectation| match expectation.span_mut() {
            Some(Span::Between(from, _)) => *from,
            _ => Time::ZERO,
        };
        self.expectations.iter().copied().map(beginning).max().unwrap_or_default()
    }

    /// Whether a long outage can miss it.
    pub fn limits_outages(&self) -> bool {
        self.has_share() || self.longest_limit() > Duration::ZERO
    }

    pub fn limits_elections(&self) -> bool {
        self.expectations.iter().copied().any(limits_elections)
    }

    /// Whether an expectation limits a share of the time or of the operations.
    pub(super) fn has_share(&self) -> bool {
        use Expectation::{Availability, AvailabilityFor, Latency};
        self.expectations
            .iter()
            .any(|one| matches!(one, Availability { .. } | AvailabilityFor { .. } | Latency { .. }))
    }

    /// The expectations of a run with a fault of each of these modes. That of the recovery comes last.
    pub(super) fn of_run(&self, modes: &[&Mode], stage: Stage, schedule: Schedule) -> Vec<Expectation> {
        let last_fault = (modes.len() as u32).checked_sub(1);
        let is_overload = modes.iter().any(|mode| mode.extent == Extent::Overload);
        let may_need_election = !modes.iter().all(|mode| mode.spares_leader());

        let Schedule { start, healed, recovered, end, .. } = schedule;
        let adapted = |mut expectation: Expectation| {
            if limits_elections(expectation) && may_need_election {
                return None;
            }
            for moment in expectation.moments_mut() {
                *moment = match *moment {
                    _ if is_overload => return None,
                    Moment::Fault(_) => Moment::Fault(last_fault?),
                    Moment::End(_) | Moment::Settle => Moment::End(last_fault?),
                    fixed => fixed,
                };
            }
            let is_of_safety = expectation.holds().is_some();
            let Some(span) = expectation.span_mut() else {
                return (is_of_safety || !is_overload).then_some(expectation);
            };
            *span = match *span {
                _ if is_overload => Span::Between(recovered, end),
                Span::Run => Span::Run,
                Span::Between(from, _) => Span::Between(from, end),
                Span::Settle => Span::Between(healed, end),
                // No cluster gets over a fault before that fault's end if it is short enough.
                Span::Fault(_) if matches!(stage, Stage::Short | Stage::Awkward) => {
                    Span::Between(start, healed)
                }
                Span::Fault(_) => Span::Fault(last_fault?),
            };
            Some(expectation)
        };

        let recovery = if self.has_load {
            let during = Span::Between(recovered, end);
            Expectation::Availability { at_least: Rate::new(RECOVERED), at_most: None, during }
        } else {
            Expectation::LeaderWithin { bound: recovered.since(healed), after: Moment::At(healed) }
        };
        self.expectations.iter().copied().filter_map(adapted).chain([recovery]).collect()
    }
}

const fn limits_elections(expectation: Expectation) -> bool {
    matches!(expectation, Expectation::LeaderChanges { .. } | Expectation::TermAtMost(_))
}

fn suits_other_faults(mut expectation: Expectation, plan: &Plan) -> bool {
    if expectation.demands_trouble() || matches!(expectation, Expectation::Settled { .. }) {
        return false;
    }
    if plan.actions().next().is_none() {
        return true;
    }

    // A period that begins before the faults only leaves out the cold start.
    let first_fault = first_scheduled_fault(plan).unwrap_or_default();
    let is_timed = expectation.moments_mut().iter().any(|moment| matches!(moment, Moment::At(_)))
        || matches!(expectation.span_mut(), Some(Span::Between(from, to)) if !(*from..*to).contains(&first_fault));
    !is_timed
        && !matches!(
            expectation,
            Expectation::Members { .. }
                | Expectation::InState { .. }
                | Expectation::Lag { .. }
                | Expectation::Count { .. }
        )
}

/// The earliest time at which a storm begins, or a fault that has a fixed time.
pub fn first_scheduled_fault(plan: &Plan) -> Option<Time> {
    let faults = plan.faults.iter().filter_map(|fault| match fault.start {
        Start::At(time) => Some(time),
        Start::When { .. } => None,
    });
    let storms = plan.storms.iter().map(|storm| storm.during.0);
    faults.chain(storms).min()
}
