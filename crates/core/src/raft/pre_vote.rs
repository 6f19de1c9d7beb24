//! Pre-vote (thesis 9.6): a server asks whether it would be elected before it becomes a candidate. So a
//! server that was cut off does not come back with a higher term and depose a leader.

use super::message::{Message, PreVote, PreVoteReply, RequestVote};
use super::node::Raft;
use super::quirks::unless_log_behind;
use crate::ids::{NodeId, Term, WriteId};
use crate::replica::{Effects, Role, VoteRefusal};

impl Raft {
    /// Asks all other voters whether they would vote for this server in the next term. It enters no term and
    /// gives no vote. Without a majority it asks again after a new timeout.
    pub(super) fn request_pre_votes(&mut self, out: &mut Effects) {
        self.draw_timeout();
        self.start_candidate_timer();
        let Some(candidacy) = self.term.0.checked_add(1) else { return };
        self.role = Role::PreCandidate;
        self.leader = None;
        self.votes.reset();
        self.votes.grant(self.id);
        if self.votes.won(&self.members()) {
            return self.campaign(false, out);
        }
        let (last_index, last_term) = (self.log.last(), self.log.last_term());
        let request = PreVote { term: Term(candidacy), last_index, last_term, priority: self.priority };
        self.send_to_all(Message::PreVote(request), out);
    }

    /// Answers whether this server would vote for the sender in the term that it asks about: that term is
    /// later than its own, the sender's log is at least as up to date (5.4.1), and no leader is current. The
    /// answer is no promise, and the election timer runs on.
    pub(super) fn answer_pre_vote(&mut self, from: NodeId, request: &PreVote, out: &mut Effects) {
        let PreVote { term, last_index, last_term, priority } = *request;
        let vote = RequestVote { term, last_index, last_term, priority, is_transfer: false };
        let refusal = if term <= self.term {
            Some(VoteRefusal::TermPast)
        } else {
            let by_log = self.log_refusal(&vote);
            quirk!(self.options.quirks.pre_vote_ignores_logs => let by_log = unless_log_behind(by_log));
            by_log.or_else(|| self.reason_to_keep_leader(from))
        };
        if let Some(why) = refusal {
            self.note_refusal(from, true, why, out);
        }
        let reply = PreVoteReply { term: self.term, granted: refusal.is_none(), candidacy: term };
        self.reply(from, Message::PreVoteReply(reply), WriteId::ZERO, out);
    }

    /// Counts a pre-vote for this server. With a majority of them it becomes a candidate.
    pub(super) fn receive_pre_vote(&mut self, from: NodeId, reply: &PreVoteReply, out: &mut Effects) {
        if self.role == Role::PreCandidate && reply.granted && reply.candidacy.0 == self.term.0 + 1 {
            self.votes.grant(from);
            if self.votes.won(&self.members()) {
                self.campaign(false, out);
            }
        }
    }
}
