//! The values of a metric in many runs.

use super::intervals::Estimate;
use crate::metric::{self, Unit, WHOLE};
use crate::{Metric, Trial, Wish};
use std::cell::OnceCell;

/// The metrics of a summary, each with its meaning.
pub const SUMMARISED: [(Metric, &str); 15] = [
    (metric::LEADER_AVAILABILITY, "share of time with a leader"),
    (metric::CLIENT_AVAILABILITY, "share of operations that succeeded"),
    (metric::TIME_WITH_SERVICE, "share of the time in which clients were served"),
    (metric::DOWNTIME, "total of all outages in a run, also at the cold start"),
    (metric::LONGEST_OUTAGE, "per run"),
    (metric::MEAN_WAIT, "per run, from the start of an operation until its client has a success"),
    (metric::THROUGHPUT, "rate of successes"),
    (metric::WORST_GROUP, "per run"),
    (metric::MEAN_LATENCY, "per run, of the operations that succeeded"),
    (metric::TAIL_LATENCY, "per run, of the operations that succeeded"),
    (metric::LEADERLESS, "per run, including the cold start"),
    (metric::ELECTIONS, "number of elections won"),
    (metric::MESSAGES, "per run, of nodes and clients"),
    (metric::REPEATED_REQUESTS, "per run, of the retries by clients"),
    (metric::FAILED_CALLS, "per run, of the RPCs between nodes without an answer in time"),
];

/// The values of the runs that have one.
#[derive(Clone, Debug, Default)]
pub struct Series {
    pub values: Vec<u64>,
    /// The worst value, and the first seed that has it.
    pub worst: Option<(u64, u64)>,
    /// Computed once, for all forms.
    estimate: OnceCell<Estimate>,
}

impl Series {
    pub fn add(&mut self, metric: Metric, trial: &Trial, seed: u64) {
        let Some(value) = (metric.value)(trial) else { return };
        if self
            .worst
            .is_none_or(|(worst, _)| if metric.wish == Wish::More { value < worst } else { value > worst })
        {
            self.worst = Some((value, seed));
        }
        self.values.push(value);
        self.estimate.take();
    }

    /// The averages, in the unit of the metric.
    pub fn estimate(&self, metric: Metric) -> Estimate {
        *self.estimate.get_or_init(|| {
            let most = if metric.unit == Unit::Share { WHOLE } else { f64::INFINITY };
            Estimate::of_ratios(self.values.iter().map(|value| (*value, 1)), most)
        })
    }
}
