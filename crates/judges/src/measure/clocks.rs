//! Whether clocks drift so far apart that leases may last too long.

use squall_core::ids::NodeId;
use squall_core::plan::{Action, Plan};
use squall_core::replica::Reads;
use squall_core::time::Time;

/// The clocks of all possible voters, according to the records.
#[derive(Clone, Debug)]
pub(crate) struct Clocks {
    reads: Reads,
    /// By how many parts per million each is fast, or slow if negative.
    drifts: Vec<i64>,
    /// When one of them changed last. Those that change at one instant count together.
    changed: Time,
    /// The first time before that at which leases could last too long.
    apart: Option<Time>,
}

impl Clocks {
    /// The clocks at the beginning of a run.
    pub(crate) fn new(plan: &Plan) -> Self {
        let cluster = &plan.cluster;
        let members_change = plan.actions().any(Action::changes_members);
        let voters = if members_change { cluster.nodes() } else { cluster.voters };
        let mut drifts: Vec<i64> = cluster.drifts_ppm.iter().copied().map(i64::from).collect();
        drifts.resize(voters as usize, 0);
        Self { reads: cluster.raft.reads, drifts, changed: Time::ZERO, apart: None }
    }

    /// Sets the drift of a node's clock, in parts per million.
    #[cold]
    pub(crate) fn set(&mut self, node: Option<NodeId>, ppm: i32, now: Time) {
        if now > self.changed {
            (self.apart, self.changed) = (self.apart(), now);
        }
        if let Some(drift) = node.and_then(|node| self.drifts.get_mut(node.slot())) {
            *drift = i64::from(ppm);
        }
    }

    /// The first time at which leases could last too long; none if they never could.
    pub(crate) fn apart(&self) -> Option<Time> {
        let (slowest, fastest) = self.extremes();
        self.apart.or_else(|| (!self.reads.leases_hold(slowest, fastest)).then_some(self.changed))
    }

    fn extremes(&self) -> (i64, i64) {
        let drifts = || self.drifts.iter().copied();
        (drifts().min().unwrap_or(0), drifts().max().unwrap_or(0))
    }
}

/// Whether leases may last too long in some run of this plan. How often a storm comes is not known.
pub(crate) fn may_part(plan: &Plan) -> bool {
    let (mut slowest, mut fastest) = Clocks::new(plan).extremes();
    for fault in &plan.faults {
        if let Action::Drift { ppm, .. } = fault.action {
            slowest += i64::from(ppm.min(0));
            fastest += i64::from(ppm.max(0));
        }
    }
    plan.storms.iter().any(|storm| matches!(storm.action, Action::Drift { .. }))
        || !plan.cluster.raft.reads.leases_hold(slowest, fastest)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Five nodes, whose leases allow for a drift of 100 parts per million.
    fn clocks(drifts: &[i32]) -> Clocks {
        let mut plan = squall_core::plan::plain::plain(5);
        plan.cluster.raft.reads.max_drift_ppm = 100;
        plan.cluster.drifts_ppm = drifts.to_vec();
        Clocks::new(&plan)
    }

    /// When leases could first last too long, given these changes as (time, node, drift).
    fn apart(changes: &[(u64, u32, i32)]) -> Option<u64> {
        let mut clocks = clocks(&[]);
        for &(at, node, ppm) in changes {
            clocks.set(Some(NodeId(node)), ppm, Time::from_nanos(at));
        }
        clocks.apart().map(Time::nanos)
    }

    #[test]
    fn what_counts_is_how_far_two_clocks_are_apart() {
        assert_eq!(clocks(&[0, -100, 100, 0, 0]).apart(), None);
        assert_eq!(clocks(&[0, -101, 100, 0, 0]).apart(), Some(Time::ZERO));
        assert_eq!(clocks(&[5_000; 5]).apart(), None, "all are alike");
        assert_eq!(clocks(&[0, 200, 0, 0, 0]).apart(), None, "fast, and nobody is slow");
        assert_eq!(clocks(&[0, 201, 0, 0, 0]).apart(), Some(Time::ZERO));
    }

    #[test]
    fn drifts_count_from_when_there_are_and_of_several_nodes_do_not_add_up() {
        assert_eq!(apart(&[(1, 1, 150), (2, 2, 150), (3, 3, 150)]), None);
        assert_eq!(apart(&[(1, 1, 150), (5, 2, -150), (7, 2, 0)]), Some(5));
        assert_eq!(apart(&[(1, 1, 150), (5, 1, 300), (7, 1, 0), (9, 1, 300)]), Some(5));
    }

    #[test]
    fn clocks_that_change_at_one_instant_count_together() {
        let all = |ppm| [1, 2, 3, 4, 5].map(|node| (4, node, ppm));
        assert_eq!(apart(&all(5_000)), None);
        assert_eq!(apart(&[&all(5_000)[..], &[(6, 5, 0)]].concat()), Some(6));
    }
}
