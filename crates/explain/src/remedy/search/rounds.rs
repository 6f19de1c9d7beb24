//! Divides seeds into rounds, for a comparison that stops once it is clear.
//!
//! A comparison runs its variants with the seeds of a round, drops those that have lost, and goes on to the
//! next round only while something is open. Each caller has its own rule for that. From one seed on, rounds
//! end after 1, 2, 3, 5, 10, 20, 40 seeds, and so on: few looks leave luck few chances to end a comparison.

use std::ops::Range;

/// Number of seeds that show which changes may help.
pub(crate) const FEW_SEEDS: u64 = 5;

/// Divides seeds into rounds, of which the first has `first` seeds.
pub fn rounds(seeds: Range<u64>, first: u64) -> impl Iterator<Item = Range<u64>> {
    let count = seeds.end - seeds.start;
    let mut done = 0;
    std::iter::from_fn(move || {
        let start = done;
        done = count.min(match start {
            0 => first,
            1 | 2 => start + 1,
            3 | 4 => FEW_SEEDS,
            _ => start.saturating_mul(2),
        });
        (start < done).then(|| seeds.start + start..seeds.start + done)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_seed_is_in_one_round() {
        for first in [1, 5, 10, u64::MAX] {
            for seeds in [7..7, 7..8, 7..50, u64::MAX - 30..u64::MAX] {
                assert!(rounds(seeds.clone(), first).flatten().eq(seeds));
            }
        }
        assert!(rounds(0..30, 1).map(|round| round.end).eq([1, 2, 3, 5, 10, 20, 30]));
    }
}
