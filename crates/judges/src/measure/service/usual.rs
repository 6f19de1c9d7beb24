//! What clients are used to, and when an operation is late.
//!
//! A client learns only from its own successes, since others may be nearer to the cluster. It takes them one
//! at a time, so all the operations that waited through one stall teach it only once.

use super::{Account, FAR_SLOWER, NOTICEABLE_WAIT, Operation, median, ranked};
use squall_core::time::{Duration, Time};

/// A client remembers this many successes. The second slowest is usual: one stall does not raise it, and it
/// soon follows a cluster that has become slow.
const REMEMBERED: usize = 5;

/// A client without a success waits this long, unless the cluster is that slow even at its best. It is also
/// the default deadline.
pub const PATIENCE: Duration = Duration::from_secs(1);

/// Nor does it wait longer than this, however slow the cluster is.
const MOST_PATIENCE: Duration = Duration::from_secs(5);

/// It takes this many successes to show a cluster at its best. Otherwise a few operations that all waited
/// through one outage would excuse that outage.
const FEWEST_SUCCESSES: usize = 10;

/// Clients are patient for at least this many times the latency of the cluster at its best.
const TIMES_BEST: u64 = 3;

/// The successful reads of a client, or its writes, without those that began before the previous one ended.
#[derive(Clone, Debug, Default)]
pub(super) struct Experience {
    /// When each ended, and how long it took.
    successes: Vec<(Time, Duration)>,
    median: Duration,
}

impl Experience {
    fn before(&self, operation: &Operation) -> &[(Time, Duration)] {
        &self.successes[..self.successes.partition_point(|(ended, _)| *ended <= operation.began)]
    }
}

/// The time after which an operation with this usual latency is late, if that time is noticeable at all.
///
/// Without the factor, a retry after just the noticeable time would be late or not by chance.
pub(super) fn limit_for(usual: Duration) -> Duration {
    usual.saturating_add(NOTICEABLE_WAIT).min(usual.saturating_mul(FAR_SLOWER))
}

impl Account<'_> {
    /// Whether an operation had failed or was late by this time.
    #[inline]
    pub(super) fn is_unserved(&self, operation: &Operation, now: Time) -> bool {
        let took = operation.ended.min(now).since(operation.began);
        operation.has_failed_by(now) || (took > NOTICEABLE_WAIT && self.is_late(operation, took))
    }

    /// Whether an operation is late once it has taken this noticeable time.
    fn is_late(&self, operation: &Operation, took: Duration) -> bool {
        if let Some(threshold) = self.late_after {
            // A quick cold start is no outage by any threshold.
            let is_cold = self.log.successes().next().is_none_or(|first| operation.began < first.ended);
            return took > if is_cold { PATIENCE } else { threshold };
        }

        let exceeds = |usual: Duration| took > limit_for(usual);
        match self.experience(operation).before(operation) {
            [] => self.exceeds_patience(took),
            // A single success may have waited through a stall.
            [(_, only)] => exceeds(*only) || self.exceeds_patience(took),
            earlier => {
                let mut latest: Vec<Duration> =
                    earlier.iter().rev().take(REMEMBERED).map(|it| it.1).collect();
                let second_slowest = latest.len() - 1;
                ranked(&mut latest, second_slowest).is_some_and(exceeds)
            }
        }
    }

    /// The median latency of such operations of this client in the whole run; none before its first success.
    pub(super) fn median_latency(&self, operation: &Operation) -> Option<Duration> {
        let experience = self.experience(operation);
        (!experience.before(operation).is_empty()).then_some(experience.median)
    }

    /// Whether a wait is too long for a client that knows nothing of the cluster.
    pub(crate) fn exceeds_patience(&self, wait: Duration) -> bool {
        let patience = || self.best_latency().saturating_mul(TIMES_BEST).min(MOST_PATIENCE);
        wait > PATIENCE && wait > *self.patience.get_or_init(patience)
    }

    /// The lowest latency, for the slower of reads and writes; zero if too few succeeded.
    fn best_latency(&self) -> Duration {
        let mut by_kind = [Vec::new(), Vec::new()];
        for success in self.log.successes() {
            by_kind[usize::from(success.is_write)].push(self.duration_of(success));
        }
        let known = by_kind.into_iter().filter(|latencies| latencies.len() >= FEWEST_SUCCESSES);
        known.filter_map(|latencies| latencies.into_iter().min()).max().unwrap_or_default()
    }

    fn experience(&self, operation: &Operation) -> &Experience {
        let by_client = self.experiences.get_or_init(|| self.experiences());
        &by_client[operation.client.slot()][usize::from(operation.is_write)]
    }

    fn experiences(&self) -> Vec<[Experience; 2]> {
        let mut by_client = vec![<[Experience; 2]>::default(); self.log.clients()];
        for success in self.log.successes() {
            let known = &mut by_client[success.client.slot()][usize::from(success.is_write)].successes;
            if known.last().is_none_or(|(ended, _)| *ended <= success.began) {
                known.push((success.ended, self.duration_of(success)));
            }
        }
        for experience in by_client.as_flattened_mut() {
            let latencies = experience.successes.iter().map(|(_, latency)| *latency).collect();
            experience.median = median(latencies).unwrap_or_default();
        }
        by_client
    }
}
