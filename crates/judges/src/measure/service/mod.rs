//! The account of service: what the clients got, by their operations alone.
//!
//! Reports, expectations, studies and advice all ask the [`Account`]. It knows nothing of leaders, commits or
//! the timers of the cluster, since a cluster could look better by changing those. They only *explain* an
//! outage, in `blame`. `docs/reference/service.md` has the definitions.
//!
//! | Module | Question |
//! |---|---|
//! | `log` | Which operations began, and how did each end? |
//! | this one | Was an operation late? |
//! | `selection` | How many operations of some clients succeeded in a period? |
//! | `waits` | When did these clients go without service? |
//! | `cut_off` | Was that the trouble of one group, while others were served? |
//! | `uptime` | For how much of the time were they served within the deadline? |
//! | `mean_wait` | How long did they wait for a success, on average? |
//! | `latencies` | How long did their operations take? |
//! | `failures` | When did operations keep failing outside all outages? |
//! | `comparable` | What do comparisons count, by a threshold that all sides share? |
//! | `figures`, `groups`, `over_time` | What does a report say of all that? |

mod comparable;
mod cut_off;
mod failures;
mod figures;
mod groups;
mod latencies;
mod log;
mod mean_wait;
mod over_time;
mod selection;
mod uptime;
mod waits;

pub use comparable::{ComparableService, ServiceByThreshold};
pub(crate) use failures::Failing;
pub use figures::{Served, ServiceFigures};
pub use groups::GroupService;
pub(crate) use log::{Ending, Log, Operation};
pub use over_time::{ServiceOverTime, ServiceStep};
pub(crate) use selection::Selection;
pub(crate) use waits::Kind;
pub use waits::{ClientOutage, Window};

use squall_core::statistics::nearest_rank;
use squall_core::time::{Duration, Time};
use std::cell::OnceCell;

/// Up to this length no wait is an outage, and no operation is late.
pub const NOTICEABLE_WAIT: Duration = Duration::from_millis(150);

/// An operation is late if it takes this many times as long as its client is used to. So a stall is an
/// outage, and steady service over slow links is none.
const TIMES_USUAL: u64 = 5;

/// No client gets used to waiting longer than this, unless the cluster is that slow even at its best. It is
/// also the default deadline.
pub const PATIENCE: Duration = Duration::from_secs(1);

/// Nor does any client get used to waiting longer than this, however slow the cluster is.
const MOST_PATIENCE: Duration = Duration::from_secs(5);

/// It takes this many successes to show a cluster at its best. Otherwise a few operations that all waited
/// through one outage would excuse that outage.
const FEWEST_SUCCESSES: usize = 10;

/// Clients are patient for at least this many times the latency of the cluster at its best.
const TIMES_BEST: u64 = 3;

/// The service of a run up to some time. It computes only what it is asked for.
#[derive(Debug)]
pub struct Account<'a> {
    log: &'a Log,
    end: Time,
    /// For each client, the median latency of its successful reads and that of its successful writes.
    medians: OnceCell<Vec<[Duration; 2]>>,
    patience: OnceCell<Duration>,
    /// A fixed threshold for late operations, in place of what clients are used to.
    late_after: Option<Duration>,
}

impl<'a> Account<'a> {
    pub(crate) const fn new(log: &'a Log, end: Time) -> Self {
        Self { log, end, medians: OnceCell::new(), patience: OnceCell::new(), late_after: None }
    }

    pub(crate) const fn end(&self) -> Time {
        self.end
    }

    /// The length of a period, without the time in which the scenario keeps clients from asking.
    pub(crate) fn time_to_ask(&self, period: Window) -> Duration {
        let quiet = self.log.quiet.and_then(|quiet| quiet.within(period)).map(|quiet| quiet.length());
        period.to.since(period.from + quiet.unwrap_or_default())
    }

    /// Whether clients asked in a period: the last operation that began by its end was open in its second
    /// half.
    pub(crate) fn was_asked(&self, period: Window) -> bool {
        let middle = Time::from_nanos(period.from.nanos().midpoint(period.to.nanos()));
        let begun = self.log.operations.partition_point(|operation| operation.began < period.to);
        self.log.operations[..begun].last().is_some_and(|last| last.ended > middle)
    }

    /// When an operation ended; the end of the run for an open one.
    pub(crate) fn end_of(&self, operation: &Operation) -> Time {
        operation.ended.min(self.end)
    }

    /// How long an operation took, or has waited by the end of the run.
    pub(crate) fn duration_of(&self, operation: &Operation) -> Duration {
        self.end_of(operation).since(operation.began)
    }

    /// Whether an operation had failed or was late by this time.
    #[inline]
    fn is_unserved(&self, operation: &Operation, now: Time) -> bool {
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

        // The previous latency follows a cluster that has become slow. The median spares one that varies.
        let is_sudden = took > operation.previous_latency.saturating_mul(TIMES_USUAL);
        (is_sudden && self.is_unusual(operation, took)) || self.exceeds_patience(took)
    }

    /// Whether this time is far above the median for such operations of a client that has been served before.
    fn is_unusual(&self, operation: &Operation, took: Duration) -> bool {
        let median = || self.medians()[operation.client.slot()][usize::from(operation.is_write)];
        operation.previous_latency != log::ENDLESS && took > median().saturating_mul(TIMES_USUAL)
    }

    /// Whether a wait is too long whatever clients are used to.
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

    fn medians(&self) -> &[[Duration; 2]] {
        self.medians.get_or_init(|| {
            let mut by_client = vec![[Vec::new(), Vec::new()]; self.log.clients()];
            for success in self.log.successes() {
                by_client[success.client.slot()][usize::from(success.is_write)]
                    .push(self.duration_of(success));
            }
            by_client.into_iter().map(|by_kind| by_kind.map(|all| median(all).unwrap_or_default())).collect()
        })
    }
}

/// The latency with this rank, counted from 1 for the lowest; none if there are too few.
fn ranked(latencies: &mut [Duration], rank: usize) -> Option<Duration> {
    (1..=latencies.len()).contains(&rank).then(|| *latencies.select_nth_unstable(rank - 1).1)
}

/// The median by nearest rank.
fn median(mut latencies: Vec<Duration>) -> Option<Duration> {
    let rank = nearest_rank(latencies.len() as u64, 1, 2) as usize;
    ranked(&mut latencies, rank)
}
