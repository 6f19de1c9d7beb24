//! Members that, at the end of a run, have not applied entries committed long before.

use serde::Serialize;
use squall_core::ids::{Address, Index, NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};

/// How many moments are kept at most.
const MOMENTS: usize = 256;

/// A member that lags at the end of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Laggard {
    /// The member.
    pub node: NodeId,
    /// How many committed entries it has not applied.
    pub entries: u64,
    /// A time by which the first of these was committed.
    #[serde(rename = "since_ns")]
    pub since: Time,
}

/// Tracks how far each node has applied the log.
#[derive(Clone, Debug)]
pub(crate) struct Laggards {
    /// The highest entry that each node has applied.
    applied: Vec<Index>,
    /// The highest committed entry.
    highest: Index,
    /// Samples of the commit index, at least `apart` from one another. When there are too many, every second
    /// one is dropped.
    moments: Vec<(Time, Index)>,
    apart: Duration,
    /// A member lags if it has not applied a committed entry within this time.
    patience: Duration,
}

impl Laggards {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            applied: vec![Index::ZERO; plan.cluster.nodes() as usize],
            highest: Index::ZERO,
            moments: Vec::new(),
            apart: Duration::from_millis(1),
            patience: plan.cluster.raft.election_timeout.1,
        }
    }

    /// A node has applied this entry.
    #[inline]
    pub(crate) fn applied(&mut self, now: Time, node: NodeId, index: Index) {
        if let Some(applied) = self.applied.get_mut(node.slot()) {
            *applied = index;
        }
        self.committed(now, index);
    }

    /// This entry is committed.
    #[inline]
    pub(crate) fn committed(&mut self, now: Time, index: Index) {
        if index > self.highest {
            self.highest = index;
            if self.moments.last().is_none_or(|(last, _)| now.since(*last) >= self.apart) {
                self.remember(now);
            }
        }
    }

    #[cold]
    fn remember(&mut self, now: Time) {
        if self.moments.len() == MOMENTS {
            self.moments = self.moments.iter().copied().step_by(2).collect();
            self.apart = self.apart.saturating_add(self.apart);
        }
        self.moments.push((now, self.highest));
    }

    /// Forgets what a node that booted had applied.
    pub(crate) fn booted(&mut self, node: Address) {
        if let Some(applied) = node.as_node().and_then(|node| self.applied.get_mut(node.slot())) {
            *applied = Index::ZERO;
        }
    }

    /// Those of these members that lag in a run that ended at `end`.
    pub(crate) fn all(&self, members: NodeSet, end: Time) -> Vec<Laggard> {
        let lag = |node: NodeId| {
            let applied = *self.applied.get(node.slot())?;
            let (since, _) = *self.moments.iter().find(|(_, committed)| *committed > applied)?;
            let entries = self.highest.0 - applied.0;
            (end.since(since) > self.patience).then_some(Laggard { node, entries, since })
        };
        members.iter().filter_map(lag).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::plan::plain::plain as plan;

    fn at(millis: u64) -> Time {
        Time::ZERO + Duration::from_millis(millis)
    }

    /// A leader commits an entry each millisecond; n2 follows at once, n3 up to its entry 700.
    fn followed(millis: u64) -> Laggards {
        let mut laggards = Laggards::new(&plan(3));
        for now in 1..=millis {
            for node in [1, 2, 3].into_iter().filter(|node| *node != 3 || now <= 700) {
                laggards.applied(at(now), NodeId(node), Index(now));
            }
        }
        laggards
    }

    fn all() -> NodeSet {
        [NodeId(1), NodeId(2), NodeId(3)].into_iter().collect()
    }

    #[test]
    fn who_lacks_what_was_committed_long_ago_lags() {
        assert_eq!(followed(1_000).all(all(), at(1_000)), [], "300 ms are an election timeout");
        let laggards = followed(10_000);
        let found = laggards.all(all(), at(10_000));
        let [Laggard { node: NodeId(3), entries: 9_300, since }] = found[..] else { panic!("{found:?}") };
        assert!((at(701)..at(800)).contains(&since), "{since}");
        assert!(laggards.moments.len() <= MOMENTS, "whatever the length of the run");
        assert_eq!(laggards.all([NodeId(1)].into_iter().collect(), at(10_000)), [], "n3 is no member");
    }

    #[test]
    fn who_starts_anew_has_to_learn_it_all_again() {
        let mut laggards = followed(5_000);
        laggards.applied(at(5_000), NodeId(3), Index(5_000));
        assert_eq!(laggards.all(all(), at(5_000)), []);
        laggards.booted(NodeId(3).into());
        assert_eq!(laggards.all(all(), at(5_000)).len(), 1);
    }
}
