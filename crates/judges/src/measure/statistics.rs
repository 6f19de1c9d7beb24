//! Figures over samples.
//!
//! **Up to 131,072 times of a kind are kept exactly**; beyond that only their ten highest bits. So
//! percentiles are exact in all but very long runs, and memory does not grow with a run's length.

use serde::Serialize;
use squall_core::collections::SortedMap;
use squall_core::statistics::nearest_rank;

/// Mean, percentiles and maximum of some samples. Percentiles are by nearest rank: `p90` is the least sample
/// that nine in ten don't exceed. They are exact, but rounded down if there are very many samples.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Summary {
    /// How many samples.
    pub count: u64,
    /// Their mean, rounded down.
    pub mean: u64,
    /// The median.
    pub p50: u64,
    /// The 90th percentile.
    pub p90: u64,
    /// The 99th percentile.
    pub p99: u64,
    /// The greatest.
    pub max: u64,
}

impl Summary {
    /// The summary of these samples; `None` if there are none.
    pub fn of(mut samples: Vec<u64>) -> Option<Self> {
        samples.sort_unstable();
        let max = *samples.last()?;
        let sum = samples.iter().map(|sample| u128::from(*sample)).sum();
        Some(Self::by_rank(samples.len() as u64, sum, max, |rank| samples[rank as usize - 1]))
    }

    /// The summary of `count` samples; `sample` returns the one with a given rank, from 1.
    fn by_rank(count: u64, sum: u128, max: u64, sample: impl Fn(u64) -> u64) -> Self {
        let percentile = |percent: u64| sample(nearest_rank(count, percent, 100));
        let mean = u64::try_from(sum / u128::from(count)).expect("a mean is not above the maximum");
        Self { count, mean, p50: percentile(50), p90: percentile(90), p99: percentile(99), max }
    }
}

/// Maximum number of samples that are kept exactly: 1 MiB.
const KEPT: usize = 1 << 17;
/// Number of high bits kept of each sample beyond that. The rounding error is below one part in 512.
const BITS: u32 = 10;

/// A growing set of samples. Beyond `KEPT` it becomes a histogram, so that memory does not grow with the
/// length of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Samples {
    exact: Vec<u64>,
    rounded: SortedMap<u64, u64>,
    count: u64,
    sum: u128,
    max: u64,
}

impl Samples {
    /// Adds a sample.
    pub(crate) fn add(&mut self, sample: u64) {
        self.count += 1;
        self.sum += u128::from(sample);
        self.max = self.max.max(sample);
        if self.count <= KEPT as u64 {
            return self.exact.push(sample);
        }
        for kept in std::mem::take(&mut self.exact) {
            self.round(kept);
        }
        self.round(sample);
    }

    fn round(&mut self, sample: u64) {
        let dropped = (u64::BITS - sample.leading_zeros()).saturating_sub(BITS);
        *self.rounded.get_or_default(sample >> dropped << dropped) += 1;
    }

    /// How many there are.
    pub(crate) fn count(&self) -> u64 {
        self.count
    }

    /// The summary of the samples plus `zeroes` samples of 0; `None` if there are none.
    pub(crate) fn summary(&self, zeroes: u64) -> Option<Summary> {
        let count = self.count + zeroes;
        let mut exact = self.exact.clone();
        exact.sort_unstable();
        let sample = |rank: u64| match rank.checked_sub(zeroes + 1) {
            None => 0,
            Some(before) if self.rounded.is_empty() => exact[before as usize],
            Some(before) => {
                let mut seen = 0;
                let found = self.rounded.iter().find(|(_, times)| {
                    seen += *times;
                    seen > before
                });
                found.expect("a rank is not above the count").0
            }
        };
        (count > 0).then(|| Summary::by_rank(count, self.sum, self.max, sample))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_samples_by_nearest_rank() {
        assert_eq!(Summary::of(vec![]), None);
        let one = Summary::of(vec![7]).expect("a sample");
        assert_eq!((one.count, one.mean, one.p50, one.p99, one.max), (1, 7, 7, 7, 7));
        let ten = Summary::of((1..=10).rev().collect()).expect("samples");
        assert_eq!((ten.mean, ten.p50, ten.p90, ten.p99, ten.max), (5, 5, 9, 10, 10));
        let many = Summary::of((1..=1000).collect()).expect("samples");
        assert_eq!((many.p50, many.p90, many.p99), (500, 900, 990));
        assert_eq!(Summary::of(vec![u64::MAX; 3]).expect("samples").mean, u64::MAX);
    }

    fn all(samples: impl Iterator<Item = u64>) -> Samples {
        let mut all = Samples::default();
        samples.for_each(|sample| all.add(sample));
        all
    }

    #[test]
    fn samples_as_they_come_have_the_same_summary() {
        assert_eq!(all([].into_iter()).summary(0), None);
        let some = || (0..1000).map(|number: u64| number * number % 977);
        assert_eq!(all(some()).summary(0), Summary::of(some().collect()));
        let with_zeroes = some().chain(std::iter::repeat_n(0, 300)).collect();
        assert_eq!(all(some()).summary(300), Summary::of(with_zeroes));
    }

    #[test]
    fn of_very_many_samples_the_percentiles_are_rounded_down() {
        let many = || (0..3 * KEPT as u64).map(|number| number * 7919 % 1_000_003 * 1000);
        let (rounded, exact) = (all(many()).summary(5), Summary::of(many().chain([0; 5]).collect()));
        let (rounded, exact) = (rounded.expect("samples"), exact.expect("samples"));
        assert_eq!((rounded.count, rounded.mean, rounded.max), (exact.count, exact.mean, exact.max));
        for (rounded, exact) in [(rounded.p50, exact.p50), (rounded.p90, exact.p90), (rounded.p99, exact.p99)]
        {
            assert!(rounded <= exact && exact - rounded < exact / 512, "{rounded} for {exact}");
        }
    }

    #[test]
    fn memory_does_not_grow_with_the_samples() {
        let many = all((0..4 * KEPT as u64).map(|number| number * 7919 % 1_000_003 * 1000));
        assert!(many.exact.capacity() == 0 && many.rounded.len() < 12 << BITS);
    }
}
