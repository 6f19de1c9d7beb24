//! Finds a follower that may have caught up only by luck.
//!
//! A follower *stalls* if it keeps answering its leader, and applies none of the committed entries that it
//! lacks. The length of a stall is the number of these answers. Under load nearly every stall ends by luck: a
//! later snapshot skips the entry in question, another leader starts afresh, or the follower restarts. A
//! [probe](super::probes) denies it that luck.

use squall_core::ids::Index;
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::time::Time;
use squall_core::trace::{Body, Record};
use squall_core::view::View;

/// The fewest answers that make a stall. With fewer, the follower may just be catching up.
const FEWEST_ANSWERS: u32 = 8;

/// Observes the longest stall of a run that the follower did not end by itself.
pub(super) struct Stalls {
    /// The current stall of each node, however short, by its slot.
    current: Vec<Option<Stall>>,
    /// The longest of the stalls that have ended by luck.
    longest_ended: Option<Stall>,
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
        Self { current: vec![None; plan.cluster.nodes() as usize], longest_ended: None }
    }

    /// When the longest stall began; `None` if none was long enough. Stalls that still last count too.
    pub(super) fn start_of_longest(&self) -> Option<Time> {
        let longest = self.current.iter().copied().fold(self.longest_ended, longer)?;
        (longest.answers >= FEWEST_ANSWERS).then_some(longest.from)
    }

    /// Whether a follower stalls now, or is half way there.
    pub(super) fn is_under_way(&self) -> bool {
        self.current.iter().flatten().any(|stall| stall.answers >= FEWEST_ANSWERS / 2)
    }

    /// Begins, extends or ends stalls. The view shows the nodes just after the record.
    #[inline]
    pub(super) fn observe(&mut self, view: &View, record: &Record) {
        if let Body::FaultEnded { .. } = record.body {
            // The fault may explain the current stalls. A stall with another cause begins again.
            self.current.fill(None);
        }

        let Some(id) = record.node.as_node() else { return };
        let Some(stall) = self.current.get_mut(id.slot()) else { return };
        match record.body {
            // The follower has moved on by itself, so its stall is forgotten.
            Body::Applied { .. } => *stall = None,

            // If 10 entries were committed when the stall began, a snapshot up to 10 is ordinary catching up.
            // One up to 15 is luck: it exists only because more was committed meanwhile.
            Body::Restored { index, .. } => {
                let ended_by_luck = stall.take().filter(|stall| stall.committed < index);
                self.longest_ended = longer(self.longest_ended, ended_by_luck);
            }

            // A restart ends the node's stall by luck.
            Body::Booted { .. } => self.longest_ended = longer(self.longest_ended, stall.take()),

            // A new leader ends all stalls by luck.
            Body::RoleChanged { role: Role::Leader, .. } => {
                self.longest_ended =
                    self.current.iter_mut().map(Option::take).fold(self.longest_ended, longer);
            }

            // Any message from another node to the leader counts as an answer.
            Body::Delivered { from, .. } if view.latest_leader.is_some_and(|(_, leader)| leader == id) => {
                if let Some(follower) = view.node(from).filter(|node| node.applied < view.committed) {
                    let new_stall = Stall { from: record.time, committed: view.committed, answers: 0 };
                    self.current[follower.id.slot()].get_or_insert(new_stall).answers += 1;
                }
            }
            _ => {}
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
