//! What a message says, in terms that all implementations share. Records only have its kind, term and hash.

use crate::ids::{Index, Term};
use std::fmt;

/// What a message of an election or of replication says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Content {
    /// A request for a vote or pre-vote, with the last entry of the candidate's log.
    Candidacy(Index, Term),
    /// Whether a vote or pre-vote is granted.
    Vote(bool),
    /// Entries, or a heartbeat.
    Entries {
        /// The entry before the first one.
        after: (Index, Term),
        /// Number of entries.
        count: u64,
        /// The leader's commit index.
        commit: Index,
    },
    /// The follower has the leader's log up to this entry.
    Acknowledgement(Index),
    /// The follower refuses the entries after this one.
    Refusal(Index),
    /// A snapshot up to this entry, or a chunk of it.
    Snapshot(Index),
    /// A leader lets a follower answer reads once it has applied this entry.
    ReadIndex(Index),
}

impl fmt::Display for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Candidacy(Index::ZERO, _) => f.write_str("its log is empty"),
            Self::Candidacy(index, term) => write!(f, "its log ends at entry {index} of term {term}"),
            Self::Vote(true) => f.write_str("grants its vote"),
            Self::Vote(false) => f.write_str("refuses its vote"),
            Self::Entries { after: (index, term), count, commit } => {
                let noun = if count == 1 { "entry" } else { "entries" };
                write!(f, "{count} {noun} after entry {index} of term {term}, commit index {commit}")
            }
            Self::Acknowledgement(index) => write!(f, "acknowledges up to entry {index}"),
            Self::Refusal(index) => write!(f, "refuses the entries after {index}"),
            Self::Snapshot(index) => write!(f, "a snapshot up to entry {index}"),
            Self::ReadIndex(index) => write!(f, "read index {index}"),
        }
    }
}
