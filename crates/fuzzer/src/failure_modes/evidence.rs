//! Chooses the seeds of a default table: runs go where a verdict is in doubt.
//!
//! Seeds come in batches, and each batch follows from the outcomes of the earlier ones. So the table is the
//! same for any number of jobs. `benches/calibration` measures what it misses.

use super::draw::STAGES;
use super::impact::Margin;
use super::observation::Observation;
use super::row::FailuresByRow;
use super::row_id::RowId;
use super::standing::{Excuses, Failures};
use super::subject::Subject;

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
    pub fn tests_of(&self, row: RowId) -> Vec<u64> {
        (0..).zip(&self.tests).filter(|(_, test)| test.row() == row).map(|(seed, _)| seed).collect()
    }

    /// Any this many consecutive seeds test each mode in each way.
    pub const fn seeds_for_all(&self) -> u64 {
        self.seeds_per_round() * BATCH as u64
    }

    /// The seeds from `first` on that a table with these runs needs next; none once it is complete.
    pub fn next_seeds(&self, first: u64, runs: &[(u64, Observation)]) -> Vec<u64> {
        let round = self.seeds_per_round();
        let (failures, excuses) = (FailuresByRow::new(runs), Excuses::default());

        let mut seeds = Vec::new();
        for first_of_test in first..first + round {
            let test = self.tests[(first_of_test % round) as usize];
            let own = runs.iter().filter(|(seed, _)| seed % round == first_of_test % round);
            let next = own.clone().map(|(seed, _)| seed + round).max().unwrap_or(first_of_test);

            let telling: Vec<&Observation> =
                own.map(|(_, run)| run).filter(|run| failures.admit(run, &excuses)).collect();

            // A pair is not worth a run if its pass would not count.
            let is_telling = |seed: &u64| {
                let modes = || Vec::from_iter(self.draw(*seed).modes.into_iter().map(RowId::Single));
                test.row() != RowId::TwoFaults
                    || failures.admit_pair(&modes(), &Failures::default(), &excuses)
            };

            if is_in_doubt(&telling) {
                let candidates = (next..first + round * MOST_ROUNDS).step_by(round as usize);
                seeds.extend(candidates.filter(is_telling).take(BATCH));
            }
        }
        seeds.sort_unstable();
        seeds
    }
}

fn is_in_doubt(runs: &[&Observation]) -> bool {
    let Some(margin) = runs.iter().filter_map(|run| Some(run.impact.as_ref()?.margin)).max() else {
        return true;
    };

    // An overload takes the most events, and decides nothing if its capacity is only assumed.
    if runs.iter().all(|run| run.is_assumed) {
        return runs.len() < runs_needed(Margin::Untouched);
    }

    // A run that fails without its fault says nothing about the mode, and if all do, no more runs will.
    if runs.iter().any(|run| run.failed() && !run.fails_without_fault()) {
        return runs.len() < RUNS_OF_WEAK_TEST;
    }
    !runs.iter().all(|run| run.failed()) && runs.len() < runs_needed(margin)
}
