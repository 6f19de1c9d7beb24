//! What clients got in many runs.

use super::intervals::Estimate;
use super::shares::{Share, Shares, greatest};
use squall_judges::report::ServiceFigures;
use std::cell::OnceCell;

/// The service in each run, and the worst runs.
#[derive(Clone, Debug, Default)]
pub(super) struct Services {
    /// In the order of the runs.
    pub(super) each: Vec<ServiceFigures>,
    pub(super) operations: Shares,
    pub(super) time: Shares,
    /// The longest outage in nanoseconds, and its seed.
    pub(super) longest_outage: Option<(u64, u64)>,
    /// Computed once, for all forms.
    estimates: OnceCell<Estimates>,
}

/// The averages over all runs, with their intervals.
#[derive(Clone, Copy, Debug)]
pub(super) struct Estimates {
    pub(super) operations: Estimate,
    pub(super) time: Estimate,
    pub(super) downtime: Estimate,
}

impl Services {
    pub(super) fn add(&mut self, run: ServiceFigures, seed: u64) {
        self.operations.add(Share::of_operations(&run), seed);
        self.time.add(Share::of_time(&run), seed);
        if run.outages > 0 {
            greatest(&mut self.longest_outage, run.longest_outage.nanos(), seed);
        }
        self.each.push(run);
        self.estimates.take();
    }

    pub(super) fn estimates(&self) -> &Estimates {
        let runs = || self.each.iter();
        self.estimates.get_or_init(|| Estimates {
            operations: Estimate::of_shares(runs().map(|run| (run.done, run.operations))),
            time: Estimate::of_shares(runs().map(|run| (run.uptime.nanos(), run.observed.nanos()))),
            downtime: Estimate::of_ratios(runs().map(|run| (run.downtime.nanos(), 1))),
        })
    }
}
