//! The lengths of one kind of period, such as failovers, in many runs.

use super::shares::greatest;
use serde::Serialize;
use squall_core::statistics::{Interval, Missing};
use squall_core::time::Duration;
use squall_judges::Summary;
use std::collections::BTreeMap;

/// The percentiles that are shown, in tenths of a percent.
pub const PERCENTILES: [(&str, u64); 4] = [("p50", 500), ("p90", 900), ("p99", 990), ("p99.9", 999)];

/// The periods of all runs. Times are in nanoseconds.
#[derive(Clone, Debug, Default)]
pub struct Periods {
    /// In the order of the runs. An unfinished one has the `run_length`, so that it ranks longest.
    pub lengths: Vec<u64>,
    run_length: u64,
    pub unfinished: u64,
    /// How many each run had. Intervals need that, because the periods of one run are not independent.
    counts: Vec<u32>,
    /// The longest, and its seed.
    pub longest: Option<(u64, u64)>,
}

/// The periods in JSON, with the 95 % intervals of their mean and percentiles.
#[derive(Serialize)]
pub struct Statistics {
    vacant_ns: Option<Summary>,
    vacant_mean_interval_ns: Option<Interval>,
    vacant_intervals_ns: BTreeMap<&'static str, Option<Interval>>,
}

impl Periods {
    /// No periods yet, for runs of this length.
    pub(crate) fn new(run_length: Duration) -> Self {
        Self { run_length: run_length.nanos(), ..Self::default() }
    }

    /// Adds those of the next run. An unfinished one has no length.
    pub(crate) fn add(&mut self, lengths: impl IntoIterator<Item = Option<u64>>, seed: u64) {
        let mut periods = 0;
        for length in lengths {
            self.unfinished += u64::from(length.is_none());
            let length = length.unwrap_or(self.run_length);
            self.lengths.push(length);
            greatest(&mut self.longest, length, seed);
            periods += 1;
        }
        self.counts.push(periods);
    }

    /// The lengths as they were added.
    pub fn lengths(&self) -> Vec<Option<u64>> {
        self.lengths.iter().map(|length| self.finished(*length)).collect()
    }

    /// A length, unless it stands for an unfinished period.
    pub fn finished(&self, length: u64) -> Option<u64> {
        (self.unfinished == 0 || length < self.run_length).then_some(length)
    }

    pub fn summary(&self) -> Option<Summary> {
        Summary::of(self.lengths.clone())
    }

    pub fn statistics(&self) -> Statistics {
        Statistics {
            vacant_ns: self.summary(),
            vacant_mean_interval_ns: self.mean_interval().ok(),
            vacant_intervals_ns: self.percentile_intervals().map(|((name, _), ends)| (name, ends)).collect(),
        }
    }

    /// The intervals of the percentiles for a chart: the share of longer periods, and the two ends.
    pub fn marks(&self) -> Vec<(f64, (u64, u64))> {
        let marks = self.percentile_intervals().filter_map(|((_, tenths), interval)| {
            let Interval { low, high } = interval?;
            self.finished(high as u64)?;
            Some((1.0 - tenths as f64 / 1_000.0, (low.max(0.0) as u64, high.max(0.0) as u64)))
        });
        marks.collect()
    }

    pub fn mean_interval(&self) -> Result<Interval, Missing> {
        if self.unfinished > 0 {
            return Err(Missing::Unfinished);
        }
        let mut lengths = self.lengths.iter();
        let mut sums = Vec::new();
        for &periods in self.counts.iter().filter(|periods| **periods > 0) {
            sums.push((lengths.by_ref().take(periods as usize).sum(), u64::from(periods)));
        }
        Interval::of_ratio(&sums).ok_or(Missing::of(sums.len()))
    }

    /// Each of [`PERCENTILES`] with its interval; none if there are too few periods or runs.
    pub fn percentile_intervals(&self) -> impl Iterator<Item = ((&'static str, u64), Option<Interval>)> {
        let tenths = PERCENTILES.map(|(_, tenths)| tenths);
        PERCENTILES.into_iter().zip(Interval::of_percentiles(&self.counts, &self.lengths, &tenths))
    }
}
