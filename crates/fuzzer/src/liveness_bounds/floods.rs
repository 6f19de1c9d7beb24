//! What floods of requests add to the logs. A flood is a fault, so it ends when the run settles.

use super::estimates::{most_arrivals, seconds, seconds_before_settling};
use squall_core::plan::{Action, Plan};
use squall_core::rng::Distribution;

/// The entries that all floods of a plan may append.
pub(super) struct Floods {
    /// The most entries.
    pub(super) entries: f64,
    /// The length of the longest value.
    pub(super) value_bytes: u32,
}

impl Floods {
    /// Adds up the floods among the faults and storms of a plan.
    pub(super) fn new(plan: &Plan) -> Self {
        let until_settled = seconds_before_settling(plan);
        let mut floods = Self { entries: 0.0, value_bytes: 0 };

        // A single fault is assumed to last until the run settles.
        for fault in &plan.faults {
            floods.add(&fault.action, until_settled);
        }

        // The faults of a storm count as one, which is as long as all of them together.
        for storm in &plan.storms {
            let most_faults = most_arrivals(until_settled / mean_seconds(storm.every)) + 1.0;
            let length = most_faults * seconds(storm.length.max());
            floods.add(&storm.action, length.min(until_settled));
        }

        floods
    }

    /// Adds an action that lasts for `length` seconds, if it is a flood.
    fn add(&mut self, action: &Action, length: f64) {
        let Action::Flood { mean: mean_gap, bytes, .. } = action else { return };

        // The number of flooded nodes does not matter, since only one node at a time appends requests.
        self.entries += most_arrivals(length / seconds(*mean_gap));
        self.value_bytes = self.value_bytes.max(*bytes);
    }
}

/// The mean of a distribution, in seconds.
fn mean_seconds(distribution: Distribution) -> f64 {
    match distribution {
        Distribution::Constant(always) => seconds(always),
        Distribution::Uniform(least, most) => (seconds(least) + seconds(most)) / 2.0,
        Distribution::Exponential { mean, .. } | Distribution::Normal { mean, .. } => seconds(mean),
    }
}
