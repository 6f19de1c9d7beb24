//! Which nodes were overloaded, and when.

use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};

/// A time in which messages waited for too long at a node, or found no room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::report) struct Strain {
    /// The node.
    pub(in crate::report) node: NodeId,
    /// When the first of these messages came.
    pub(in crate::report) from: Time,
    /// When the last of them was served, or turned away.
    pub(in crate::report) to: Time,
    /// The longest that one waited.
    pub(in crate::report) longest: Duration,
}

/// Tracks which nodes were overloaded.
#[derive(Clone, Debug)]
pub(super) struct Overloads {
    /// For each node, the index of its last strain.
    last: Vec<Option<usize>>,
    /// All strains, in the order in which they were noticed. Those of a node lie further apart than `memory`.
    strains: Vec<Strain>,
    /// The wait from which a node counts as overloaded.
    pub(super) patience: Duration,
    /// For how long that is remembered.
    pub(super) memory: Duration,
}

impl Overloads {
    pub(super) fn new(plan: &Plan) -> Self {
        let (least, most) = plan.cluster.raft.election_timeout;
        Self {
            last: vec![None; plan.cluster.nodes() as usize],
            strains: Vec::new(),
            patience: Duration::from_nanos(least.nanos() / 4),
            memory: most,
        }
    }

    /// Notes that a message waited too long at this node, or found no room.
    pub(super) fn note(&mut self, node: Option<NodeId>, time: Time, waited: Duration) {
        let Some(node) = node else { return };
        let Some(last) = self.last.get_mut(node.slot()) else { return };
        let from = Time::from_nanos(time.nanos().saturating_sub(waited.nanos()));
        match last.map(|place| &mut self.strains[place]).filter(|strain| from <= strain.to + self.memory) {
            Some(strain) => (strain.to, strain.longest) = (time, strain.longest.max(waited)),
            None => {
                *last = Some(self.strains.len());
                self.strains.push(Strain { node, from, to: time, longest: waited });
            }
        }
    }

    pub(super) fn is_overloaded(&self, node: NodeId, now: Time) -> bool {
        let last = self.last.get(node.slot()).copied().flatten();
        last.is_some_and(|place| now.since(self.strains[place].to) <= self.memory)
    }

    pub(super) fn strains(&self) -> &[Strain] {
        &self.strains
    }
}
