//! Maps random words to numbers, durations and choices.
//!
//! A *word* is a random `u64`. The same word always gives the same result.

use squall_core::plan::Between;
use squall_core::rng::{Distribution, Stream, below, log_uniform};
use squall_core::time::Duration;

/// Drawn numbers are rounded to this many digits, so that people can read them.
const SIGNIFICANT_DIGITS: u32 = 3;

/// True for one word out of `n`.
pub(crate) fn one_in(word: u64, n: u64) -> bool {
    below(word, n) == 0
}

/// True for this percentage of all words.
pub(crate) fn in_percent(word: u64, percent: u64) -> bool {
    below(word, 100) < percent
}

/// One of the choices, which are all equally likely.
pub(super) fn pick<T: Copy>(word: u64, choices: &[T]) -> T {
    choices[below(word, choices.len() as u64) as usize]
}

/// One of the choices, each of which comes with a weight and is drawn in proportion to it. `None` if no
/// weight is above 0.
pub(crate) fn choose<T>(word: u64, choices: impl Iterator<Item = (T, u64)> + Clone) -> Option<T> {
    let total: u64 = choices.clone().map(|(_, weight)| weight).sum();
    if total == 0 {
        return None;
    }

    // The weights are laid end to end, and the word picks a point on them.
    let point = below(word, total);
    let mut end = 0;
    for (choice, weight) in choices {
        end += weight;
        if point < end {
            return Some(choice);
        }
    }
    unreachable!("the point lies below the total of the weights")
}

/// A number from a range in which all numbers are equally likely.
pub(super) fn draw_evenly(word: u64, range: Between<u32>) -> u32 {
    let count = u64::from(range.most - range.least) + 1;
    range.least + below(word, count) as u32
}

/// A number from a range in which all orders of magnitude are equally likely.
pub(crate) fn draw_number(word: u64, range: Between<u32>) -> u32 {
    draw_by_magnitude(word, range.least.into(), range.most.into()) as u32
}

/// A duration from a range in which all orders of magnitude are equally likely.
pub(crate) fn draw_duration(word: u64, range: Between<Duration>) -> Duration {
    Duration::from_nanos(draw_by_magnitude(word, range.least.nanos(), range.most.nanos()))
}

/// A uniform distribution whose ends are two durations drawn from the range. Takes two words.
pub(super) fn draw_distribution(stream: &mut Stream, range: Between<Duration>) -> Distribution {
    let one = draw_duration(stream.word(), range);
    let other = draw_duration(stream.word(), range);
    Distribution::Uniform(one.min(other), one.max(other))
}

/// A [rounded] number from `least` to `most`, with all orders of magnitude equally likely.
///
/// From 1 to 1,000, a third of the results are below 10, and another third are from 10 to 99.
pub(crate) fn draw_by_magnitude(word: u64, least: u64, most: u64) -> u64 {
    if least == most {
        return least;
    }

    // Zero has no order of magnitude, so a range from 0 begins at 1.
    let exact = log_uniform(word, least.max(1), most);

    // Rounding down must not leave the range.
    rounded(exact).max(least)
}

/// Rounds down to three significant digits, so that people can read the number.
pub(crate) fn rounded(value: u64) -> u64 {
    let digits = value.checked_ilog10().unwrap_or(0) + 1;
    let step = 10_u64.pow(digits.saturating_sub(SIGNIFICANT_DIGITS));
    value / step * step
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_three_significant_digits() {
        for (value, expected) in [(0, 0), (7, 7), (999, 999), (1_234, 1_230), (987_654_321, 987_000_000)] {
            assert_eq!(rounded(value), expected);
        }
        assert_eq!(draw_by_magnitude(0, 1_234, 5_678), 1_234);
        assert_eq!(draw_by_magnitude(u64::MAX, 1_234, 5_678), 5_670);
    }

    #[test]
    fn choices_are_drawn_by_weight() {
        let drawn = |word| choose(word, [(3, 100), (5, 300)].into_iter());
        let mut stream = Stream::new(1, "test", 0, 0);
        let fives = (0..40_000).filter(|_| drawn(stream.word()) == Some(5)).count();
        assert!((29_500..30_500).contains(&fives), "{fives}");
        assert_eq!(drawn(u64::MAX), Some(5));
    }

    #[test]
    fn a_choice_without_weight_is_never_drawn() {
        for word in [0, u64::MAX] {
            assert_eq!(choose(word, [('a', 0), ('b', 1), ('c', 0)].into_iter()), Some('b'));
            assert_eq!(choose(word, [('a', 0)].into_iter()), None);
        }
    }

    #[test]
    fn an_even_draw_reaches_both_ends_of_its_range() {
        let range = Between { least: 2, most: 5 };
        assert_eq!(draw_evenly(0, range), 2);
        assert_eq!(draw_evenly(u64::MAX, range), 5);
    }
}
