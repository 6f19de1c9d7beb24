//! The results of a plan over some seeds, and whether they are better than those of another plan.
//!
//! **A change helps only if it clearly does.** Over the same seeds its outages have to be shorter by more
//! than luck explains, and nothing else may get worse. Or it has to *cure* a scenario that fails.
//!
//! [`Pairs`] compares an old and a new figure seed by seed. Its `rose` and `fell` are significance tests,
//! which take the least change that counts and the accepted chance of error.

use super::{FEW_SEEDS, Trial};
use crate::render::paired::{ERROR, Pairs};
use serde::Serialize;
use squall_core::statistics::{Interval, mean};
use squall_core::time::Duration;
use squall_judges::report::Report;
use squall_judges::report::format::counted;

/// A saving below this share of the downtime is not worth a change.
const WORTH: f64 = 0.02;

/// A cure leaves at most one in this many of the failed runs.
const FAILURES_PER_REMAINING_ONE: usize = 10;

/// The runs of a plan that did not pass.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct Failures {
    pub(super) failed: u64,
    /// Number of all runs.
    pub(super) runs: u64,
    /// Why the first of them did not pass.
    pub(super) reason: String,
}

impl Failures {
    /// Their share and their reason, to follow "fails in".
    pub(super) fn words(&self) -> String {
        format!("{} of {}: {}", self.failed, counted(self.runs, "run"), self.reason)
    }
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
    /// Takes the run with the next seed.
    pub fn add(&mut self, report: &Report) {
        self.push(&Trial::whole(report));
    }

    /// Takes the figures of the run with the next seed.
    pub(crate) fn push(&mut self, trial: &Trial) {
        self.unserved.push(trial.unserved);
        self.operations.push((trial.done, trial.begun));
        self.elections.push(trial.elections);
        self.skipped.push(trial.skipped);
        self.is_unsafe |= trial.is_unsafe;
        self.failures.extend(trial.failure.clone());
    }

    /// Adds the runs with the next seeds.
    pub(super) fn extend(&mut self, more: Self) {
        self.unserved.extend(more.unserved);
        self.operations.extend(more.operations);
        self.elections.extend(more.elections);
        self.skipped.extend(more.skipped);
        self.is_unsafe |= more.is_unsafe;
        self.failures.extend(more.failures);
    }

    /// Whether these first runs save enough downtime, against those of the `present` plan, to make more.
    pub(super) fn may_help(&self, present: &Self) -> bool {
        let unserved = Pairs::new(&present.unserved, &self.unserved);
        let [present_downtime, _] = unserved.means();
        unserved.may_fall(present_downtime * WORTH)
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

    /// For each run, the number of operations that were begun but not done.
    pub(super) fn failed_operations(&self) -> Vec<u64> {
        self.operations.iter().map(|(done, begun)| begun.saturating_sub(*done)).collect()
    }

    /// Whether more of these runs failed than of the `present` ones.
    pub(super) fn fail_more_than(&self, present: &Self) -> bool {
        self.failures.len() > present.failures.len()
    }

    /// The runs that did not pass; `None` if all did.
    pub(super) fn that_failed(&self) -> Option<Failures> {
        let reason = self.failures.first()?.clone();
        Some(Failures { failed: self.failures.len() as u64, runs: self.unserved.len() as u64, reason })
    }

    /// Whether hardly any of the failures of the `present` runs are left in these first runs.
    pub(super) fn may_cure(&self, present: &Self) -> bool {
        let are_gone = self.failures.len() * FAILURES_PER_REMAINING_ONE <= present.failures.len();
        !present.failures.is_empty() && are_gone && !self.are_spared_faults(present)
    }

    /// The same, beyond luck. Five runs that all turn from failing to passing are luck in one case of 32.
    pub(super) fn cures(&self, present: &Self) -> bool {
        present.failures.len() as u64 >= FEW_SEEDS && self.may_cure(present)
    }

    /// Whether more scripted faults never began than in the `present` runs. These runs then had less to cope
    /// with, and prove nothing.
    pub(super) fn are_spared_faults(&self, present: &Self) -> bool {
        Pairs::new(&present.skipped, &self.skipped).difference() > 0.5
    }

    /// 95 % confidence interval for the downtime saved against `present`, over the same seeds, in
    /// nanoseconds.
    pub fn spared(&self, present: &Self) -> Option<Interval> {
        Pairs::new(&self.unserved, &present.unserved).interval()
    }

    /// Whether these runs are clearly better than `present` over the same seeds, and worse in nothing.
    /// `measures` is the number of measures tried, which share the chance of error.
    pub fn helps(&self, present: &Self, measures: usize) -> bool {
        // The best of many measures would seem to help by luck alone, so each gets only a part of the error.
        let error = ERROR / measures.max(1) as f64;
        let least_saving = mean(&present.unserved).unwrap_or(0.0) * WORTH;
        let saves_downtime = Pairs::new(&present.unserved, &self.unserved).fell(least_saving, error);

        let breaks_safety = self.is_unsafe && !present.is_unsafe;
        let fails_more_operations = clearly_rose(&present.failed_operations(), &self.failed_operations());
        let has_more_elections = clearly_rose(&present.elections, &self.elections);
        // Runs in which scripted faults never began had less to cope with, so they prove nothing.
        let skips_more_faults = clearly_rose(&present.skipped, &self.skipped);

        saves_downtime && !(breaks_safety || fails_more_operations || has_more_elections || skips_more_faults)
    }
}

/// Whether a figure is significantly higher in the new runs than in the old ones with the same seeds.
pub(super) fn clearly_rose(old: &[u64], new: &[u64]) -> bool {
    // This is one side of a two-sided test, so it gets half of the error.
    Pairs::new(old, new).rose(0.0, ERROR / 2.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Twenty runs with about this downtime, each with the same other figures.
    fn runs(unserved: u64, figures: &Trial) -> Runs {
        let mut runs = Runs::default();
        for seed in 0..20 {
            runs.push(&Trial { unserved: unserved + seed % 3, ..figures.clone() });
        }
        runs
    }

    #[test]
    fn a_cure_ends_the_failures_without_sparing_the_runs_their_faults() {
        let present = runs(1_000, &Trial { failure: Some("too slow".into()), ..Trial::default() });
        let passing = runs(2_000, &Trial::default());
        assert!(passing.cures(&present));
        assert!(!present.cures(&present) && !passing.cures(&passing));
        assert!(!runs(500, &Trial { skipped: 1, ..Trial::default() }).cures(&present));

        let seldom_failing = Runs { failures: vec!["too slow".into()], ..present };
        assert!(passing.may_cure(&seldom_failing) && !passing.cures(&seldom_failing));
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
            Trial { skipped: 1, ..usual.clone() },
            Trial { is_unsafe: true, ..usual.clone() },
        ] {
            assert!(!runs(500, &worse).helps(&present, 1), "{worse:?}");
        }
    }
}
