//! The account of service: what the clients got, by their operations alone.
//!
//! Reports, expectations, studies and advice all ask the [`Account`]. It knows nothing of leaders, commits or
//! the timers of the cluster, since a cluster could look better by changing those. They only *explain* an
//! outage, in `blame`. `docs/reference/metrics.md` has the definitions.
//!
//! | Module | Question |
//! |---|---|
//! | `log` | Which operations began, and how did each end? |
//! | `usual` | Was an operation late? |
//! | `selection` | How many operations of some clients succeeded in a period? |
//! | `waits` | When did these clients go without service? |
//! | `left_behind` | Was that the trouble of some clients, while others were served? |
//! | `uptime` | For how much of the time were they served within the deadline? |
//! | `mean_wait` | How long did they wait for a success, on average? |
//! | `latencies` | How long did their operations take? |
//! | `failures` | When did operations keep failing outside all outages? |
//! | `comparable` | What do comparisons count, by a threshold that all sides share? |
//! | `figures`, `groups`, `over_time` | What does a report say of all that? |

mod comparable;
mod failures;
mod figures;
mod groups;
mod latencies;
#[cfg(test)]
mod laws;
mod left_behind;
mod log;
mod mean_wait;
mod over_time;
mod selection;
mod uptime;
mod usual;
mod waits;

pub use comparable::{ComparableService, ServiceByThreshold};
pub use failures::Failing;
pub use figures::{Served, ServiceFigures};
pub use groups::GroupService;
pub(crate) use log::{Ending, Log, Operation};
pub use over_time::{ServiceOverTime, ServiceStep};
pub(crate) use selection::Selection;
pub use usual::PATIENCE;
pub use waits::{ClientOutage, Window};

use squall_core::statistics::nearest_rank;
use squall_core::time::{Duration, Time};
use std::cell::OnceCell;

/// Up to this length no wait is an outage, and no operation is late.
pub const NOTICEABLE_WAIT: Duration = Duration::from_millis(150);

/// An operation that takes this many times as long as another is far slower.
const FAR_SLOWER: u64 = 5;

/// The service of a run up to some time. It computes only what it is asked for.
#[derive(Debug)]
pub struct Account<'a> {
    log: &'a Log,
    end: Time,
    /// For each client, what it knows of reads and of writes.
    experiences: OnceCell<Vec<[usual::Experience; 2]>>,
    patience: OnceCell<Duration>,
    /// A fixed threshold for late operations, in place of what clients are used to.
    late_after: Option<Duration>,
}

impl<'a> Account<'a> {
    pub(crate) const fn new(log: &'a Log, end: Time) -> Self {
        Self { log, end, experiences: OnceCell::new(), patience: OnceCell::new(), late_after: None }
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
