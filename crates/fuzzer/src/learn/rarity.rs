//! Values the situations of a run by how seldom other runs have reached them.
//!
//! Each time that a run reaches a situation is a *visit*. The *rarity* of a situation in a run is that run's
//! share of all visits, times the situation's weight. So it is highest if no other run has been there, and it
//! falls with each run that follows.

use super::situations::{IDS, Situation};

/// The rarity of an ordinary situation that only one run has reached. Rarities are fractions of this, so that
/// they need no floating-point numbers.
pub(super) const UNIQUE: u64 = 1 << 16;

/// Only this many visits count for one run, so that a long run does not make its situations common alone.
const MOST_VISITS_PER_RUN: u32 = 32;

/// How often the earlier runs have visited each situation.
pub(super) struct Visits {
    by_id: Vec<u32>,
}

impl Visits {
    pub(super) fn new() -> Self {
        Self { by_id: vec![0; IDS] }
    }

    /// Counts the visits of a run that reached these situations.
    pub(super) fn add_run(&mut self, reached: &[Situation]) {
        for situation in reached {
            self.by_id[usize::from(situation.id)] += counted_visits(situation);
        }
    }

    /// The rarity of a situation of a run that was [added](Self::add_run).
    ///
    /// If that run was there once and all others three times, this is a quarter of `UNIQUE`, times the
    /// weight.
    pub(super) fn rarity(&self, situation: &Situation) -> u64 {
        let all_visits = self.by_id[usize::from(situation.id)];
        let share = counted_visits(situation) * UNIQUE as u32 / all_visits;
        u64::from(share) * u64::from(situation.weight)
    }

    /// The sum of the rarities of all situations of a run that was [added](Self::add_run).
    pub(super) fn total_rarity(&self, reached: &[Situation]) -> u64 {
        reached.iter().map(|situation| self.rarity(situation)).sum()
    }
}

/// The visits of one run to a situation, as far as they count.
fn counted_visits(situation: &Situation) -> u32 {
    u32::from(situation.count).min(MOST_VISITS_PER_RUN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::ids::NodeId;
    use squall_core::time::Time;

    fn situation(count: u8, weight: u8) -> Situation {
        Situation { id: 7, count, weight, time: Time::ZERO, node: NodeId(1) }
    }

    #[test]
    fn a_situation_gets_less_rare_with_each_run_that_reaches_it() {
        let mut visits = Visits::new();
        let first = situation(1, 8);
        visits.add_run(&[first]);
        assert_eq!(visits.rarity(&first), 8 * UNIQUE);

        visits.add_run(&[situation(3, 8)]);
        assert_eq!(visits.rarity(&first), 2 * UNIQUE);
    }

    #[test]
    fn only_the_first_visits_of_a_run_count() {
        let mut visits = Visits::new();
        visits.add_run(&[situation(32, 1)]);
        visits.add_run(&[situation(255, 1)]);
        assert_eq!(visits.rarity(&situation(32, 1)), UNIQUE / 2);
    }
}
