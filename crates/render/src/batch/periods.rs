//! The lengths of periods in many runs, as a table, a line and a histogram.

use super::intervals::{range, range_or_why};
use crate::elections::UNFINISHED;
use crate::page::{Grid, Page};
use crate::strip::bar;
use crate::times::{short_mean, short_ns};
use squall_core::statistics::{Missing, has_percentile, percentile};
use squall_experiment::batch::periods::{PERCENTILES, Periods};
use squall_judges::format::count;

/// The limits to the bars of a histogram.
const FEWEST_BINS: usize = 5;
const MOST_BINS: usize = 30;

fn period_text(periods: &Periods, length: u64) -> String {
    periods.finished(length).map_or(UNFINISHED.into(), short_ns)
}

/// A heading and a table, if there are any periods.
pub(super) fn show_period_rows(all: &Periods, title: &str, meaning: &str, page: &mut Page<'_>) {
    let periods = all.lengths.len() as u64;
    let Some((longest, seed)) = all.longest else { return };
    page.heading(title, &format!("{} in all runs: {meaning}", count(periods)));

    let mut grid = Grid::with_head(["figure", "length", "95 % interval"]).numbers([1]);
    let mean = all.lengths.iter().map(|length| u128::from(*length)).sum::<u128>() / u128::from(periods);
    if all.unfinished == 0 {
        grid.rows.push(vec![
            "mean".into(),
            short_ns(mean as u64),
            range_or_why(all.mean_interval(), &short_mean),
        ]);
    }

    let mut sorted = all.lengths.clone();
    sorted.sort_unstable();
    for ((name, tenths), interval) in all.percentile_intervals() {
        if let Some(length) = percentile(&sorted, tenths).filter(|_| has_percentile(periods, tenths)) {
            let interval = interval.map_or(Missing::TooFew.text().into(), |known| {
                range(known, &|end| period_text(all, end.round() as u64))
            });
            grid.rows.push(vec![name.into(), period_text(all, length), interval]);
        }
    }

    grid.rows.push(vec![format!("max, with seed {seed}"), period_text(all, longest), String::new()]);
    let has_interval = grid.rows[1..].iter().any(|row| !["", Missing::TooFew.text()].contains(&&*row[2]));
    page.grid(if has_interval { grid } else { grid.without(&[2]) });
}

/// Their number and their lengths in a line; none without periods.
pub(super) fn periods_line(periods: &Periods) -> Option<String> {
    periods_line_with(periods, "", &PERCENTILES[..3])
}

/// The same with their `kind` after the number, and no percentile but the median.
pub(crate) fn short_periods_line(periods: &Periods, kind: &str) -> Option<String> {
    periods_line_with(periods, kind, &PERCENTILES[..1])
}

fn periods_line_with(all: &Periods, kind: &str, percentiles: &[(&str, u64)]) -> Option<String> {
    let (longest, seed) = all.longest?;
    let mut sorted = all.lengths.clone();
    sorted.sort_unstable();

    let periods = sorted.len() as u64;
    if all.unfinished == periods {
        return Some(format!("{} {UNFINISHED} (seed {seed})", count(periods)));
    }

    let mut line = format!("{}{kind}: ", count(periods));
    for (name, tenths) in percentiles.iter().filter(|(_, tenths)| has_percentile(periods, *tenths)) {
        let length = all.finished(percentile(&sorted, *tenths)?);
        line.extend(length.map(|length| format!("{name} {}, ", short_ns(length))));
    }
    Some(match all.unfinished {
        0 => format!("{line}max {} (seed {seed})", short_ns(longest)),
        unfinished => format!("{line}{} {UNFINISHED} (seed {seed})", count(unfinished)),
    })
}

/// The distribution as bars between the shortest and the longest; none if it would show only chance.
pub(super) fn periods_histogram(all: &Periods) -> Option<String> {
    let (&shortest, (longest, _)) = all.lengths.iter().min().zip(all.longest)?;
    let mut bins = vec![0; (all.lengths.len() / 2).min(MOST_BINS)];
    if bins.len() < FEWEST_BINS || shortest == longest || all.unfinished > 0 {
        return None;
    }

    let width = (longest - shortest) / bins.len() as u64 + 1;
    all.lengths.iter().for_each(|length| bins[((length - shortest) / width) as usize] += 1);
    let fullest = *bins.iter().max()?;
    let bars: String =
        bins.iter().map(|&periods| if periods == 0 { '·' } else { bar(periods, fullest) }).collect();
    Some(format!("{} {bars} {}", short_ns(shortest), short_ns(longest)))
}
