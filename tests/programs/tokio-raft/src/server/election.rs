// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! Leader election (Raft paper, sections 5.2 and 5.4.1).

use super::{Role, Server};
use crate::message::Message;
use crate::platform::Platform;
use tokio::time::Instant;

impl<P: Platform> Server<P> {
    pub(super) fn postpone_election(&mut self) {
        self.deadline = Instant::now() + self.platform.election_timeout();
    }

    pub(super) fn campaign(&mut self) {
        self.role = Role::Candidate;
        self.promise(self.term + 1, Some(self.id));
        self.postpone_election();

        let request = Message::RequestVote { term: self.term, last: self.last() };
        self.requests.extend(self.peers.iter().map(|peer| (*peer, request.clone())));
        self.votes.clear();
        self.count_vote(self.id);
    }

    /// A server votes once in a term, for a candidate whose log is at least as up to date as its own.
    pub(super) fn consider_vote(&mut self, candidate: u64, term: u64, last: (u64, usize)) -> Message {
        let is_free = self.vote.is_none_or(|vote| vote == candidate);
        let is_up_to_date = last >= self.last();
        let granted = term == self.term && is_free && is_up_to_date;
        if granted {
            self.promise(term, Some(candidate));
            self.postpone_election();
        }
        Message::Vote { term: self.term, granted }
    }

    pub(super) fn count_vote(&mut self, voter: u64) {
        self.votes.insert(voter);
        if self.role == Role::Candidate && self.is_quorum(self.votes.len()) {
            self.lead();
        }
    }

    /// The term and index of the last entry.
    fn last(&self) -> (u64, usize) {
        (self.term_at(self.log.len()), self.log.len())
    }
}
