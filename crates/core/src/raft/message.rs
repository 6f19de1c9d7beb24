//! The messages between servers: those of figures 2 and 13 of the paper, and those for pre-votes (thesis
//! 9.6), reads (6.4) and leadership transfer (3.10). `wire.rs` has their encoding.
//!
//! A heartbeat is an AppendEntries without entries. It counts as a [`Function`](crate::replica::Function) of
//! its own, so that an overloaded server can drop entries and still answer heartbeats.

mod wire;

pub(super) use wire::{classify, fails_before_entries};

use crate::ids::{Index, Term};
use crate::replica::Content;

/// The kind number of [`RequestVote`].
pub const REQUEST_VOTE: u8 = 1;
/// The kind number of [`RequestVoteReply`].
pub(crate) const REQUEST_VOTE_REPLY: u8 = 2;
/// The kind number of [`AppendEntries`].
pub const APPEND_ENTRIES: u8 = 3;
/// The kind number of [`AppendEntriesReply`].
pub(crate) const APPEND_ENTRIES_REPLY: u8 = 4;
/// The kind number of [`PreVote`].
pub const PRE_VOTE: u8 = 5;
/// The kind number of [`PreVoteReply`].
pub const PRE_VOTE_REPLY: u8 = 6;
/// The kind number of [`InstallSnapshot`].
pub const INSTALL_SNAPSHOT: u8 = 7;
/// The kind number of [`InstallSnapshotReply`].
pub(crate) const INSTALL_SNAPSHOT_REPLY: u8 = 8;

/// The kind number of [`TimeoutNow`].
pub const TIMEOUT_NOW: u8 = 9;
/// The kind number of [`Contact`].
pub(crate) const CONTACT: u8 = 10;
/// The kind number of [`ContactReply`].
pub(crate) const CONTACT_REPLY: u8 = 11;
/// The kind number of [`ReadIndex`].
pub(crate) const READ_INDEX: u8 = 12;
/// The kind number of [`ReadIndexReply`].
pub(crate) const READ_INDEX_REPLY: u8 = 13;

/// The longest snapshot that can be sent.
pub const MAX_SNAPSHOT_BYTES: u32 = 1 << 30;

/// A message of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Message<'a> {
    /// A candidate requests a vote.
    RequestVote(RequestVote),
    /// A server grants or refuses its vote.
    RequestVoteReply(RequestVoteReply),
    /// A leader replicates entries, or sends a heartbeat.
    AppendEntries(AppendEntries<'a>),
    /// A server says up to where its log agrees with the leader's, or refuses the entries.
    AppendEntriesReply(AppendEntriesReply),
    /// A leader sends a chunk of its snapshot, because entries that the follower lacks are cut off.
    InstallSnapshot(InstallSnapshot<'a>),
    /// A server says how much of the snapshot it has.
    InstallSnapshotReply(InstallSnapshotReply),
    /// A server asks whether it would get a vote in the next term.
    PreVote(PreVote),
    /// A server says whether it would grant that vote.
    PreVoteReply(PreVoteReply),
    /// A leader asks its successor to campaign at once.
    TimeoutNow(TimeoutNow),
    /// A leader asks whether it still leads.
    Contact(Contact),
    /// A server answers with its term.
    ContactReply(ContactReply),
    /// A follower asks its leader for the read index.
    ReadIndex(ReadIndex),
    /// A server answers with the read index, or says that it does not lead.
    ReadIndexReply(ReadIndexReply),
}

/// A request for a vote (5.2).
///
/// `term: u64 | last_index: u64 | last_term: u64 | priority: u32 | is_transfer: u8`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestVote {
    /// The candidate's term.
    pub term: Term,
    /// The index of the last entry in the candidate's log.
    pub last_index: Index,
    /// The term of that entry.
    pub last_term: Term,
    /// The candidate's priority.
    pub priority: u32,
    /// Whether the leader asked the candidate to campaign (3.10). Sticky servers then answer too.
    pub is_transfer: bool,
}

/// The answer to [`RequestVote`].
///
/// `term: u64 | granted: u8`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestVoteReply {
    /// The voter's term, from which a candidate that is behind learns.
    pub term: Term,
    /// Whether the candidate got the vote in that term.
    pub granted: bool,
}

/// The question whether the sender would get a vote (thesis 9.6). It raises nobody's term.
///
/// `term: u64 | last_index: u64 | last_term: u64 | priority: u32`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PreVote {
    /// The term in which the sender would be a candidate: its own plus one.
    pub term: Term,
    /// The index of the last entry in the sender's log.
    pub last_index: Index,
    /// The term of that entry.
    pub last_term: Term,
    /// The sender's priority.
    pub priority: u32,
}

/// The reply to [`PreVote`]. It is no promise.
///
/// `term: u64 | granted: u8 | candidacy: u64`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PreVoteReply {
    /// The replying server's own term.
    pub term: Term,
    /// Whether it would grant its vote.
    pub granted: bool,
    /// The term that was asked about.
    pub candidacy: Term,
}

/// A leader's request to campaign without waiting for the election timer (3.10). The receiver has all of the
/// leader's entries. It answers by requesting votes.
///
/// `term: u64`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeoutNow {
    /// The leader's term.
    pub term: Term,
}

/// A leader's question whether it still leads, for the sake of reads (thesis 6.4). For its followers this is
/// also a heartbeat.
///
/// `term: u64 | round: u64`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contact {
    /// The leader's term.
    pub term: Term,
    /// The number of the round of contact, counted since the leader started.
    pub round: u64,
}

/// The reply to [`Contact`]. It confirms the leader if the term is the leader's.
///
/// `term: u64 | round: u64`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ContactReply {
    /// The sender's term.
    pub term: Term,
    /// The round that it answers; 0 if that was begun in an earlier term.
    pub round: u64,
}

/// A follower's question how far it has to have applied the log to answer its reads (6.4).
///
/// `term: u64 | life: u64 | number: u64`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadIndex {
    /// The follower's term.
    pub term: Term,
    /// When the follower started, to recognise questions from before a restart.
    pub life: u64,
    /// The number of the question, which rises until the follower restarts.
    pub number: u64,
}

/// The reply to [`ReadIndex`].
///
/// `term: u64 | life: u64 | number: u64 | leads: u8`, and if `leads` is 1 also `index: u64`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadIndexReply {
    /// The sender's term.
    pub term: Term,
    /// The `life` of the question.
    pub life: u64,
    /// The question that it answers, and with it all earlier ones.
    pub number: u64,
    /// The read index; `None` if the sender does not lead.
    pub index: Option<Index>,
}

/// A leader's entries, or none in a heartbeat (5.3).
///
/// `term: u64 | prev_index: u64 | prev_term: u64 | commit: u64 | count: u32 | entries`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppendEntries<'a> {
    /// The leader's term.
    pub term: Term,
    /// The index of the entry before the first one sent.
    pub prev_index: Index,
    /// The term of that entry.
    pub prev_term: Term,
    /// The leader's commit index.
    pub commit: Index,
    /// The number of entries.
    pub count: u32,
    /// The entries in wire form, each valid and of no term above the leader's.
    pub entries: &'a [u8],
}

/// The reply to [`AppendEntries`].
///
/// `term: u64 | outcome: u8 | index: u64`, and after a refusal also `hint_index: u64 | hint_term: u64`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppendEntriesReply {
    /// The follower's term, for the leader to update itself.
    pub term: Term,
    /// Whether the entries were accepted.
    pub outcome: Outcome,
}

/// Whether the entries of an [`AppendEntries`] were accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The follower's log agrees with the leader's up to this index, durably.
    Accepted {
        /// That index.
        matched: Index,
    },
    /// The follower's log has no entry of that term at that index.
    Refused {
        /// The refused `prev_index`, by which the leader recognises old refusals.
        prev_index: Index,
        /// The last index, at or before `prev_index`, at which the logs may agree.
        hint_index: Index,
        /// The term of the follower's entry there.
        hint_term: Term,
    },
}

/// A chunk of a leader's snapshot (7, figure 13).
///
/// `term: u64 | last_index: u64 | last_term: u64 | size: u32 | offset: u32 | length: u32 | chunk |
/// membership`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InstallSnapshot<'a> {
    /// The leader's term.
    pub term: Term,
    /// The last entry that the snapshot covers.
    pub last_index: Index,
    /// The term of that entry.
    pub last_term: Term,
    /// The length of the whole snapshot in bytes, at most [`MAX_SNAPSHOT_BYTES`].
    pub size: u32,
    /// Where in the snapshot the chunk begins.
    pub offset: u32,
    /// The chunk. It is empty only if the snapshot is.
    pub chunk: &'a [u8],
    /// The members as of the last entry, as [`Membership::encode`](crate::replica::Membership::encode) writes
    /// them. Empty for the initial members.
    pub membership: &'a [u8],
}

/// The reply to [`InstallSnapshot`].
///
/// `term: u64 | last_index: u64 | next: u32 | done: u8`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InstallSnapshotReply {
    /// The follower's term, for the leader to update itself.
    pub term: Term,
    /// The last entry that the snapshot covers.
    pub last_index: Index,
    /// How many bytes of the snapshot the follower has: the offset of the next chunk.
    pub next: u32,
    /// Whether the follower durably holds everything up to that entry.
    pub done: bool,
}

impl Message<'_> {
    /// What it says, if it belongs to an election or to replication.
    pub(super) fn content(&self) -> Option<Content> {
        Some(match *self {
            Self::RequestVote(RequestVote { last_index, last_term, .. })
            | Self::PreVote(PreVote { last_index, last_term, .. }) => {
                Content::Candidacy(last_index, last_term)
            }
            Self::RequestVoteReply(RequestVoteReply { granted, .. })
            | Self::PreVoteReply(PreVoteReply { granted, .. }) => Content::Vote(granted),
            Self::AppendEntries(AppendEntries { prev_index, prev_term, commit, count, .. }) => {
                Content::Entries { after: (prev_index, prev_term), count: count.into(), commit }
            }
            Self::AppendEntriesReply(reply) => match reply.outcome {
                Outcome::Accepted { matched } => Content::Acknowledgement(matched),
                Outcome::Refused { prev_index, .. } => Content::Refusal(prev_index),
            },
            Self::InstallSnapshot(request) => Content::Snapshot(request.last_index),
            Self::ReadIndexReply(reply) => Content::ReadIndex(reply.index?),
            _ => return None,
        })
    }

    /// The term that the message begins with: the sender's, but in [`PreVote`] the one after it.
    #[inline]
    pub const fn term(&self) -> Term {
        match self {
            Self::RequestVote(request) => request.term,
            Self::RequestVoteReply(reply) => reply.term,
            Self::AppendEntries(request) => request.term,
            Self::AppendEntriesReply(reply) => reply.term,
            Self::PreVote(request) => request.term,
            Self::PreVoteReply(reply) => reply.term,
            Self::TimeoutNow(request) => request.term,
            Self::Contact(request) => request.term,
            Self::ContactReply(reply) => reply.term,
            Self::ReadIndex(request) => request.term,
            Self::ReadIndexReply(reply) => reply.term,
            Self::InstallSnapshot(request) => request.term,
            Self::InstallSnapshotReply(reply) => reply.term,
        }
    }

    /// Whether this is a request or an announcement, which any server may send. Otherwise it is a reply,
    /// which only a server that was asked has a reason to send.
    #[inline]
    pub const fn is_request(&self) -> bool {
        matches!(
            self,
            Self::RequestVote(_)
                | Self::AppendEntries(_)
                | Self::PreVote(_)
                | Self::TimeoutNow(_)
                | Self::Contact(_)
                | Self::ReadIndex(_)
                | Self::InstallSnapshot(_)
        )
    }

    /// The kind number of the message.
    pub const fn kind(&self) -> u8 {
        match self {
            Self::RequestVote(_) => REQUEST_VOTE,
            Self::RequestVoteReply(_) => REQUEST_VOTE_REPLY,
            Self::AppendEntries(_) => APPEND_ENTRIES,
            Self::AppendEntriesReply(_) => APPEND_ENTRIES_REPLY,
            Self::PreVote(_) => PRE_VOTE,
            Self::PreVoteReply(_) => PRE_VOTE_REPLY,
            Self::TimeoutNow(_) => TIMEOUT_NOW,
            Self::Contact(_) => CONTACT,
            Self::ContactReply(_) => CONTACT_REPLY,
            Self::ReadIndex(_) => READ_INDEX,
            Self::ReadIndexReply(_) => READ_INDEX_REPLY,
            Self::InstallSnapshot(_) => INSTALL_SNAPSHOT,
            Self::InstallSnapshotReply(_) => INSTALL_SNAPSHOT_REPLY,
        }
    }
}

/// The names of the kinds from 1 on, as in the paper.
const KIND_NAMES: [&str; 13] = [
    "RequestVote",
    "RequestVoteReply",
    "AppendEntries",
    "AppendEntriesReply",
    "PreVote",
    "PreVoteReply",
    "InstallSnapshot",
    "InstallSnapshotReply",
    "TimeoutNow",
    "Contact",
    "ContactReply",
    "ReadIndex",
    "ReadIndexReply",
];

/// The name of a kind of message.
pub(super) fn kind_name(kind: u8) -> &'static str {
    KIND_NAMES.get(usize::from(kind).wrapping_sub(1)).copied().unwrap_or("unknown")
}

#[cfg(test)]
mod tests;
