//! The results of a plan over some seeds, and whether they are better than those of another plan.
//!
//! **A change helps only if it clearly does**: over the same seeds outages are shorter by more than luck
//! explains, and there are neither more elections nor more failed operations. Nor may more scripted faults be
//! skipped: then the runs had less to cope with.

use super::Trial;
use crate::render::paired::{ERROR, Pairs};
use serde::Serialize;
use squall_core::statistics::{Interval, mean};
use squall_core::time::Duration;
use squall_judges::report::Report;

/// A saving below this share of the downtime is not worth a change.
const WORTH: f64 = 0.02;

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
        self.operations.push(trial.operations);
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

    /// Whether these first runs gain enough to make more of them.
    pub(super) fn may_help(&self, present: &Self) -> bool {
        let unserved = Pairs::new(&present.unserved, &self.unserved);
        unserved.may_fall(unserved.means()[0] * WORTH)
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
        let (done, begun) =
            self.operations.iter().fold((0, 0), |(done, begun), it| (done + it.0, begun + it.1));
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
        let error = ERROR / measures.max(1) as f64;
        let failed = |runs: &Self| -> Vec<u64> {
            runs.operations.iter().map(|(done, begun)| begun.saturating_sub(*done)).collect()
        };
        let worth = mean(&present.unserved).unwrap_or(0.0) * WORTH;
        Pairs::new(&present.unserved, &self.unserved).fell(worth, error)
            && (present.is_unsafe || !self.is_unsafe)
            && !Pairs::new(&failed(present), &failed(self)).rose(0.0, ERROR / 2.0)
            && !Pairs::new(&present.elections, &self.elections).rose(0.0, ERROR / 2.0)
            && !Pairs::new(&present.skipped, &self.skipped).rose(0.0, ERROR / 2.0)
    }
}
