//! The service of a run as comparisons need it: without the cold start, and by fixed thresholds.
//!
//! In its own report a run is late by its own latency, so a slower cluster has fewer outages. Runs that are
//! compared must share one threshold, which is that of the fastest. A run does not know its rivals, so it is
//! measured by each of a few thresholds up to its own.

use super::usual::limit_for;
use super::{Account, ClientOutage, PATIENCE, ServiceFigures, Window, median, ranked};
use crate::measure::faults::FaultSpan;
use squall_core::plan::{Plan, Start};
use squall_core::statistics::nearest_rank;
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;

/// The thresholds that comparisons choose from, in milliseconds.
const THRESHOLDS: [u64; 10] = [150, 200, 300, 400, 500, 600, 700, 800, 900, 1_000];

/// The service of a run from some time on.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ComparableService {
    /// The time from which the run counts.
    pub from: Time,
    /// The time of the [last triggered fault](Self::last_trigger()).
    pub last_trigger: Time,
    /// The mean latency of the operations that succeeded.
    pub mean_latency: Option<Duration>,
    /// Their 99th percentile.
    pub tail_latency: Option<Duration>,
    /// The service by each threshold up to the run's own, the lowest first; empty without operations.
    pub by_threshold: Vec<ServiceByThreshold>,
}

/// The service of a run if operations are late after a fixed time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServiceByThreshold {
    /// That time.
    pub late_after: Duration,
    /// The figures of all clients, without the latencies.
    pub figures: ServiceFigures,
    /// The downtime of the group that had most; none if the plan names no group.
    pub worst_group: Option<Duration>,
    /// The last outage of all clients.
    pub last_outage: Option<ClientOutage>,
}

impl Account<'_> {
    /// The same account, in which operations are late after this time, whatever clients are used to.
    pub fn late_after(&self, threshold: Duration) -> Self {
        Self { late_after: Some(threshold), ..Self::new(self.log, self.end) }
    }

    /// Whether the run ended before its last outage did.
    pub fn ends_in_outage(&self) -> bool {
        self.outages().last().is_some_and(|outage| outage.is_lasting)
    }

    /// The highest threshold that is as strict as a client that is used to the median latency of writes, or
    /// of reads if none succeeded.
    pub fn own_threshold(&self) -> Duration {
        let median_of = |is_write: bool| {
            let successes = self.log.successes().filter(|success| success.is_write == is_write);
            median(successes.map(|success| self.duration_of(success)).collect())
        };
        let limit = limit_for(median_of(true).or_else(|| median_of(false)).unwrap_or(PATIENCE));

        let thresholds = THRESHOLDS.map(Duration::from_millis);
        thresholds.into_iter().rfind(|threshold| *threshold <= limit).unwrap_or(thresholds[0])
    }

    /// When the cold start was over for clients: at the first success. They have only a limited time to find
    /// the first leader, so that a cluster that elects but does not serve is spared nothing.
    pub(crate) fn end_of_cold_start(&self, first_leader: Time) -> Time {
        let has_waited = self.log.operations.first().is_some_and(|first| first.began < first_leader);
        let first_success = self.log.successes().find(|success| success.ended >= first_leader);
        match first_success {
            Some(success) if has_waited => success.ended.min(first_leader + PATIENCE),
            _ => first_leader,
        }
    }

    /// The service from this time on, by each threshold that a comparison with this run may choose.
    pub fn comparable_since(&self, plan: &Plan, faults: &[FaultSpan], from: Time) -> ComparableService {
        let successes = self.log.successes().filter(|success| success.began >= from);
        let mut latencies: Vec<Duration> = successes.map(|success| self.duration_of(success)).collect();
        let total: u128 = latencies.iter().map(|latency| u128::from(latency.nanos())).sum();
        let count = latencies.len() as u64;

        ComparableService {
            from,
            last_trigger: ComparableService::last_trigger(plan, faults),
            mean_latency: total.checked_div(count.into()).map(|nanos| Duration::from_nanos(nanos as u64)),
            tail_latency: ranked(&mut latencies, nearest_rank(count, 99, 100) as usize),
            by_threshold: if self.log.operations.is_empty() {
                Vec::new()
            } else {
                self.by_threshold(plan, from)
            },
        }
    }

    fn by_threshold(&self, plan: &Plan, from: Time) -> Vec<ServiceByThreshold> {
        let own = self.own_threshold();
        let mut all: Vec<ServiceByThreshold> = Vec::new();
        let mut previous_outages = Vec::new();

        for late_after in THRESHOLDS.map(Duration::from_millis).into_iter().filter(|one| *one <= own) {
            let account = self.late_after(late_after);
            let clients = account.all();
            let outages = clients.outages();

            // Only the outages depend on the threshold, and most are far longer than any threshold.
            let figures = match all.last() {
                Some(previous) if outages == previous_outages => previous.figures,
                _ => clients.availability_with(&outages, Window::since(from)),
            };
            let worst_group = (!plan.groups().is_empty()).then(|| account.worst_group_downtime(plan, from));
            all.push(ServiceByThreshold {
                late_after,
                figures,
                worst_group,
                last_outage: outages.last().copied(),
            });
            previous_outages = outages;
        }
        all
    }
}

impl ComparableService {
    /// When the last of the faults that wait for an event first began; zero without any.
    pub fn last_trigger(plan: &Plan, faults: &[FaultSpan]) -> Time {
        let first_start = |place| {
            faults
                .iter()
                .filter(|span| span.source == FaultSource::Fault(place))
                .find_map(|span| span.from_ns)
        };
        let triggered =
            (0..).zip(&plan.faults).filter(|(_, fault)| matches!(fault.start, Start::When { .. }));
        Time::from_nanos(triggered.filter_map(|(place, _)| first_start(place)).max().unwrap_or(0))
    }
}
