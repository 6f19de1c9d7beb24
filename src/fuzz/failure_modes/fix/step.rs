//! Makes the runs that the choice of one step asks for.

use super::Task;
use super::change::Candidate;
use super::choice::{Price, Results};
use super::gain::Aim;
use super::runs::Runs;
use super::screening::{ProvedChange, Screening};
use super::tested::TestedVariant;
use crate::fuzz::failure_modes::gate::Effort;
use squall_failure_modes::Row;
use std::collections::BTreeMap;

/// The runs of some candidates against the `present` cluster.
pub(super) struct StepRuns<'a> {
    task: Task<'a>,
    runs: &'a Runs<'a>,
    present: &'a TestedVariant,
    candidates: &'a [Candidate],
    failing: &'a [&'a Row],
    degraded: &'a [&'a Row],
    screenings: Vec<Screening<'a>>,
    /// For each finalist, the number of its screening and its rank there.
    ranks: BTreeMap<usize, (usize, usize)>,
    /// The last gain that each finalist has proved, and the beginning of its table.
    steps: BTreeMap<usize, ProvedChange>,
    tested: BTreeMap<usize, TestedVariant>,
}

impl<'a> StepRuns<'a> {
    pub(super) fn new(
        task: Task<'a>,
        runs: &'a Runs<'a>,
        present: &'a TestedVariant,
        candidates: &'a [Candidate],
        [failing, degraded]: [&'a [&'a Row]; 2],
    ) -> Self {
        let (ranks, steps, tested) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        Self {
            task,
            runs,
            present,
            candidates,
            failing,
            degraded,
            screenings: Vec::new(),
            ranks,
            steps,
            tested,
        }
    }

    /// The step with the chosen candidate, and the cluster after it.
    pub(super) fn into_step(mut self, chosen: usize) -> Option<(ProvedChange, TestedVariant)> {
        self.steps.remove(&chosen).zip(self.tested.remove(&chosen))
    }
}

impl Results for StepRuns<'_> {
    fn finalists(&mut self, places: &[usize], with_degraded_rows: bool) -> Option<Vec<usize>> {
        let rows = [self.failing, if with_degraded_rows { self.degraded } else { &[] }].concat();
        let candidates = Vec::from_iter(places.iter().map(|place| self.candidates[*place].clone()));
        let screening = Screening::new(&candidates, &self.present.under_test, &rows, self.runs)?;

        // No two candidates lead to the same text.
        let mut finalists = Vec::new();
        for (rank, (finalist, _)) in screening.finalists.iter().enumerate() {
            let place =
                self.candidates.iter().position(|one| one.under_test.text == finalist.under_test.text)?;
            self.ranks.insert(place, (self.screenings.len(), rank));
            finalists.push(place);
        }
        self.screenings.push(screening);
        Some(finalists)
    }

    fn serves(&mut self, finalist: usize, aim: Aim) -> bool {
        let (number, rank) = self.ranks[&finalist];
        let screening = &self.screenings[number];
        let Some(step) = screening.proved(&screening.finalists[rank], aim, self.runs) else { return false };
        self.steps.insert(finalist, step);
        true
    }

    fn price(&mut self, finalist: usize) -> Option<Price> {
        let mut cluster = TestedVariant::new(self.candidates[finalist].under_test.clone());
        cluster.extend(self.task, self.runs.runner)?;
        let difference = cluster.since(self.present, Effort::Glance, self.task, self.runs.runner);
        self.tested.insert(finalist, cluster);
        Some(Price::of(&difference))
    }
}
