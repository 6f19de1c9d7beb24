//! The availability in a span: the share of operations that succeeded, or the share of the time with service
//! if that is lower.
//!
//! Neither share would do alone. Stuck clients begin no operations, and scattered failures take no time.

use super::limits::Limits;
use super::shortfall::{Shortfall, millionths};
use super::unstated_premises::was_found_up_to;
use super::{Judged, Miss, Run, held_if};
use crate::measure::service::{Operation, ServiceFigures};
use crate::words::format::{count, counted, percent};
use squall_core::plan::Plan;
use squall_core::rng::Rate;

/// Up to version 0.1.8, findings used `Availability` to demand only that each operation succeeds, however
/// slowly. They must not accuse correct software.
const LAST_WITHOUT_TIME: u32 = 8;

#[derive(Clone, Debug)]
pub(super) struct Availability {
    limits: Limits<Rate>,
    counts_time: bool,
}

impl Availability {
    pub(super) fn new(limits: Limits<Rate>, plan: &Plan) -> Self {
        Self { limits, counts_time: !was_found_up_to(plan, LAST_WITHOUT_TIME) }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.limits.during, run.end)?;
        let operations = run.operations();
        let figures = operations.availability(span.window());
        let Some((part, whole)) = self.lower_share(&figures) else {
            return Err(Miss::Vacuous(format!("no operation that began {span} has ended")));
        };

        let tally = operations.tally(span.window());
        let mut why = match figures.share_of_operations() {
            None => format!("no operation that began {span} has ended"),
            Some(share) => format!(
                "{} of {} that began {span} succeeded ({}); refused: {}, without answer in time: {}",
                count(tally.done),
                counted(tally.counted(), "operation"),
                percent(share),
                count(tally.refused),
                count(tally.unknown),
            ),
        };
        if tally.overdue > 0 {
            why += &format!(", still without any: {}", count(tally.overdue));
        }
        if let Some(share) = figures.share_of_time().filter(|_| self.counts_time) {
            why = format!("clients had service for {} of the time; {why}", percent(share));

            let is_slow =
                |operation: &&Operation| operation.is_done() && run.account.misses_deadline(operation);
            let slow = operations.counted(span.window()).filter(is_slow).count() as u64;
            if slow > 0 {
                why += &format!("; succeeded after the `deadline` of {}: {}", figures.deadline, count(slow));
            }
        }

        let is_enough = self.limits.at_least.is_none_or(|least| least.is_reached(part, whole));
        held_if(is_enough && !self.is_too_much(part, whole), why)
    }

    /// The amount is the share without service, or the availability if that was too high.
    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let period = run.moments.lasted(self.limits.during, run.end).ok()?.window();
        let operations = run.operations();
        let figures = operations.availability(period);
        let (part, whole) = self.lower_share(&figures)?;
        if self.is_too_much(part, whole) {
            return Some(Shortfall::absence(self.limits.during, run)?.by(millionths(part, whole)));
        }

        let worst_time = if (part, whole) == (figures.done, figures.operations) {
            Shortfall::worst_time(&operations, period, Operation::is_done, run)
        } else {
            // A backlog has no outage.
            let is_on_time = |operation: &Operation| !run.account.misses_deadline(operation);
            Shortfall::longest_outage(&operations, period)
                .or_else(|| Shortfall::worst_time(&operations, period, is_on_time, run))
        };

        // After an outage that never ended, a period may have no operations at all.
        Some(
            worst_time
                .unwrap_or_else(|| Shortfall::between(period.from, period.to).lasting(true))
                .by(millionths(whole - part, whole)),
        )
    }

    /// The lower share, as a part and a whole. None if no operation counts and nobody was stuck.
    fn lower_share(&self, figures: &ServiceFigures) -> Option<(u64, u64)> {
        let ServiceFigures { done, operations, .. } = *figures;
        let (uptime, observed) = (figures.uptime.nanos(), figures.observed.nanos());

        let is_time_lower =
            u128::from(uptime) * u128::from(operations) <= u128::from(done) * u128::from(observed);
        if self.counts_time && uptime < observed && is_time_lower {
            return Some((uptime, observed));
        }
        (operations > 0).then_some((done, operations))
    }

    fn is_too_much(&self, part: u64, whole: u64) -> bool {
        self.limits.at_most.is_some_and(|most| most.is_exceeded(part, whole))
    }
}
