//! What clients got in one run, once the cluster had started.
//!
//! **The first election of a run does not count**: nobody tunes a cluster for it. It does count from the
//! first scheduled fault on, and where it takes unusually long. Otherwise a cluster that starts late would
//! seem to be spared its faults.

use squall_core::ids::OperationId;
use squall_core::plan::{Plan, Start};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, FaultSource, Observer, Outcome, Record};
use squall_judges::report::{Report, RunVerdict};
use std::collections::BTreeMap;

/// The figures of one run. Times are in nanoseconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Trial {
    pub(super) length: u64,
    /// Total length of the outages.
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
            unserved: total(report.outages.iter().map(|outage| outage.length)),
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

fn total(times: impl Iterator<Item = Duration>) -> u64 {
    times.map(Duration::nanos).fold(0, u64::saturating_add)
}

/// Watches the operations of a run, to make a [`Trial`] of it.
pub(crate) struct Operations {
    /// From this time on everything counts, even if nobody has led yet.
    latest_start: Time,
    /// The operations that began earlier, with their times and whether they were done.
    early: BTreeMap<OperationId, (Time, bool)>,
    /// The place of each client's group; those in no group come last. Empty if there are no groups.
    places: Vec<usize>,
    groups: Vec<Waits>,
    /// Shorter waits of a group don't count.
    threshold: Duration,
}

/// The periods in which a group asked and none of it was served.
#[derive(Clone, Default)]
struct Waits {
    since: Option<Time>,
    ended: Vec<(Time, Time)>,
}

impl Operations {
    /// For a run of `variant`, which is compared with `original`.
    pub(crate) fn new(original: &Plan, variant: &Plan) -> Self {
        let scripted = original.faults.iter().filter_map(|fault| match fault.start {
            Start::At(time) => Some(time),
            Start::When { .. } => None,
        });
        let first_fault = scripted.chain(original.storms.iter().map(|storm| storm.during.0)).min();
        let usual = usual_start(original).max(usual_start(variant));
        let latest_start = first_fault.map_or(usual, |first| first.clamp(usual_start(original), usual));
        let named = &variant.extras.groups;
        let count = variant.clients.as_ref().filter(|_| !named.is_empty()).map_or(0, |it| it.count);
        let places = named.iter().enumerate().flat_map(|(place, it)| (0..it.count).map(move |_| place));
        Self {
            latest_start,
            early: BTreeMap::new(),
            places: places.chain(std::iter::repeat(named.len())).take(count as usize).collect(),
            groups: vec![Waits::default(); named.len() + 1],
            threshold: original.cluster.raft.election_timeout.0,
        }
    }

    /// The figures of the run that it has watched.
    pub(crate) fn trial(&self, report: &Report) -> Trial {
        let whole = Trial::whole(report);
        let first = report.outages.first().filter(|it| it.from == Time::ZERO && it.leader.is_none());
        let start = first.map_or(Time::ZERO, |it| it.from + it.length).min(self.latest_start);
        let early = || self.early.values().filter(|(begun, _)| *begun < start);
        let (done, begun) = (early().filter(|(_, is_done)| *is_done).count(), early().count());
        let end = Time::ZERO + report.simulated;
        let waited = |waits: &Waits| {
            let all = waits.ended.iter().copied().chain(waits.since.map(|since| (since, end)));
            total(all.map(|(from, to)| to.since(from.max(start))).filter(|wait| *wait > self.threshold))
        };
        Trial {
            unserved: whole.unserved.saturating_sub(start.nanos()),
            operations: (
                whole.operations.0.saturating_sub(done as u64),
                whole.operations.1.saturating_sub(begun as u64),
            ),
            worst_group: self.groups.iter().map(waited).max().unwrap_or(0),
            ..whole
        }
    }

    fn waits(&mut self, record: &Record) -> Option<&mut Waits> {
        self.groups.get_mut(*self.places.get(record.node.as_client()?.slot())?)
    }
}

impl Observer for Operations {
    fn observe(&mut self, record: &Record) {
        let (now, threshold) = (record.time, self.threshold);
        match record.body {
            Body::Invoked { operation, .. } => {
                if now < self.latest_start {
                    self.early.insert(operation, (now, false));
                }
                if let Some(waits) = self.waits(record) {
                    waits.since.get_or_insert(now);
                }
            }
            Body::Returned { operation, outcome: Outcome::Done { .. } } => {
                self.early.entry(operation).and_modify(|(_, is_done)| *is_done = true);
                if let Some(waits) = self.waits(record) {
                    let long = waits.since.take().filter(|since| now.since(*since) > threshold);
                    waits.ended.extend(long.map(|since| (since, now)));
                }
            }
            _ => {}
        }
    }
}
