//! The lengths of periods in many runs, as a table, a line and a histogram.

use super::intervals::{range, range_or_why};
use crate::experiment::batch::periods::{PERCENTILES, Periods};
use crate::render::elections::UNFINISHED;
use crate::render::page::{Grid, Page};
use crate::render::strip::bar;
use crate::render::times::{short_mean, short_ns};
use squall_core::statistics::{Missing, has_percentile, percentile};
use squall_judges::report::format::count;

/// The limits to the bars of a histogram.
const FEWEST_BINS: usize = 5;
const MOST_BINS: usize = 30;

impl Periods {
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
        self.line_with("", &PERCENTILES[..3])
    }

    /// The same with their `kind` after the number, and no percentile but the median.
    pub(in crate::render) fn short_line(&self, kind: &str) -> Option<String> {
        self.line_with(kind, &PERCENTILES[..1])
    }

    fn line_with(&self, kind: &str, percentiles: &[(&str, u64)]) -> Option<String> {
        let (longest, seed) = self.longest?;
        let mut sorted = self.lengths.clone();
        sorted.sort_unstable();

        let periods = sorted.len() as u64;
        if self.unfinished == periods {
            return Some(format!("{} {UNFINISHED} (seed {seed})", count(periods)));
        }

        let mut line = format!("{}{kind}: ", count(periods));
        for (name, tenths) in percentiles.iter().filter(|(_, tenths)| has_percentile(periods, *tenths)) {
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
}
