//! Confidence intervals of the figures of a summary.

use squall_core::statistics::{FEWEST, FEWEST_FOR_MEDIAN, Interval, Missing, median};

/// The mean and the median of a figure over runs, each with its own 95 % interval.
#[derive(Clone, Copy, Debug)]
pub struct Estimate {
    /// None if no run has the figure.
    pub mean: Option<f64>,
    pub mean_interval: Result<Interval, Missing>,
    pub median: Option<f64>,
    pub median_interval: Option<Interval>,
}

/// The statistic that a table shows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Average {
    Mean,
    Median,
}

impl Average {
    /// The mean, which shows rare bad runs, unless only the median of this many runs has an interval.
    pub fn for_runs(runs: usize) -> Self {
        if (FEWEST_FOR_MEDIAN..FEWEST).contains(&runs) { Self::Median } else { Self::Mean }
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Mean => "mean",
            Self::Median => "median",
        }
    }
}

impl Estimate {
    /// From a part and a whole for each run; the whole of a plain number is 1. Runs whose whole is 0, such as
    /// those without operations, are left out. No ratio can exceed `most`.
    pub fn of_ratios(runs: impl Iterator<Item = (u64, u64)>, most: f64) -> Self {
        let runs: Vec<_> = runs.filter(|(_, whole)| *whole > 0).collect();
        let parts: u128 = runs.iter().map(|(part, _)| u128::from(*part)).sum();
        let wholes: u128 = runs.iter().map(|(_, whole)| u128::from(*whole)).sum();

        let mut sorted: Vec<f64> = runs.iter().map(|(part, whole)| *part as f64 / *whole as f64).collect();
        sorted.sort_by(f64::total_cmp);
        let limited = |Interval { low, high }| Interval { low: low.min(most), high: high.min(most) };

        Self {
            mean: (wholes > 0).then(|| parts as f64 / wholes as f64),
            mean_interval: Interval::of_ratio(&runs).map(limited).ok_or(Missing::of(runs.len())),
            median: median(&sorted),
            median_interval: Interval::of_median(&sorted),
        }
    }

    /// A statistic and the interval of that same statistic.
    pub fn get(&self, average: Average) -> (Option<f64>, Result<Interval, Missing>) {
        match average {
            Average::Mean => (self.mean, self.mean_interval),
            Average::Median => (self.median, self.median_interval.ok_or(Missing::TooFew)),
        }
    }
}
