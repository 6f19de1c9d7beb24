//! The longest time without service: from the first operation begun after a success to the next success.

use super::limits::Limits;
use super::moments::Moments;
use super::shortfall::Shortfall;
use super::{Judged, Miss, Run};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Outcome, Record};

#[derive(Clone, Debug)]
pub(super) struct Downtime {
    limits: Limits<Duration>,
    /// When the first operation after the last success began.
    asked: Option<Time>,
    /// Length and beginning of the longest wait that has ended, as far as it lies in the span.
    longest: Option<(Duration, Time)>,
}

impl Downtime {
    pub(super) fn new(limits: Limits<Duration>) -> Self {
        Self { limits, asked: None, longest: None }
    }

    pub(super) fn take(&mut self, record: &Record, moments: &Moments) {
        match record.body {
            Body::Invoked { .. } => self.asked = self.asked.or(Some(record.time)),
            Body::Returned { outcome: Outcome::Done { .. }, .. } => {
                (self.longest, self.asked) = (self.longest_until(record.time, moments), None);
            }
            _ => {}
        }
    }

    /// The longest wait if the current one ends now.
    fn longest_until(&self, now: Time, moments: &Moments) -> Option<(Duration, Time)> {
        let current = self.asked.and_then(|asked| moments.overlap(self.limits.during, (asked, now)));
        self.longest.max(current.map(|(from, to)| (to.since(from), from)))
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.limits.during, run.end)?;
        let Some((length, from)) = self.longest_until(run.end, run.moments) else {
            return Err(Miss::Vacuous(format!("no client waited {span}")));
        };
        self.limits.judge(length, format!("the longest time without service was {length}, from {from} on"))
    }

    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let (length, from) = self.longest_until(run.end, run.moments)?;
        let shortfall = if self.limits.is_too_little(length) {
            Shortfall::absence(self.limits.during, run)?
        } else {
            let is_lasting = self.asked.is_some_and(|asked| asked <= from);
            Shortfall::between(from, from + length).lasting(is_lasting)
        };
        Some(shortfall.by(length.nanos()))
    }
}
