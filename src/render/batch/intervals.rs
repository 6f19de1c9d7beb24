//! Confidence intervals of the figures of a summary.

use super::{Batch, OfSeed};
use squall_core::statistics::{Interval, Missing, Z_95};

/// Percentiles of the periods without a leader, in tenths of a percent.
pub(super) const PERCENTILES: [(&str, u64); 4] = [("p50", 500), ("p90", 900), ("p99", 990), ("p99.9", 999)];

/// Intervals of a figure.
#[derive(Clone, Copy, Debug)]
pub(super) struct Known {
    /// The interval of its mean, or why there is none.
    pub(super) mean: Result<Interval, Missing>,
    /// The interval of its median, which needs fewer runs.
    pub(super) median: Option<Interval>,
}

/// 95 % confidence intervals over seeds.
#[derive(Clone, Debug)]
pub(super) struct Intervals {
    /// Share of runs that fail.
    pub(super) failed: Interval,
    /// Share of time with a leader.
    pub(super) leader: Known,
    /// Share of operations that complete.
    pub(super) clients: Known,
    /// Elections won in a run.
    pub(super) elections: Known,
    /// Time without a leader in a run.
    pub(super) leaderless: Known,
    /// Mean length of periods without a leader.
    pub(super) span: Result<Interval, Missing>,
    /// Percentiles of these lengths; none if there are too few periods or runs.
    pub(super) spans: Vec<Option<Interval>>,
}

impl Intervals {
    pub(super) fn new(batch: &Batch) -> Self {
        let each = &batch.each;
        // Runs without any operations, for example, have no share.
        let ratio = |of: &dyn Fn(&OfSeed) -> (u64, u64)| {
            let all: Vec<_> = each.iter().map(of).filter(|(_, whole)| *whole > 0).collect();
            let medians: Vec<f64> = all.iter().map(|(part, whole)| *part as f64 / *whole as f64).collect();
            Known {
                mean: Interval::of_ratio(&all).ok_or(Missing::of(all.len())),
                median: Interval::of_median(&medians),
            }
        };
        let share = |of: &dyn Fn(&OfSeed) -> (u64, u64)| {
            let Known { mean, median } = ratio(of);
            let mean = mean.map(|it| Interval { low: it.low.min(1.0), high: it.high.min(1.0) });
            Known { mean, median }
        };
        let sizes: Vec<u32> = each.iter().map(|run| run.spans).collect();
        Self {
            failed: Interval::of_rate(batch.total.failed, batch.total.runs, Z_95),
            leader: share(&OfSeed::with_leader),
            clients: share(&|run| (run.done, run.invoked)),
            elections: ratio(&|run| (run.elections, 1)),
            leaderless: ratio(&|run| (run.leaderless_ns, 1)),
            span: ratio(&|run| (run.leaderless_ns, u64::from(run.spans))).mean,
            spans: Interval::of_percentiles(&sizes, &batch.vacant, &PERCENTILES.map(|(_, tenths)| tenths)),
        }
    }
}
