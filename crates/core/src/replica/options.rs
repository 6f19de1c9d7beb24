//! The parameters of the protocol, and the bugs that can be planted in it.

use super::{Changes, System};
use crate::rng::{Distribution, Stream};
use crate::time::Duration;
use std::num::NonZeroU32;

/// The parameters of the protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The interval between a leader's heartbeats.
    pub heartbeat: Duration,
    /// The minimum and maximum election timeout (Raft paper, section 5.2: 150-300 ms). Each one is drawn
    /// uniformly.
    pub election_timeout: (Duration, Duration),
    /// The maximum number of bytes of entries in one AppendEntries. A single entry always fits.
    pub max_batch_bytes: u32,
    /// The number of bytes of applied entries after which a server takes a snapshot and cuts its log (Raft
    /// paper, section 7). `None` for never.
    pub snapshot_every: Option<NonZeroU32>,
    /// The maximum number of bytes of a snapshot in one message.
    pub snapshot_chunk: NonZeroU32,
    /// Whether a server asks if it would get votes before it becomes a candidate (thesis 9.6).
    pub pre_vote: bool,
    /// Whether a leader steps down if it has not heard from a majority for twice the minimum election timeout
    /// (thesis 6.2).
    pub check_quorum: bool,
    /// Whether a server ignores requests for votes if it has heard from a leader within the minimum election
    /// timeout (thesis 4.2.3).
    pub sticky: bool,
    /// Whether a candidate requests votes while its own is still being written.
    pub eager_votes: bool,
    /// Whether a leader announces commits at once, by messages without entries, instead of with its next
    /// entries or heartbeat (Raft paper, section 5.3).
    pub announce_commits: bool,
    /// Limits of the messages in flight.
    pub flow: Flow,
    /// How reads are answered (thesis 6.4).
    pub reads: Reads,
    /// How voters are changed (thesis, 4.1 and 4.3).
    pub changes: Changes,
    /// Ways in which Squall's Raft imitates other implementations. Other software ignores them.
    pub quirks: Quirks,
    /// A planted bug, to see whether the checkers find it.
    pub bug: Option<Bug>,
}

impl Options {
    /// Draws an election timeout. This takes one word of the stream.
    pub fn draw_timeout(&self, stream: &mut Stream) -> Duration {
        let (least, most) = self.election_timeout;
        Distribution::Uniform(least, most).sample(stream.word())
    }

    /// The paper's timeouts, with all options off.
    pub(crate) fn plain() -> Self {
        Self {
            heartbeat: Duration::from_millis(50),
            election_timeout: (Duration::from_millis(150), Duration::from_millis(300)),
            max_batch_bytes: 1 << 16,
            snapshot_every: None,
            snapshot_chunk: NonZeroU32::MIN,
            pre_vote: false,
            check_quorum: false,
            sticky: false,
            eager_votes: false,
            announce_commits: false,
            flow: Flow::default(),
            reads: Reads::default(),
            changes: Changes::default(),
            quirks: Quirks::default(),
            bug: None,
        }
    }
}

/// Ways in which Squall's Raft can imitate other implementations. All are off by default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Quirks {
    /// The minimum and maximum time after which a candidate or pre-candidate tries again; `None` for the
    /// election timeout.
    pub candidate_timeout: Option<(Duration, Duration)>,
    /// Whether a leader commits only entries that are durable on its own disk.
    pub wait_for_own_disk: bool,
    /// Whether a leader sends entries again that a follower has acknowledged and then lost.
    pub resend_lost_entries: bool,
    /// With `check_quorum`, how long a leader goes on without hearing from a majority; `None` for twice the
    /// minimum election timeout.
    pub quorum_timeout: Option<Duration>,
    /// The number of bytes of entries before a snapshot that stay in the log; `None` for half of
    /// `snapshot_every`.
    pub trailing_bytes: Option<u32>,
    /// Whether a leader makes a membership change even if the voters that answer would be no quorum.
    pub unchecked_changes: bool,
    /// Whether a leader grants votes and pre-votes that its followers refuse for its sake.
    pub leader_not_sticky: bool,
    /// Whether sticky followers also ignore the successor that their leader has chosen.
    pub sticky_against_transfers: bool,
    /// Whether a node grants a pre-vote to one whose log is behind.
    pub pre_vote_ignores_logs: bool,
    /// Whether a node votes for the first candidate that asks, even if its log is behind. This is unsafe: a
    /// leader can then lack committed entries.
    pub vote_ignores_logs: bool,
    /// Whether a node stops campaigning as soon as its removal is in its log, committed or not.
    pub only_voters_campaign: bool,
    /// Whether a node ignores candidates that are no voters as far as it knows.
    pub ignore_unknown_candidates: bool,
    /// Whether a leader asks its successor to campaign without bringing it up to date.
    pub unchecked_transfers: bool,
    /// The time that a snapshot takes to send, besides that of its bytes on the link.
    pub snapshot_transfer: Option<Duration>,
    /// The time after which a leader gives a snapshot transfer up, and begins anew.
    pub snapshot_timeout: Option<Duration>,
    /// The number of learners beyond which a leader refuses to add one.
    pub max_learners: Option<u32>,
    /// Whether a leader compacts no entry that a member still lacks.
    pub keep_log_for_followers: bool,
    /// Whether a leader compacts entries that a follower will need after the snapshot that it is being sent.
    pub compact_during_transfers: bool,
    /// How many snapshots a leader begins to send to one follower. If that needs another, it gets only
    /// heartbeats until the next leader.
    pub max_snapshots_sent: Option<u32>,
    /// How large a snapshot is for `bandwidth` and `SizeLimit`, and so how many chunks it has. This takes no
    /// memory.
    pub snapshot_bytes: Option<u64>,
    /// Whether voters that are replaced stay as learners.
    pub demote_old_voters: bool,
    /// Whether a leader refuses at once to promote a learner that has less than nine tenths of its log,
    /// instead of waiting for it.
    pub refuse_early_promotion: bool,
    /// The longest lease of a leader; `None` for as long as its minimum election timeout allows.
    pub max_lease: Option<Duration>,
    /// Whether this node never campaigns, and answers no reads. This field and the next two are no settings
    /// of Raft in a scenario: the simulator derives them for each node from the rest of the plan.
    pub is_witness: bool,
    /// Whether a leader reports each snapshot that it begins to send.
    pub reports_snapshots: bool,
    /// The system whose timers it imitates.
    pub system: Option<System>,
}

/// The times that a state machine takes. It does one thing at a time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StateCosts {
    /// To apply one entry.
    pub apply: Duration,
    /// To take a snapshot.
    pub save: Duration,
    /// To load a snapshot, from a leader or at a boot.
    pub load: Duration,
}

/// Limits of the messages in flight. `None` means no limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Flow {
    /// The maximum number of AppendEntries to one follower without a reply (thesis 10.2.2; `MaxInflightMsgs`
    /// in etcd's raft). Beyond it the follower gets only heartbeats.
    pub max_inflight: Option<NonZeroU32>,
    /// The maximum number of bytes of entries in them; a single entry always fits (`MaxInflightBytes`).
    pub max_inflight_bytes: Option<NonZeroU32>,
    /// The maximum number of bytes of commands that a leader has accepted but not committed. Beyond it the
    /// leader answers [`Refusal::Busy`](super::Refusal::Busy). A single command always fits
    /// (`MaxUncommittedEntriesSize`).
    pub max_uncommitted_bytes: Option<NonZeroU32>,
    /// The maximum number of bytes of entries that a follower keeps although it lacks the entries before them
    /// (thesis 10.2.2). With `None` it keeps no such entries, and the leader sends them again.
    pub max_early_bytes: Option<NonZeroU32>,
}

/// How reads are answered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reads {
    /// When a server may answer from its own state machine.
    pub by: ReadBy,
    /// Whether followers answer too. Otherwise they name the leader.
    pub at_followers: bool,
    /// The maximum deviation of any server's clock from true time, in parts per million; below 1,000,000.
    /// Only leases depend on it.
    pub max_drift_ppm: u32,
}

impl Reads {
    /// Whether leases end in time if all clocks run within these deviations from true time, in parts per
    /// million.
    ///
    /// A server that has confirmed a leader votes for no other one until its own clock has advanced by the
    /// minimum election timeout `T`. The leader relies on that for `T (1 - d) / (1 + d)` on its own clock,
    /// counted from when it asked; `d` is the maximum drift (thesis 6.4.1). So its lease outlasts the promise
    /// only if the other clock runs faster than its own by more than the factor `(1 + d) / (1 - d)`. Only the
    /// difference between two clocks counts: one may be fast by more than `d` if no other is slow.
    pub fn leases_hold(&self, slowest_ppm: i64, fastest_ppm: i64) -> bool {
        const RIGHT: i64 = 1_000_000;
        // No clock stands still.
        let [slow, fast] =
            [slowest_ppm, fastest_ppm].map(|drift| i128::from(RIGHT.saturating_add(drift).max(1)));
        let [least, most] = [-1, 1].map(|sign| i128::from(RIGHT + sign * i64::from(self.max_drift_ppm)));
        fast * least <= slow * most
    }
}

/// When a server may answer a read from its own state machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReadBy {
    /// Never: the read becomes an entry of the log like any command.
    #[default]
    Log,
    /// After the leader has confirmed that it still leads (thesis 6.4: ReadIndex).
    Index,
    /// Like `Index`, but a confirmation stays valid for a while, in which nobody else can be elected (6.4.1).
    Lease,
    /// Always, without asking anyone. The answer may be out of date.
    Local,
}

listed! {
    /// A planted bug: a known mistake of Raft implementations, built in on purpose and chosen at run time.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Bug {
        /// Replies are sent before what they promise is durable (section 5 of the Raft paper, "persistent
        /// state": updated on stable storage before responding to RPCs).
        AckBeforeFlush,
        /// The term is written to disk without the vote (figure 2, persistent state).
        VoteNotPersisted,
        /// A server that begins to follow a leader forgets its vote in that term (5.2).
        VoteNotTiedToTerm,
        /// A candidate counts its own vote, but may still give it to another candidate (5.2).
        OwnVoteNotRecorded,
        /// Votes of earlier elections count in a later one (5.2).
        StaleVoteCounted,
        /// The longer log wins elections, whatever the terms of the last entries (5.4.1).
        LongerLogWins,
        /// A leader commits entries of earlier terms by counting replicas (5.4.2, figure 8).
        CommitOldTermByCount,
        /// A follower installs a snapshot that is older than what it has committed (7, figure 13).
        OldSnapshotAccepted,
        /// The log is cut before the snapshot that covers it is durable (7; thesis 5.1).
        TruncateBeforeSnapshotDurable,
        /// A repeated command is executed again, whatever its session remembers (Raft thesis, section 6.3).
        /// This bug is in the state machine, not in Raft.
        NoSessions,
        /// A leader answers reads before an entry of its own term is committed, so it may not know of all
        /// commits (thesis 6.4).
        ReadWithoutOwnTermCommit,
        /// A leader answers reads without confirming that it still leads (6.4).
        LocalRead,
        /// A lease lasts for the minimum election timeout on the leader's own clock, however fast other
        /// clocks run (6.4.1).
        LeaseIgnoresDrift,
        /// A follower accepts entries if it has an entry at the index before them, whatever its term (5.3,
        /// the consistency check of AppendEntries).
        PrevTermUnchecked,
        /// A follower removes entries beyond those of a message although nothing conflicts (figure 2,
        /// AppendEntries 3).
        TruncateAlways,
        /// A follower commits as far as its leader has, including entries that may not be the leader's
        /// (figure 2, AppendEntries 5).
        CommitBeyondMatched,
        /// A leader counts its own entries towards a majority before they are durable (thesis 10.2.1).
        OwnEntryCountedUnflushed,
        /// A leader's first command replaces uncommitted entries of earlier terms in its log (5.3, leader
        /// append-only).
        LeaderOverwrites,
        /// A server restarts its election timer also when it refuses a vote or pre-vote (5.2).
        TimerResetOnRefusal,
        /// A server draws its election timeout when it starts, and never again (5.2).
        TimeoutDrawnOnce,
        /// A leader changes the members before it has committed an entry of its own term (thesis 4.1; the
        /// mistake found in 2015).
        ChangeBeforeOwnCommit,
        /// Two voters are changed in one step, without a joint configuration (thesis 4.1, figure 4.3).
        TwoNodesInOneStep,
        /// A leader whose entries are refused sends the same ones again (5.3 has it step back). Nothing is
        /// lost, but a follower whose log differs from the leader's never gets anything more.
        NextIndexStuck,
        /// A host accepts any message, whatever its sender's role in the cluster. This bug is in the host.
        RoleUnchecked,
        /// The circuit breaker for a leader's calls to a node also holds back heartbeats, so the leader never
        /// learns that the node is back. This bug is in the host.
        BreakerShedsHeartbeats,
        /// Timers and leases use the wall clock, which operators and daemons move forward and back, instead
        /// of a monotonic one (thesis 6.4.1 requires bounded drift). This bug is in the host.
        TimersByWallClock,
        /// A receiver does not check the checksum of a message. This bug is in the host.
        ChecksumIgnored,
        /// A client retries every millisecond, without growing intervals, limit of attempts, retry budget or
        /// circuit breaker. This bug is in clients.
        RetryWithoutBackoff,
        /// With `eager_votes`, a candidate leads by the votes of others before its own term is durable.
        LeadsBeforeVoteDurable,
        /// With `eager_votes`, a request for votes claims entries that are not durable yet.
        VoteRequestBeforeEntries,
        /// A vote is sent before it is durable.
        VoteSentBeforeFlush,
        /// A vote is written to disk only if the term changes with it.
        VoteSavedOnlyWithTerm,
        /// A leader counts acknowledgements that it was sent in an earlier term.
        StaleAckCounted,
        /// A follower takes the answer to a question from before its restart as its read index.
        ReadIndexFromBeforeRestart,
        /// A read at the leader joins a round of contact that is already under way.
        ReadJoinsRound,
        /// A read at a follower joins a question for the read index that is already under way.
        FollowerReadJoinsQuestion,
        /// A leader answers reads by its lease after it has asked a successor to campaign.
        LeaseKeptInTransfer,
        /// A leader never asks a successor to campaign that had to catch up first.
        TransferForgotten,
        /// A leader that checks its quorum counts every follower that has ever answered.
        QuorumNeverExpires,
        /// A follower takes late entries from before its snapshot for a conflict, and truncates its log.
        CompactedEntriesConflict,
        /// A server whose log ends with its snapshot votes as if it had no entries at all.
        SnapshotIgnoredInVotes,
        /// The state machine merges a snapshot into what it has, so that deleted keys stay.
        SnapshotMerged,
        /// A leader never sends a lost chunk of a snapshot again.
        ChunkNeverResent,
        /// A server keeps the members of an entry that it has truncated.
        MembersKeptAfterTruncation,
        /// A follower installs a snapshot without the members in it.
        SnapshotMembersIgnored,
        /// A snapshot names the latest members in the log, instead of those as of its last entry.
        SnapshotNamesLatestMembers,
        /// In a joint configuration a majority of the new voters alone commits entries.
        JointCommitByNewVoters,
    }
}

impl Bug {
    /// All bugs.
    pub const ALL: [Self; 47] = Self::VARIANTS;
}
