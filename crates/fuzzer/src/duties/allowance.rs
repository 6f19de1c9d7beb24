//! Bounds the share of a hunt's time that long runs of duties take.
//!
//! Software is accused only after hundreds of election timeouts. A module that wakes every few milliseconds
//! needs seconds for these, and a hundredth of that for a random run. Less patience would accuse correct
//! software. So fewer seeds get such a run instead, and the duties of the others stay unjudged.

use crate::common_values::is_slow;
use squall_core::plan::Plan;
use squall_core::rng::{Stream, below};
use squall_core::time::{Duration, Time};

/// Every seed may have a run of this many events. One seed in `n` may have `n` times as many.
const EVENTS: u64 = 40_000;

/// One seed in this many may have a run of any length.
const UNLIMITED_ONE_IN: u64 = 64;

/// The most events that a run of one seed's duty may take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Allowance(pub(super) u64);

impl Allowance {
    pub(super) fn new(drawn: &Plan, seed: u64) -> Self {
        if is_slow(drawn.cluster.implementation) { Self::of_seed(seed) } else { Self(u64::MAX) }
    }

    fn of_seed(seed: u64) -> Self {
        match below(Stream::new(seed, "allowance", 0, 0).word(), UNLIMITED_ONE_IN) {
            0 => Self(u64::MAX),
            rank => Self(EVENTS * UNLIMITED_ONE_IN / (rank + 1)),
        }
    }

    /// Whether it covers a run of this length, which has taken `events` up to some `time`.
    pub(super) fn covers(self, length: Duration, events: u64, time: Time) -> bool {
        u128::from(events) * u128::from(length.nanos()) <= u128::from(self.0) * u128::from(time.nanos())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_longer_run_is_made_for_fewer_seeds_and_costs_no_more_in_all() {
        const SEEDS: u64 = 10_000;
        let second = Duration::from_secs(1);

        for seconds in [1, 4, 16, 64] {
            let length = second.saturating_mul(seconds);
            let is_made = |seed: &u64| Allowance::of_seed(*seed).covers(length, EVENTS, Time::ZERO + second);
            let cost = (0..SEEDS).filter(is_made).count() as u64 * seconds;
            assert!(cost.abs_diff(SEEDS) < SEEDS / 4, "{seconds} s: {cost}");
        }
    }
}
