//! The released forms of [`Trials`] and of the [`Runner`].

use crate::experiment::{Pairs, Runner, Trial, Trials};
use crate::explain::remedy::search::contest::is_advisable;
use serde::Serialize;
use squall_core::plan::Plan;
use squall_core::statistics::{Interval, mean};
use squall_core::time::Duration;
use squall_judges::report::{Report, RunVerdict};

/// Runs each variant of `original` with `seeds` seeds from `first` on. None if interrupted.
///
/// A usual first election counts only in a scenario without faults, which has no other.
pub fn paired_runs(
    original: &Plan,
    variants: &[&Plan],
    (first, seeds): (u64, u64),
    threads: usize,
    shows_progress: bool,
) -> Option<Vec<Runs>> {
    let all =
        Runner::new(threads, shows_progress).runs(original, variants, first..first.wrapping_add(seeds))?;
    Some(all.iter().map(Runs::new).collect())
}

/// The means of some runs.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Means {
    /// Total length of a run's outages.
    pub outages_ns: u64,
    /// Elections won in a run.
    pub elections: f64,
    /// The share of operations that were done; none without clients.
    pub served: Option<f64>,
    /// Number of runs that did not pass.
    pub failed: usize,
}

/// The results of a plan's runs, one for each seed.
#[derive(Clone, Debug, Default)]
pub struct Runs {
    /// For how long no client was served, in nanoseconds.
    pub unserved: Vec<u64>,
    /// How many operations were done, and how many begun.
    pub operations: Vec<(u64, u64)>,
    /// How often a node became leader.
    pub elections: Vec<u64>,
    /// How many scripted faults never began.
    pub skipped: Vec<u64>,
    /// Whether a rule of safety was broken in one of them, or the software panicked.
    pub is_unsafe: bool,
    /// The reason of each run that did not pass.
    pub failures: Vec<String>,
}

impl Runs {
    pub(crate) fn new(trials: &Trials) -> Self {
        let mut runs = Self::default();
        trials.0.iter().for_each(|trial| runs.push(trial));
        runs
    }

    /// Takes the run with the next seed.
    pub fn add(&mut self, report: &Report) {
        self.push(&Trial::of(report));
    }

    fn push(&mut self, trial: &Trial) {
        self.unserved.push(trial.unserved());
        self.operations.push((trial.done, trial.begun));
        self.elections.push(trial.elections);
        self.skipped.push(trial.dodged);
        self.is_unsafe |= trial.is_unsafe();
        self.failures.extend(trial.failure.clone());
    }

    /// These runs as trials. The seeds of the failures are not known, so the first ones get them.
    pub(super) fn trials(&self) -> Trials {
        let trial = |(index, &leaderless): (usize, &u64)| {
            let (done, begun) = self.operations.get(index).copied().unwrap_or_default();
            let [elections, dodged] =
                [&self.elections, &self.skipped].map(|all| *all.get(index).unwrap_or(&0));
            let verdict = if self.is_unsafe { RunVerdict::Safety } else { RunVerdict::Pass };
            let failure = self.failures.get(index).cloned();
            let missed = Vec::from_iter(failure.clone());
            Trial { verdict, failure, missed, begun, done, leaderless, elections, dodged, ..Trial::default() }
        };
        Trials(self.unserved.iter().enumerate().map(trial).collect())
    }

    /// The means of all runs.
    pub fn means(&self) -> Means {
        Means {
            outages_ns: self.mean_unserved().nanos(),
            elections: self.mean_elections(),
            served: self.served(),
            failed: self.failures.len(),
        }
    }

    /// The mean downtime of a run.
    pub fn mean_unserved(&self) -> Duration {
        Duration::from_nanos(mean(&self.unserved).unwrap_or(0.0) as u64)
    }

    /// The mean number of elections won in a run.
    pub fn mean_elections(&self) -> f64 {
        mean(&self.elections).unwrap_or(0.0)
    }

    /// Which share of the operations was done; none if there were none.
    pub fn served(&self) -> Option<f64> {
        let done: u64 = self.operations.iter().map(|(done, _)| done).sum();
        let begun: u64 = self.operations.iter().map(|(_, begun)| begun).sum();
        (begun > 0).then(|| done as f64 / begun as f64)
    }

    /// 95 % confidence interval for the downtime saved against `present`, over the same seeds, in
    /// nanoseconds.
    pub fn spared(&self, present: &Self) -> Option<Interval> {
        Pairs::new(&self.unserved, &present.unserved).interval()
    }

    /// Whether these runs are clearly better than `present` over the same seeds, and worse in nothing.
    /// `measures` is the number of measures tried, which share the chance of error.
    pub fn helps(&self, present: &Self, measures: usize) -> bool {
        is_advisable(&self.trials(), &present.trials(), measures)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Twenty runs with about this downtime, each with the same other figures.
    fn runs(unserved: u64, figures: &Trial) -> Runs {
        let trial = |seed: u64| Trial { leaderless: unserved + seed % 3, ..figures.clone() };
        Runs::new(&Trials((0..20).map(trial).collect()))
    }

    #[test]
    fn a_change_helps_only_if_it_saves_enough_and_worsens_nothing() {
        let usual = Trial { done: 100, begun: 100, elections: 1, ..Trial::default() };
        let present = runs(1_000, &usual);
        assert!(runs(500, &usual).helps(&present, 1));
        assert!(!runs(990, &usual).helps(&present, 1), "one percent is not worth a change");

        for worse in [
            Trial { done: 90, ..usual.clone() },
            Trial { elections: 2, ..usual.clone() },
            Trial { dodged: 1, ..usual.clone() },
            Trial { verdict: RunVerdict::Safety, ..usual.clone() },
        ] {
            assert!(!runs(500, &worse).helps(&present, 1), "{worse:?}");
        }
    }
}
