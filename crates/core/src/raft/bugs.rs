//! The planted bugs. Each function here is the one place where its bug makes a difference.
//!
//! Without the bug it does what the paper says, and nothing else.

use super::message::{RequestVote, RequestVoteReply};
use super::node::Raft;
use super::reads::lease_within;
use crate::ids::{Index, NodeId, Term, WriteId};
use crate::replica::{Bug, Effects, Role};
use crate::time::Duration;

impl Raft {
    #[inline]
    fn has(&self, bug: Bug) -> bool {
        self.options.bug == Some(bug)
    }

    /// The vote that is saved with the term: the one that was given (figure 2, persistent state).
    /// [`Bug::VoteNotPersisted`]: none.
    pub(super) fn persisted_vote(&self) -> Option<NodeId> {
        if self.has(Bug::VoteNotPersisted) { None } else { self.vote }
    }

    /// A server that begins to follow the leader of its term keeps the vote it gave in that term (5.2).
    /// [`Bug::VoteNotTiedToTerm`]: it forgets the vote.
    #[inline]
    pub(super) fn keep_vote_while_following(&mut self) {
        if self.has(Bug::VoteNotTiedToTerm) {
            self.vote = None;
        }
    }

    /// A candidate votes for itself (5.2), and so for nobody else in its term.
    /// [`Bug::OwnVoteNotRecorded`]: it counts its vote, but may still give it to another candidate.
    pub(super) fn vote_for_self(&mut self) {
        if !self.has(Bug::OwnVoteNotRecorded) {
            self.vote_for(self.id);
        }
    }

    /// Whether a reply counts as a vote: if it grants one in the term of this election (5.2).
    /// [`Bug::StaleVoteCounted`]: in any term.
    pub(super) fn counts_as_vote(&self, reply: &RequestVoteReply) -> bool {
        reply.granted && (reply.term == self.term || self.has(Bug::StaleVoteCounted))
    }

    /// Whether a candidate's log is at least as up to date as this server's: the term of the last entry decides, then
    /// the length (5.4.1).
    /// [`Bug::LongerLogWins`]: the length alone. [`Bug::SnapshotIgnoredInVotes`]: any log, if all its own entries are cut off.
    pub(super) fn is_up_to_date(&self, request: &RequestVote) -> bool {
        if self.has(Bug::LongerLogWins) {
            return request.last_index >= self.log.last();
        }
        if self.has(Bug::SnapshotIgnoredInVotes) && self.log.last() == self.log.base() {
            return true;
        }
        (request.last_term, request.last_index) >= (self.log.last_term(), self.log.last())
    }

    /// Whether a leader commits entries of earlier terms by counting replicas: never (5.4.2, figure 8).
    /// [`Bug::CommitOldTermByCount`]: always.
    #[inline]
    pub(super) fn commits_old_terms(&self) -> bool {
        self.has(Bug::CommitOldTermByCount)
    }

    /// Whether a leader whose entries are refused goes back to where the logs agree: always (5.3).
    /// [`Bug::NextIndexStuck`]: never.
    pub(super) fn goes_back(&self) -> bool {
        !self.has(Bug::NextIndexStuck)
    }

    /// The write that a reply waits for: the last one that it promises (figure 2: "before responding").
    /// [`Bug::AckBeforeFlush`]: none.
    #[inline]
    pub(super) fn reply_after(&self, needed: WriteId) -> Option<WriteId> {
        if self.has(Bug::AckBeforeFlush) { None } else { self.writes.pending(needed) }
    }

    /// Whether a snapshot brings something new: if it covers entries beyond the commit index. An older one would take
    /// the state machine back (7).
    /// [`Bug::OldSnapshotAccepted`]: always.
    pub(super) fn is_newer_snapshot(&self, last: Index) -> bool {
        last > self.commit || self.has(Bug::OldSnapshotAccepted)
    }

    /// Whether a leader may change the members before it has committed an entry of its own term: never (thesis 4.1).
    /// [`Bug::ChangeBeforeOwnCommit`]: always.
    pub(super) fn changes_before_own_commit(&self) -> bool {
        self.has(Bug::ChangeBeforeOwnCommit)
    }

    /// Whether two voters are changed at once without a joint configuration: never (thesis 4.1, figure 4.3).
    /// [`Bug::TwoNodesInOneStep`]: always.
    pub(super) fn skips_joint(&self) -> bool {
        self.has(Bug::TwoNodesInOneStep)
    }

    /// Whether the log may be cut before the snapshot is durable: never (7; thesis 5.1).
    /// [`Bug::TruncateBeforeSnapshotDurable`]: always.
    pub(super) fn cuts_before_durable(&self) -> bool {
        self.has(Bug::TruncateBeforeSnapshotDurable)
    }

    /// Whether a leader answers reads by its commit index before it has committed an entry of its own term: never
    /// (thesis 6.4).
    /// [`Bug::ReadWithoutOwnTermCommit`]: always.
    pub(super) fn reads_before_own_commit(&self) -> bool {
        self.has(Bug::ReadWithoutOwnTermCommit)
    }

    /// Whether a leader answers reads without confirming that it still leads: never (thesis 6.4).
    /// [`Bug::LocalRead`]: always.
    pub(super) fn reads_unconfirmed(&self) -> bool {
        self.has(Bug::LocalRead)
    }

    /// The length of a lease: so short that no clock within the drift bound has reached the minimum election timeout by
    /// its end (thesis 6.4.1).
    /// [`Bug::LeaseIgnoresDrift`]: the minimum election timeout.
    pub(super) fn lease_length(&self) -> Duration {
        if self.has(Bug::LeaseIgnoresDrift) {
            self.options.election_timeout.0
        } else {
            lease_within(&self.options)
        }
    }

    /// Whether this server's entry at the index before the leader's entries is the one that the leader names: it exists
    /// and its term matches (5.3).
    /// [`Bug::PrevTermUnchecked`]: it exists.
    #[inline]
    pub(super) fn is_entry_before(&self, own: Option<Term>, term: Term) -> bool {
        own == Some(term) || own.is_some() && self.has(Bug::PrevTermUnchecked)
    }

    /// Entries beyond those of a message stay: nothing says that they conflict (figure 2).
    /// [`Bug::TruncateAlways`]: they are truncated, down to `settled`.
    /// [`Bug::CompactedEntriesConflict`]: likewise, if the entries of the message are cut off here.
    #[inline]
    pub(super) fn keep_later_entries(&mut self, matched: Index, settled: Index, out: &mut Effects) {
        if self.has(Bug::TruncateAlways)
            || self.has(Bug::CompactedEntriesConflict) && matched < self.log.base()
        {
            self.drop_after(matched.max(settled), out);
        }
    }

    /// How far a follower may commit: as far as the message has shown that the logs agree (figure 2).
    /// [`Bug::CommitBeyondMatched`]: to the end of its log.
    #[inline]
    pub(super) fn shown_to_agree(&self, matched: Index) -> Index {
        if self.has(Bug::CommitBeyondMatched) { self.log.last() } else { matched }
    }

    /// How much of its own log a leader counts: what is durable (thesis 10.2.1).
    /// [`Bug::OwnEntryCountedUnflushed`]: all of it, see [`Raft::count_when_durable`].
    #[inline]
    pub(super) fn own_entries_to_count(&self) -> Index {
        if self.has(Bug::OwnEntryCountedUnflushed) { self.log.last() } else { self.writes.durable() }
    }

    /// A new entry of the leader counts once it is durable (thesis 10.2.1), so there is nothing to count yet.
    /// [`Bug::OwnEntryCountedUnflushed`]: it counts at once.
    #[inline]
    pub(super) fn count_when_durable(&mut self, out: &mut Effects) {
        if self.has(Bug::OwnEntryCountedUnflushed) {
            self.count_own_entries(out);
        }
    }

    /// A leader only appends to its log: it keeps what earlier terms have left there, committed or not (5.3).
    /// [`Bug::LeaderOverwrites`]: a command replaces the uncommitted entries of earlier terms.
    #[inline]
    pub(super) fn keep_own_entries(&mut self, out: &mut Effects) {
        if self.has(Bug::LeaderOverwrites)
            && self.log.term_at(self.commit.next()).is_some_and(|it| it < self.term)
        {
            self.drop_after(self.commit, out);
            self.forget_progress();
            self.term_start = self.commit.next();
        }
    }

    /// Whether refusing a vote restarts the election timer: never, or a server that can't win could keep all others
    /// from campaigning (5.2).
    /// [`Bug::TimerResetOnRefusal`]: always.
    #[inline]
    pub(super) fn refusal_restarts_timer(&self) -> bool {
        self.has(Bug::TimerResetOnRefusal)
    }

    /// Whether a server keeps its first election timeout: never, or a split vote would be followed by another (5.2).
    /// [`Bug::TimeoutDrawnOnce`]: always.
    pub(super) fn keeps_first_timeout(&self) -> bool {
        self.has(Bug::TimeoutDrawnOnce) && self.timeout > Duration::ZERO
    }

    /// Whether a server leads before its own term and vote are durable: never, or it could lead the term twice (5.2).
    /// [`Bug::LeadsBeforeVoteDurable`]: always.
    #[inline]
    pub(super) fn leads_before_durable(&self) -> bool {
        self.has(Bug::LeadsBeforeVoteDurable)
    }

    /// Whether a request for votes claims entries that a crash could take: never (5.4.1).
    /// [`Bug::VoteRequestBeforeEntries`]: always.
    #[inline]
    pub(super) fn claims_unflushed_log(&self) -> bool {
        self.has(Bug::VoteRequestBeforeEntries)
    }

    /// Whether a vote leaves before it is durable: never (figure 2).
    /// [`Bug::VoteSentBeforeFlush`]: always.
    #[inline]
    pub(super) fn votes_before_flush(&self) -> bool {
        self.has(Bug::VoteSentBeforeFlush)
    }

    /// Whether a vote is left unwritten if the term has not changed with it: never (figure 2).
    /// [`Bug::VoteSavedOnlyWithTerm`]: always.
    #[inline]
    pub(super) fn saves_vote_only_with_term(&self) -> bool {
        self.has(Bug::VoteSavedOnlyWithTerm)
    }

    /// Whether a leader counts acknowledgements of earlier terms: never, since its log may have changed (5.3).
    /// [`Bug::StaleAckCounted`]: always.
    #[inline]
    pub(super) fn counts_stale_acks(&self) -> bool {
        self.has(Bug::StaleAckCounted)
    }

    /// Whether a follower takes a read index that it asked for before a restart: never (thesis 6.4).
    /// [`Bug::ReadIndexFromBeforeRestart`]: always.
    #[inline]
    pub(super) fn takes_answers_of_earlier_lives(&self) -> bool {
        self.has(Bug::ReadIndexFromBeforeRestart)
    }

    /// Whether a lease holds although a successor may be elected: never (thesis 6.4.1).
    /// [`Bug::LeaseKeptInTransfer`]: always.
    #[inline]
    pub(super) fn keeps_lease_in_transfer(&self) -> bool {
        self.has(Bug::LeaseKeptInTransfer)
    }

    /// Whether members stay in force after their entry is truncated: never (thesis 4.1).
    /// [`Bug::MembersKeptAfterTruncation`]: always.
    #[inline]
    pub(super) fn keeps_truncated_members(&self) -> bool {
        self.has(Bug::MembersKeptAfterTruncation)
    }

    /// Whether a server keeps its members when a snapshot replaces its log: never (figure 13).
    /// [`Bug::SnapshotMembersIgnored`]: always.
    #[inline]
    pub(super) fn ignores_snapshot_members(&self) -> bool {
        self.has(Bug::SnapshotMembersIgnored)
    }

    /// Whether a snapshot names members from beyond its last entry: never (7).
    /// [`Bug::SnapshotNamesLatestMembers`]: always.
    #[inline]
    pub(super) fn snapshots_latest_members(&self) -> bool {
        self.has(Bug::SnapshotNamesLatestMembers)
    }

    /// Whether the new voters alone commit in a joint configuration: never (thesis 4.3).
    /// [`Bug::JointCommitByNewVoters`]: always.
    #[inline]
    pub(super) fn commits_without_outgoing(&self) -> bool {
        self.has(Bug::JointCommitByNewVoters)
    }

    /// Whether a successor that had to catch up is left unasked: never (thesis 3.10).
    /// [`Bug::TransferForgotten`]: always.
    #[inline]
    pub(super) fn forgets_successor(&self) -> bool {
        self.has(Bug::TransferForgotten)
    }

    /// Whether a peer that has replied once counts as heard for good: never (thesis 6.2).
    /// [`Bug::QuorumNeverExpires`]: always.
    #[inline]
    pub(super) fn trusts_old_contact(&self) -> bool {
        self.has(Bug::QuorumNeverExpires)
    }

    /// Whether a chunk of a snapshot without a reply is given up: never (7).
    /// [`Bug::ChunkNeverResent`]: always.
    #[inline]
    pub(super) fn sends_chunks_once(&self) -> bool {
        self.has(Bug::ChunkNeverResent)
    }

    /// Whether a read joins a round or a question that was sent before it arrived: never (thesis 6.4).
    /// [`Bug::ReadJoinsRound`]: on a leader. [`Bug::FollowerReadJoinsQuestion`]: on a follower.
    pub(super) fn joins_round(&self) -> bool {
        self.has(if self.role == Role::Leader { Bug::ReadJoinsRound } else { Bug::FollowerReadJoinsQuestion })
    }

    /// Truncates the entries after `index`, which is at least the commit index.
    #[cold]
    fn drop_after(&mut self, index: Index, out: &mut Effects) {
        let from = index.next();
        if from <= self.log.last() {
            self.log.truncate_from(from);
            self.writes.truncate_from(from, out);
        }
    }
}
