//! Percentiles of the latency of all operations: also of those that failed, and of those that a stuck client
//! could not begin.
//!
//! A closed-loop client that waits for ten seconds adds one slow operation, where it would have added a
//! thousand fast ones. That is *coordinated omission*. So the omitted operations count too, each from the
//! time at which it should have begun.

use super::{Ending, FAR_SLOWER, NOTICEABLE_WAIT, Operation, Selection, Window, median, ranked};
use squall_core::plan::Operations;
use squall_core::statistics::nearest_rank;
use squall_core::time::{Duration, Time};

/// The latencies of the operations of a period.
#[derive(Debug, Default)]
pub(crate) struct Latencies {
    /// Those of the operations that did not fail.
    measured: Vec<Duration>,
    /// The operations that were omitted behind a slow one.
    delayed: Vec<Omitted>,
    /// Number of operations that failed or are overdue.
    pub(crate) failed: u64,
    /// Number of omitted operations, behind slow and behind failed ones.
    pub(crate) omitted: u64,
}

/// The operations that one stuck client could not begin. They end together with the one that held them up.
#[derive(Clone, Copy, Debug)]
struct Omitted {
    count: u64,
    /// The latency of the last one, in nanoseconds. Each earlier one took one `pace` longer.
    shortest: u64,
    pace: u64,
}

impl Selection<'_> {
    /// The latencies of the operations of a kind that began in a period, or should have.
    pub(crate) fn latencies(&self, kind: Operations, period: Window) -> Latencies {
        let account = self.account;
        let is_noticeable = |operation| account.duration_of(operation) > NOTICEABLE_WAIT;

        let mut latencies = Latencies::default();
        for operation in self.begun_in(period).filter(|operation| operation.is_among(kind)) {
            if self.counts_as_failed(operation) {
                latencies.failed += 1;
            } else if operation.is_done() || is_noticeable(operation) {
                latencies.measured.push(account.duration_of(operation));
            }
        }

        let Some(pace) = self.pace(kind) else { return latencies };
        let earlier = self.begun_in(Window { from: Time::ZERO, to: period.to });
        for stuck in earlier.filter(|operation| is_noticeable(operation)) {
            if !self.holds_up_others(stuck) {
                continue;
            }
            let blocked = Window { from: stuck.began, to: account.end_of(stuck) };
            let Some(omitted) = Omitted::new(blocked, pace.nanos(), period) else { continue };
            latencies.omitted = latencies.omitted.saturating_add(omitted.count);
            if !self.counts_as_failed(stuck) {
                latencies.delayed.push(omitted);
            }
        }
        latencies
    }

    /// Whether an operation is so much worse than its client's others that these would have begun meanwhile.
    fn holds_up_others(&self, operation: &Operation) -> bool {
        let account = self.account;
        let took = account.duration_of(operation);
        operation.has_failed_by(account.end)
            || account.exceeds_patience(took)
            || account
                .median_latency(operation)
                .is_some_and(|median| took > median.saturating_mul(FAR_SLOWER))
    }

    fn counts_as_failed(&self, operation: &Operation) -> bool {
        operation.has_failed_by(self.account.end)
            || (operation.ending == Ending::Open && self.is_overdue(operation))
    }

    /// The usual time from one operation of a kind to the next, in a closed loop. A client that is stuck in
    /// a write also omits reads.
    fn pace(&self, kind: Operations) -> Option<Duration> {
        let think = self.account.log.think?;
        let pace = think.saturating_add(median(self.success_latencies().collect()).unwrap_or_default());
        let meant = self.begun_in(Window::ALWAYS).filter(|operation| operation.is_among(kind)).count();
        let nanos = (u128::from(pace.nanos()) * self.begun.len() as u128).checked_div(meant as u128)?;
        u64::try_from(nanos).ok().filter(|nanos| *nanos > 0).map(Duration::from_nanos)
    }
}

impl Omitted {
    /// The operations that a client would have begun within `period`, had it not been `blocked`.
    fn new(blocked: Window, pace: u64, period: Window) -> Option<Self> {
        // Operation number 0 is the one that blocks.
        let first_from = |time: Time| time.since(blocked.from).nanos().div_ceil(pace);
        let numbers = first_from(period.from).max(1)..first_from(period.to.min(blocked.to));
        let last = numbers.clone().next_back()?;
        Some(Self {
            count: numbers.end - numbers.start,
            shortest: blocked.length().nanos() - last * pace,
            pace,
        })
    }

    /// How many of them took at most this many nanoseconds.
    fn within(&self, limit: u64) -> u64 {
        limit.checked_sub(self.shortest).map_or(0, |spare| self.count.min(spare / self.pace + 1))
    }
}

impl Latencies {
    /// Number of operations that began.
    pub(crate) const fn begun(&self) -> u64 {
        self.measured.len() as u64 + self.failed
    }

    /// A percentile by nearest rank, given in thousandths of a percent. Failed operations rank last, and
    /// there is none if it falls on one of them.
    pub(crate) fn percentile(&mut self, thousandths: u32) -> Option<Duration> {
        let all = self.begun().saturating_add(self.omitted);
        let rank = u128::from(nearest_rank(all, thousandths.into(), 100_000));
        if self.delayed.is_empty() {
            return ranked(&mut self.measured, usize::try_from(rank).ok()?);
        }

        // The omitted operations may be too many to list. Search for the least limit that enough are within.
        self.measured.sort_unstable();
        let is_enough = |limit: u64| {
            let measured = self.measured.partition_point(|latency| latency.nanos() <= limit) as u128;
            measured + self.delayed.iter().map(|omitted| u128::from(omitted.within(limit))).sum::<u128>()
                >= rank
        };
        let (mut low, mut high) = (0, u64::MAX / 2);
        while low < high {
            let middle = u64::midpoint(low, high);
            if is_enough(middle) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        is_enough(low).then_some(Duration::from_nanos(low))
    }
}
