//! When a node may stand for election, or help another to: the promises of the election timeout (Raft paper,
//! section 5.2), of stickiness (thesis, 4.2.3) and of pre-vote (9.6).
//!
//! Software may count time in ticks, and clocks drift. So a node is held to half of its minimum timeout.

use super::{JudgedStep, Wrong};
use crate::check::mistake::{ModelState, in_words};
use crate::collections::{SortedMap, SortedSet};
use crate::ids::{NodeId, NodeSet, Term};
use crate::replica::{Content, Function, Options, Role};
use crate::time::{Duration, Time};
use crate::view::{Message, Node};

/// The reasons of all nodes to keep still.
#[derive(Clone, Debug)]
pub(super) struct Stability {
    nodes: Vec<Follower>,
    successors: Successors,
}

/// The nodes that a leader has asked to campaign at once, with its term. That is 0 if the request names
/// none, as HashiCorp's does.
#[derive(Clone, Debug, Default)]
struct Successors(SortedSet<(Term, NodeId)>);

impl Successors {
    /// Whether a node may take itself for the successor of the leader of this term.
    fn has(&self, node: NodeId, term: Term) -> bool {
        self.0.contains(&(term, node)) || self.0.contains(&(Term::ZERO, node))
    }
}

#[derive(Clone, Debug, Default)]
struct Follower {
    /// The last message that has arrived, if it is from its leader.
    arrived: Option<Contact>,
    /// The last one that it has answered at once. Others may have been rejected, or still wait in a queue.
    heard: Option<Contact>,
    /// The request that got its last vote.
    voted: Option<Contact>,
    /// The last term in which it may have voted. A vote up to this term may be a repetition.
    voted_up_to: Term,
    /// The last request for a vote from each candidate.
    requests: SortedMap<NodeId, Request>,
    /// The last request for a pre-vote from each node.
    pre_vote_requests: SortedMap<NodeId, Request>,
    /// The pre-votes that it has got; `None` unless it has asked since it last heard from a leader.
    pre_votes: Option<NodeSet>,
}

/// A message that restarts an election timer.
#[derive(Clone, Copy, Debug)]
struct Contact {
    from: NodeId,
    term: Term,
    at: Time,
}

/// A request for a vote or a pre-vote.
#[derive(Clone, Copy, Debug)]
struct Request {
    term: Term,
    at: Time,
    /// The message of a current leader that spoke against it when it arrived.
    against: Option<Contact>,
    /// Whether the candidate's log was behind.
    is_behind: bool,
}

/// The time for which a contact certainly holds a node back.
fn certain_wait(options: &Options) -> Duration {
    Duration::from_nanos(options.election_timeout.0.nanos() / 2)
}

impl Contact {
    /// Whether it still holds back a node in this term.
    fn holds(&self, term: Term, options: &Options, now: Time) -> bool {
        self.term == term && now.since(self.at) < certain_wait(options)
    }
}

impl Stability {
    pub(super) fn new(nodes: usize) -> Self {
        Self { nodes: vec![Follower::default(); nodes], successors: Successors::default() }
    }

    pub(super) fn describe(&self, node: &Node, options: Option<&Options>, model: &mut ModelState) {
        if let Some(options) = options {
            let (least, most) = options.election_timeout;
            model.setting("election_timeout", format!("{least} to {most}"));
            model.setting("pre_vote", options.pre_vote);
            model.setting("sticky", options.sticky);
        }

        let follower = &self.nodes[node.id.slot()];
        for (contact, did) in [(follower.heard, "last heard leader"), (follower.voted, "last voted for")] {
            if let Some(Contact { from, term, at }) = contact {
                model.add(&format!("{did} {from}, in term {term}"), at);
            }
        }
        if let Some(pre_votes) = follower.pre_votes {
            model.add("pre-votes received from", in_words(pre_votes));
        }
    }

    /// An operator ends the node's timer, or gives it other settings.
    pub(super) fn may_stand(&mut self, node: NodeId) {
        let follower = &mut self.nodes[node.slot()];
        (follower.arrived, follower.heard, follower.voted) = (None, None, None);
    }

    /// The node's host rejects the message that has just arrived, so the software never sees it.
    pub(super) fn rejects(&mut self, node: NodeId) {
        self.nodes[node.slot()].arrived = None;
    }

    /// A server may campaign soon after its start, as etcd's does, unless it may have granted a lease.
    pub(super) fn boots(&mut self, node: &Node, grants_leases: bool) {
        let follower = &mut self.nodes[node.id.slot()];
        let heard = follower.heard.filter(|_| grants_leases);
        *follower = Follower { heard, voted_up_to: node.term(), ..Follower::default() };
    }

    pub(super) fn receives(&mut self, step: &JudgedStep<'_>, options: Option<&Options>, message: &Message) {
        let (node, now) = (step.node, step.time);
        let Message { from, term, .. } = *message;
        let follower = &mut self.nodes[node.id.slot()];

        // A later answer may be to this message, such as the refusal of one from an earlier term.
        follower.arrived = None;

        let request = |heard: Option<Contact>| {
            // A transfer frees the voters. The leader of openraft tells all followers of it, not only its
            // successor.
            let is_successor = self.successors.has(from, Term(term.0.saturating_sub(1)));
            let is_free = is_successor || self.successors.has(node.id, node.term());
            let is_current =
                |heard: &Contact| options.is_some_and(|options| heard.holds(node.term(), options, now));
            Request {
                term,
                at: now,
                against: heard.filter(|heard| is_current(heard) && heard.from != from && !is_free),
                is_behind: message.claim().is_some_and(|claimed| claimed < node.last_entry()),
            }
        };

        // A transport may repeat a request, and answer the repetition by itself. So a message counts only if
        // the software describes it as one of Raft, or if it asks for a lease.
        let is_contact = message.content.is_some() || message.function == Some(Function::Contact);
        let is_of_leader =
            message.is_of_leader() || message.is_snapshot() && step.view.nodes[from.slot()].leads(term);
        match message.function {
            _ if is_of_leader && is_contact && term >= node.term() => {
                follower.arrived = Some(Contact { from, term, at: now });
            }
            Some(Function::TimeoutNow) if term >= node.term() || term == Term::ZERO => {
                self.successors.0.insert((term, node.id));
            }
            Some(Function::RequestVote) => {
                // A vote may answer the first copy of a request, which came before the leader's message.
                let first = follower.requests.get(&from).filter(|first| first.term == term);
                let was_free = first.is_some_and(|first| first.against.is_none());
                follower.requests.insert(from, request(follower.heard.filter(|_| !was_free)));
            }
            Some(Function::PreVote) => {
                // An answer may be to a request that still waits in a queue when an older one arrives.
                let may_wait = |first: &&Request| {
                    first.term >= term && options.is_some_and(|it| now.since(first.at) < certain_wait(it))
                };
                let first = follower.pre_vote_requests.get(&from).filter(may_wait);
                let mut asked = request(follower.heard);
                asked.is_behind &= first.is_none_or(|first| first.is_behind);
                follower.pre_vote_requests.insert(from, asked);
            }
            Some(Function::PreVoteReply) if message.content != Some(Content::Vote(false)) => {
                follower.pre_votes.iter_mut().for_each(|pre_votes| pre_votes.insert(from));
            }
            _ => {}
        }
    }

    pub(super) fn makes(&mut self, step: &mut JudgedStep<'_>, options: Option<&Options>, message: &Message) {
        let (node, now) = (step.node, step.time);
        let follower = &mut self.nodes[node.id.slot()];
        let (id, candidate) = (node.id, message.to);
        let is_sticky = options.is_some_and(|options| options.sticky);

        let is_answered = |arrived: &mut Contact| {
            message.answers_leader()
                && (arrived.from, arrived.term, arrived.at) == (message.to, message.term, now)
        };
        if let Some(answered) = follower.arrived.take_if(is_answered) {
            follower.heard = Some(answered);
        }

        if message.function == Some(Function::PreVote) {
            follower.pre_votes.get_or_insert_default();
        }

        if message.grants_vote
            && let Some(request) =
                follower.requests.get(&candidate).filter(|asked| asked.term == message.term)
        {
            // A repeated request may get the same vote again without restarting the timer. A transport may
            // even repeat the votes of several terms in turn.
            if message.term > follower.voted_up_to {
                follower.voted_up_to = message.term;
                follower.voted = Some(Contact { from: candidate, term: message.term, at: request.at });
                request.judge_grant(step, is_sticky, "voted for", candidate);
            }
        }

        let grants_pre_vote =
            message.function == Some(Function::PreVoteReply) && message.content == Some(Content::Vote(true));
        if grants_pre_vote && let Some(request) = follower.pre_vote_requests.get(&candidate) {
            if request.is_behind && options.is_some() {
                step.object(Wrong::PreVoteForWorseLog { node: id, candidate });
            }
            request.judge_grant(step, is_sticky, "gave a pre-vote to", candidate);
        }
    }

    pub(super) fn changes_role(
        &mut self,
        step: &mut JudgedStep<'_>,
        options: Option<&Options>,
        (role, term): (Role, Term),
    ) {
        let (node, now) = (step.node, step.time);
        let follower = &mut self.nodes[node.id.slot()];
        if matches!(role, Role::Follower | Role::Leader) {
            follower.pre_votes = None;
            return;
        }

        // A successor stands at once (thesis, 3.10), and a lone voter has nobody to wait for.
        let is_successor = self.successors.has(node.id, node.term());
        let is_free = is_successor || step.is_quorum_with(NodeSet::EMPTY);
        let Some(options) = options.filter(|_| !is_free) else { return };
        let id = node.id;

        let contacts = [(follower.heard, "heard from its leader"), (follower.voted, "voted for")];
        for (contact, did) in contacts.into_iter().filter(|_| node.role() == Role::Follower) {
            if let Some(contact) = contact.filter(|contact| contact.holds(node.term(), options, now)) {
                let (since, timeout) = (now.since(contact.at), options.election_timeout.0);
                step.object(Wrong::StoodEarly { node: id, since, did, other: contact.from, timeout });
            }
        }

        // A candidate that tries again has disturbed the cluster already, and need not ask first.
        let raises_term = term > node.term() && node.role() != Role::Candidate;
        let pre_votes = follower.pre_votes.unwrap_or_default();
        if options.pre_vote && raises_term && !step.is_quorum_with(pre_votes) {
            step.object(Wrong::StoodWithoutPreVotes { node: id, term });
        }
    }
}

impl Request {
    /// Objects if a sticky node has granted this request. `did` says what it gave.
    fn judge_grant(&self, step: &mut JudgedStep<'_>, is_sticky: bool, did: &'static str, candidate: NodeId) {
        if let Some(Contact { from: leader, at, .. }) = self.against.filter(|_| is_sticky) {
            let (node, since) = (step.node.id, self.at.since(at));
            step.object(Wrong::VoteAgainstLeader { node, did, candidate, since, leader });
        }
    }
}
