//! Followers and candidates: how a server that does not lead handles messages, and keeps its log like the
//! leader's.
//!
//! **Heartbeats are answered while the disk is busy**, with what is durable. So `check_quorum` judges links
//! and processes, not disks.

use super::message::{AppendEntries, AppendEntriesReply, Message, Outcome};
use super::node::Raft;
use crate::ids::{Index, NodeId, Term, WriteId};
use crate::replica::{Effects, Entries, ReadBy, Role, Topic};

impl Raft {
    /// Handles a message as a follower, pre-candidate or candidate. Its term is at most this server's.
    #[inline]
    pub(super) fn step_follower(&mut self, from: NodeId, message: Message<'_>, out: &mut Effects) {
        match message {
            Message::RequestVote(request) => self.answer_vote_request(from, request, out),
            Message::PreVote(request) => self.answer_pre_vote(from, &request, out),
            Message::RequestVoteReply(reply) => self.receive_vote(from, &reply, out),
            Message::PreVoteReply(reply) => self.receive_pre_vote(from, &reply, out),
            // A deposed leader has to learn of the new term (5.1).
            Message::AppendEntries(request) if request.term < self.term => {
                self.refuse_entries(from, &request, out);
            }
            // From the leader of the term: a candidate has lost the election, and follows it (5.2).
            Message::AppendEntries(request) => self.accept_entries(from, &request, out),
            // The leader wants this server to succeed it: it campaigns at once, without pre-votes (thesis
            // 3.10).
            Message::TimeoutNow(request) => {
                if request.term == self.term && self.leader == Some(from) && self.memberships.campaigns {
                    self.campaign(true, out);
                }
            }
            Message::InstallSnapshot(request) if request.term < self.term => {
                self.refuse_chunk(from, &request, out);
            }
            Message::InstallSnapshot(request) => self.accept_chunk(from, &request, out),
            Message::Contact(_)
            | Message::ContactReply(_)
            | Message::ReadIndex(_)
            | Message::ReadIndexReply(_) => self.receive_for_reads(from, message, out),
            // Replies to what this server sent as a leader of an earlier term.
            Message::AppendEntriesReply(_) | Message::InstallSnapshotReply(_) => {}
        }
    }

    /// Follows the leader of the current term and appends its entries (5.3).
    #[inline]
    pub(super) fn accept_entries(&mut self, from: NodeId, request: &AppendEntries<'_>, out: &mut Effects) {
        assert_eq!(request.term, self.term, "only the leader of the term is followed");
        self.follow(from, out);
        if !self.agrees_at(request.prev_index, request.prev_term) {
            self.keep_early(request);
            return self.refuse_entries(from, request, out);
        }
        let Some(matched) = self.take_entries(request, self.commit, out) else { return };
        let (matched, commit) = self.take_early((matched, request.commit), out);
        // Commit no further than this message has shown that the logs agree: the leader may have committed
        // more (5.3).
        let agreed = matched;
        planted!(self, CommitBeyondMatched => let agreed = self.log.last());
        self.commit_to(commit.min(agreed).max(self.commit), out);
        let matched = if request.count == 0 { self.durable_part(matched) } else { matched };
        let reply = AppendEntriesReply { term: self.term, outcome: Outcome::Accepted { matched } };
        self.reply(from, Message::AppendEntriesReply(reply), self.writes.write_with_entry(matched), out);
    }

    /// How much the reply to a heartbeat acknowledges: only what is durable. So the reply never waits for the
    /// disk, and the leader hears at once that its heartbeat arrived (thesis 6.2). New entries are
    /// acknowledged by the reply to the append that brought them.
    #[inline]
    fn durable_part(&self, matched: Index) -> Index {
        matched.min(self.writes.durable())
    }

    /// Follows the leader of the current term. The vote that it gave in this term stays (5.2).
    #[inline]
    pub(super) fn follow(&mut self, leader: NodeId, out: &mut Effects) {
        let before = std::mem::replace(&mut self.role, Role::Follower);
        planted!(self, VoteNotTiedToTerm => self.vote = None);
        self.leader = Some(leader);
        self.leader_heard = self.now;
        if self.options.reads.by == ReadBy::Lease {
            out.note(Topic::GrantsLease { lasts: self.options.election_timeout.0 }, &[]);
        }
        self.postpone_election(before == Role::Follower);
        self.save_hard_state(out);
    }

    /// The consistency check (5.3): whether the log has an entry of this index and term. Entries that were
    /// cut off are committed, so the leader of the term has them too.
    #[inline]
    pub(super) fn agrees_at(&self, index: Index, term: Term) -> bool {
        planted!(self, PrevTermUnchecked if self.log.term_at(index).is_some() => return true);
        self.log.term_at(index) == Some(term) || index < self.log.base()
    }

    /// Refuses entries: their sender's term is over, or the log lacks the entry before them. The hint is the
    /// last index at which the logs may agree: entries of a later term than the leader's at `prev_index`
    /// can't be the leader's.
    pub(super) fn refuse_entries(&mut self, to: NodeId, request: &AppendEntries<'_>, out: &mut Effects) {
        let AppendEntries { prev_index, prev_term, .. } = *request;
        let (hint_index, hint_term) = self.log.last_of_term_at_most(prev_index, prev_term);
        let outcome = Outcome::Refused { prev_index, hint_index, hint_term };
        let reply = AppendEntriesReply { term: self.term, outcome };
        self.reply(to, Message::AppendEntriesReply(reply), WriteId::ZERO, out);
    }

    /// Appends the entries after `prev_index`, where the logs agree. Entries that the log has stay; the first
    /// that conflicts is removed with all after it (5.3). Returns the last index that is now known to agree,
    /// or `None` if an entry up to `settled` would be removed, which no correct leader asks for. `settled` is
    /// at least the commit index.
    #[inline(always)]
    pub(super) fn take_entries(
        &mut self,
        request: &AppendEntries<'_>,
        settled: Index,
        out: &mut Effects,
    ) -> Option<Index> {
        let mut index = request.prev_index;
        let matched = Index(index.0 + u64::from(request.count));
        let mut known = 0;
        for entry in Entries::new(request.entries) {
            match self.log.term_at(index.next()) {
                Some(term) if term == entry.term => {}
                // Cut off, and so committed.
                None if index < self.log.base() => {}
                Some(_) if index < settled => return None,
                Some(_) => {
                    self.log.truncate_from(index.next());
                    self.writes.truncate_from(index.next(), out);
                    self.roll_back_members(index.next(), out);
                    break;
                }
                None => break,
            }
            known += entry.wire_len();
            index = index.next();
        }
        // Entries beyond those of the message stay: nothing says that they conflict (figure 2).
        planted!(self, TruncateAlways => self.drop_after(matched.max(settled), out));
        planted!(self, CompactedEntriesConflict => self.drop_if_compacted(matched, settled, out));
        let news = &request.entries[known..];
        if !news.is_empty() {
            assert_eq!(self.log.last(), index, "news follow the end of the log");
            let names_members = self.log.extend(news);
            let entries = out.bytes(news);
            self.writes.append(index.next(), matched, entries, out);
            if names_members {
                self.adopt_members_from(index.next(), out);
            }
        }
        Some(matched)
    }
}
