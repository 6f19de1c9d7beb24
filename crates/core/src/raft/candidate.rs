//! The candidate: campaigns and counts votes.
//!
//! **Eager candidates** (`eager_votes`) request votes while their own term and vote are still being written,
//! as leaders send entries before these are on their own disk (thesis 10.2.1). A request commits the
//! candidate to nothing. Two things must be durable all the same:
//!
//! - The log that the request claims. Votes for it may arrive after a crash, when the server is a candidate
//!   in that term again.
//! - Its own vote, before it leads. Otherwise it could lead the same term again after a crash, with other
//!   entries.

use super::message::{Message, RequestVote, RequestVoteReply};
use super::node::Raft;
use crate::ids::{NodeId, Term, WriteId};
use crate::replica::{Effect, Effects, Role};

impl Raft {
    /// Starts an election in the next term (5.2). `is_transfer` says that the leader asked for it (3.10).
    /// After a split vote this happens again, with a new timeout.
    pub(super) fn campaign(&mut self, is_transfer: bool, out: &mut Effects) {
        quirk!(self.options.quirks.is_witness => return self.restart_timer());
        let Some(term) = self.term.0.checked_add(1) else {
            // The last of all terms: only forged messages bring a server here. Nobody can be elected after
            // it.
            return self.restart_timer();
        };
        self.enter_term(Term(term));
        self.start_candidate_timer();
        self.role = Role::Candidate;
        // It votes for itself, and so for nobody else in this term.
        self.vote_for(self.id);
        planted!(self, OwnVoteNotRecorded => self.vote = None);
        self.votes.reset();
        self.save_hard_state(out);
        self.request_votes(is_transfer, out);
    }

    /// Requests the votes of all other voters. The requests wait until the new term is durable; those of an
    /// eager candidate wait only for the log that they claim.
    fn request_votes(&mut self, is_transfer: bool, out: &mut Effects) {
        let request = RequestVote {
            term: self.term,
            last_index: self.log.last(),
            last_term: self.log.last_term(),
            priority: self.priority,
            is_transfer,
        };
        let hard_state = self.writes.hard_state_write();
        let claimed = self.writes.write_with_entry(self.log.last());
        planted!(self, VoteRequestBeforeEntries => let claimed = WriteId::ZERO);
        let needed = if self.options.eager_votes { claimed } else { hard_state };
        self.send_to_all_after(needed, Message::RequestVote(request), out);
    }

    /// Sends `message` to all other voters, once this server's term is durable.
    pub(super) fn send_to_all(&self, message: Message<'_>, out: &mut Effects) {
        self.send_to_all_after(self.writes.hard_state_write(), message, out);
    }

    /// Sends `message` to all other voters, once the write `needed` is durable.
    fn send_to_all_after(&self, needed: WriteId, message: Message<'_>, out: &mut Effects) {
        let after = self.writes.pending(needed);
        let payload = out.write(|buffer| message.encode(buffer));
        let members = self.members();
        for &to in self.peers.ids().iter().filter(|peer| members.votes(**peer)) {
            out.push(Effect::Send { to, kind: message.kind(), payload, after });
        }
    }

    /// Counts a vote for this server in this term. A majority of them makes it the leader (5.2).
    pub(super) fn receive_vote(&mut self, from: NodeId, reply: &RequestVoteReply, out: &mut Effects) {
        let is_of_this_election = reply.term == self.term;
        planted!(self, StaleVoteCounted => let is_of_this_election = true);
        if self.role == Role::Candidate && reply.granted && is_of_this_election {
            self.votes.grant(from);
            self.lead_if_won(out);
        }
    }

    /// The candidate's own vote counts once it is durable.
    pub(super) fn count_own_vote(&mut self, out: &mut Effects) {
        if self.writes.pending_hard_state().is_none() {
            self.votes.grant(self.id);
            self.lead_if_won(out);
        }
    }

    /// Becomes leader if a majority has voted for this server and its own term and vote are durable.
    /// Otherwise it could lead the term twice (5.2).
    fn lead_if_won(&mut self, out: &mut Effects) {
        let is_durable = self.writes.pending_hard_state().is_none();
        planted!(self, LeadsBeforeVoteDurable => let is_durable = true);
        if is_durable && self.votes.won(&self.members()) {
            self.become_leader(out);
        }
    }
}
