// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! What both adapters in `tests` need.

use squall::ids::Term;
use squall::replica::{Effects, Entries, Entry, EntryKind, Journal};

const BASIC: &str = "the crate has only elections and replication";

/// The features that neither crate has.
pub const LACKS: &[(&str, &str)] = &[
    ("snapshot_every", BASIC),
    ("pre_vote", BASIC),
    ("check_quorum", BASIC),
    ("sticky: true", BASIC),
    ("read: Index", BASIC),
    ("read: Lease", BASIC),
    ("read: Local", BASIC),
    ("priorities", BASIC),
    ("learners", BASIC),
    ("Transfer", BASIC),
    ("AddLearner, Promote, Remove, Replace", BASIC),
];

/// The names of the kinds of messages, which are numbered from 0.
pub fn kind_name(kind: u8) -> &'static str {
    ["RequestVote", "RequestVoteReply", "AppendEntries", "AppendEntriesReply"]
        .get(usize::from(kind))
        .unwrap_or(&"unknown")
}

/// Writes the changes of a crate's log to the disk. `unapplied` has the term and data of each entry after the
/// last applied one.
pub fn write_log(
    disk: &mut Journal,
    unapplied: impl Iterator<Item = (u64, impl AsRef<[u8]>)>,
    out: &mut Effects,
) {
    let mut bytes = Vec::new();
    for (term, data) in unapplied {
        let data = data.as_ref();
        let kind = if data.is_empty() { EntryKind::NoOp } else { EntryKind::Command };
        Entry { term: Term(term), kind, data }.encode(&mut bytes);
    }
    disk.follow(disk.applied(), Entries::new(&bytes), out);
}
