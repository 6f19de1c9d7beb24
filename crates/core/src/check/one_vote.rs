//! One vote: a node gives at most one vote in a term.

use super::finding::{Findings, Property};
use super::mistake::Wrong;
use crate::collections::IdMap;
use crate::ids::{NodeId, Term};
use crate::replica::{HardState, Role};
use crate::trace::Record;
use crate::view::Node;

/// The votes that count: those that were sent, and a candidate's own once it is durable. A vote that was lost
/// in a crash before that was never given.
#[derive(Clone, Debug, Default)]
pub(super) struct OneVote {
    /// The candidate that each node voted for in each term, across restarts.
    votes: IdMap<(NodeId, Term), NodeId>,
    /// The terms into which a node has only carried its own vote of an earlier term.
    leftovers: IdMap<(NodeId, Term), ()>,
}

impl OneVote {
    /// A node writes its term and vote. If the two are separate writes, the old vote stands beside the new
    /// term in between. That is no vote in the new term, unless the node stands in it.
    pub(super) fn writes(&mut self, node: &Node, state: HardState) {
        let before = node.hard_state;
        let is_carried = state.vote == Some(node.id) && before.vote == state.vote && before.term < state.term;
        let stands = matches!(node.role(), Role::Candidate | Role::Leader) && node.term() == state.term;
        if is_carried && !stands {
            self.leftovers.insert((node.id, state.term), ());
        }
    }

    /// A node stands in a term. Some software reports that only after it has written its vote.
    pub(super) fn stands(&mut self, node: &Node, term: Term, record: &Record, findings: &mut Findings) {
        let is_durable = node.disk.hard_state == HardState { term, vote: Some(node.id) };
        if self.leftovers.remove(&(node.id, term)).is_some() && is_durable {
            self.given(node.id, term, node.id, record, findings);
        }
    }

    /// A node's disk holds a vote for itself in this term.
    pub(super) fn own_is_durable(
        &mut self,
        node: NodeId,
        term: Term,
        record: &Record,
        findings: &mut Findings,
    ) {
        if self.leftovers.get(&(node, term)).is_none() {
            self.given(node, term, node, record, findings);
        }
    }

    /// A vote counts from here on.
    pub(super) fn given(
        &mut self,
        voter: NodeId,
        term: Term,
        candidate: NodeId,
        record: &Record,
        findings: &mut Findings,
    ) {
        findings.examined(Property::OneVote);
        let earlier = *self.votes.entry((voter, term)).or_insert(candidate);
        if earlier != candidate {
            findings.accuse(record, Wrong::SecondVote { node: voter, candidate, term, earlier });
        }
    }
}
