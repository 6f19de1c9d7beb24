//! The real time that the runs of a campaign took, by their results.

use super::sample::Sample;
use squall_fuzzer::fuzz::Signature;
use std::collections::BTreeMap;
use std::time::Duration;

/// Wall time spent on the runs of a campaign.
#[derive(Debug, Default)]
pub(crate) struct Times {
    /// The time of each regression scenario.
    pub(crate) regressions: Vec<Duration>,
    /// The time of the random runs that failed, by signature.
    pub(crate) failed: BTreeMap<Signature, Duration>,
    /// The time of those that showed too little for a verdict.
    pub(crate) vague: Duration,
    pub(crate) passed: Duration,
}

impl Times {
    /// The total that this run's time belongs to.
    pub(super) fn total_for(&mut self, sample: &Sample) -> &mut Duration {
        match &sample.failure {
            Some(failure) => self.failed.entry(failure.signature.clone()).or_default(),
            None if sample.failed() => &mut self.vague,
            None => &mut self.passed,
        }
    }
}
