//! Compares a number between two sets of runs, seed by seed.
//!
//! Chance affects two runs with the same seed alike, so the mean of their differences has a far narrower
//! interval than the difference of the means.

use super::samples::log_of_choices;
use squall_core::statistics::{Interval, is_above, mean};
use std::f64::consts::LN_2;

/// The probability that chance alone makes a comparison show a change. Tests that are made together share it.
pub const ERROR: f64 = 0.05;

/// The same for a look at the first runs, to see whether the others are needed.
pub const EARLY_ERROR: f64 = 0.001;

/// The same for each test for a side effect, which is one side of a two-sided test.
pub const SIDE_EFFECT_ERROR: f64 = ERROR / 2.0;

/// The old and the new value of a number, for each seed that has both.
pub struct Pairs {
    pub old: Vec<u64>,
    pub new: Vec<u64>,
}

impl Pairs {
    /// Pairs values that are in the order of the same seeds, as far as both lists go.
    pub fn new(old: &[u64], new: &[u64]) -> Self {
        let (old, new) = old.iter().zip(new).unzip();
        Self { old, new }
    }

    /// Keeps the seeds that have both an old and a new value.
    pub fn known(values: impl Iterator<Item = (Option<u64>, Option<u64>)>) -> Self {
        let (old, new) = values.filter_map(|(old, new)| old.zip(new)).unzip();
        Self { old, new }
    }

    /// Number of pairs.
    pub(crate) fn count(&self) -> usize {
        self.old.len()
    }

    /// The old and the new mean; 0 without pairs.
    pub fn means(&self) -> [f64; 2] {
        [&self.old, &self.new].map(|values| mean(values).unwrap_or(0.0))
    }

    /// The mean of new minus old; 0 without pairs.
    pub fn difference(&self) -> f64 {
        let sum: i128 = differences(&self.old, &self.new).into_iter().map(i128::from).sum();
        sum as f64 / self.count().max(1) as f64
    }

    /// 95 % confidence interval of that mean; none with too few pairs, or if all differ by the same.
    pub fn interval(&self) -> Option<Interval> {
        Interval::of_differences(&differences(&self.old, &self.new))
    }

    /// Whether the number rose by more than `by`. `error` is the probability that it only seems so.
    pub fn rose(&self, by: f64, error: f64) -> bool {
        is_above(&differences(&self.old, &self.new), by, error)
    }

    /// For values that are 1 if a run failed: whether more fail than before, beyond what luck explains.
    pub fn fail_more(&self) -> bool {
        self.rose(0.0, SIDE_EFFECT_ERROR)
    }

    /// Whether the number fell with more seeds than it rose, beyond what luck explains: the sign test. It is
    /// exact, so five pairs can be enough.
    pub fn fell_more_often(&self, error: f64) -> bool {
        let differences = differences(&self.old, &self.new);
        let changed = differences.iter().filter(|difference| **difference != 0).count() as u64;
        let rose = differences.iter().filter(|difference| **difference > 0).count() as u64;

        let chance_of = |rises| libm::exp(log_of_choices(changed, rises) - changed as f64 * LN_2);
        (0..=rose).map(chance_of).sum::<f64>() <= error
    }

    /// The same pairs, from new to old.
    pub(crate) fn reversed(self) -> Self {
        Self { old: self.new, new: self.old }
    }

    /// Whether more pairs may still show that the number fell by more than `by`. The mean has to have fallen
    /// that far, and two thirds of its interval once there is one. So that one unlucky run does not decide,
    /// it is also enough if most pairs have.
    pub fn may_fall(&self, by: f64) -> bool {
        let fall = self.interval().map_or(-self.difference(), |it| -it.high + (it.high - it.low) / 3.0);
        let fallen = differences(&self.new, &self.old).into_iter().filter(|it| *it as f64 > by).count();
        fall > by || fallen * 10 >= self.count() * 7
    }

    /// Whether the number fell by more than `by`, likewise.
    pub fn fell(&self, by: f64, error: f64) -> bool {
        is_above(&differences(&self.new, &self.old), by, error)
    }
}

fn differences(from: &[u64], to: &[u64]) -> Vec<i64> {
    let beyond = |from, to| if to > from { i64::MAX } else { i64::MIN };
    from.iter().zip(to).map(|(&from, &to)| to.checked_signed_diff(from).unwrap_or(beyond(from, to))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sign_test_needs_five_gains_or_seven_against_one_loss() {
        let is_clear = |gains: usize, losses: usize| {
            let pairs = [vec![(Some(1), Some(0)); gains], vec![(Some(0), Some(1)); losses]].concat();
            Pairs::known(pairs.into_iter()).fell_more_often(ERROR)
        };
        assert!(is_clear(5, 0) && is_clear(7, 1));
        assert!(!is_clear(0, 0) && !is_clear(4, 0) && !is_clear(6, 1));
    }

    #[test]
    fn a_small_shift_shows_between_very_different_seeds() {
        let old: Vec<u64> = (0..20).map(|seed| seed * 1_000).collect();
        let new: Vec<u64> = old.iter().map(|value| value + 10 + value % 3).collect();
        let pairs = Pairs::new(&old, &new);
        assert!(pairs.rose(0.0, ERROR));
        assert!(!pairs.rose(12.0, ERROR));
        assert!(!pairs.fell(0.0, ERROR));
        assert!(Pairs::new(&new, &old).fell(0.0, ERROR));
    }

    #[test]
    fn seeds_that_lack_a_value_are_left_out() {
        let pairs = Pairs::known([(Some(1), Some(4)), (None, Some(9)), (Some(9), None)].into_iter());
        assert_eq!((pairs.count(), pairs.means(), pairs.difference()), (1, [1.0, 4.0], 3.0));
        assert_eq!(Pairs::new(&[1, 9], &[4]).means(), [1.0, 4.0]);
    }
}
