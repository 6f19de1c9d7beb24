//! Compares a number between two sets of runs that need not share their seeds, or be equally many.
//!
//! Outages are far from normally distributed: most runs may have none, and a few a very long one. So all
//! tests go by order alone.

use squall_core::statistics::mean;
use std::f64::consts::SQRT_2;

/// The old and the new values of a number.
#[derive(Clone, Copy)]
pub struct Samples<'a> {
    pub old: &'a [u64],
    pub new: &'a [u64],
}

impl Samples<'_> {
    /// The old and the new mean; none unless both have values.
    pub fn means(self) -> Option<[f64; 2]> {
        Some([mean(self.old)?, mean(self.new)?])
    }

    /// Whether the new values are higher, in most runs or in a part of them. `error` is the probability that
    /// one of the tests for this errs.
    pub fn rose(self, error: f64) -> bool {
        self.ranks_rose(error) || self.left_range(error)
    }

    /// Whether many values of one set lie beyond all of the other. A harm that needs the fault to hit a
    /// certain node changes too few runs to show in the ranks.
    fn left_range(self, error: f64) -> bool {
        let (highest_old, lowest_new) = (self.old.iter().max(), self.new.iter().min());
        let above = self.new.iter().filter(|value| Some(*value) > highest_old).count() as u64;
        let below = self.old.iter().filter(|value| Some(*value) < lowest_new).count() as u64;

        let [old, new] = [self.old.len(), self.new.len()].map(|count| count as u64);
        Self::share_rose((0, old), (above, new), error) || Self::share_rose((0, new), (below, old), error)
    }

    /// The test of Mann and Whitney, with the normal approximation.
    fn ranks_rose(self, error: f64) -> bool {
        let mut all = [self.old, self.new].concat();
        all.sort_unstable();

        // Equal values share their ranks. The ranks are shifted so that their mean is 0.
        let rank = |value: &u64| {
            let ends =
                all.partition_point(|other| other < value) + all.partition_point(|other| other <= value);
            (ends as f64 - all.len() as f64) / 2.0
        };
        let [old, new] = [self.old.len(), self.new.len()].map(|count| count as f64);
        let squares: f64 = all.iter().map(|value| rank(value) * rank(value)).sum();
        let variance = squares * old * new / ((old + new) * (old + new - 1.0));
        let deviations = self.new.iter().map(rank).sum::<f64>() / variance.sqrt();

        // The approximation overrates a few odd values among many equal ones. So some threshold also has to
        // tell the two sets apart in an exact test.
        let is_split_at = |threshold: &u64| {
            let above = |values: &[u64]| {
                (values.iter().filter(|value| *value >= threshold).count() as u64, values.len() as u64)
            };
            Self::share_rose(above(self.old), above(self.new), error)
        };
        libm::erfc(deviations / SQRT_2) / 2.0 <= error && self.new.iter().any(is_split_at)
    }

    /// Whether a share is higher, likewise. Each is a number of hits, and a number of runs that is no less.
    /// This is Fisher's exact test.
    pub fn share_rose(
        (old_hits, old_runs): (u64, u64),
        (new_hits, new_runs): (u64, u64),
        error: f64,
    ) -> bool {
        let hits = old_hits + new_hits;
        let all_ways = log_of_choices(old_runs + new_runs, hits);
        let chance_of =
            |new| libm::exp(log_of_choices(new_runs, new) + log_of_choices(old_runs, hits - new) - all_ways);
        (new_hits..=hits.min(new_runs)).map(chance_of).sum::<f64>() <= error
    }
}

/// The natural logarithm of a binomial coefficient.
pub(super) fn log_of_choices(all: u64, chosen: u64) -> f64 {
    let log_of_factorial = |number: u64| libm::lgamma(number as f64 + 1.0);
    log_of_factorial(all) - log_of_factorial(chosen) - log_of_factorial(all - chosen)
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::rng::{Stream, below};

    #[test]
    fn four_of_four_against_none_is_luck_once_in_seventy_times() {
        assert!(Samples::share_rose((0, 4), (4, 4), 1.0 / 69.0));
        assert!(!Samples::share_rose((0, 4), (4, 4), 1.0 / 71.0));
    }

    #[test]
    fn a_third_of_the_runs_is_enough_if_they_leave_the_range() {
        let usual = Vec::from_iter(1_000..1_039);
        let with_odd = |every: u64, odd: u64| {
            Vec::from_iter(usual.iter().map(|value| if value % every == 0 { odd } else { *value }))
        };

        assert!(Samples { old: &usual, new: &with_odd(3, 8_000) }.rose(0.000_3));
        assert!(Samples { old: &with_odd(3, 0), new: &usual }.rose(0.000_3));
        assert!(!Samples { old: &usual, new: &with_odd(10, 8_000) }.rose(0.000_3));
    }

    /// In how many of 1,000 comparisons the outages rose. One run in `rarity` has one.
    fn rises(sizes: [usize; 2], rarity: u64, factor: u64) -> usize {
        let rose = |seed: &u64| {
            let mut stream = Stream::new(*seed, "samples", 0, 0);
            let mut outage =
                || u64::from(below(stream.word(), rarity) == 0) * (100 + below(stream.word(), 200));
            let old: Vec<u64> = (0..sizes[0]).map(|_| outage()).collect();
            let new: Vec<u64> = (0..sizes[1]).map(|_| outage() * factor).collect();
            Samples { old: &old, new: &new }.rose(0.005)
        };
        (0..1_000).filter(rose).count()
    }

    #[test]
    fn luck_keeps_within_the_error_for_any_sizes_and_doubled_outages_show() {
        for sizes in [[9, 100], [100, 9], [30, 30], [0, 5]] {
            for rarity in [1, 3, 50] {
                assert!(rises(sizes, rarity, 1) <= 10, "{sizes:?}, {rarity}");
            }
        }
        assert!(rises([15, 30], 1, 2) > 980);
    }
}
