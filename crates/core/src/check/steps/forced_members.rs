//! The entry by which an operator forces a membership on the survivors of a lost quorum.
//!
//! No leader makes that entry, so it needs a term of its own. Otherwise a survivor with a longer log has
//! another entry with the same index and term, and replication never notices the difference.

use super::{JudgedStep, Wrong};
use crate::check::mistake::Entry;
use crate::ids::{Index, NodeId, NodeSet};
use crate::time::Time;

#[derive(Clone, Debug, Default)]
pub(super) struct ForcedMembers {
    /// The survivors that get the entry at their next start.
    waiting: NodeSet,
    /// The one that has started last, and when.
    starting: Option<(NodeId, Time)>,
}

impl ForcedMembers {
    /// Premise: there are several survivors. A single one may keep its term, as with etcd's
    /// `--force-new-cluster`.
    pub(super) fn are_ordered(&mut self, survivors: NodeSet) {
        self.waiting = if survivors.len() > 1 { survivors } else { NodeSet::EMPTY };
    }

    pub(super) fn boots(&mut self, node: NodeId, now: Time) {
        self.starting = self.waiting.contains(node).then_some((node, now));
        self.waiting.remove(node);
    }

    /// A node has appended an entry that names members.
    pub(super) fn appends(&mut self, mut step: JudgedStep<'_>, index: Index) {
        let (node, log) = (step.node.id, &step.node.memory.log);
        if self.starting.take() == Some((node, step.time))
            && let Some(term) = log.term_at(index)
            && log.term_at(index.previous()) == Some(term)
        {
            step.object(Wrong::ForcedInOldTerm { node, entry: Entry { index, term } });
        }
    }
}
