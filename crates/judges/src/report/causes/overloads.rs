//! Which nodes were overloaded lately.

use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};

/// Tracks which nodes were overloaded.
#[derive(Clone, Debug)]
pub(super) struct Overloads {
    /// For each node, when a message last waited for too long or found no room.
    last: Vec<Option<Time>>,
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
            patience: Duration::from_nanos(least.nanos() / 4),
            memory: most,
        }
    }

    /// Notes that a message waited too long at this node, or found no room.
    pub(super) fn note(&mut self, node: Option<NodeId>, time: Time) {
        if let Some(last) = node.and_then(|node| self.last.get_mut(node.slot())) {
            *last = Some(time);
        }
    }

    pub(super) fn is_overloaded(&self, node: NodeId, now: Time) -> bool {
        self.last.get(node.slot()).copied().flatten().is_some_and(|last| now.since(last) <= self.memory)
    }
}
