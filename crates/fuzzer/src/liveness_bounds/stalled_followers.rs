//! Finds a follower that may have caught up only by luck.
//!
//! A follower *stalls* if it keeps answering its leader, and applies none of the committed entries that it
//! lacks. Under load nearly every stall ends: a later snapshot skips the entry in question, another leader
//! starts afresh, or the follower restarts. A [probe](super::probes) denies it that luck.

use squall_core::ids::{Index, NodeId};
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::time::Time;
use squall_core::trace::{Body, Observer, Record};

/// The fewest answers that make a stall. With fewer, the follower may just be catching up.
const ANSWERS: u32 = 8;

/// Observes the longest stall of a run that the follower did not end by itself.
pub(super) struct Stalls {
    /// The node that was elected last.
    leader: Option<NodeId>,
    /// The highest index that any node has committed.
    committed: Index,
    /// The index that each node has applied, and its current stall.
    nodes: Vec<(Index, Option<Stall>)>,
    longest: Option<Stall>,
}

#[derive(Clone, Copy)]
struct Stall {
    /// When the first answer arrived, and what was committed then.
    from: Time,
    committed: Index,
    answers: u32,
}

fn longer(one: Option<Stall>, other: Option<Stall>) -> Option<Stall> {
    one.into_iter().chain(other).max_by_key(|stall| stall.answers)
}

impl Stalls {
    pub(super) fn new(plan: &Plan) -> Self {
        Self {
            leader: None,
            committed: Index::ZERO,
            nodes: vec![(Index::ZERO, None); plan.cluster.nodes() as usize],
            longest: None,
        }
    }

    /// The beginning of the longest stall, if there was one.
    pub(super) fn longest(&self) -> Option<Time> {
        let longest = self.nodes.iter().map(|(_, stall)| *stall).fold(self.longest, longer)?;
        (longest.answers >= ANSWERS).then_some(longest.from)
    }

    fn observe_node(&mut self, id: NodeId, record: &Record) {
        let Some((applied, stall)) = self.nodes.get_mut(id.slot()) else { return };
        match record.body {
            Body::Committed { index, .. } => self.committed = self.committed.max(index),
            Body::Applied { index, .. } => (*applied, *stall) = (index, None),
            Body::Restored { index, .. } => {
                *applied = index;
                self.longest = longer(self.longest, stall.take().filter(|stall| stall.committed < index));
            }
            Body::Booted { .. } => {
                *applied = Index::ZERO;
                self.longest = longer(self.longest, stall.take());
            }
            Body::RoleChanged { role: Role::Leader, .. } => {
                self.leader = Some(id);
                self.longest =
                    self.nodes.iter_mut().map(|(_, stall)| stall.take()).fold(self.longest, longer);
            }
            Body::Delivered { from, .. } if self.leader == Some(id) => {
                let follower = from.as_node().and_then(|node| self.nodes.get_mut(node.slot()));
                if let Some((_, stall)) = follower.filter(|(applied, _)| *applied < self.committed) {
                    let new = Stall { from: record.time, committed: self.committed, answers: 0 };
                    stall.get_or_insert(new).answers += 1;
                }
            }
            _ => {}
        }
    }
}

impl Observer for Stalls {
    fn observe(&mut self, record: &Record) {
        if let Body::FaultEnded { .. } = record.body {
            // The fault may explain the current stalls. A stall with another cause begins again.
            self.nodes.iter_mut().for_each(|(_, stall)| *stall = None);
        } else if let Some(id) = record.node.as_node() {
            self.observe_node(id, record);
        }
    }
}
