//! The entries of each node, by their chained hashes.
//!
//! Index and term don't identify an entry once nodes have forgotten their terms or a log is broken, but its
//! chained hash does. All entries of a run form a tree by these hashes, and a log or a snapshot is the path
//! to one of them. The tree keeps every entry, so it is no part of each [`View`](super::View).

use crate::collections::IdMap;
use crate::ids::{Index, NodeId, Term};
use crate::trace::{ActionKind, Body, Record};

/// An entry, by its index and the chained hash up to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EntryId {
    /// Its index.
    pub index: Index,
    /// The chained hash up to it.
    pub hash: u64,
}

/// An entry in the tree.
#[derive(Clone, Copy, Debug)]
pub struct ChainedEntry {
    /// The chained hash up to it.
    pub hash: u64,
    /// The chained hash before it.
    pub previous: u64,
    /// Its term.
    pub term: Term,
}

/// Where the data of a node end. While it is down, they are those that it had last.
#[derive(Clone, Copy, Debug, Default)]
pub struct Ends {
    /// The end of its log.
    pub log: EntryId,
    /// The end of its snapshot.
    pub snapshot: EntryId,
    /// The chained hash of the entries that it has applied.
    applied: u64,
}

/// The tree of all entries, and each node's place in it.
#[derive(Clone, Debug, Default)]
pub struct HashedLogs {
    /// By chained hash.
    entries: IdMap<u64, ChainedEntry>,
    ends: IdMap<NodeId, Ends>,
}

impl HashedLogs {
    /// Where the data of this node end.
    pub fn ends(&self, node: NodeId) -> Ends {
        self.ends.get(&node).copied().unwrap_or_default()
    }

    /// The entry `last` and those before it, backwards, as far as records have shown them.
    pub fn back_from(&self, last: EntryId) -> impl Iterator<Item = (Index, ChainedEntry)> {
        let path = std::iter::successors(self.entries.get(&last.hash), |it| self.entries.get(&it.previous));
        (1..=last.index.0).rev().map(Index).zip(path.copied())
    }

    /// The entry at this index of a node's log.
    pub(crate) fn entry_at(&self, node: NodeId, index: Index) -> Option<ChainedEntry> {
        let last = self.ends(node).log;
        let distance = usize::try_from(last.index.0.checked_sub(index.0)?).ok()?;
        self.back_from(last).nth(distance).map(|(_, entry)| entry)
    }

    /// The number of all entries. No log is longer, whatever a corrupted snapshot claims.
    pub fn known_entries(&self) -> u64 {
        self.entries.len() as u64
    }

    /// Takes the next record.
    pub fn follow(&mut self, record: &Record) {
        if let Body::FaultStarted { action: ActionKind::Amnesia, nodes, .. } = record.body {
            nodes.iter().for_each(|node| *self.ends_mut(node) = Ends::default());
        }

        let Some(node) = record.node.as_node() else { return };
        match record.body {
            Body::Appended { index, term, hash, .. } | Body::Preloaded { index, term, hash } => {
                let previous = std::mem::replace(&mut self.ends_mut(node).log, EntryId { index, hash }).hash;
                self.entries.entry(hash).or_insert(ChainedEntry { hash, previous, term });
            }
            Body::Applied { term, hash, .. } => {
                let previous = std::mem::replace(&mut self.ends_mut(node).applied, hash);
                self.entries.entry(hash).or_insert(ChainedEntry { hash, previous, term });
            }
            Body::Truncated { from, .. } if from <= self.ends(node).log.index => {
                let hash = self.entry_at(node, from).map_or(0, |first| first.previous);
                self.ends_mut(node).log = EntryId { index: from.previous(), hash };
            }
            Body::SnapshotWritten { index, term, hash, .. } => {
                self.ends_mut(node).snapshot = EntryId { index, hash };
                if self.entry_at(node, index).is_none_or(|own| own.term != term) {
                    self.ends_mut(node).log = EntryId { index, hash };
                }
            }
            Body::Restored { index, hash, .. } => {
                let ends = self.ends_mut(node);
                (ends.snapshot, ends.applied) = (EntryId { index, hash }, hash);
            }
            Body::Booted { last, hash, .. } => {
                *self.ends_mut(node) = Ends { log: EntryId { index: last, hash }, ..Ends::default() };
            }
            Body::DiskReplaced { copy_of: Some(source) } => *self.ends_mut(node) = self.ends(source),
            Body::Wiped | Body::DiskReplaced { copy_of: None } => *self.ends_mut(node) = Ends::default(),
            _ => {}
        }
    }

    fn ends_mut(&mut self, node: NodeId) -> &mut Ends {
        self.ends.entry(node).or_default()
    }
}
