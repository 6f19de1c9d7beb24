//! The figures that sum up the service of some clients.

use super::mean_wait::mean_wait;
use super::uptime::uptime;
use super::{Account, ClientOutage, Selection, Window};
use crate::measure::statistics::Summary;
use squall_core::plan::Operations;
use squall_core::time::{Duration, Time};

/// What some clients got in a run. `docs/reference/metrics.md` defines each figure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServiceFigures {
    /// Number of operations, without those that had just begun when the run ended.
    pub operations: u64,
    /// Number of operations that succeeded.
    pub done: u64,
    /// The time from the first operation to the end of the run.
    pub observed: Duration,
    /// The part of that time with service: it lacks the downtime, or the mean time for which single
    /// clients missed the deadline if that is longer.
    pub uptime: Duration,
    /// The time within which an operation had to succeed to count towards the uptime.
    pub deadline: Duration,
    /// How long a client had to wait for a success, averaged over time; none if nobody asked. Failed
    /// operations count too.
    pub mean_wait: Option<Duration>,
    /// Number of outages.
    pub outages: u64,
    /// The total length of the outages.
    pub downtime: Duration,
    /// The length of the longest outage.
    pub longest_outage: Duration,
    /// The time within which half of all operations succeeded; none if fewer did.
    pub latency_p50: Option<Duration>,
    /// The same for 90 % of them.
    pub latency_p90: Option<Duration>,
    /// The same for 99 % of them.
    pub latency_p99: Option<Duration>,
}

impl ServiceFigures {
    /// The share of operations that succeeded; none without operations.
    pub fn share_of_operations(&self) -> Option<f64> {
        (self.operations > 0).then(|| self.done as f64 / self.operations as f64)
    }

    /// The share of the time with service; none if nobody asked.
    pub fn share_of_time(&self) -> Option<f64> {
        (self.observed > Duration::ZERO).then(|| self.uptime.nanos() as f64 / self.observed.nanos() as f64)
    }

    /// The figures that follow from the outages within a period in which clients asked.
    fn of_outages(outages: &[ClientOutage], period: Window) -> Self {
        let mut figures = Self { observed: period.length(), ..Self::default() };
        for part in outages.iter().filter_map(|outage| outage.window().within(period)) {
            figures.outages += 1;
            figures.downtime = figures.downtime + part.length();
            figures.longest_outage = figures.longest_outage.max(part.length());
        }
        figures.uptime = period.to.since(period.from + figures.downtime);
        figures
    }
}

/// The operations of a whole run, by how they ended. [`ServiceFigures`] also accounts for stuck clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Served {
    /// Operations that clients began.
    pub invoked: u64,
    /// Operations that were done.
    pub done: u64,
    /// Operations that were refused, without effect.
    pub refused: u64,
    /// Operations that had no answer in time.
    pub unknown: u64,
    /// Operations that were still open at the end.
    pub open: u64,
    /// Spans in which clients asked and nobody was served for longer than the threshold.
    pub windows: Vec<Window>,
    /// The threshold of these.
    pub threshold: Duration,
    /// From the invocation to the return of operations that were done.
    pub latency: Option<Summary>,
}

impl Account<'_> {
    /// The figures of all clients in the whole run.
    pub fn figures(&self) -> ServiceFigures {
        self.all().figures()
    }

    /// The figures of all clients from this time on, without the latencies.
    pub fn availability_since(&self, start: Time) -> ServiceFigures {
        self.all().availability(Window::since(start))
    }

    /// A percentile of the latency of all operations from this time on; none if it falls on a failure.
    pub fn latency_since(&self, start: Time, percent: u32) -> Option<Duration> {
        self.all().latencies(Operations::All, Window::since(start)).percentile(percent * 1_000)
    }

    /// The total length from `start` on of the waits that are longer than `threshold`, outages or not.
    pub fn waiting_since(&self, start: Time, threshold: Duration) -> Duration {
        let waits = self.all().waits_longer_than(threshold);
        let parts = waits.iter().filter_map(|wait| wait.window.within(Window::since(start)));
        parts.fold(Duration::ZERO, |sum, part| sum + part.length())
    }

    /// The operations of the run by how they ended, and its waits that are longer than `threshold`.
    pub(crate) fn served(&self, threshold: Duration) -> Served {
        let all = self.all();
        let tally = all.tally(Window::ALWAYS);
        Served {
            invoked: all.begun.len() as u64,
            done: tally.done,
            refused: tally.refused,
            unknown: tally.unknown,
            open: tally.overdue + tally.in_flight,
            windows: all.waits_longer_than(threshold).iter().map(|wait| wait.window).collect(),
            threshold,
            latency: all.latency_of_successes(),
        }
    }
}

impl Selection<'_> {
    /// The figures of these clients in the whole run.
    pub(super) fn figures(&self) -> ServiceFigures {
        let mut latencies = self.latencies(Operations::All, Window::ALWAYS);
        ServiceFigures {
            latency_p50: latencies.percentile(50_000),
            latency_p90: latencies.percentile(90_000),
            latency_p99: latencies.percentile(99_000),
            ..self.availability(Window::ALWAYS)
        }
    }

    /// Their figures in a period, without the latencies.
    pub(crate) fn availability(&self, period: Window) -> ServiceFigures {
        self.availability_with(&self.outages(), period)
    }

    /// The same, given their outages.
    pub(super) fn availability_with(&self, outages: &[ClientOutage], period: Window) -> ServiceFigures {
        let Some(first) = self.first() else { return ServiceFigures::default() };
        let observed = Window { from: period.from.max(first.began), to: period.to.min(self.account.end) };
        let (clients, tally) = (self.by_client(), self.tally(period));
        ServiceFigures {
            operations: tally.counted(),
            done: tally.done,
            uptime: uptime(&clients, outages, observed),
            deadline: self.account.log.deadline,
            mean_wait: mean_wait(&clients, observed),
            ..ServiceFigures::of_outages(outages, observed)
        }
    }

    pub(super) fn latency_of_successes(&self) -> Option<Summary> {
        Summary::of(self.success_latencies().map(Duration::nanos).collect())
    }
}
