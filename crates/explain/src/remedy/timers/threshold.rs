//! Finds the outcomes of a row of ever harsher trials, and makes only those trials whose outcome is in doubt.
//!
//! A short stall never deposes a leader, and a long one always does. Only in between does luck decide. So an
//! evenly spaced sample of the trials shows where the outcomes change, and only that part of the row is tried
//! in full. It grows until it has a margin of equal outcomes at both ends.
//!
//! The outcomes need not change at one place. If they are mixed all along the row, all trials are made.

use std::ops::Range;

/// For each of `count` trials, the mildest first, whether it does harm. The sample has every `stride`-th
/// trial, so a stride of 1 makes them all.
///
/// `run` makes the trials at some places of the row, and says for each whether it did harm. If it returns
/// `None`, so does this function.
pub(super) fn outcomes(
    count: usize,
    stride: usize,
    mut run: impl FnMut(&[usize]) -> Option<Vec<bool>>,
) -> Option<Vec<bool>> {
    let mut known: Vec<Option<bool>> = vec![None; count];

    let mut wanted: Vec<usize> = (0..count).step_by(stride).collect();
    while !wanted.is_empty() {
        for (&place, does_harm) in wanted.iter().zip(run(&wanted)?) {
            known[place] = Some(does_harm);
        }
        wanted = in_doubt(&known, stride).filter(|&place| known[place].is_none()).collect();
    }

    // The trials that were not made lie outside the doubtful part: harmless before it, and harmful after it.
    let harmful_from = in_doubt(&known, stride).end;
    Some((0..count).map(|place| known[place].unwrap_or(place >= harmful_from)).collect())
}

/// The places from the first harmful trial to the last harmless one, and `margin` more on either side.
///
/// If trials 0 and 4 were harmless and 8 and 12 harmful, a margin of 4 gives 4..9.
fn in_doubt(known: &[Option<bool>], margin: usize) -> Range<usize> {
    let first_harmful = known.iter().position(|outcome| *outcome == Some(true)).unwrap_or(known.len());
    let after_last_harmless =
        known.iter().rposition(|outcome| *outcome == Some(false)).map_or(0, |last| last + 1);

    first_harmful.saturating_sub(margin)..(after_last_harmless + margin).min(known.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Asserts that the outcomes of 200 trials are all found, and returns how many trials that took.
    fn trials_to_find(does_harm: impl Fn(usize) -> bool) -> usize {
        let mut made = 0;
        let found = outcomes(200, 10, |places| {
            made += places.len();
            Some(places.iter().map(|&place| does_harm(place)).collect())
        });
        assert_eq!(found, Some((0..200).map(does_harm).collect()));
        made
    }

    #[test]
    fn a_sharp_threshold_is_found_anywhere_with_a_fifth_of_the_trials() {
        for threshold in 0..=200 {
            assert!(trials_to_find(|place| place >= threshold) <= 40, "{threshold}");
        }
    }

    #[test]
    fn rare_harm_is_followed_below_the_threshold_of_the_sample() {
        trials_to_find(|place| place >= 100 || [77, 85, 93].contains(&place));
    }

    #[test]
    fn outcomes_without_a_threshold_take_all_trials() {
        assert_eq!(trials_to_find(|place| place % 3 == 0), 200);
    }
}
