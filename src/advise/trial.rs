//! What clients got in one run, once the cluster had started.
//!
//! **The first election of a run does not count**: nobody tunes a cluster for it. It does count from the
//! first scheduled fault on, and where it takes unusually long. Otherwise a cluster that starts late would
//! seem to be spared its faults.

use squall_core::plan::{Plan, Start};
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_judges::report::{CountedService, Report, RunVerdict};

/// The figures of one run. Times are in nanoseconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Trial {
    pub(super) length: u64,
    /// Total length of the outages, with the waits that follow elections.
    pub(super) unserved: u64,
    /// How many operations were done, and how many begun.
    pub(super) operations: (u64, u64),
    /// The total time without service of the group that had most; 0 without groups.
    pub(super) worst_group: u64,
    /// Total time for which members lagged.
    pub(super) lagging: u64,
    pub(super) elections: u64,
    /// Number of messages between nodes.
    pub(super) messages: u64,
    /// Number of scripted faults that never began.
    pub(super) skipped: u64,
    pub(super) is_unsafe: bool,
    /// Why the run did not pass.
    pub(super) failure: Option<String>,
}

impl Trial {
    /// The figures of a whole run, with its first election.
    pub(crate) fn whole(report: &Report) -> Self {
        let scripted = report.faults.iter().filter(|fault| matches!(fault.source, FaultSource::Fault(_)));
        let end = Time::ZERO + report.simulated;
        Self {
            length: report.simulated.nanos(),
            unserved: total(
                report.outages.iter().map(|outage| outage.length).chain(waits_after_elections(report)),
            ),
            operations: (report.service.done, report.service.invoked),
            worst_group: 0,
            lagging: total(report.lags.iter().map(|lag| lag.to.unwrap_or(end).since(lag.from))),
            elections: report.counters.elections,
            messages: report.counters.frames_sent,
            skipped: scripted.filter(|fault| fault.from_ns.is_none()).count() as u64,
            is_unsafe: report.verdict >= RunVerdict::Panicked,
            failure: report.failed().then(|| report.reason().unwrap_or_default()),
        }
    }

    /// The figures of a run without its first election.
    pub(crate) fn counted(report: &Report, service: &CountedService) -> Self {
        let whole = Self::whole(report);
        let first = report.outages.first().filter(|it| it.from == Time::ZERO && it.leader.is_none());
        let start = first.map_or(Time::ZERO, |it| it.from + it.length).min(service.latest_start);
        let (done, begun) = service.before(start);
        Self {
            unserved: whole.unserved.saturating_sub(start.nanos()),
            operations: (whole.operations.0.saturating_sub(done), whole.operations.1.saturating_sub(begun)),
            worst_group: service.worst_group(start, Time::ZERO + report.simulated).nanos(),
            ..whole
        }
    }

    /// The failed operations as a time: their share of the run's length.
    pub(super) fn failing(&self) -> u64 {
        let (done, begun) = self.operations;
        (u128::from(self.length) * u128::from(begun.saturating_sub(done)) / u128::from(begun.max(1))) as u64
    }

    /// What clients lost: outages, failed operations and the worst group's waits, each as a time.
    pub(super) fn loss(&self) -> u64 {
        self.unserved.saturating_add(self.failing()).saturating_add(self.worst_group)
    }
}

/// The time by which the first election of a run is usually over.
pub(super) fn usual_start(plan: &Plan) -> Time {
    Time::ZERO + plan.cluster.raft.election_timeout.1.saturating_mul(2)
}

/// For how long clients went on waiting after each election but the first, outside of all outages. Longer
/// timeouts shorten these waits until they are no outages, and would seem to save them whole.
fn waits_after_elections(report: &Report) -> impl Iterator<Item = Duration> {
    let (outages, waits) = (&report.outages, &report.service.windows);
    let elections = outages.iter().enumerate().filter(|(_, it)| it.leader.is_none() && it.from > Time::ZERO);
    elections.filter_map(|(place, election)| {
        let end = election.from + election.length;
        let wait = waits.get(waits.partition_point(|wait| wait.to <= end)).filter(|wait| wait.from < end)?;
        Some(outages.get(place + 1).map_or(wait.to, |next| next.from.clamp(end, wait.to)).since(end))
    })
}

fn total(times: impl Iterator<Item = Duration>) -> u64 {
    times.map(Duration::nanos).fold(0, u64::saturating_add)
}

/// What has to be watched in a run of `variant`, which is compared with `original`.
pub(crate) fn counted_service(original: &Plan, variant: &Plan) -> CountedService {
    let scripted = original.faults.iter().filter_map(|fault| match fault.start {
        Start::At(time) => Some(time),
        Start::When { .. } => None,
    });
    let first_fault = scripted.chain(original.storms.iter().map(|storm| storm.during.0)).min();
    let usual = usual_start(original).max(usual_start(variant));
    let latest_start = first_fault.map_or(usual, |first| first.clamp(usual_start(original), usual));
    CountedService::new(variant, latest_start, original.cluster.raft.election_timeout.0)
}
