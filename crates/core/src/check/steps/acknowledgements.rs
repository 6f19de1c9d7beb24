//! What a follower may acknowledge, and that it keeps those entries (Raft paper, sections 5.1 and 5.3).
//!
//! Premise: the software states the content of its acknowledgements. It may make one long after the request,
//! when its term and its log have changed, and it may report a new term only after it has acted in it.

use super::elections::Elections;
use super::{JudgedStep, Wrong};
use crate::check::mistake::{Entry, Mistake, ModelState};
use crate::ids::{Index, NodeId, Term, WriteId};
use crate::replica::{Content, Function};
use crate::view::{Message, Node};

/// What each follower was sent, and what it has acknowledged.
#[derive(Clone, Debug)]
pub(super) struct Acknowledgements {
    followers: Vec<Follower>,
    /// A truncation in the latest step, which is a mistake unless the node's log reaches this index again.
    /// Some implementations replace entries by the same ones.
    dropped: Option<Box<(NodeId, Index, Mistake)>>,
}

#[derive(Clone, Debug)]
struct Follower {
    /// By the slot of the sender, the highest index that may answer a message which arrived before its term
    /// was over.
    offered: Vec<Index>,
    /// The latest term of such a message, and the highest index that it has acknowledged in that term.
    promised: (Term, Index),
}

impl Acknowledgements {
    pub(super) fn new(nodes: usize) -> Self {
        let follower = Follower { offered: vec![Index::ZERO; nodes], promised: Default::default() };
        Self { followers: vec![follower; nodes], dropped: None }
    }

    pub(super) fn describe(&self, node: &Node, model: &mut ModelState) {
        let (term, index) = self.followers[node.id.slot()].promised;
        model.add(&format!("acknowledged in term {term}"), index);
    }

    /// The rule of recovery judges what a restart loses.
    pub(super) fn boots(&mut self, node: &Node) {
        self.followers[node.id.slot()].promised = Default::default();
        self.dropped = None;
    }

    pub(super) fn receives(&mut self, node: &Node, message: &Message) {
        let offered = match (message.content, message.function) {
            _ if message.term < node.term() && message.term > Term::ZERO => return,
            (Some(Content::Entries { after, count, .. }), _) => Index(after.0.0.saturating_add(count)),
            (Some(Content::Snapshot(index)), _) => index,
            (None, Some(Function::Heartbeat)) => Index::ZERO,
            (None, Some(Function::AppendEntries | Function::InstallSnapshot) | None) => Index(u64::MAX),
            _ => return,
        };

        // A follower may answer with the end of its log.
        let follower = &mut self.followers[node.id.slot()];
        let highest = &mut follower.offered[message.from.slot()];
        *highest = offered.max(node.memory.log.last()).max(*highest);

        // A later leader may replace the entries, and a snapshot may take their place.
        let (term, promised) = follower.promised;
        if message.term > term || message.is_snapshot() && offered >= promised {
            follower.promised = (message.term.max(term), Index::ZERO);
        }
    }

    pub(super) fn makes(&mut self, step: &mut JudgedStep<'_>, elections: &Elections, message: &Message) {
        let node = step.node;
        match message.content {
            Some(Content::Entries { after: (index, term), .. }) if message.term == node.term() => {
                if let Some(own) = node.memory.log.term_at(index).filter(|own| *own != term) {
                    step.object(Wrong::SentWrongTerm { node: node.id, after: Entry { index, term }, own });
                }
            }
            // With index 0, etcd's Raft tells a deposed leader of the new term.
            Some(Content::Acknowledgement(index)) if index > Index::ZERO => {
                self.judge_term(step, elections, message, index);
                if message.term == node.term() {
                    judge_entry(step, message, index);
                    let promised = &mut self.followers[node.id.slot()].promised;
                    *promised = (message.term, index).max(*promised);
                }
            }
            _ => {}
        }
    }

    /// A node takes on the term of its leader, and refuses the entries of earlier ones.
    fn judge_term(&self, step: &mut JudgedStep<'_>, elections: &Elections, message: &Message, index: Index) {
        let Message { from: node, to: leader, term, .. } = *message;
        let own = step.node.term().max(step.node.hard_state.term);
        let is_due = index <= self.followers[node.slot()].offered[leader.slot()].max(step.node.commit);
        if term > own {
            step.object(Wrong::AcknowledgedInLaterTerm { node, index, leader, term, own });
        } else if !is_due && !elections.has_won(leader, own) {
            step.object(Wrong::AcknowledgedToDeposed { node, index, leader, own });
        }
    }

    /// Entries that a follower has acknowledged can't conflict with those of the same leader, which may have
    /// counted them. It is only doubtful to drop others that the leader has.
    pub(super) fn truncates(&mut self, step: &JudgedStep<'_>, from: Index) {
        let (node, log) = (step.node.id, &step.node.memory.log);
        let (term, index) = self.followers[node.slot()].promised;
        let has_same_entry = |leader: &&Node| {
            leader.leads(term)
                && log.term_at(from).is_some_and(|own| leader.memory.log.term_at(from) == Some(own))
        };

        let (needed, what) = if term != step.node.term() {
            return;
        } else if from <= index {
            (index, Wrong::DroppedAcknowledged { node, from, index, term })
        } else if step.findings.wants_doubts()
            && let Some(leader) = step.view.nodes.iter().find(has_same_entry)
        {
            (from, Wrong::DroppedWithoutConflict { node, from, last: log.last(), leader: leader.id })
        } else {
            return;
        };
        self.dropped = Some(Box::new((node, needed, Mistake::new((step.record, step.time), what))));
    }

    /// A step of any node begins, so the last one is over.
    #[inline]
    pub(super) fn begins_step(&mut self, step: &mut JudgedStep<'_>) {
        let Some(dropped) = self.dropped.take() else { return };
        let (node, needed, mistake) = *dropped;

        // A full disk may have ended the process in the middle of its step.
        let node = &step.view.nodes[node.slot()];
        if node.process.is_up && node.memory.log.last() < needed {
            step.findings.add(mistake);
        }
    }
}

/// A follower acknowledges only entries that are its leader's. Every leader has those that are committed.
fn judge_entry(step: &mut JudgedStep<'_>, message: &Message, index: Index) {
    let Message { from: node, to: leader, term, .. } = *message;
    let receiver = &step.view.nodes[leader.slot()];
    if index <= step.node.commit || !receiver.leads(term) {
        return;
    }

    let last = step.node.memory.log.last();
    if index > last {
        step.object(Wrong::AcknowledgedBeyondLog { node, index, leader, last });
    } else if let Some((own, theirs)) = message.acknowledged_term.zip(receiver.memory.log.term_at(index))
        && own != theirs
    {
        step.object(Wrong::AcknowledgedOtherEntry { node, index, leader, own, theirs });
    }
}

/// A follower notes an acknowledgement that leaves once the write `after` is durable.
#[inline(always)]
pub(super) fn waits_for(step: &mut JudgedStep<'_>, index: Index, after: WriteId) {
    if !step.node.disk.reaches(index, after) {
        step.object(Wrong::AcknowledgedEarly { node: step.node.id, index });
    }
}

/// An acknowledgement leaves only when that very entry is durable, and not merely another at its index.
#[inline]
pub(super) fn sends(step: &mut JudgedStep<'_>, message: &Message) {
    // A later leader may have replaced the entry since it was durable.
    if let (Some(Content::Acknowledgement(index)), Some(term)) = (message.content, message.acknowledged_term)
        && message.term == step.node.term()
        && !step.node.disk.stored.holds(index, term)
    {
        step.object(Wrong::AcknowledgedUnflushed { node: step.node.id, entry: Entry { index, term } });
    }
}
