//! The entries that each node has.
//!
//! Index and term don't identify an entry once nodes have forgotten their terms, but its chained hash does.
//! All entries of a run form a tree by these hashes, and a log or a snapshot is the path to one of them.

use super::answers::Write;
use crate::measure::leadership::Places;
use squall_core::collections::{IdMap, SortedMap};
use squall_core::ids::{Index, NodeId, NodeSet, Term};
use squall_core::time::Time;
use squall_core::trace::digest::chain_content;
use squall_core::trace::{ActionKind, Body, Record};

/// An entry, by its index and the chained hash up to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct EntryId {
    pub(super) index: Index,
    pub(super) hash: u64,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    hash: u64,
    /// The chained hash before it.
    previous: u64,
    term: Term,
    /// When a leader last appended it in its own term; none if only followers have it.
    proposed: Option<Time>,
}

/// The first and last index of each stretch of entries that a state machine dropped, in order.
type Dropped = Vec<(Index, Index)>;

/// The data of one node.
#[derive(Clone, Debug, Default)]
pub(super) struct Replica {
    /// The end of its log.
    last: EntryId,
    /// The end of its snapshot.
    snapshot: EntryId,
    /// The chained hash of the entries that it has applied.
    applied: u64,
    dropped: Dropped,
}

/// Tracks the data of all nodes.
#[derive(Clone, Debug)]
pub(super) struct Logs {
    /// By chained hash.
    entries: IdMap<u64, Entry>,
    replicas: Vec<Replica>,
    /// The nodes whose state machines drop writes, by the number of the fault.
    diverging: SortedMap<u32, NodeSet>,
    /// The entries that are missing in snapshots, by the index and the hash of the state machine.
    snapshots: IdMap<(Index, u64), Dropped>,
}

/// The entries of a node, to look writes up in.
pub(super) struct History<'a> {
    /// From index 1 on; none where records don't show the entry, as in a snapshot that was corrupted.
    entries: Vec<Option<Entry>>,
    dropped: &'a Dropped,
}

impl History<'_> {
    /// Whether it has this entry of a write, or the same command at the same index after other entries. An
    /// entry that is not known counts as there.
    pub(super) fn has(&self, write: &Write, entry: EntryId) -> bool {
        let Some(own) = self.entries.get(entry.index.0 as usize - 1) else { return false };
        let is_same = |own: Entry| {
            let is_equal = own.hash == entry.hash;
            let has_command =
                write.content.is_some_and(|it| chain_content(own.previous, own.term, it) == own.hash);
            // Deletes of a key look alike, so one that a leader appended for another request does not count.
            let is_another = write.is_delete && own.proposed.is_some_and(|at| !is_equal || at > write.at);
            (is_equal || has_command) && !is_another
        };
        own.is_none_or(is_same)
            && !self.dropped.iter().any(|(first, last)| (*first..=*last).contains(&entry.index))
    }
}

impl Logs {
    pub(super) fn new(nodes: usize) -> Self {
        Self {
            entries: IdMap::default(),
            replicas: vec![Replica::default(); nodes],
            diverging: SortedMap::new(),
            snapshots: IdMap::default(),
        }
    }

    pub(super) fn replica(&self, node: NodeId) -> &Replica {
        &self.replicas[node.slot()]
    }

    pub(super) fn replicas(&self) -> impl Iterator<Item = &Replica> {
        self.replicas.iter()
    }

    /// The entries of a replica: those of its snapshot, then the rest of its log.
    pub(super) fn history<'a>(&self, replica: &'a Replica) -> History<'a> {
        // A corrupted snapshot may claim any index.
        let length = replica.last.index.max(replica.snapshot.index).0.min(self.entries.len() as u64);
        let mut entries = vec![None; length as usize];
        for end in [replica.last, replica.snapshot] {
            let mut path = path(&self.entries, end.hash);
            let covered = entries.iter_mut().take(usize::try_from(end.index.0).unwrap_or(usize::MAX));
            covered.rev().for_each(|entry| *entry = path.next());
        }
        History { entries, dropped: &replica.dropped }
    }

    pub(super) fn take(&mut self, record: &Record, places: &Places) {
        let Some(node) = record.node.as_node() else { return self.take_fault(&record.body) };
        if let Body::DiskReplaced { copy_of: Some(source) } = record.body {
            self.replicas[node.slot()] = self.replica(source).clone();
        }
        let Self { entries, replicas, diverging, snapshots } = self;
        let Some(replica) = replicas.get_mut(node.slot()) else { return };
        match record.body {
            Body::Appended { index, term, hash, .. } | Body::Preloaded { index, term, hash } => {
                let entry = entries.entry(hash).or_insert(Entry {
                    hash,
                    previous: replica.last.hash,
                    term,
                    proposed: None,
                });
                if places.leads(node) && places.term(node) == term {
                    entry.proposed = Some(record.time);
                }
                replica.last = EntryId { index, hash };
            }
            Body::Truncated { from, .. } if from <= replica.last.index => {
                let first = entry_at(entries, replica.last, from);
                replica.last = EntryId { index: from.previous(), hash: first.map_or(0, |it| it.previous) };
            }
            Body::Applied { index, term, hash } => {
                entries.entry(hash).or_insert(Entry {
                    hash,
                    previous: replica.applied,
                    term,
                    proposed: None,
                });
                replica.applied = hash;
                if diverging.values().any(|nodes| nodes.contains(node)) {
                    let stretch = replica.dropped.pop_if(|(_, last)| last.next() == index);
                    replica.dropped.push((stretch.map_or(index, |(first, _)| first), index));
                }
            }
            Body::SnapshotTaken { index, store, .. } => {
                _ = snapshots.insert((index, store), replica.dropped.clone())
            }
            Body::SnapshotWritten { index, term, hash, .. } => {
                replica.snapshot = EntryId { index, hash };
                if entry_at(entries, replica.last, index).is_none_or(|own| own.term != term) {
                    replica.last = replica.snapshot;
                }
            }
            Body::Restored { index, hash, store, .. } => {
                (replica.snapshot, replica.applied) = (EntryId { index, hash }, hash);
                replica.dropped = snapshots.get(&(index, store)).cloned().unwrap_or_default();
            }
            Body::Booted { last, hash, .. } => {
                *replica = Replica { last: EntryId { index: last, hash }, ..Replica::default() };
            }
            Body::Wiped | Body::DiskReplaced { copy_of: None } => *replica = Replica::default(),
            _ => {}
        }
    }

    fn take_fault(&mut self, body: &Body) {
        match *body {
            Body::FaultStarted { action: ActionKind::Amnesia, nodes, .. } => {
                nodes.iter().for_each(|node| self.replicas[node.slot()] = Replica::default());
            }
            Body::FaultStarted { action: ActionKind::Diverge, fault, nodes, .. } => {
                self.diverging.insert(fault, nodes);
            }
            Body::FaultEnded { fault, .. } => _ = self.diverging.remove(&fault),
            Body::SettledFor { nodes: core } => {
                self.diverging.values_mut().for_each(|nodes| core.iter().for_each(|node| nodes.remove(node)));
            }
            _ => {}
        }
    }
}

/// The entry with this hash and those before it, backwards, as far as they are known.
fn path(entries: &IdMap<u64, Entry>, hash: u64) -> impl Iterator<Item = Entry> {
    std::iter::successors(entries.get(&hash), |entry| entries.get(&entry.previous)).copied()
}

/// The entry at an index of the log that ends with `last`.
fn entry_at(entries: &IdMap<u64, Entry>, last: EntryId, index: Index) -> Option<Entry> {
    path(entries, last.hash).nth(usize::try_from(last.index.0.checked_sub(index.0)?).ok()?)
}
