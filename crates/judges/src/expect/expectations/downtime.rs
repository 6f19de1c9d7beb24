//! The longest time without service: from the first operation begun after a success to the next success.

use super::limits::Limits;
use super::moments::Moments;
use super::shortfall::Shortfall;
use super::{Judged, Miss, Run};
use crate::measure::downtime::Wait;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Outcome, Record};

#[derive(Clone, Debug)]
pub(super) struct Downtime {
    limits: Limits<Duration>,
    wait: Wait,
    /// Length and beginning of the longest wait that has ended, as far as it lies in the span.
    longest: Option<(Duration, Time)>,
}

impl Downtime {
    pub(super) fn new(limits: Limits<Duration>) -> Self {
        Self { limits, wait: Wait::default(), longest: None }
    }

    pub(super) fn take(&mut self, record: &Record, moments: &Moments) {
        match record.body {
            Body::Invoked { .. } => self.wait.ask(record.time),
            Body::Returned { outcome: Outcome::Done { .. }, .. } => {
                self.longest = self.longest_until(record.time, moments);
                self.wait.serve();
            }
            _ => {}
        }
    }

    /// The longest wait if the current one ends now.
    fn longest_until(&self, now: Time, moments: &Moments) -> Option<(Duration, Time)> {
        let current =
            self.wait.until(now).and_then(|it| moments.overlap(self.limits.during, (it.from, it.to)));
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
            let is_lasting = self.wait.until(run.end).is_some_and(|wait| wait.from <= from);
            Shortfall::between(from, from + length).lasting(is_lasting)
        };
        Some(shortfall.by(length.nanos()))
    }
}
