//! The parameters of Raft, and the bugs that can be planted. A new switch is a field of [`Options`] and a row
//! here.

use crate::scenario::described::{Entry, Group, Names, Reader, Section, Shape, Text, Value};
use squall_core::plan::Tuning;
use squall_core::replica::{self, Changes, Flow, Options, Quirks, ReadBy, Reads};
use squall_core::time::Duration;
use squall_describe::describe;
use std::num::NonZeroU32;

/// The ways in which Squall's Raft can imitate other implementations.
#[describe("quirks", of = Quirks)]
struct QuirkFields {
    /// The shortest and the longest time after which a candidate or pre-candidate tries again.
    #[value(without = "`election_timeout`", example = ("1s", "2s"), limit = "longer than 0s")]
    candidate_timeout: Option<(Duration, Duration)>,
    /// Whether a leader commits only entries that are on its own disk. Otherwise any majority is enough.
    #[value(inherited)]
    wait_for_own_disk: bool,
    /// Whether a leader sends entries again that a follower has acknowledged and then lost.
    #[value(inherited)]
    resend_lost_entries: bool,
    /// How long a leader goes on without hearing from a majority.
    #[value(without = "twice the shortest election timeout", example = "500ms", range = > "0s".., limit = "above `heartbeat`; only with `check_quorum`")]
    quorum_timeout: Option<Duration>,
    /// How many bytes of entries before a snapshot stay in the log, for followers that are slightly behind.
    #[value(without = "half of `snapshot_every`", example = 100000, range = 0..=1_073_741_824)]
    trailing_bytes: Option<u32>,
    /// Whether a leader changes the members even if the voters that answer would not be a quorum.
    #[value(inherited)]
    unchecked_changes: bool,
    /// Whether a leader grants votes and pre-votes that its followers refuse for its sake.
    leader_not_sticky: bool,
    /// Whether sticky followers also ignore the successor that their leader has chosen.
    sticky_against_transfers: bool,
    /// Whether a node grants a pre-vote to one whose log is behind.
    pre_vote_ignores_logs: bool,
    /// Whether a node votes for the first candidate that asks, even if its log is behind. This is unsafe: it
    /// loses acknowledged writes.
    vote_ignores_logs: bool,
    /// Whether a node stops campaigning as soon as its removal is in its log, committed or not.
    #[value(inherited)]
    only_voters_campaign: bool,
    /// Whether a node ignores candidates that are no voters as far as it knows.
    #[value(inherited)]
    ignore_unknown_candidates: bool,
    /// Whether a leader asks its successor to campaign without bringing it up to date.
    unchecked_transfers: bool,
    /// How long a snapshot takes to send, besides the time of its bytes on the link. Heartbeats go on.
    #[value(example = "20s", range = > "0s"..)]
    snapshot_transfer: Option<Duration>,
    /// After this time a leader abandons a snapshot transfer and starts over. Chunks on their way still
    /// arrive.
    #[value(example = "10s", range = > "0s"..)]
    snapshot_timeout: Option<Duration>,
    /// A leader refuses a change that needs more learners than this, also for the time of catching up.
    #[value(example = 1, range = 0..=255, inherited)]
    max_learners: Option<u32>,
    /// Whether a leader compacts no entry that a member still lacks, even one that is down.
    keep_log_for_followers: bool,
    /// Whether a leader compacts entries that a follower will need after the snapshot that it is being sent.
    /// Otherwise it keeps up to four times `snapshot_every` of them.
    compact_during_transfers: bool,
    /// How many snapshots a leader begins to send to one follower. If that needs another, it gets only
    /// heartbeats until the next leader.
    #[value(without = "any number", example = 3, range = 0..=1_000_000)]
    max_snapshots_sent: Option<u32>,
    /// How large a snapshot is for `bandwidth` and `SizeLimit`, and so how many chunks it has. This takes no
    /// memory.
    #[value(without = "the size of the keys and values", example = 2000000000, range = 1..=1_000_000_000_000)]
    snapshot_bytes: Option<u64>,
    /// Whether the voters that `Replace` and `SetVoters` take out stay as learners.
    demote_old_voters: bool,
    /// Whether a leader refuses at once to promote a learner that has less than nine tenths of its log,
    /// instead of waiting for it.
    #[value(inherited)]
    refuse_early_promotion: bool,
    /// The longest lease of a leader, with `read: Lease`.
    #[value(without = "the shortest election timeout", example = "100ms", range = > "0s"..)]
    max_lease: Option<Duration>,
    #[value(skip)]
    is_witness: bool,
    #[value(skip)]
    reports_snapshots: bool,
    #[value(skip)]
    system: Option<replica::System>,
}

/// The same fields as [`Options`], of which only the written ones count.
impl Shape for Box<Tuning> {
    const FORM: &'static str = Options::FORM;
    const SECTION: Option<&'static Section> = Options::SECTION;

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        let fields = reader.fields(value, Options::ENTRIES)?;
        if value.items().is_empty() {
            reader.expected("at least one setting", value, Vec::new());
        }
        Some(Self::new(Tuning { names: fields.written(), options: Group::read(&fields, reader) }))
    }

    fn stand_in() -> Self {
        Self::new(Tuning { names: Vec::new(), options: Options::stand_in() })
    }

    fn write(&self, names: &Names<'_>) -> Text {
        let mut all = Group::write(&self.options, names);
        let field = |entry: &Entry| match all.iter().position(|(name, _)| *name == entry.name) {
            Some(place) => all.swap_remove(place),
            None if entry.rules.left_out.is_empty() => (entry.name, Text::word("None")),
            None => (entry.name, Text::word(entry.rules.left_out)),
        };
        let changed = Options::ENTRIES.iter().filter(|entry| self.names.contains(&entry.name));
        Text::fields("", changed.map(field).collect())
    }
}

/// The parameters of Raft.
#[describe("raft", of = Options)]
struct Raft {
    /// How often a leader sends to each follower.
    #[value(default = "50ms", range = > "0s".., inherited)]
    heartbeat: Duration,
    /// The shortest and the longest election timeout. Each timeout is drawn uniformly from between them.
    #[value(default = ("150ms", "300ms"), limit = "both above `heartbeat`, at most 30 days", inherited)]
    election_timeout: (Duration, Duration),
    /// The maximum number of bytes of entries in one message. One entry is always allowed.
    #[value(default = 65536, range = 1..=1_073_741_824)]
    max_batch_bytes: u32,
    /// After how many bytes of applied entries a node takes a snapshot and compacts its log. Without it,
    /// never.
    #[value(example = 1000000, range = 1..=1_073_741_824)]
    snapshot_every: Option<NonZeroU32>,
    /// The maximum number of bytes of a snapshot in one message.
    #[value(default = 65536, range = 1..=4_294_967_295)]
    snapshot_chunk: NonZeroU32,
    #[value(flat)]
    flow: Flow,
    /// Whether a node asks for pre-votes, and becomes a candidate only if it would win.
    #[value(inherited)]
    pre_vote: bool,
    /// Whether a leader steps down when it has heard from no majority for `quorum_timeout`.
    #[value(inherited)]
    check_quorum: bool,
    /// Whether a node that has heard from a leader within the shortest election timeout ignores requests for
    /// its vote.
    #[value(inherited)]
    sticky: bool,
    /// Whether a candidate asks for votes while its own is still being written. Its own vote counts once it
    /// is durable.
    eager_votes: bool,
    /// Whether a leader tells its followers at once what it has committed. Otherwise they hear it with the
    /// next entries or heartbeat.
    #[value(inherited)]
    announce_commits: bool,
    #[value(flat)]
    reads: Reads,
    #[value(flat)]
    changes: Membership,
    #[value(flat)]
    quirks: Quirks,
    #[value(skip)]
    bug: Option<replica::Bug>,
}

/// The limits of what a leader sends and accepts.
#[describe("flow", of = Flow)]
struct Limits {
    /// The maximum number of messages with entries to one follower that wait for an answer. At the limit it
    /// gets heartbeats only.
    #[value(example = 64, range = 1..=1_073_741_824, inherited)]
    max_inflight: Option<NonZeroU32>,
    /// The maximum number of bytes of entries in these messages. One entry is always allowed.
    #[value(example = 100000, range = 1..=1_073_741_824)]
    max_inflight_bytes: Option<NonZeroU32>,
    /// The maximum number of bytes of commands that a leader accepts before they are committed. At the limit
    /// it is busy; one command is always allowed.
    #[value(example = 1000000, range = 1..=1_073_741_824)]
    max_uncommitted_bytes: Option<NonZeroU32>,
    /// The maximum number of bytes of entries that a follower keeps until the entries before them arrive.
    /// Without it, it keeps none.
    #[value(example = 100000, range = 1..=1_073_741_824)]
    max_early_bytes: Option<NonZeroU32>,
}

/// How reads are answered.
#[describe("reads", of = Reads)]
struct Reading {
    /// How reads are answered.
    #[value(off = Log, example = Index, is = by, inherited)]
    read: ReadBy,
    /// Whether followers answer reads, too. Clients then ask any initial member, or any node of their group.
    #[value(is = at_followers, inherited)]
    follower_reads: bool,
    /// By how many parts per million any clock may be fast or slow. Leases are shorter by that.
    #[value(off = 0, example = 50000, range = 0..=500_000, is = max_drift_ppm)]
    max_drift: u32,
}

/// How reads are answered.
#[describe(of = ReadBy)]
enum Read {
    /// As entries of the log, like writes.
    Log,
    /// By the leader's own state, once a majority has confirmed that it still leads.
    Index,
    /// As `Index`, but a confirmation is valid for a while, in which nobody else can be elected. Needs
    /// `sticky`.
    Lease,
    /// From the node's own state, at once; at followers only with `follower_reads`. The answer may be out of
    /// date.
    Local,
}

/// How voters are changed.
#[describe("membership")]
pub(super) struct Membership {
    /// Whether new members count once a node knows their entry to be committed, as in etcd's raft. Otherwise
    /// they count once it is in the log.
    #[value(inherited)]
    membership_when_applied: bool,
    /// How voters are changed.
    #[value(off = Joint, example = Single, inherited)]
    membership: Way,
}

/// How `Replace` and `SetVoters` change voters. Every other change is a single step.
#[describe("Changes")]
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Way {
    /// One voter at a time: a voter is replaced by adding the new one and then removing the old one.
    Single,
    /// Through a joint configuration, which needs both majorities, even if only one voter changes.
    Joint,
}

impl From<Membership> for Changes {
    fn from(it: Membership) -> Self {
        Self::new(it.membership == Way::Single, it.membership_when_applied)
    }
}

impl From<Changes> for Membership {
    fn from(changes: Changes) -> Self {
        let membership = if changes.are_single() { Way::Single } else { Way::Joint };
        Self { membership, membership_when_applied: changes.count_once_applied() }
    }
}

/// The bugs that can be planted.
#[describe(of = replica::Bug)]
enum Bug {
    /// Nodes answer before what they promise is durable.
    AckBeforeFlush,
    /// The term is written to disk without the vote that was given in it.
    VoteNotPersisted,
    /// A node that begins to follow a leader forgets its vote in that term.
    VoteNotTiedToTerm,
    /// A candidate counts its own vote but may still give it to another.
    OwnVoteNotRecorded,
    /// Votes of earlier elections count in a later one.
    StaleVoteCounted,
    /// The longer log wins elections, whatever the terms of the last entries.
    LongerLogWins,
    /// A leader commits entries of earlier terms by counting replicas.
    CommitOldTermByCount,
    /// A follower installs a snapshot that is older than what it has committed.
    OldSnapshotAccepted,
    /// The log is compacted before the snapshot that replaces it is durable.
    TruncateBeforeSnapshotDurable,
    /// A repeated command is carried out again, whatever its session remembers.
    NoSessions,
    /// A leader answers reads before an entry of its own term is committed.
    ReadWithoutOwnTermCommit,
    /// A leader answers reads without making sure that it still leads.
    LocalRead,
    /// A lease lasts for the shortest election timeout on the leader's own clock, however fast other clocks
    /// are.
    LeaseIgnoresDrift,
    /// A follower accepts entries after one of the same index, whatever its term.
    PrevTermUnchecked,
    /// A follower drops what follows the entries of a message, even without a conflict.
    TruncateAlways,
    /// A follower commits as far as its leader, including entries that it has not compared with the leader's.
    CommitBeyondMatched,
    /// A leader counts its own entries towards a majority before they are durable.
    OwnEntryCountedUnflushed,
    /// A leader overwrites what earlier terms have left uncommitted in its log.
    LeaderOverwrites,
    /// A node restarts its election timer when it refuses a vote, too.
    TimerResetOnRefusal,
    /// A node draws its election timeout when it starts, and never again.
    TimeoutDrawnOnce,
    /// A leader changes the members before it has committed an entry of its own term.
    ChangeBeforeOwnCommit,
    /// Two voters are changed in one step, without a joint configuration.
    TwoNodesInOneStep,
    /// A leader that is refused sends the same again, instead of going back in its log.
    NextIndexStuck,
    /// A node accepts messages from anybody, whatever the sender may ask for.
    RoleUnchecked,
    /// A leader's circuit breaker keeps heartbeats back, too, and so never notices that the node is back.
    BreakerShedsHeartbeats,
    /// Timers and leases run on the wall clock, which may jump, instead of a monotonic one.
    TimersByWallClock,
    /// Receivers don't check whether the bytes of a message have changed.
    ChecksumIgnored,
    /// A client repeats an operation every millisecond without end: no wait, limit, budget or breaker holds
    /// it back.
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
    /// A read at a follower joins a request for the read index that is already under way.
    FollowerReadJoinsQuestion,
    /// A leader answers reads by its lease after it has asked a successor to campaign.
    LeaseKeptInTransfer,
    /// A leader never asks a successor to campaign that had to catch up first.
    TransferForgotten,
    /// A leader that checks its quorum counts every follower that has ever answered.
    QuorumNeverExpires,
    /// A follower takes late entries from before its snapshot for a conflict, and truncates its log.
    CompactedEntriesConflict,
    /// A node whose log ends with its snapshot votes as if it had no entries at all.
    SnapshotIgnoredInVotes,
    /// The state machine merges a snapshot into what it has, so that deleted keys stay.
    SnapshotMerged,
    /// A leader never sends a lost chunk of a snapshot again.
    ChunkNeverResent,
    /// A node keeps the members of an entry that it has truncated.
    MembersKeptAfterTruncation,
    /// A follower installs a snapshot without the members in it.
    SnapshotMembersIgnored,
    /// A snapshot names the latest members in the log, instead of those as of its last entry.
    SnapshotNamesLatestMembers,
    /// In a joint configuration a majority of the new voters alone commits entries.
    JointCommitByNewVoters,
}
