//! One vote: a node gives at most one vote in a term.

use super::finding::{Findings, Property};
use crate::ids::{IdMap, NodeId, Term};
use crate::trace::Record;

/// The votes that count: those that were sent, and a candidate's own once it is durable. A vote that was lost in a
/// crash before that was never given.
#[derive(Clone, Debug)]
pub(super) struct OneVote {
    /// For each node, the candidate that it voted for in each term, across restarts.
    votes: Vec<IdMap<Term, NodeId>>,
}

impl OneVote {
    pub(super) fn new(voters: usize) -> Self {
        Self { votes: vec![IdMap::default(); voters] }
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
        let earlier = *self.votes[voter.slot()].entry(term).or_insert(candidate);
        if earlier != candidate {
            findings.accuse(Property::OneVote, record, || {
                format!("{voter} voted for {candidate} in term {term}, in which it had voted for {earlier}")
            });
        }
    }
}
