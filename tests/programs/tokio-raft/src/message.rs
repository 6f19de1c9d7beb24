// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! What servers send to each other (Raft paper, figure 2).

use serde::{Deserialize, Serialize};

/// An entry of the log. Its command is empty in the first entry of each term.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Entry {
    pub term: u64,
    pub command: String,
}

/// A request or a reply. A position in a log is the term and the index of an entry, in that order.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Message {
    RequestVote {
        term: u64,
        last: (u64, usize),
    },
    Vote {
        term: u64,
        granted: bool,
    },
    AppendEntries {
        term: u64,
        previous: (u64, usize),
        entries: Vec<Entry>,
        commit: usize,
    },
    /// The follower has the leader's log up to this entry.
    Appended {
        term: u64,
        index: usize,
    },
    /// The follower lacks the previous entry. The leader should go on after this one.
    Refused {
        term: u64,
        index: usize,
    },
}

impl Message {
    /// The sender's term.
    pub fn term(&self) -> u64 {
        let (Self::RequestVote { term, .. }
        | Self::Vote { term, .. }
        | Self::AppendEntries { term, .. }
        | Self::Appended { term, .. }
        | Self::Refused { term, .. }) = self;
        *term
    }
}
