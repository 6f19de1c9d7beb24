//! What keeps one node from being elected at one moment.
//!
//! `Sources` is a set of faults and settings. `Ways` are the alternative routes to a goal, here the possible
//! quorums, each as the set of sources that stand in it.

use super::Call;
use crate::blame::moment::Moment;
use crate::blame::period::Period;
use crate::blame::sources::Sources;
use crate::blame::ways::Ways;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::{Function, Role};
use squall_core::trace::{Channel, Setting};
use squall_judges::measure::ledger::{Grip, functions};

/// A candidate asks for votes or pre-votes.
const VOTES: Call = Call {
    request: functions(&[Function::RequestVote, Function::PreVote]),
    answer: functions(&[Function::RequestVoteReply, Function::PreVoteReply]),
};

/// Rival candidates are blamed on a fault only in an outage of more than this many maximum election timeouts.
/// A shorter one is no worse than an ordinary split vote.
const RIVALRY_TIMEOUTS: u64 = 2;

/// A candidate in an outage, and the voters that refuse it.
struct Candidate {
    node: NodeId,
    outage: Period,
    /// The voters that have refused it in the outage for its log or its priority, except those that it has
    /// refused in turn.
    refused_by: NodeSet,
    /// The voters that have refused it because their priorities are higher.
    outranked_by: NodeSet,
}

impl Moment<'_> {
    /// The ways for the election timer of any voter to run: one way for each voter, in which stands whatever
    /// keeps that voter down.
    pub(crate) fn ways_to_time_out(&self) -> Ways {
        let mut ways = Ways::NONE;
        for voter in self.history.members(self.at).voters.iter() {
            ways.add(self.hindering(Channel::Process(voter)));
        }
        ways
    }

    /// The ways for this node to be elected in an outage, if no voter stays loyal to a leader.
    pub(crate) fn ways_to_elect(&self, node: NodeId, outage: Period) -> Ways {
        self.ways_to_elect_despite(node, outage, |_| false)
    }

    /// The ways for this node to be elected in an outage, without the voters that are loyal to their leader.
    ///
    /// Say that n1 campaigns among three voters, n2 has crashed, and the link to n3 is cut. The ways are
    /// `{crash}` and `{cut}`. If n3 is loyal, it would refuse anyway, and only `{crash}` is left.
    pub(crate) fn ways_to_elect_despite(
        &self,
        node: NodeId,
        outage: Period,
        is_loyal: impl Fn(NodeId) -> bool,
    ) -> Ways {
        // Whatever keeps the node from campaigning stands in the way of every vote.
        let at_candidate = self.hindering_candidacy(node, outage);
        let candidate = self.candidate(node, outage);

        // The sources that keep one vote away; `None` if the voter would refuse even without any source.
        let hindering_vote = |voter: NodeId| {
            if voter == node {
                return Some(at_candidate);
            }

            let behind_refusal = self.behind_refusal(&candidate, voter)?;
            let on_the_way = self.hindering_call(node.into(), voter.into(), VOTES);
            let long_timeout = self.prolonging_loyalty(voter, outage);
            if is_loyal(voter) {
                return None;
            }

            // A voter stores its vote before it answers.
            let at_disk = self.hindering(Channel::Disk(voter));
            let sources = at_candidate | behind_refusal | on_the_way | long_timeout | at_disk;
            let sources = sources.or_else(|| self.keeping_rival(voter, node, outage));
            Some(self.with_hidden_faults(sources, node, voter))
        };

        self.ways_with_any_members(|members| {
            if members.votes(node) { Ways::to_quorum(members, hindering_vote) } else { Ways::NONE }
        })
    }

    /// The sources that keep a node from campaigning: it has to run, time out and store its new term, and it
    /// must be no witness.
    fn hindering_candidacy(&self, node: NodeId, outage: Period) -> Sources {
        let mut sources = self.stopping(node)
            | self.hindering(Channel::Timer(node))
            | self.hindering(Channel::Disk(node))
            | self.delaying_candidacy(node, outage);

        if self.history.plan.cluster.is_witness(node) {
            sources |= self.inquiry.admit_setting(Setting::Witness, Channel::Role(node), outage.from);
        }
        sources
    }

    /// The sources that make `rival` spend its votes on itself, because its own requests never reach `node`.
    ///
    /// Say that n1 can call n3, but n3 can't call n1. Then n3 campaigns in vain, and n1 does not learn of its
    /// new terms. Whenever n1 asks, n3 has voted already.
    fn keeping_rival(&self, rival: NodeId, node: NodeId, outage: Period) -> Sources {
        if outage.length() <= self.history.max_election_timeout().saturating_mul(RIVALRY_TIMEOUTS) {
            return Sources::NONE;
        }

        let turn_of = |node| self.history.roles(node, self.at).last();
        let (Some(own), Some(of_rival)) = (turn_of(node), turn_of(rival)) else { return Sources::NONE };
        let has_spent_vote = of_rival.role == Role::Candidate && of_rival.term >= own.term;
        if !has_spent_vote || self.history.first_candidacy(node, outage).is_none() {
            return Sources::NONE;
        }

        self.sources_between(rival.into(), node.into(), |stretch| {
            stretch.grip == Grip::Blocks
                && self.hinders_message(stretch, rival.into(), node.into(), VOTES.request)
        })
    }

    /// Looks up which voters refuse a node in an outage.
    fn candidate(&self, node: NodeId, outage: Period) -> Candidate {
        let refusals = self.history.refusals(node, outage);
        if refusals.refused_by.is_empty() {
            return Candidate { node, outage, refused_by: NodeSet::EMPTY, outranked_by: NodeSet::EMPTY };
        }

        // One of two logs is at least as good as the other. So if two voters refuse each other, that is the
        // software's own doing, and no fault stands behind it.
        let one_sided = refusals.refused_by.iter().filter(|voter| !refusals.has_refused.contains(*voter));
        let outranked_by = self.history.outranking_voters(node, outage);
        Candidate { node, outage, refused_by: one_sided.collect(), outranked_by }
    }

    /// The sources that make a voter refuse a candidate: the priority setting, or whatever left the
    /// candidate's log behind, such as an earlier partition. An empty set if the voter does not refuse.
    ///
    /// None if the voter refuses for the log and no source explains that. That vote is then out of reach.
    fn behind_refusal(&self, candidate: &Candidate, voter: NodeId) -> Option<Sources> {
        if !candidate.refused_by.contains(voter) {
            return Some(Sources::NONE);
        }
        if candidate.outranked_by.contains(voter) {
            return Some(self.inquiry.admit_setting(
                Setting::Priority,
                Channel::Role(voter),
                candidate.outage.from,
            ));
        }

        let holding_log_back = self.hindering(Channel::Log(candidate.node));
        if holding_log_back.is_empty() { None } else { Some(holding_log_back) }
    }
}
