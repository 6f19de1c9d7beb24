//! The service of a run from a start on that is known only afterwards, such as the end of its first election.

use squall_core::collections::IdMap;
use squall_core::ids::OperationId;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Outcome, Record};

/// Tracks the operations that may be too early to count, and the waits of each group of clients.
#[derive(Clone, Debug)]
pub struct CountedService {
    /// From this time on everything counts.
    pub latest_start: Time,
    /// The operations that began earlier, with their times and whether they were done.
    early: IdMap<OperationId, (Time, bool)>,
    /// The place of each client's group; those in no group come last. Empty if there are no groups.
    places: Vec<usize>,
    groups: Vec<Waits>,
    /// Shorter waits of a group don't count.
    threshold: Duration,
}

/// The periods in which a group asked and none of it was served.
#[derive(Clone, Debug, Default)]
struct Waits {
    since: Option<Time>,
    ended: Vec<(Time, Time)>,
}

impl CountedService {
    /// For a run of this plan, in which waits count that are longer than `threshold`.
    pub fn new(plan: &Plan, latest_start: Time, threshold: Duration) -> Self {
        let named = &plan.extras.groups;
        let count = plan.clients.as_ref().filter(|_| !named.is_empty()).map_or(0, |it| it.count);
        let places = named.iter().enumerate().flat_map(|(place, it)| (0..it.count).map(move |_| place));
        Self {
            latest_start,
            early: IdMap::default(),
            places: places.chain(std::iter::repeat(named.len())).take(count as usize).collect(),
            groups: vec![Waits::default(); named.len() + 1],
            threshold,
        }
    }

    /// Of the operations that began before the start: how many were done, and how many there are.
    pub fn before(&self, start: Time) -> (u64, u64) {
        let early = self.early.sorted().filter(|(_, (begun, _))| *begun < start);
        early.fold((0, 0), |(done, begun), (_, (_, is_done))| (done + u64::from(*is_done), begun + 1))
    }

    /// The total time without service from start to end of the group that had most; 0 without groups.
    pub fn worst_group(&self, start: Time, end: Time) -> Duration {
        let waited = |waits: &Waits| {
            let all = waits.ended.iter().copied().chain(waits.since.map(|since| (since, end)));
            let long = all.map(|(from, to)| to.since(from.max(start))).filter(|wait| *wait > self.threshold);
            long.fold(Duration::ZERO, Duration::saturating_add)
        };
        self.groups.iter().map(waited).max().unwrap_or_default()
    }

    fn waits(&mut self, record: &Record) -> Option<&mut Waits> {
        self.groups.get_mut(*self.places.get(record.node.as_client()?.slot())?)
    }

    /// Takes the beginning or the end of an operation.
    #[inline(never)]
    pub(crate) fn take(&mut self, record: &Record) {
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
