//! Looks up the roles that nodes had in a run: who led, who campaigned, and who refused whom.
//!
//! A node can be in the role of leader without a quorum that follows it. The *effective* leader is the one
//! that has such a quorum, and a *leadership* is a period with an effective leader.

use super::History;
use crate::blame::period::Period;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::{Role, VoteRefusal};
use squall_core::time::Time;
use squall_judges::Leadership;
use squall_judges::measure::ledger::{OPEN, Refusal, Turn};

/// Maximum number of refusals that are read for one period. In a long outage the same ones repeat.
const MAX_REFUSALS: usize = 1_024;

/// The refusals of votes, for a log or a priority, in which one node had a part.
#[derive(Clone, Copy)]
pub(crate) struct Refusals {
    /// The voters that refused the node.
    pub(crate) refused_by: NodeSet,
    /// The candidates that the node refused.
    pub(crate) has_refused: NodeSet,
}

impl<'a> History<'a> {
    /// The roles that a node has had by this time, in order. The last is its role at this time.
    pub(crate) fn roles(&self, node: NodeId, at: Time) -> &'a [Turn] {
        let Some(roles) = self.ledger.turns.get(node.slot()) else { return &[] };
        &roles[..roles.partition_point(|turn| turn.from <= at)]
    }

    /// The first time after this one at which a role, the effective leader or the members change; [`OPEN`] if
    /// there is none.
    pub(crate) fn next_change(&self, at: Time) -> Time {
        let mut next = OPEN;

        // In each list, the next change follows the entries that have begun by this time.
        for node in self.nodes() {
            if let Some(turn) = self.ledger.turns[node.slot()].get(self.roles(node, at).len()) {
                next = next.min(turn.from);
            }
        }
        if let Some(leadership) = self.leaderships.get(self.leaderships(at).len()) {
            next = next.min(leadership.from);
        }
        if let Some((since, _)) = self.memberships.get(self.memberships_by(at).len()) {
            next = next.min(*since);
        }

        next
    }

    /// Whether a node is in the role of leader at this time, effective or not.
    pub(crate) fn leads(&self, node: NodeId, at: Time) -> bool {
        self.roles(node, at).last().is_some_and(|turn| turn.role == Role::Leader)
    }

    /// The node that is in the role of leader at this time, with the highest term if there are several.
    pub(crate) fn sitting_leader(&self, at: Time) -> Option<NodeId> {
        let leaders = self.nodes().filter_map(|node| {
            let turn = self.roles(node, at).last()?;
            (turn.role == Role::Leader).then_some((turn.term, node))
        });
        leaders.max().map(|(_, node)| node)
    }

    /// The leaderships that have begun by this time.
    pub(crate) fn leaderships(&self, at: Time) -> &'a [Leadership] {
        &self.leaderships[..self.leaderships.partition_point(|leadership| leadership.from <= at)]
    }

    /// The effective leader at this time, or else the last one before it.
    pub(crate) fn last_leader(&self, at: Time) -> Option<NodeId> {
        self.leaderships(at).last().map(|leadership| leadership.leader)
    }

    /// When a node first began to ask for votes or pre-votes in this period. If it was asking already when
    /// the period began, the result is before the period.
    pub(crate) fn first_candidacy(&self, node: NodeId, period: Period) -> Option<Time> {
        let roles = self.roles(node, period.to);
        let at_beginning = roles.partition_point(|turn| turn.from <= period.from).saturating_sub(1);

        let is_candidacy = |turn: &&Turn| matches!(turn.role, Role::Candidate | Role::PreCandidate);
        roles[at_beginning..].iter().find(is_candidacy).map(|turn| turn.from)
    }

    /// Whether a node is asking for votes or pre-votes at this time.
    pub(crate) fn campaigns(&self, node: NodeId, at: Time) -> bool {
        self.first_candidacy(node, Period::instant(at)).is_some()
    }

    /// The node to which a leader last began to hand over by this time.
    pub(crate) fn successor(&self, at: Time) -> Option<NodeId> {
        self.handovers(Period::until(at)).last().map(|(_, successor)| *successor)
    }

    /// The handovers that began in this period, each with its time and its successor.
    pub(crate) fn handovers(&self, period: Period) -> &'a [(Time, NodeId)] {
        let all = &self.ledger.successors;
        let by_end = &all[..all.partition_point(|(began, _)| *began <= period.to)];
        &by_end[by_end.partition_point(|(began, _)| *began < period.from)..]
    }

    /// The refusals that this node got and gave in this period.
    pub(crate) fn refusals(&self, node: NodeId, period: Period) -> Refusals {
        let mut refusals = Refusals { refused_by: NodeSet::EMPTY, has_refused: NodeSet::EMPTY };
        for refusal in self.first_refusals(period) {
            if refusal.candidate == node {
                refusals.refused_by.insert(refusal.voter);
            } else if refusal.voter == node {
                refusals.has_refused.insert(refusal.candidate);
            }
        }
        refusals
    }

    /// The voters that refused this candidate in this period because their priorities are higher.
    pub(crate) fn outranking_voters(&self, candidate: NodeId, period: Period) -> NodeSet {
        let mut voters = NodeSet::EMPTY;
        for refusal in self.first_refusals(period) {
            if refusal.candidate == candidate && refusal.why == VoteRefusal::Outranked {
                voters.insert(refusal.voter);
            }
        }
        voters
    }

    /// The refusals of a period, up to [`MAX_REFUSALS`].
    fn first_refusals(&self, period: Period) -> impl Iterator<Item = &Refusal> {
        let all = &self.ledger.refusals;
        let first = all.partition_point(|refusal| refusal.at < period.from);
        all[first..].iter().take_while(move |refusal| refusal.at <= period.to).take(MAX_REFUSALS)
    }
}
