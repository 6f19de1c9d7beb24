//! The real time that the runs of a campaign took, by their results.

use super::sample::Sample;
use std::time::Duration;

/// Wall time spent on the runs of a campaign.
#[derive(Debug, Default)]
pub struct Times {
    /// The time of each regression scenario.
    pub(crate) regressions: Vec<Duration>,
    /// The time of the random runs that showed too little for a verdict.
    pub(crate) vague: Duration,
    pub(crate) passed: Duration,
}

impl Times {
    /// Counts a random run. One with a failure counts for its cause instead.
    pub(super) fn add(&mut self, sample: &Sample, took: Duration) {
        match &sample.failure {
            Some(_) => {}
            None if sample.failed() => self.vague += took,
            None => self.passed += took,
        }
    }
}
