//! Looks writes up in the entries that a node has, less those that its state machine dropped.

use super::answers::Write;
use crate::measure::leadership::Places;
use squall_core::collections::{IdMap, SortedMap};
use squall_core::ids::{Index, NodeId, NodeSet};
use squall_core::time::Time;
use squall_core::trace::digest::chain_content;
use squall_core::trace::{ActionKind, Body, Operation, Record};
use squall_core::view::{ChainedEntry, Ends, EntryId, HashedLogs};

/// The first and last index of each stretch of entries that a state machine dropped, in order.
type Dropped = Vec<(Index, Index)>;

/// The data of one node at some moment.
#[derive(Clone, Debug)]
pub(super) struct Replica {
    ends: Ends,
    dropped: Dropped,
}

/// The logs of all nodes, and what faults have done to their state machines.
#[derive(Clone, Debug)]
pub(super) struct Logs {
    hashed: HashedLogs,
    /// When a leader last appended each entry in its own term, by chained hash.
    proposed: IdMap<u64, Time>,
    /// By the slot of the node.
    dropped: Vec<Dropped>,
    /// The nodes whose state machines drop writes, by the number of the fault.
    diverging: SortedMap<u32, NodeSet>,
    /// The entries that are missing in snapshots, by the index and the hash of the state machine.
    snapshots: IdMap<(Index, u64), Dropped>,
}

/// The entries of a node, to look writes up in.
pub(super) struct History<'a> {
    /// From index 1 on; none where records don't show the entry, as in a snapshot that was corrupted.
    entries: Vec<Option<ChainedEntry>>,
    proposed: &'a IdMap<u64, Time>,
    dropped: &'a Dropped,
}

impl History<'_> {
    /// Whether it has this entry of a write, or the same command at the same index after other entries. An
    /// entry that is not known counts as there.
    pub(super) fn has(&self, write: &Write, entry: EntryId) -> bool {
        let Some(own) = self.entries.get(entry.index.0 as usize - 1) else { return false };
        let is_same = |own: ChainedEntry| {
            let is_equal = own.hash == entry.hash;
            let has_command =
                write.content.is_some_and(|it| chain_content(own.previous, own.term, it) == own.hash);
            // Deletes of a key look alike, so one that a leader appended for another request does not count.
            let proposed = self.proposed.get(&own.hash);
            let is_delete = matches!(write.request, Operation::Delete { .. });
            let is_another = is_delete && proposed.is_some_and(|at| !is_equal || *at > write.at);
            (is_equal || has_command) && !is_another
        };
        own.is_none_or(is_same)
            && !self.dropped.iter().any(|(first, last)| (*first..=*last).contains(&entry.index))
    }
}

impl Logs {
    pub(super) fn new(nodes: usize) -> Self {
        Self {
            hashed: HashedLogs::default(),
            proposed: IdMap::default(),
            dropped: vec![Dropped::new(); nodes],
            diverging: SortedMap::new(),
            snapshots: IdMap::default(),
        }
    }

    pub(super) fn replica(&self, node: NodeId) -> Replica {
        Replica { ends: self.hashed.ends(node), dropped: self.dropped[node.slot()].clone() }
    }

    /// The entries of a replica: those of its snapshot, then the rest of its log.
    pub(super) fn history<'a>(&'a self, replica: &'a Replica) -> History<'a> {
        let Ends { log, snapshot, .. } = replica.ends;
        let length = log.index.max(snapshot.index).0.min(self.hashed.known_entries());
        let mut entries = vec![None; length as usize];
        for end in [log, snapshot] {
            let mut path = self.hashed.back_from(end).map(|(_, entry)| entry);
            let covered = entries.iter_mut().take(usize::try_from(end.index.0).unwrap_or(usize::MAX));
            covered.rev().for_each(|entry| *entry = path.next());
        }
        History { entries, proposed: &self.proposed, dropped: &replica.dropped }
    }

    pub(super) fn take(&mut self, record: &Record, places: &Places) {
        self.hashed.follow(record);
        let Some(node) = record.node.as_node() else { return self.take_fault(&record.body) };
        let Some(dropped) = self.dropped.get_mut(node.slot()) else { return };
        match record.body {
            Body::Appended { term, hash, .. } if places.leads(node) && places.term(node) == term => {
                self.proposed.insert(hash, record.time);
            }
            Body::Applied { index, .. } if self.diverging.values().any(|nodes| nodes.contains(node)) => {
                let stretch = dropped.pop_if(|(_, last)| last.next() == index);
                dropped.push((stretch.map_or(index, |(first, _)| first), index));
            }
            Body::SnapshotTaken { index, store, .. } => {
                self.snapshots.insert((index, store), dropped.clone());
            }
            Body::Restored { index, store, .. } => {
                *dropped = self.snapshots.get(&(index, store)).cloned().unwrap_or_default();
            }
            Body::DiskReplaced { copy_of: Some(source) } => {
                self.dropped[node.slot()] = self.dropped[source.slot()].clone();
            }
            Body::Booted { .. } | Body::Wiped | Body::DiskReplaced { copy_of: None } => dropped.clear(),
            _ => {}
        }
    }

    fn take_fault(&mut self, body: &Body) {
        match *body {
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
