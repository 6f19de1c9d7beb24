//! Weighs which conditions a failure needs, from runs that had only some of them.
//!
//! A run that fails proves that the missing conditions are not needed. A run that passes proves nothing,
//! since another seed may just have been lucky. So this keeps a weight for each *guess*: a few conditions,
//! and the share of seeds that fail if they all are there. Each run updates the weights by Bayes' rule.
//!
//! Conditions are the bits of a number here. Only the four basic operations are used on the weights, and
//! these give the same result on every machine.

use squall_core::collections::SharedSort;

/// A set of conditions.
pub(super) type Bits = u64;

/// No guess has more conditions. A failure that needs more is too rare to be examined.
const MOST_NEEDED: u32 = 4;

/// The shares of failing seeds that are told apart, each with its weight before any run. The first is that of
/// a failure that only its own seed shows.
const SHARES: [(f64, f64); 4] = [(0.005, 0.25), (0.08, 0.3), (0.3, 0.25), (0.8, 0.2)];

/// A condition is needed once that is this likely.
const SURE: f64 = 0.95;

struct Guess {
    needs: Bits,
    share: f64,
    weight: f64,
}

/// What is known about the needs of one failure.
pub(super) struct Odds {
    /// The conditions that every failed run had.
    has: Bits,
    /// Their weights add up to 1.
    guesses: Vec<Guess>,
}

impl Odds {
    /// Takes for each condition the odds that it is needed, and the conditions without which a run can't have
    /// it.
    pub(super) fn new(priors: &[(f64, Bits)]) -> Self {
        let mut sets: Vec<(u32, Bits, f64)> = vec![(0, 0, 1.0)];
        for (place, (odds, implied)) in priors.iter().enumerate() {
            let small = sets.iter().filter(|(size, ..)| *size < MOST_NEEDED);
            let larger =
                small.map(|(size, needs, weight)| (size + 1, needs | 1 << place | implied, weight * odds));
            sets.extend(Vec::from_iter(larger));
        }

        let guesses = |(_, needs, weight): (u32, Bits, f64)| {
            SHARES.map(|(share, prior)| Guess { needs, share, weight: weight * prior })
        };
        let has = (0..priors.len()).fold(0, |all, place| all | 1 << place);
        let mut odds = Self { has, guesses: sets.into_iter().flat_map(guesses).collect() };
        odds.normalise();
        odds
    }

    /// Takes a run with a fresh seed and these conditions.
    pub(super) fn add_run(&mut self, has: Bits, has_failed: bool) {
        for guess in self.guesses.iter_mut().filter(|guess| guess.needs & !has == 0) {
            guess.weight *= if has_failed { guess.share } else { 1.0 - guess.share };
        }
        self.narrow_to(if has_failed { has } else { self.has });
    }

    /// Takes it as proven that nothing but these conditions is needed.
    pub(super) fn narrow_to(&mut self, has: Bits) {
        self.has &= has;
        self.guesses.retain(|guess| guess.needs & !has == 0);
        self.normalise();
    }

    fn normalise(&mut self) {
        let all = self.chance(|_| true);
        self.guesses.iter_mut().for_each(|guess| guess.weight /= all);
    }

    fn chance(&self, holds: impl Fn(&Guess) -> bool) -> f64 {
        self.guesses.iter().filter(|guess| holds(guess)).map(|guess| guess.weight).sum()
    }

    /// The chance that one of these conditions is needed.
    fn chance_of_need(&self, any: Bits) -> f64 {
        self.chance(|guess| guess.needs & any != 0)
    }

    fn conditions(&self) -> impl Iterator<Item = Bits> {
        (0..Bits::BITS).map(|place| 1 << place).filter(|bit| self.has & bit != 0)
    }

    /// The conditions that may be needed.
    pub(super) const fn has(&self) -> Bits {
        self.has
    }

    /// Those that are shown to be needed.
    pub(super) fn needs(&self) -> Bits {
        self.conditions().filter(|bit| self.chance_of_need(*bit) >= SURE).sum()
    }

    /// The conditions to leave out of the next run: the least suspect ones, for as long as the run is
    /// likelier than not to have all that is needed. `None` if no run would tell more.
    pub(super) fn next_cut(&self) -> Option<Bits> {
        let mut open: Vec<(f64, Bits)> =
            self.conditions().map(|bit| (self.chance_of_need(bit), bit)).collect();
        open.retain(|(chance, _)| *chance < SURE);
        open.sort_shared_by(|(one, _), (other, _)| one.total_cmp(other));
        let &(least, first) = open.first()?;

        // Runs without a condition tell nothing unless runs with it are known to fail.
        let fails_seldom = self.chance(|guess| guess.share == SHARES[0].0);
        if fails_seldom > 0.7 {
            return None;
        }
        if fails_seldom > least.min(1.0 - least) {
            let spare = open.iter().filter(|(chance, _)| *chance < 0.1).map(|(_, bit)| bit);
            return Some(spare.fold(0, |cut, bit| self.widened(cut, *bit, 0.25)));
        }
        Some(open.iter().fold(first, |cut, (_, bit)| self.widened(cut, *bit, 0.5)))
    }

    /// The cut with one more condition, unless it would then have more than this `risk` to remove a need.
    fn widened(&self, cut: Bits, bit: Bits, risk: f64) -> Bits {
        if self.chance_of_need(cut | bit) <= risk { cut | bit } else { cut }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::rng::{Stream, below};

    /// What 80 runs show of a failure with ten conditions, which `percent` of the seeds with its needs have.
    fn examined(needs: Bits, percent: u64, seed: u64) -> Odds {
        let mut luck = Stream::new(seed, "luck", 0, 0);
        let mut odds = Odds::new(&[(0.2, 0); 10]);
        for _ in 0..80 {
            let Some(cut) = odds.next_cut() else { break };
            let has = odds.has() & !cut;
            odds.add_run(has, needs & !has == 0 && below(luck.word(), 100) < percent);
        }
        odds
    }

    #[test]
    fn the_needs_of_a_failure_that_many_seeds_have_are_found() {
        for needs in [0, 0b100, 0b1000_0001] {
            let right = (0..20).filter(|seed| examined(needs, 50, *seed).needs() == needs).count();
            assert!(right >= 17, "{needs:b}: {right} of 20");
        }
    }

    #[test]
    fn nothing_is_claimed_of_a_failure_that_no_other_seed_has() {
        let odds = examined(0b11, 0, 0);
        assert_eq!((odds.needs(), odds.has()), (0, 0b11_1111_1111));
    }
}
