//! Finds a follower that may have caught up only by luck.
//!
//! A follower *stalls* if it keeps answering its leader, and applies none of the committed entries that it
//! lacks. The length of a stall is the number of these answers. Under load nearly every stall ends by luck: a
//! later snapshot skips the entry in question, another leader starts afresh, or the follower restarts. A
//! [probe](super::probes) denies it that luck.

use squall_core::ids::{Index, NodeId};
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::time::Time;
use squall_core::trace::{Body, Observer, Record};

/// The fewest answers that make a stall. With fewer, the follower may just be catching up.
const FEWEST_ANSWERS: u32 = 8;

/// Observes the longest stall of a run that the follower did not end by itself.
pub(super) struct Stalls {
    /// The node that was elected last.
    leader: Option<NodeId>,
    /// The highest index that any node has committed.
    committed: Index,
    /// The state of each node, by its slot.
    nodes: Vec<Follower>,
    /// The longest of the stalls that have ended by luck.
    longest_ended: Option<Stall>,
}

/// How far a node has come.
#[derive(Clone, Copy)]
struct Follower {
    /// The index that it has applied.
    applied: Index,
    /// Its current stall, however short.
    stall: Option<Stall>,
}

/// Answers of a follower that lags behind, between which it applied nothing.
#[derive(Clone, Copy)]
struct Stall {
    /// When the first answer arrived.
    from: Time,
    /// The highest index that was committed then.
    committed: Index,
    answers: u32,
}

impl Stalls {
    pub(super) fn new(plan: &Plan) -> Self {
        let follower = Follower { applied: Index::ZERO, stall: None };
        Self {
            leader: None,
            committed: Index::ZERO,
            nodes: vec![follower; plan.cluster.nodes() as usize],
            longest_ended: None,
        }
    }

    /// When the longest stall began; `None` if none was long enough. Stalls that still last count too.
    pub(super) fn start_of_longest(&self) -> Option<Time> {
        let mut longest = self.longest_ended;
        for node in &self.nodes {
            longest = longer(longest, node.stall);
        }

        let longest = longest?;
        (longest.answers >= FEWEST_ANSWERS).then_some(longest.from)
    }

    /// Whether a follower stalls now, or is half way there.
    pub(super) fn is_under_way(&self) -> bool {
        self.nodes.iter().filter_map(|node| node.stall).any(|stall| stall.answers >= FEWEST_ANSWERS / 2)
    }

    /// Begins, extends or ends stalls by a record of the node `id`.
    fn observe_node(&mut self, id: NodeId, record: &Record) {
        let Some(node) = self.nodes.get_mut(id.slot()) else { return };
        match record.body {
            Body::Committed { index, .. } => self.committed = self.committed.max(index),

            // The follower has moved on by itself, so its stall is forgotten.
            Body::Applied { index, .. } => *node = Follower { applied: index, stall: None },

            // If 10 entries were committed when the stall began, a snapshot up to 10 is ordinary catching up.
            // One up to 15 is luck: it exists only because more was committed meanwhile.
            Body::Restored { index, .. } => {
                node.applied = index;
                let ended_by_luck = node.stall.take().filter(|stall| stall.committed < index);
                self.longest_ended = longer(self.longest_ended, ended_by_luck);
            }

            // A restart ends the node's stall by luck.
            Body::Booted { .. } => {
                node.applied = Index::ZERO;
                self.longest_ended = longer(self.longest_ended, node.stall.take());
            }

            // A new leader ends all stalls by luck.
            Body::RoleChanged { role: Role::Leader, .. } => {
                self.leader = Some(id);
                for node in &mut self.nodes {
                    self.longest_ended = longer(self.longest_ended, node.stall.take());
                }
            }

            // Any message from another node to the leader counts as an answer.
            Body::Delivered { from, .. } if self.leader == Some(id) => {
                if let Some(sender) = from.as_node() {
                    self.count_answer(sender, record.time);
                }
            }
            _ => {}
        }
    }

    /// Begins or extends the stall of a follower that has answered, if it lacks committed entries.
    fn count_answer(&mut self, sender: NodeId, now: Time) {
        let Some(follower) = self.nodes.get_mut(sender.slot()) else { return };
        if follower.applied < self.committed {
            let new_stall = Stall { from: now, committed: self.committed, answers: 0 };
            follower.stall.get_or_insert(new_stall).answers += 1;
        }
    }
}

impl Observer for Stalls {
    fn observe(&mut self, record: &Record) {
        if let Body::FaultEnded { .. } = record.body {
            // The fault may explain the current stalls. A stall with another cause begins again.
            for node in &mut self.nodes {
                node.stall = None;
            }
        } else if let Some(id) = record.node.as_node() {
            self.observe_node(id, record);
        }
    }
}

/// The stall with more answers, or the second if they have equally many.
fn longer(first: Option<Stall>, second: Option<Stall>) -> Option<Stall> {
    match (first, second) {
        (Some(first), Some(second)) if first.answers > second.answers => Some(first),
        _ => second.or(first),
    }
}
