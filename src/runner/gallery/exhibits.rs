//! The list of planted bugs: what each breaks, and the script that shows it.

use squall_core::property::Property;
use squall_core::replica::Bug;

/// The rule that a bug breaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Breaks {
    /// A safety rule.
    Safety(Property),
    /// No more entries are committed, despite a majority.
    Progress,
    /// No leader is elected, despite a majority.
    Leadership,
    /// A leadership transfer is given up although nothing disturbs it.
    Transfer,
    /// A leader without a quorum never steps down.
    StepDown,
    /// A follower never gets the snapshot that it needs.
    CatchUp,
}

/// A planted bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exhibit {
    /// The bug.
    pub bug: Bug,
    /// Its name in scenarios.
    pub name: &'static str,
    /// The rule that it breaks in its script, possibly among others.
    pub breaks: Breaks,
    /// The name of its files.
    pub file: &'static str,
    /// The scenario that shows it.
    pub script: &'static str,
}

macro_rules! exhibit {
    ($bug:ident, $breaks:expr, $name:literal) => {
        Exhibit {
            bug: Bug::$bug,
            name: stringify!($bug),
            breaks: $breaks,
            file: $name,
            script: squall_scenarios::script($name),
        }
    };
}

/// Every bug that can be planted, in the order of [`Bug::ALL`].
pub const GALLERY: [Exhibit; Bug::ALL.len()] = [
    exhibit!(AckBeforeFlush, Breaks::Safety(Property::AcknowledgedWrites), "ack-before-flush"),
    exhibit!(VoteNotPersisted, Breaks::Safety(Property::ElectionSafety), "vote-not-persisted"),
    exhibit!(VoteNotTiedToTerm, Breaks::Safety(Property::ElectionSafety), "vote-not-tied-to-term"),
    exhibit!(OwnVoteNotRecorded, Breaks::Safety(Property::ElectionSafety), "own-vote-not-recorded"),
    exhibit!(StaleVoteCounted, Breaks::Safety(Property::ElectionSafety), "stale-vote-counted"),
    exhibit!(LongerLogWins, Breaks::Safety(Property::LeaderCompleteness), "longer-log-wins"),
    exhibit!(CommitOldTermByCount, Breaks::Safety(Property::CommittedChain), "commit-old-term-by-count"),
    exhibit!(OldSnapshotAccepted, Breaks::Safety(Property::CommitOrder), "old-snapshot-accepted"),
    exhibit!(
        TruncateBeforeSnapshotDurable,
        Breaks::Safety(Property::AcknowledgedWrites),
        "truncate-before-snapshot-durable"
    ),
    exhibit!(NoSessions, Breaks::Safety(Property::ExactlyOnce), "no-sessions"),
    exhibit!(
        ReadWithoutOwnTermCommit,
        Breaks::Safety(Property::Linearizability),
        "read-without-own-term-commit"
    ),
    exhibit!(LocalRead, Breaks::Safety(Property::Linearizability), "local-read"),
    exhibit!(LeaseIgnoresDrift, Breaks::Safety(Property::Linearizability), "lease-ignores-drift"),
    exhibit!(PrevTermUnchecked, Breaks::Safety(Property::LogMatching), "prev-term-unchecked"),
    exhibit!(TruncateAlways, Breaks::Safety(Property::AcknowledgedWrites), "truncate-always"),
    exhibit!(CommitBeyondMatched, Breaks::Safety(Property::CommittedChain), "commit-beyond-matched"),
    exhibit!(
        OwnEntryCountedUnflushed,
        Breaks::Safety(Property::AcknowledgedWrites),
        "own-entry-counted-unflushed"
    ),
    exhibit!(LeaderOverwrites, Breaks::Safety(Property::LeaderAppendOnly), "leader-overwrites"),
    exhibit!(TimerResetOnRefusal, Breaks::Progress, "timer-reset-on-refusal"),
    exhibit!(TimeoutDrawnOnce, Breaks::Leadership, "timeout-drawn-once"),
    exhibit!(ChangeBeforeOwnCommit, Breaks::Safety(Property::CommittedChain), "change-before-own-commit"),
    exhibit!(TwoNodesInOneStep, Breaks::Safety(Property::ElectionSafety), "two-nodes-in-one-step"),
    exhibit!(NextIndexStuck, Breaks::Progress, "next-index-stuck"),
    exhibit!(RoleUnchecked, Breaks::Safety(Property::Access), "role-unchecked"),
    exhibit!(BreakerShedsHeartbeats, Breaks::Progress, "breaker-sheds-heartbeats"),
    exhibit!(TimersByWallClock, Breaks::Safety(Property::Linearizability), "timers-by-wall-clock"),
    exhibit!(ChecksumIgnored, Breaks::Safety(Property::CommittedChain), "checksum-ignored"),
    exhibit!(RetryWithoutBackoff, Breaks::Progress, "retry-without-backoff"),
    exhibit!(LeadsBeforeVoteDurable, Breaks::Safety(Property::LogMatching), "leads-before-vote-durable"),
    exhibit!(
        VoteRequestBeforeEntries,
        Breaks::Safety(Property::LeaderCompleteness),
        "vote-request-before-entries"
    ),
    exhibit!(VoteSentBeforeFlush, Breaks::Safety(Property::TermAndVote), "vote-sent-before-flush"),
    exhibit!(VoteSavedOnlyWithTerm, Breaks::Safety(Property::TermAndVote), "vote-saved-only-with-term"),
    exhibit!(StaleAckCounted, Breaks::Safety(Property::DurableCommit), "stale-ack-counted"),
    exhibit!(
        ReadIndexFromBeforeRestart,
        Breaks::Safety(Property::Linearizability),
        "read-index-from-before-restart"
    ),
    exhibit!(ReadJoinsRound, Breaks::Safety(Property::Linearizability), "read-joins-round"),
    exhibit!(
        FollowerReadJoinsQuestion,
        Breaks::Safety(Property::Linearizability),
        "follower-read-joins-question"
    ),
    exhibit!(LeaseKeptInTransfer, Breaks::Safety(Property::Linearizability), "lease-kept-in-transfer"),
    exhibit!(TransferForgotten, Breaks::Transfer, "transfer-forgotten"),
    exhibit!(QuorumNeverExpires, Breaks::StepDown, "quorum-never-expires"),
    exhibit!(CompactedEntriesConflict, Breaks::Safety(Property::DurableCommit), "compacted-entries-conflict"),
    exhibit!(
        SnapshotIgnoredInVotes,
        Breaks::Safety(Property::LeaderCompleteness),
        "snapshot-ignored-in-votes"
    ),
    exhibit!(SnapshotMerged, Breaks::Safety(Property::CommittedChain), "snapshot-merged"),
    exhibit!(ChunkNeverResent, Breaks::CatchUp, "chunk-never-resent"),
    exhibit!(MembersKeptAfterTruncation, Breaks::Safety(Property::Members), "members-kept-after-truncation"),
    exhibit!(SnapshotMembersIgnored, Breaks::Safety(Property::Members), "snapshot-members-ignored"),
    exhibit!(SnapshotNamesLatestMembers, Breaks::Safety(Property::Members), "snapshot-names-latest-members"),
    exhibit!(JointCommitByNewVoters, Breaks::Safety(Property::DurableCommit), "joint-commit-by-new-voters"),
];
