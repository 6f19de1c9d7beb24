//! A choice of timers, and the latencies that they have to suit.

use serde::{Serialize, Serializer};
use squall_core::plan::{Link, Network, Plan};
use squall_core::rng::Distribution;
use squall_core::time::Duration;

/// A choice of the timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Setting {
    /// The minimum election timeout.
    #[serde(rename = "least_ns", serialize_with = "in_nanos")]
    pub least: Duration,
    /// The maximum election timeout.
    #[serde(rename = "most_ns", serialize_with = "in_nanos")]
    pub most: Duration,
    /// The heartbeat interval.
    #[serde(rename = "heartbeat_ns", serialize_with = "in_nanos")]
    pub heartbeat: Duration,
}

/// Serializes a time as a number of nanoseconds.
pub(crate) fn in_nanos<S: Serializer>(time: &Duration, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_u64(time.nanos())
}

impl Setting {
    /// The setting of a plan.
    pub fn of(plan: &Plan) -> Self {
        let (least, most) = plan.cluster.raft.election_timeout;
        Self { least, most, heartbeat: plan.cluster.raft.heartbeat }
    }

    /// Whether its minimum election timeout is in the range that `thesis_rule` has returned.
    pub(crate) fn follows(self, rule: (Duration, Duration)) -> bool {
        let (low, high) = rule;
        (low..=high).contains(&self.least)
    }

    /// The plan with these timers.
    pub(crate) fn put(self, mut plan: Plan) -> Plan {
        plan.cluster.raft.election_timeout = (self.least, self.most);
        plan.cluster.raft.heartbeat = self.heartbeat;
        plan
    }
}

/// The mean one-way latency, over all pairs of voters.
pub(crate) fn one_way(plan: &Plan) -> Duration {
    let voters = 1..=plan.cluster.voters;
    let mut sum: u128 = 0;
    let mut links: u128 = 0;
    for from in voters.clone() {
        for to in voters.clone().filter(|to| *to != from) {
            sum += u128::from(typical(&link(&plan.network, from, to).latency).nanos());
            links += 1;
        }
    }
    Duration::from_nanos(u64::try_from(sum / links.max(1)).unwrap_or(u64::MAX))
}

/// The link from one node to another, by their numbers: the last entry for the pair, or else the default.
fn link(network: &Network, from: u32, to: u32) -> &Link {
    match network.links.iter().rfind(|(sender, receiver, _)| sender.0 == from && receiver.0 == to) {
        Some((_, _, link)) => link,
        None => &network.default,
    }
}

/// The mean of a distribution, or near enough to scale timers by it.
pub(crate) fn typical(times: &Distribution) -> Duration {
    match *times {
        Distribution::Constant(time) => time,
        Distribution::Uniform(least, most) => {
            Duration::from_nanos(least.nanos() + (most.nanos() - least.nanos()) / 2)
        }
        Distribution::Exponential { mean, max, .. } => mean.min(max),
        Distribution::Normal { mean, .. } => mean,
    }
}
