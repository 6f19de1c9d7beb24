//! The lengths of one kind of period without a leader, such as failovers, in many runs.

use super::intervals::{range, range_or_why};
use super::shares::greatest;
use crate::render::elections::UNFINISHED;
use crate::render::page::{Grid, Page};
use crate::render::strip::bar;
use crate::render::times::{short_mean, short_ns};
use serde::Serialize;
use squall_core::statistics::{Interval, Missing, has_percentile, percentile};
use squall_core::time::Duration;
use squall_judges::report::Summary;
use squall_judges::report::format::count;
use std::collections::BTreeMap;

/// The percentiles that are shown, in tenths of a percent.
const PERCENTILES: [(&str, u64); 4] = [("p50", 500), ("p90", 900), ("p99", 990), ("p99.9", 999)];

/// The limits to the bars of a histogram.
const FEWEST_BINS: usize = 5;
const MOST_BINS: usize = 30;

/// The periods of all runs. Times are in nanoseconds.
#[derive(Clone, Debug, Default)]
pub(in crate::render) struct Periods {
    /// In the order of the runs. An unfinished one has the `run_length`, so that it ranks longest.
    lengths: Vec<u64>,
    run_length: u64,
    unfinished: u64,
    /// How many each run had. Intervals need that, because the periods of one run are not independent.
    counts: Vec<u32>,
    /// The longest, and its seed.
    longest: Option<(u64, u64)>,
}

/// The periods in JSON, with the 95 % intervals of their mean and percentiles.
#[derive(Serialize)]
pub(super) struct Statistics {
    vacant_ns: Option<Summary>,
    vacant_mean_interval_ns: Option<Interval>,
    vacant_intervals_ns: BTreeMap<&'static str, Option<Interval>>,
}

impl Periods {
    /// No periods yet, for runs of this length.
    pub(super) fn new(run_length: Duration) -> Self {
        Self { run_length: run_length.nanos(), ..Self::default() }
    }

    /// Adds those of the next run. An unfinished one has no length.
    pub(super) fn add(&mut self, lengths: impl IntoIterator<Item = Option<u64>>, seed: u64) {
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
    pub(in crate::render) fn lengths(&self) -> Vec<Option<u64>> {
        self.lengths.iter().map(|length| self.finished(*length)).collect()
    }

    /// A length, unless it stands for an unfinished period.
    fn finished(&self, length: u64) -> Option<u64> {
        (self.unfinished == 0 || length < self.run_length).then_some(length)
    }

    fn text(&self, length: u64) -> String {
        self.finished(length).map_or(UNFINISHED.into(), short_ns)
    }

    /// A heading and a table, if there are any periods.
    pub(super) fn show(&self, title: &str, meaning: &str, page: &mut Page<'_>) {
        let periods = self.lengths.len() as u64;
        let Some((longest, seed)) = self.longest else { return };
        page.heading(title, &format!("{} in all runs: {meaning}", count(periods)));

        let mut grid = Grid::with_head(["figure", "length", "95 % interval"]).numbers([1]);
        let mean = self.lengths.iter().map(|length| u128::from(*length)).sum::<u128>() / u128::from(periods);
        if self.unfinished == 0 {
            grid.rows.push(vec![
                "mean".into(),
                short_ns(mean as u64),
                range_or_why(self.mean_interval(), &short_mean),
            ]);
        }

        let mut sorted = self.lengths.clone();
        sorted.sort_unstable();
        for ((name, tenths), interval) in self.percentile_intervals() {
            if let Some(length) = percentile(&sorted, tenths).filter(|_| has_percentile(periods, tenths)) {
                let interval = interval.map_or(Missing::TooFew.text().into(), |known| {
                    range(known, &|end| self.text(end.round() as u64))
                });
                grid.rows.push(vec![name.into(), self.text(length), interval]);
            }
        }

        grid.rows.push(vec![format!("max, with seed {seed}"), self.text(longest), String::new()]);
        let has_interval = grid.rows[1..].iter().any(|row| !["", Missing::TooFew.text()].contains(&&*row[2]));
        page.grid(if has_interval { grid } else { grid.without(&[2]) });
    }

    /// Their number and their lengths in a line; none without periods.
    pub(super) fn line(&self) -> Option<String> {
        let (longest, seed) = self.longest?;
        let mut sorted = self.lengths.clone();
        sorted.sort_unstable();

        let periods = sorted.len() as u64;
        if self.unfinished == periods {
            return Some(format!("{} {UNFINISHED} (seed {seed})", count(periods)));
        }

        let mut line = format!("{}: ", count(periods));
        for (name, tenths) in PERCENTILES[..3].iter().filter(|(_, tenths)| has_percentile(periods, *tenths)) {
            let length = self.finished(percentile(&sorted, *tenths)?);
            line.extend(length.map(|length| format!("{name} {}, ", short_ns(length))));
        }
        Some(match self.unfinished {
            0 => format!("{line}max {} (seed {seed})", short_ns(longest)),
            unfinished => format!("{line}{} {UNFINISHED} (seed {seed})", count(unfinished)),
        })
    }

    /// The distribution as bars between the shortest and the longest; none if it would show only chance.
    pub(super) fn histogram(&self) -> Option<String> {
        let (&shortest, (longest, _)) = self.lengths.iter().min().zip(self.longest)?;
        let mut bins = vec![0; (self.lengths.len() / 2).min(MOST_BINS)];
        if bins.len() < FEWEST_BINS || shortest == longest || self.unfinished > 0 {
            return None;
        }

        let width = (longest - shortest) / bins.len() as u64 + 1;
        self.lengths.iter().for_each(|length| bins[((length - shortest) / width) as usize] += 1);
        let fullest = *bins.iter().max()?;
        let bars: String =
            bins.iter().map(|&periods| if periods == 0 { '·' } else { bar(periods, fullest) }).collect();
        Some(format!("{} {bars} {}", short_ns(shortest), short_ns(longest)))
    }

    pub(super) fn statistics(&self) -> Statistics {
        Statistics {
            vacant_ns: Summary::of(self.lengths.clone()),
            vacant_mean_interval_ns: self.mean_interval().ok(),
            vacant_intervals_ns: self.percentile_intervals().map(|((name, _), ends)| (name, ends)).collect(),
        }
    }

    /// The intervals of the percentiles for a chart: the share of longer periods, and the two ends.
    pub(in crate::render) fn marks(&self) -> Vec<(f64, (u64, u64))> {
        let marks = self.percentile_intervals().filter_map(|((_, tenths), interval)| {
            let Interval { low, high } = interval?;
            self.finished(high as u64)?;
            Some((1.0 - tenths as f64 / 1_000.0, (low.max(0.0) as u64, high.max(0.0) as u64)))
        });
        marks.collect()
    }

    fn mean_interval(&self) -> Result<Interval, Missing> {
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
    fn percentile_intervals(&self) -> impl Iterator<Item = ((&'static str, u64), Option<Interval>)> {
        let tenths = PERCENTILES.map(|(_, tenths)| tenths);
        PERCENTILES.into_iter().zip(Interval::of_percentiles(&self.counts, &self.lengths, &tenths))
    }
}
