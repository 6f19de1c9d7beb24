//! When an expectation failed and by how much, as data. Shrinking compares runs by it.

use super::{Expectations, Expected, Judgement, Run, Watch};
use crate::measure::metrics::Metrics;
use crate::measure::service::{ClientOutage, Operation, Selection, Window};
use squall_core::check::{Check, Verdict};
use squall_core::plan::{Expectation, Span};
use squall_core::replica::Members;
use squall_core::time::{Duration, Time};
use squall_core::view::View;

/// When an expectation failed, and by how much.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Shortfall {
    /// The beginning and the end of the period that shows the failure; the worst, if there are several.
    pub period: (Time, Time),
    /// The part of the run in which its causes have to lie. It never exceeds the period that is judged.
    pub causes_within: (Time, Time),
    /// What was measured, in units that depend on the expectation: nanoseconds, entries, events, or
    /// millionths.
    pub amounts: Vec<u64>,
    /// Whether the failure lasted to the end of the run.
    pub is_lasting: bool,
    /// Whether something did not happen that was to happen, so that a run in which nothing happens may fail
    /// as well.
    pub is_absence: bool,
    /// The members at the end, if they are not the expected ones.
    pub members: Option<Members>,
}

impl Shortfall {
    /// Whether something that lasted between these times can be among its causes.
    pub fn admits(&self, from: Time, to: Time) -> bool {
        from < self.causes_within.1 && self.causes_within.0 < to
    }

    pub(super) fn between(from: Time, to: Time) -> Self {
        Self { period: (from, to), ..Self::default() }
    }

    pub(super) fn at(time: Time) -> Self {
        Self::between(time, time)
    }

    /// Too little of something in a span.
    pub(super) fn absence(span: Span, run: &Run<'_>) -> Option<Self> {
        let period = run.moments.overlap(span, (Time::ZERO, run.end))?;
        Some(Self { period, is_absence: true, ..Self::default() })
    }

    pub(super) fn of_outage(outage: &ClientOutage) -> Self {
        Self::between(outage.from, outage.to).lasting(outage.is_lasting)
    }

    /// The worst time for these operations in a period: the largest burst of those that were not `is_good`.
    /// If all were good, it is the longest outage of a client, which may have been stuck since before.
    pub(super) fn worst_time(
        operations: &Selection<'_>,
        period: Window,
        is_good: impl Fn(&Operation) -> bool,
        run: &Run<'_>,
    ) -> Option<Self> {
        let mut bursts = Bursts::default();
        for operation in operations.counted(period) {
            bursts.add(operation.began, run.account.duration_of(operation), is_good(operation));
        }
        if bursts.largest.operations > 0 {
            return Some(bursts.largest(run.end));
        }
        Self::longest_outage(operations, period)
    }

    /// The outage of these clients, or of one of them, that took most of a period.
    pub(super) fn longest_outage(operations: &Selection<'_>, period: Window) -> Option<Self> {
        let clients = operations.by_client();
        let outages = clients.iter().chain([operations]).flat_map(Selection::outages);
        let parts = outages.filter_map(|outage| Some((outage.window().within(period)?, outage.is_lasting)));
        let (longest, is_lasting) = parts.max_by_key(|(part, _)| part.length())?;
        Some(Self::between(longest.from, longest.to).lasting(is_lasting))
    }

    /// Nothing that was over before this time has caused it.
    pub(super) fn caused_since(mut self, time: Time) -> Self {
        self.causes_within.0 = time;
        self
    }

    /// Limits its causes to the period that an expectation judges.
    fn judged_by(self, mut expectation: Expectation, run: &Run<'_>) -> Self {
        let whole_run = (Time::ZERO, run.end);
        let judged = match expectation {
            Expectation::LeaderWithin { after, .. } | Expectation::Returns { after, .. } => {
                run.moments.time(after).map(|after| (after, run.end))
            }
            Expectation::Settled { .. } => run.moments.overlap(Span::Settle, whole_run),
            _ => expectation.span_mut().and_then(|span| run.moments.overlap(*span, whole_run)),
        };
        let (from, to) = judged.unwrap_or(whole_run);
        Self { causes_within: (from.max(self.causes_within.0), to), ..self }
    }

    /// Adds an amount.
    pub(super) fn by(mut self, amount: u64) -> Self {
        self.amounts.push(amount);
        self
    }

    pub(super) fn lasting(self, is_lasting: bool) -> Self {
        Self { is_lasting, ..self }
    }
}

/// A share in millionths.
pub(super) fn millionths(part: u64, whole: u64) -> u64 {
    (u128::from(part) * 1_000_000 / u128::from(whole.max(1))) as u64
}

/// Finds the largest burst of bad operations: those that failed or were too slow.
#[derive(Clone, Copy, Debug, Default)]
struct Bursts {
    current: Burst,
    largest: Burst,
    /// When the last good operation began.
    good: Time,
}

/// A series of bad operations. Each began while another was open, or soon after.
#[derive(Clone, Copy, Debug, Default)]
struct Burst {
    operations: u64,
    from: Time,
    last_begun: Time,
    to: Time,
}

impl Bursts {
    /// The longest pause within a burst.
    const PAUSE: Duration = Duration::from_millis(100);

    /// Adds the next operation.
    fn add(&mut self, began: Time, took: Duration, is_good: bool) {
        if is_good {
            self.good = self.good.max(began);
            return;
        }
        let Burst { operations, from, last_begun, to } = self.current;
        self.current = if operations > 0 && began <= to + Self::PAUSE {
            let (from, last_begun, to) = (from.min(began), last_begun.max(began), to.max(began + took));
            Burst { operations: operations + 1, from, last_begun, to }
        } else {
            Burst { operations: 1, from: began, last_begun: began, to: began + took }
        };
        if self.current.operations > self.largest.operations {
            self.largest = self.current;
        }
    }

    /// The largest burst. It lasts if no good operation follows it, or if one of its own is open at the `end`
    /// of the run.
    fn largest(&self, end: Time) -> Shortfall {
        let Burst { from, last_begun, to, .. } = self.largest;
        Shortfall::between(from, to).lasting(self.good < last_begun || to >= end)
    }
}

/// The figures behind the result of an expectation. They take time, so only a report has them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Measured {
    /// When it failed, and by how much; none if it did not fail.
    pub shortfall: Option<Shortfall>,
    /// The greatest lag in entries, for a `Lag`.
    pub greatest_lag: Option<u64>,
    /// Whether it is a `Downtime` that writes or a group alone would have missed.
    pub hides_wait: bool,
}

impl Expectations {
    /// Fills in the figures behind the `results` of all expectations, in a run that ended at `end`.
    pub(crate) fn measure(
        &self,
        results: &mut [Expected],
        end: Time,
        view: &View,
        metrics: &Metrics,
        checks: &[Check],
    ) {
        let mut settled = self.clone();
        settled.settle();
        let (election_timeout, moments) = (self.election_timeout, &settled.moments);
        let (account, reigns) = (&metrics.account(end), &metrics.settled().reigns);
        let followed = &self.followed(reigns, metrics, end);

        for (result, (expectation, _, subject, watch)) in results.iter_mut().zip(&settled.watches) {
            let run =
                Run { end, view, election_timeout, moments, account, reigns, followed, checks, subject };
            let has_failed = result.verdict == Judgement::Failed;
            let greatest_lag = if let Watch::Lag(lag) = watch { lag.greatest(&run) } else { None };
            let hides_wait = match watch {
                Watch::Downtime(downtime) => !has_failed && downtime.hidden_wait(&run).is_some(),
                _ => false,
            };
            let shortfall = has_failed.then(|| watch.shortfall(&run)).flatten();
            let shortfall = shortfall.map(|shortfall| shortfall.judged_by(*expectation, &run));
            result.measured = Measured { shortfall, greatest_lag, hides_wait };
        }
    }
}

impl Watch {
    /// The shortfall of an expectation that has failed.
    fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        match self {
            Self::LeaderWithin(it) => it.shortfall(run),
            Self::Progress(it) => it.shortfall(run),
            Self::Returns(it) => it.shortfall(run),
            Self::Settled(_) => {
                let (from, to) = run.moments.overlap(Span::Settle, (Time::ZERO, run.end))?;
                Some(Shortfall::between(from, to).lasting(true))
            }
            Self::NoLaggards(it) => it.shortfall(run),
            Self::Availability(it) => it.shortfall(run),
            Self::LeaderChanges(it) => it.shortfall(run),
            Self::Latency(it) => it.shortfall(run),
            Self::Downtime(it) => it.shortfall(run),
            Self::InState(it) => it.shortfall(run),
            Self::Lag(it) => it.shortfall(run),
            Self::Members(_) => Some(Shortfall {
                members: Some(run.view.latest_members),
                ..Shortfall::absence(Span::Run, run)?
            }),
            Self::Count(it) => it.shortfall(run),
            Self::Terms(it) => it.shortfall(),
            Self::Transfers(it) => it.shortfall(run),
            Self::Quorums(it) => Some(it.shortfall()),
            Self::Sighted(it) => it.shortfall(run),
            Self::Holds(property) => {
                match &run.checks.iter().find(|it| it.name == property.name())?.verdict {
                    Verdict::Violated(violation) => Some(Shortfall::at(violation.time)),
                    _ => None,
                }
            }
            Self::Violates(_) => Shortfall::absence(Span::Run, run),
        }
    }
}
