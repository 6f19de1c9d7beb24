//! Chooses the seeds of a default table: runs go where a verdict is in doubt.
//!
//! Seeds come in batches, and each batch follows from the outcomes of the earlier ones. So the table is the
//! same for any number of jobs. `benches/calibration` measures what it misses.

use super::draw::STAGES;
use super::impact::Margin;
use super::modes::{NO_FAULT, TWO_FAULTS};
use super::outcome::Outcome;
use super::subject::{Subject, Test};

/// A test gets one run of each stage at a time.
const BATCH: usize = STAGES.len();

/// The runs for a test that has not failed, by the narrowest margin of any. A failure in a tenth of all runs
/// escapes 40 runs in 1.5 % of the tables.
const fn runs_needed(margin: Margin) -> usize {
    match margin {
        Margin::Untouched => 12,
        Margin::Disturbed => 40,
        Margin::Narrow => 80,
    }
}

/// The runs for a test that has failed. Fewer could not show later whether it got worse.
const RUNS_OF_WEAK_TEST: usize = 20;

/// The search for pairs of modes that pass alone ends after this many rounds.
const MOST_ROUNDS: u64 = 1_000;

impl Subject {
    /// The first seed of each test that gives runs for a row. Each further round has the same tests.
    pub fn tests_of(&self, row: &str) -> Vec<u64> {
        let name = |test: &Test| match test {
            Test::NoFault => NO_FAULT,
            Test::Single(mode, _) => mode.name,
            Test::AfterElection | Test::Pair => TWO_FAULTS,
        };
        (0..).zip(&self.tests).filter(|(_, test)| name(test) == row).map(|(seed, _)| seed).collect()
    }

    /// Any this many consecutive seeds test each mode in each way.
    pub const fn seeds_for_all(&self) -> u64 {
        self.seeds_per_round() * BATCH as u64
    }

    /// The seeds from `first` on that a table with these runs needs next; none once it is complete.
    pub fn next_seeds(&self, first: u64, runs: &[(u64, Outcome)]) -> Vec<u64> {
        let round = self.seeds_per_round();
        let failing_alone = runs.iter().filter(|(_, run)| run.failed() && run.modes.len() == 1);
        let weak_modes: Vec<&str> = failing_alone.map(|(_, run)| &*run.modes[0]).collect();

        let mut seeds = Vec::new();
        for first_of_test in first..first + round {
            let test = self.tests[(first_of_test % round) as usize];
            let own = runs.iter().filter(|(seed, _)| seed % round == first_of_test % round);
            let next = own.clone().map(|(seed, _)| seed + round).max().unwrap_or(first_of_test);

            // A pair shows nothing new if one of its modes fails alone.
            let is_pair = matches!(test, Test::AfterElection | Test::Pair);
            let is_known = |mode: &str| is_pair && weak_modes.contains(&mode);
            let telling: Vec<&Outcome> =
                own.map(|(_, run)| run).filter(|run| !run.modes.iter().any(|mode| is_known(mode))).collect();
            let is_telling = |seed: &u64| !self.draw(*seed).modes.iter().any(|mode| is_known(mode.name));

            if is_in_doubt(test, &telling) {
                let candidates = (next..first + round * MOST_ROUNDS).step_by(round as usize);
                seeds.extend(candidates.filter(is_telling).take(BATCH));
            }
        }
        seeds.sort_unstable();
        seeds
    }
}

fn is_in_doubt(test: Test, runs: &[&Outcome]) -> bool {
    let Some(margin) = runs.iter().filter_map(|run| Some(run.impact.as_ref()?.margin)).max() else {
        return true;
    };

    // An overload takes the most events, and decides nothing if its capacity is only assumed.
    if runs.iter().all(|run| run.is_assumed) {
        return runs.len() < runs_needed(Margin::Untouched);
    }

    // A run that fails without its fault says nothing about the mode, and if all do, no more runs will.
    let has_failed =
        runs.iter().any(|run| run.failed() && (!run.modes.is_empty() || matches!(test, Test::NoFault)));
    if has_failed {
        return runs.len() < RUNS_OF_WEAK_TEST;
    }
    !runs.iter().all(|run| run.failed()) && runs.len() < runs_needed(margin)
}
