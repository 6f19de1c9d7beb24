//! Which copies of an entry a leader may count (Raft paper, figure 2 and section 5.4.2).

use super::{JudgedStep, Wrong};
use crate::check::mistake::Entry;
use crate::ids::{Address, Index, NodeId, NodeSet, Term};
use crate::replica::{Content, Role};
use crate::view::{Message, Node, Stored};

/// What each node's log has held. An acknowledgement stays true when its entry is lost.
#[derive(Clone, Debug)]
pub(super) struct Commits(Vec<PastLog>);

#[derive(Clone, Copy, Debug, Default)]
struct PastLog {
    /// The end of the most up-to-date log that may have been durable before it lost entries.
    best: (Term, Index),
    /// The latest term of any entry that was appended, while messages are followed.
    latest_term: Term,
    /// The highest commit index that a leader has told it.
    told: Index,
}

impl Commits {
    pub(super) fn new(nodes: usize) -> Self {
        Self(vec![PastLog::default(); nodes])
    }

    /// A node may be about to lose entries of this log.
    pub(super) fn may_lose(&mut self, node: &Node, stored: &Stored) {
        let best = &mut self.0[node.id.slot()].best;
        *best = stored.log.last_entry().max(node.disk.stored.log.last_entry()).max(*best);
    }

    #[inline]
    pub(super) fn appends(&mut self, node: Address, term: Term) {
        if let Some(past) = node.as_node().and_then(|node| self.0.get_mut(node.slot())) {
            past.latest_term = past.latest_term.max(term);
        }
    }

    /// A leader may announce a commit before it reports it, and its successor may then report it first.
    pub(super) fn receives(&mut self, node: &Node, message: &Message) {
        if let Some(Content::Entries { commit, .. }) = message.content {
            let told = &mut self.0[node.id.slot()].told;
            *told = commit.max(*told);
        }
    }

    /// A leader notes that a follower has its log up to this entry. A follower that takes several messages
    /// between two writes need never store it, if one of them is from a later leader.
    #[inline(always)]
    pub(super) fn counts(&self, step: &mut JudgedStep<'_>, follower: NodeId, index: Index) {
        let (leader, slot) = (step.node, follower.0.wrapping_sub(1) as usize);
        if leader.role() == Role::Leader
            && let Some(term) = leader.memory.log.term_at(index)
            && let Some(node) = step.view.nodes.get(slot)
            && !node.disk.stored.holds(index, term)
            && self.0[slot].best < (term, index)
            && node.term() <= leader.term()
        {
            step.object(Wrong::CountedMissingCopy {
                node: leader.id,
                follower,
                entry: Entry { index, term },
            });
        }
    }

    /// A leader is the first to commit an entry of an earlier term only once a quorum has one of its own
    /// term, or all voters have the entry. Otherwise a later leader may replace it (figure 8).
    pub(super) fn commits_first(&self, step: &mut JudgedStep<'_>, index: Index, earlier: Term) {
        let JudgedStep { view, node, .. } = *step;
        let term = node.term();
        if node.role() != Role::Leader || earlier >= term || index <= self.0[node.id.slot()].told {
            return;
        }

        // A snapshot of this term has an entry of this term.
        let has_own_term =
            |other: &&Node| self.0[other.id.slot()].latest_term.max(other.last_entry().0) >= term;
        let holders: NodeSet = view.nodes.iter().filter(has_own_term).map(|other| other.id).collect();
        let members = view.members.in_force(node);
        let has_entry = |id: NodeId| view.node(id).is_some_and(|other| other.memory.holds(index, earlier));
        let is_quorum = view.members.in_force_since(node, index).any(|it| it.is_quorum(holders));
        if !is_quorum && !members.voters.union(members.outgoing).iter().all(has_entry) {
            step.object(Wrong::CommittedByCounting { node: node.id, index, earlier, term });
        }
    }
}
