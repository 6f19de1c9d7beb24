//! How long a client waits before a retry, and its retry budget.

use crate::plan::{Backoff, Budget, Jitter};
use crate::rng::below;
use crate::time::Duration;

/// The wait after this many refusals in a row. `previous` is the last wait; `word` decides the jitter.
pub(super) fn backoff(backoff: &Backoff, refusals: u32, previous: Duration, word: u64) -> Duration {
    let doubled = 1_u64.checked_shl(refusals.saturating_sub(1)).unwrap_or(u64::MAX);
    let whole = backoff.base.saturating_mul(doubled).min(backoff.cap);
    let up_to = |most: Duration| Duration::from_nanos(below(word, most.nanos().saturating_add(1)));
    match backoff.jitter {
        Jitter::NoJitter => whole,
        Jitter::Full => up_to(whole),
        Jitter::Equal => {
            let half = Duration::from_nanos(whole.nanos() / 2);
            half + up_to(Duration::from_nanos(whole.nanos() - half.nanos()))
        }
        Jitter::Decorrelated => {
            let most = previous.max(backoff.base).saturating_mul(3);
            let above = Duration::from_nanos(most.nanos() - backoff.base.nanos());
            (backoff.base + up_to(above)).min(backoff.cap)
        }
    }
}

/// A token bucket for retries: one token allows one retry. It starts full and holds at most `budget.burst`
/// tokens.
#[derive(Clone, Debug)]
pub(super) struct RetryBudget {
    /// In units of 2^-64 tokens.
    parts: u128,
    budget: Budget,
}

const TOKEN: u128 = 1 << 64;

impl RetryBudget {
    pub(super) fn new(budget: Budget) -> Self {
        Self { parts: u128::from(budget.burst) * TOKEN, budget }
    }

    /// Adds the share of a new operation.
    pub(super) fn refill(&mut self) {
        let most = u128::from(self.budget.burst) * TOKEN;
        self.parts = (self.parts + self.budget.ratio.parts()).min(most);
    }

    /// Takes a token. Returns false if there is none.
    pub(super) fn take(&mut self) -> bool {
        let rest = self.parts.checked_sub(TOKEN);
        self.parts = rest.unwrap_or(self.parts);
        rest.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Rate;
    use proptest::prelude::*;

    const MS: fn(u64) -> Duration = Duration::from_millis;

    fn model(jitter: Jitter) -> Backoff {
        Backoff { base: MS(20), cap: MS(100), jitter, after_silence: false, attempts: None, budget: None }
    }

    #[test]
    fn backoff_doubles_up_to_its_cap() {
        let model = model(Jitter::NoJitter);
        let waits: Vec<Duration> = [1, 2, 3, 4, 60, 70].map(|n| backoff(&model, n, MS(0), 0)).into();
        assert_eq!(waits, [MS(20), MS(40), MS(80), MS(100), MS(100), MS(100)]);
    }

    #[test]
    fn jitter_is_drawn_from_the_whole_wait_or_its_half() {
        let ends = |jitter, refusals| {
            [0, u64::MAX].map(|word| backoff(&model(jitter), refusals, Duration::ZERO, word))
        };
        assert_eq!(ends(Jitter::Full, 1), [Duration::ZERO, MS(20)]);
        assert_eq!(ends(Jitter::Equal, 1), [MS(10), MS(20)]);
        assert_eq!(ends(Jitter::Equal, 9), [MS(50), MS(100)]);
        assert_eq!(ends(Jitter::Decorrelated, 9), [MS(20), MS(60)], "the number of refusals does not matter");
    }

    proptest! {
        #[test]
        fn a_decorrelated_wait_lies_between_the_base_and_three_times_the_last(
            previous in 0_u64..10_000_000_000,
            word: u64,
        ) {
            let previous = Duration::from_nanos(previous);
            let wait = backoff(&model(Jitter::Decorrelated), 3, previous, word);
            prop_assert!(wait >= MS(20) && wait <= MS(100));
            prop_assert!(wait <= previous.max(MS(20)).saturating_mul(3));
        }
    }

    #[test]
    fn a_budget_allows_its_burst_and_then_a_share_of_the_operations() {
        let mut budget = RetryBudget::new(Budget { ratio: Rate::new(0.25).expect("a rate"), burst: 2 });
        budget.refill();
        assert_eq!(
            [budget.take(), budget.take(), budget.take()],
            [true, true, false],
            "no more than the burst"
        );
        for _ in 0..3 {
            budget.refill();
        }
        assert!(!budget.take(), "there are three quarters of a token");
        budget.refill();
        assert!(budget.take());
    }
}
