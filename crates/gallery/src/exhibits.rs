//! The list of planted bugs: what each breaks, and the script that shows it.

use Breaks::Safety;
use squall_core::property::Property::{self, *};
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
    exhibit!(AckBeforeFlush, Safety(AcknowledgedWrites), "ack-before-flush"),
    exhibit!(VoteNotPersisted, Safety(ElectionSafety), "vote-not-persisted"),
    exhibit!(VoteNotTiedToTerm, Safety(ElectionSafety), "vote-not-tied-to-term"),
    exhibit!(OwnVoteNotRecorded, Safety(ElectionSafety), "own-vote-not-recorded"),
    exhibit!(StaleVoteCounted, Safety(ElectionSafety), "stale-vote-counted"),
    exhibit!(LongerLogWins, Safety(LeaderCompleteness), "longer-log-wins"),
    exhibit!(CommitOldTermByCount, Safety(CommittedChain), "commit-old-term-by-count"),
    exhibit!(OldSnapshotAccepted, Safety(CommitOrder), "old-snapshot-accepted"),
    exhibit!(TruncateBeforeSnapshotDurable, Safety(AcknowledgedWrites), "truncate-before-snapshot-durable"),
    exhibit!(NoSessions, Safety(ExactlyOnce), "no-sessions"),
    exhibit!(ReadWithoutOwnTermCommit, Safety(Linearizability), "read-without-own-term-commit"),
    exhibit!(LocalRead, Safety(Linearizability), "local-read"),
    exhibit!(LeaseIgnoresDrift, Safety(Linearizability), "lease-ignores-drift"),
    exhibit!(PrevTermUnchecked, Safety(LogMatching), "prev-term-unchecked"),
    exhibit!(TruncateAlways, Safety(AcknowledgedWrites), "truncate-always"),
    exhibit!(CommitBeyondMatched, Safety(CommittedChain), "commit-beyond-matched"),
    exhibit!(OwnEntryCountedUnflushed, Safety(AcknowledgedWrites), "own-entry-counted-unflushed"),
    exhibit!(LeaderOverwrites, Safety(LeaderAppendOnly), "leader-overwrites"),
    exhibit!(TimerResetOnRefusal, Breaks::Progress, "timer-reset-on-refusal"),
    exhibit!(TimeoutDrawnOnce, Breaks::Leadership, "timeout-drawn-once"),
    exhibit!(ChangeBeforeOwnCommit, Safety(CommittedChain), "change-before-own-commit"),
    exhibit!(TwoNodesInOneStep, Safety(ElectionSafety), "two-nodes-in-one-step"),
    exhibit!(NextIndexStuck, Breaks::Progress, "next-index-stuck"),
    exhibit!(RoleUnchecked, Safety(Access), "role-unchecked"),
    exhibit!(BreakerShedsHeartbeats, Breaks::Progress, "breaker-sheds-heartbeats"),
    exhibit!(TimersByWallClock, Safety(Linearizability), "timers-by-wall-clock"),
    exhibit!(ChecksumIgnored, Safety(CommittedChain), "checksum-ignored"),
    exhibit!(RetryWithoutBackoff, Breaks::Progress, "retry-without-backoff"),
    exhibit!(LeadsBeforeVoteDurable, Safety(LogMatching), "leads-before-vote-durable"),
    exhibit!(VoteRequestBeforeEntries, Safety(LeaderCompleteness), "vote-request-before-entries"),
    exhibit!(VoteSentBeforeFlush, Safety(TermAndVote), "vote-sent-before-flush"),
    exhibit!(VoteSavedOnlyWithTerm, Safety(TermAndVote), "vote-saved-only-with-term"),
    exhibit!(StaleAckCounted, Safety(DurableCommit), "stale-ack-counted"),
    exhibit!(ReadIndexFromBeforeRestart, Safety(Linearizability), "read-index-from-before-restart"),
    exhibit!(ReadJoinsRound, Safety(Linearizability), "read-joins-round"),
    exhibit!(FollowerReadJoinsQuestion, Safety(Linearizability), "follower-read-joins-question"),
    exhibit!(LeaseKeptInTransfer, Safety(Linearizability), "lease-kept-in-transfer"),
    exhibit!(TransferForgotten, Breaks::Transfer, "transfer-forgotten"),
    exhibit!(QuorumNeverExpires, Breaks::StepDown, "quorum-never-expires"),
    exhibit!(CompactedEntriesConflict, Safety(DurableCommit), "compacted-entries-conflict"),
    exhibit!(SnapshotIgnoredInVotes, Safety(LeaderCompleteness), "snapshot-ignored-in-votes"),
    exhibit!(SnapshotMerged, Safety(CommittedChain), "snapshot-merged"),
    exhibit!(ChunkNeverResent, Breaks::CatchUp, "chunk-never-resent"),
    exhibit!(MembersKeptAfterTruncation, Safety(Members), "members-kept-after-truncation"),
    exhibit!(SnapshotMembersIgnored, Safety(Members), "snapshot-members-ignored"),
    exhibit!(SnapshotNamesLatestMembers, Safety(Members), "snapshot-names-latest-members"),
    exhibit!(JointCommitByNewVoters, Safety(DurableCommit), "joint-commit-by-new-voters"),
];

#[cfg(test)]
mod tests {
    use super::*;
    use squall_experiment::guarantees::breaks_safety;

    #[test]
    fn the_ranking_knows_which_bugs_break_safety() {
        for Exhibit { bug, name, breaks, .. } in GALLERY {
            assert_eq!(breaks_safety(bug), matches!(breaks, Safety(_)), "{name}");
        }
    }
}
