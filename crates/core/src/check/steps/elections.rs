//! The rules for voting, leading and following (Raft paper, sections 5.2 and 5.4.1).

use super::{JudgedStep, Wrong};
use crate::check::mistake::{ModelState, in_words};
use crate::collections::IdMap;
use crate::ids::{Epoch, Index, NodeId, NodeSet, RecordId, Term};
use crate::replica::{Function, HardState, Role};
use crate::view::{Message, Node};

/// The last entry of a log. The greater one is more up to date.
type Last = (Term, Index);

/// The candidates, requests and votes of all terms. Only the first two fields do without messages.
#[derive(Clone, Debug, Default)]
pub(super) struct Elections {
    candidacies: IdMap<(NodeId, Term), Candidacy>,
    /// Each node's log when it first wrote its present vote; empty if that was before its start.
    logs_at_vote: Vec<Last>,
    /// The requests that have arrived, by voter, candidate and term.
    requests: IdMap<(NodeId, NodeId, Term), Request>,
    /// The votes that have arrived, by candidate and term.
    votes: IdMap<(NodeId, Term), NodeSet>,
    winners: IdMap<Term, NodeId>,
    /// The best log that each node has truly claimed in a term.
    claims: IdMap<(NodeId, Term), Last>,
    /// Receiver and sender of the message of this step, if it is from the leader of an earlier term.
    deposed_sender: Option<(NodeId, NodeId)>,
}

#[derive(Clone, Debug, Default)]
struct Candidacy {
    /// The best log that the candidate had when it stood or won.
    last: Last,
    /// The votes that were sent since it last won, each with the voter's log.
    votes: Vec<(NodeId, Last, RecordId)>,
}

/// A request for a vote, as it was when it arrived.
#[derive(Clone, Copy, Debug)]
enum Request {
    /// The candidate's log is up to date, or unknown.
    Deserving,
    /// The voter's log is more up to date.
    Behind { claimed: Last, own: Last },
    /// The voter is in a later term.
    Late { own: Term },
}

/// The rules of every run.
impl Elections {
    pub(super) fn new(nodes: usize) -> Self {
        Self { logs_at_vote: vec![Last::default(); nodes], ..Self::default() }
    }

    /// A node stands for election, or leads.
    pub(super) fn stands(&mut self, node: &Node, term: Term) {
        let candidacy = self.candidacies.entry((node.id, term)).or_default();
        candidacy.last = candidacy.last.max(node.last_entry());
    }

    pub(super) fn writes(&mut self, node: &Node, state: HardState) {
        // Term and vote may be two writes. A crash between them leaves the old vote in the new term, where it
        // only keeps the node from voting for another.
        if let Some(earlier) = node.hard_state.vote.filter(|_| node.hard_state.vote == state.vote) {
            self.candidacies.entry((earlier, state.term)).or_default();
        }

        if state.vote == Some(node.id) {
            self.stands(node, state.term);
        } else if node.hard_state != state {
            self.logs_at_vote[node.id.slot()] = node.last_entry();
        }
    }

    /// A voter counts with the worse of its logs when it wrote and when it sent its vote.
    pub(super) fn sends_vote(&mut self, voter: &Node, (candidate, term): (NodeId, Term), sent: RecordId) {
        let is_written = voter.hard_state == HardState { term, vote: Some(candidate) };
        let then = if is_written { self.logs_at_vote[voter.id.slot()] } else { Last::default() };
        if let Some(candidacy) = self.candidacies.get_mut(&(candidate, term)) {
            candidacy.votes.push((voter.id, then.min(voter.last_entry()), sent));
        }
    }

    /// A vote that a node finds on its disk is for a candidate of that term, or was left from earlier.
    pub(super) fn has_booted(&mut self, mut step: JudgedStep<'_>, epoch: Epoch) {
        let node = step.node.id;
        self.logs_at_vote[node.slot()] = Last::default();

        let HardState { term, vote: Some(candidate) } = step.node.hard_state else { return };
        let has_stood = candidate == node || self.candidacies.get(&(candidate, term)).is_some();
        if epoch <= Epoch(1) {
            self.candidacies.entry((candidate, term)).or_default();
        } else if !has_stood && !step.findings.hidden.term_and_vote {
            step.object(Wrong::VoteForNoCandidate { node, candidate, term });
        }
    }

    /// A node becomes leader, after [`Self::stands`]. Premise: the software marks its votes, so that they are
    /// a quorum.
    pub(super) fn wins(&mut self, mut step: JudgedStep<'_>, term: Term) {
        let leader = step.node.id;
        let Some(Candidacy { last, votes }) = self.candidacies.get_mut(&(leader, term)) else { return };
        let (last, votes) = (*last, std::mem::take(votes));
        let voters: NodeSet = votes.iter().map(|(voter, ..)| *voter).chain([leader]).collect();
        if !step.is_quorum_with(voters) {
            return;
        }

        // Logs are compared only now, because protocols like Paxos elect any log and bring it up to date
        // before its node leads.
        let rightful = votes.iter().filter(|(_, log, _)| *log <= last).map(|(voter, ..)| *voter);
        if let Some(&(node, better, vote)) = votes.iter().find(|(_, log, _)| *log > last)
            && !step.is_quorum_with(rightful.collect())
        {
            let (own, theirs) = (better.into(), last.into());
            step.object_to(vote, Wrong::ElectedByBetterLog { node, leader, term, own, theirs });
        }

        // Quorums meet only across one change. So a leader that lags two changes behind its own log needs a
        // vote from every quorum of the latest members (thesis, section 4.1).
        if let Some((index, members)) = step.view.members.ahead_of(step.node).skip(1).last()
            && members.is_quorum(members.all().iter().filter(|node| !voters.contains(*node)).collect())
        {
            step.object(Wrong::ElectedByOldMembers { node: leader, term, voters, index, members });
        }
    }
}

/// The rules that follow messages.
impl Elections {
    pub(super) fn has_won(&self, node: NodeId, term: Term) -> bool {
        self.winners.get(&term) == Some(&node)
    }

    pub(super) fn describe(&self, node: &Node, model: &mut ModelState) {
        if matches!(node.role(), Role::Candidate | Role::Leader) {
            let voters = self.votes.get(&(node.id, node.term())).copied().unwrap_or_default();
            model.add("votes of this term received from", in_words(voters));
        }
    }

    /// A step begins that no message of a node has caused.
    #[inline]
    pub(super) fn begins_step(&mut self) {
        self.deposed_sender = None;
    }

    pub(super) fn receives(&mut self, node: &Node, message: &Message) {
        let is_late = message.term < node.term() && message.term > Term::ZERO;
        let is_of_deposed = is_late && (message.is_of_leader() || message.is_snapshot());
        self.deposed_sender = is_of_deposed.then_some((node.id, message.from));

        if message.grants_vote {
            self.votes.entry((node.id, message.term)).or_default().insert(message.from);
        }

        // A message that its software does not describe may be a request too. Once a request has deserved the
        // vote, so do its repetitions.
        if matches!(message.function, Some(Function::RequestVote) | None) {
            let own = node.last_entry();
            let known = self.requests.entry((node.id, message.from, message.term));
            match message.claim().filter(|claimed| *claimed < own) {
                _ if is_late => _ = known.or_insert(Request::Late { own: node.term() }),
                Some(claimed) => _ = known.or_insert(Request::Behind { claimed, own }),
                None => _ = known.insert_entry(Request::Deserving),
            }
        }
    }

    pub(super) fn makes(&mut self, step: &mut JudgedStep<'_>, message: &Message) {
        let (node, term) = (step.node.id, message.term);
        if message.grants_vote {
            self.votes_for(step, message.to, term);
        } else if let Some(claimed) = message.claim() {
            self.claims_log(step, term, claimed);
        } else if message.is_of_leader()
            && !step.node.leads(term)
            && term > Term::ZERO
            && !self.has_won(node, term)
        {
            // A node may lead for less than a step, which its role never shows.
            if self.candidacies.get(&(node, term)).is_some() && step.is_quorum_with(self.voters(node, term)) {
                self.winners.insert(term, node);
            } else {
                step.object(Wrong::LedWithoutElection { node, term });
            }
        }
    }

    /// A node asks for votes or pre-votes in a term, and names its last entry.
    fn claims_log(&mut self, step: &mut JudgedStep<'_>, term: Term, claimed: Last) {
        let (node, own) = (step.node.id, step.node.last_entry());

        // A transport may repeat a request after the candidate has lost, and has truncated its log.
        let claimed_before = self.claims.entry((node, term)).or_default();
        if claimed <= own {
            *claimed_before = claimed.max(*claimed_before);
        } else if claimed > *claimed_before {
            step.object(Wrong::ClaimedOtherLog { node, claimed: claimed.into(), own: own.into() });
        }
    }

    fn votes_for(&self, step: &mut JudgedStep<'_>, candidate: NodeId, term: Term) {
        let node = step.node.id;
        step.object(match self.requests.get(&(node, candidate, term)).copied() {
            Some(Request::Deserving) => return,
            Some(Request::Behind { claimed, own }) => {
                Wrong::VoteForWorseLog { node, candidate, term, claimed: claimed.into(), own: own.into() }
            }
            Some(Request::Late { own }) => Wrong::VoteInPastTerm { node, candidate, term, own },
            None => Wrong::VoteUnasked { node, candidate, term },
        });
    }

    pub(super) fn changes_role(
        &mut self,
        step: &mut JudgedStep<'_>,
        (role, term): (Role, Term),
        leader: Option<NodeId>,
    ) {
        if role == Role::Leader {
            return self.leads(step, term);
        }

        // Only the answer to a message counts. Some implementations keep an old leader as a hint.
        let node = step.node.id;
        if let Some(leader) = leader
            && self.deposed_sender == Some((node, leader))
            && !self.has_won(leader, term)
        {
            step.object(Wrong::FollowedDeposed { node, leader, term });
        }
    }

    /// A candidate, and those whose votes have reached it.
    fn voters(&self, node: NodeId, term: Term) -> NodeSet {
        let mut voters = self.votes.get(&(node, term)).copied().unwrap_or_default();
        voters.insert(node);
        voters
    }

    /// Premise: the software marks its votes.
    fn leads(&mut self, step: &mut JudgedStep<'_>, term: Term) {
        let node = step.node.id;
        let voters = self.voters(node, term);

        // Some implementations let a leader go on after a restart.
        let has_won_before = self.winners.insert(term, node) == Some(node);
        if !has_won_before && !self.votes.is_empty() && !step.is_quorum_with(voters) {
            let members = step.view.members.in_force(step.node);
            step.object(Wrong::LedWithoutQuorum { node, term, voters, members });
        }
    }
}
