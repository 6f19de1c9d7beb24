//! The runs that show whether a remedy helps.
//!
//! The best of many remedies looks better than it is on the seeds that chose it. So it is run again, with and
//! without, on *fresh* seeds that no search has seen.

use super::search::race::Track;
use super::search::rounds::rounds;
use super::{FEW_SEEDS, Goal, Remedy};
use crate::remedy::search::goal::{does_net_harm, fails_less, helps, may_help};
use serde::Serialize;
use squall_core::statistics::FEWEST_PAIRS;
use squall_experiment::{ERROR, Trials, Yardstick};
use std::ops::Range;

/// The usual number of fresh seeds at first, and at most while the gain is in doubt.
pub const FRESH_SEEDS: u64 = FEWEST_PAIRS as u64;
pub(crate) const MOST_FRESH_SEEDS: u64 = 4 * FRESH_SEEDS;

/// The runs of the same seeds without a remedy, and with it.
#[derive(Clone)]
pub struct Evidence {
    pub(crate) goal: Goal,
    pub(crate) before: Trials,
    pub(crate) after: Trials,
    /// False if these are the seeds that chose the remedy.
    pub(crate) is_fresh: bool,
}

/// What a change does for clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Effect {
    Helps,
    MayBeChance,
    Harms,
}

impl Evidence {
    /// Runs each remedy with the `first` of these fresh seeds, and with more while a gain is possible but not
    /// proved. A remedy gets fewer runs, or none, if the track has no more.
    pub(crate) fn gather(
        remedies: &[&Remedy],
        goal: Goal,
        seeds: Range<u64>,
        first: u64,
        track: &dyn Track,
    ) -> Vec<Self> {
        let mut all = vec![Self::empty(goal); remedies.len()];
        let mut open: Vec<usize> = (0..remedies.len()).collect();

        for round in rounds(seeds, first) {
            // The first remedies get the events, after the runs without any.
            let cost_of_one = track.usual_cost().saturating_mul(round.end - round.start).max(1);
            let affordable = (track.events_left() / cost_of_one).saturating_sub(1);
            open.truncate(affordable.try_into().unwrap_or(usize::MAX));
            if open.is_empty() {
                break;
            }

            let field: Vec<&Remedy> = open.iter().map(|&index| remedies[index]).collect();
            let Some(results) = track.run(&field, round) else { break };
            for (index, trials) in std::mem::take(&mut open).into_iter().zip(results.with_remedy) {
                if trials.seeds() == results.present.seeds() {
                    all[index].extend(results.present.clone(), trials);
                    open.extend(all[index].is_in_doubt().then_some(index));
                }
            }
        }
        all
    }

    /// The same for one remedy. `run` gives the runs of some seeds without it and with it. `None` without
    /// any.
    pub fn of_one(
        goal: Goal,
        seeds: u64,
        first: u64,
        run: impl Fn(Range<u64>) -> Option<[Trials; 2]>,
    ) -> Option<Self> {
        let mut evidence = Self::empty(goal);
        for [before, after] in rounds(0..seeds, first).map_while(run) {
            evidence.extend(before, after);
            if !evidence.is_in_doubt() {
                break;
            }
        }
        (evidence.after.seeds() > 0).then_some(evidence)
    }

    /// The runs after the first few seeds, for a remedy that these alone have chosen.
    pub(crate) fn after_few_seeds(&self) -> Self {
        let later = |runs: &Trials| Trials(runs.0.iter().skip(FEW_SEEDS as usize).cloned().collect());
        Self { goal: self.goal, before: later(&self.before), after: later(&self.after), is_fresh: true }
    }

    /// Adds the runs of further seeds, and measures all by one yardstick.
    fn extend(&mut self, before: Trials, after: Trials) {
        self.before.0.extend(before.0);
        self.after.0.extend(after.0);
        Yardstick::align([&mut self.before, &mut self.after]);
    }

    fn empty(goal: Goal) -> Self {
        Self { goal, before: Trials::default(), after: Trials::default(), is_fresh: true }
    }

    /// Whether these runs prove a gain, and show no net harm.
    pub(crate) fn shows_help(&self) -> bool {
        self.effect() == Effect::Helps
    }

    pub(super) fn effect(&self) -> Effect {
        let Self { goal, before, after, .. } = self;
        if does_net_harm(after, before, *goal) {
            return Effect::Harms;
        }

        let passes_more = goal.must_pass && fails_less(after, before, ERROR) && !after.had_it_easier(before);

        // Too few seeds for a confidence interval can still all be better.
        let loss = after.change_from(before, goal.loss());
        let always_gains =
            after.seeds() < FRESH_SEEDS && loss.fell_more_often(ERROR) && may_help(after, before, *goal);
        if passes_more || always_gains || helps(after, before, *goal, ERROR) {
            Effect::Helps
        } else {
            Effect::MayBeChance
        }
    }

    fn is_in_doubt(&self) -> bool {
        let Self { goal, before, after, .. } = self;
        let may_pass_more = goal.must_pass && (after.always_pass() || after.failed() < before.failed());
        let may_lose_less = after.mean(goal.loss()) < before.mean(goal.loss());
        self.effect() == Effect::MayBeChance && (may_pass_more || may_lose_less)
    }
}
