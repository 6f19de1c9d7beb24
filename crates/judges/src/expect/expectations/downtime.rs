//! The longest time without service: from the first operation begun after a success to the next success.

use super::limits::Limits;
use super::moments::Moments;
use super::shortfall::Shortfall;
use super::{Judged, Miss, Run};
use crate::measure::downtime::{Wait, Window};
use crate::words::format::{moment, short};
use squall_core::collections::IdMap;
use squall_core::ids::OperationId;
use squall_core::plan::Span;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Operation, Outcome, Record};

#[derive(Clone, Debug)]
pub(super) struct Downtime {
    limits: Limits<Duration>,
    counts_only_writes: bool,
    of_all: Waits,
    /// Kept even if reads count too, to tell when they hide an outage.
    of_writes: Waits,
    open_writes: IdMap<OperationId, ()>,
}

/// The waits for some kind of operations, as far as they lie in a span.
#[derive(Clone, Copy, Debug)]
struct Waits {
    during: Span,
    /// When the first such operation of the run began.
    first_asked: Option<Time>,
    current: Wait,
    /// Length and beginning of the longest wait that has ended.
    longest: Option<(Duration, Time)>,
}

impl Downtime {
    pub(super) fn new(limits: Limits<Duration>, counts_only_writes: bool) -> Self {
        let none =
            Waits { during: limits.during, first_asked: None, current: Wait::default(), longest: None };
        Self { limits, counts_only_writes, of_all: none, of_writes: none, open_writes: IdMap::default() }
    }

    pub(super) fn take(&mut self, record: &Record, moments: &Moments) {
        match record.body {
            Body::Invoked { operation, request } => {
                self.of_all.ask(record.time);
                if !matches!(request, Operation::Get { .. }) {
                    self.open_writes.insert(operation, ());
                    self.of_writes.ask(record.time);
                }
            }
            Body::Returned { operation, outcome } => {
                let is_write = self.open_writes.remove(&operation).is_some();
                if matches!(outcome, Outcome::Done { .. }) {
                    self.of_all.serve(record.time, moments);
                    if is_write {
                        self.of_writes.serve(record.time, moments);
                    }
                }
            }
            _ => {}
        }
    }

    /// The waits that the limits apply to.
    const fn counted(&self) -> &Waits {
        if self.counts_only_writes { &self.of_writes } else { &self.of_all }
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        let span = run.moments.lasted(self.limits.during, run.end)?;
        let (who, service) =
            if self.counts_only_writes { ("write", "a successful write") } else { ("client", "service") };
        let Some((length, from)) = self.counted().longest_until(run.end, run.moments) else {
            return Err(Miss::Vacuous(format!("no {who} waited {span}")));
        };
        self.limits.judge(length, format!("the longest time without {service} was {length}, from {from} on"))
    }

    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        let (length, from) = self.counted().longest_until(run.end, run.moments)?;
        let shortfall = if self.limits.is_too_little(length) {
            Shortfall::absence(self.limits.during, run)?
        } else {
            let is_lasting = self.counted().current.until(run.end).is_some_and(|wait| wait.from <= from);
            Shortfall::between(from, from + length).lasting(is_lasting)
        };
        Some(shortfall.by(length.nanos()))
    }

    /// Why the upper limit was met although one of these outages is longer; none if none is.
    pub(super) fn why_met_despite(&self, outages: &[Window], end: Time, moments: &Moments) -> Option<String> {
        let limit = self.limits.at_most?;
        let too_long = || outages.iter().filter(|outage| outage.length() > limit);
        let name = |outage: &Window| {
            format!("the outage of {} from {} on", short(outage.length()), moment(outage.from))
        };

        // Only a successful read can end the wait of all operations while the wait of writes goes on.
        if let Some((waited, from)) = self.of_writes.longest_until(end, moments)
            && waited > limit
            && let Some(outage) = too_long().find(|outage| outage.from < from + waited && from < outage.to)
        {
            return Some(format!(
                "reads succeeded in {}, while writes waited for {}. To limit that wait, add `of: Writes`",
                name(outage),
                short(waited)
            ));
        }

        // Explain the outage that comes closest to counting.
        let first_asked = self.counted().first_asked?;
        let time_in_span = |from, to| {
            moments
                .overlap(self.limits.during, (from, to))
                .map_or(Duration::ZERO, |(from, to)| to.since(from))
        };
        let time_asked = |outage: &Window| time_in_span(first_asked.clamp(outage.from, outage.to), outage.to);
        let outage = too_long().max_by_key(|outage| (time_asked(outage), outage.length()))?;
        let (in_span, name) = (time_in_span(outage.from, outage.to), name(outage));
        let operation = if self.counts_only_writes { "write" } else { "operation" };

        Some(if in_span == Duration::ZERO {
            format!("{name} lies outside `during`")
        } else if in_span <= limit {
            format!("only {} of {name} lie within `during`", short(in_span))
        } else if time_asked(outage) <= limit {
            format!("{name} began before the first {operation}, at {}", moment(first_asked))
        } else if self.of_writes.first_asked.is_none() {
            format!("{name} stopped writes, but these clients only read")
        } else {
            format!(
                "{name} is longer, since a downtime begins only with the first {operation} after a success"
            )
        })
    }
}

impl Waits {
    fn ask(&mut self, now: Time) {
        self.first_asked.get_or_insert(now);
        self.current.ask(now);
    }

    fn serve(&mut self, now: Time, moments: &Moments) {
        self.longest = self.longest_until(now, moments);
        self.current.serve();
    }

    /// The longest wait if the current one ends now.
    fn longest_until(&self, now: Time, moments: &Moments) -> Option<(Duration, Time)> {
        let current =
            self.current.until(now).and_then(|wait| moments.overlap(self.during, (wait.from, wait.to)));
        self.longest.max(current.map(|(from, to)| (to.since(from), from)))
    }
}
