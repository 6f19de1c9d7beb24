//! The figures by which advice sums up some runs.

use serde::Serialize;
use squall_core::statistics::Interval;
use squall_experiment::{Trial, Trials};

/// The means of some runs.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Means {
    /// Total length of a run's outages.
    pub(crate) outages_ns: u64,
    /// Elections won in a run.
    pub(crate) elections: f64,
    /// The share of operations that were done; none without clients.
    pub(crate) served: Option<f64>,
    /// Number of runs that did not pass.
    pub(crate) failed: u64,
}

impl Means {
    pub(crate) fn new(trials: &Trials) -> Self {
        let done: u64 = trials.0.iter().map(|trial| trial.done).sum();
        let begun: u64 = trials.0.iter().map(|trial| trial.begun).sum();
        Self {
            outages_ns: trials.mean(Trial::unserved) as u64,
            elections: trials.mean(|trial| trial.elections),
            served: (begun > 0).then(|| done as f64 / begun as f64),
            failed: trials.failed(),
        }
    }
}

/// The 95 % confidence interval for the downtime that a change saves in a run, in nanoseconds.
pub(crate) fn spared_downtime(before: &Trials, after: &Trials) -> Option<Interval> {
    before.change_from(after, Trial::unserved).interval()
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_experiment::Runner;
    use squall_language::scenario;

    #[test]
    fn a_slower_cluster_has_no_less_downtime() {
        let [fast, slow] = ["fast", "slow"].map(|disk| {
            let text = std::fs::read_to_string(format!("../../tests/cli/elections/stall-{disk}-disk.ron"));
            scenario::read(&text.expect("a file")).expect("a valid scenario").0
        });

        let runs = Runner::new(1, false).runs(&fast, &[&fast, &slow], 0..10).expect("no interrupt");
        let [fast, slow] = [&runs[0], &runs[1]].map(Means::new);
        assert!(slow.outages_ns >= fast.outages_ns, "{fast:?}, {slow:?}");
    }
}
