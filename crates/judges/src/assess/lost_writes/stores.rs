//! What the state machines have stored. Logs don't show a command that was changed on its way, or dropped.

use squall_core::collections::IdMap;
use squall_core::ids::{Index, NodeId, RecordId};
use squall_core::time::Time;
use squall_core::trace::digest::content;
use squall_core::trace::{Body, Operation, Record};
use std::collections::BTreeSet;
use std::fmt;

/// A key and the value that a write gives it; `None` for a delete. Values are unique in a run.
type Assignment = (u32, Option<u64>);

const fn assignment(operation: Operation) -> Option<Assignment> {
    match operation {
        Operation::Put { key, value } | Operation::Cas { key, value, .. } => Some((key, Some(value))),
        Operation::Delete { key } => Some((key, None)),
        Operation::Get { .. } => None,
    }
}

/// The first sign that replicas hold different data. It is displayed as a sentence without its full stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Divergence {
    /// The record that showed it, and its time.
    pub(crate) seen: (RecordId, Time),
    node: NodeId,
    index: Index,
    /// The node that applied this index first; `None` if `node` has restored a snapshot that nobody took.
    first: Option<NodeId>,
}

impl fmt::Display for Divergence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { node, index, .. } = *self;
        match self.first {
            None => write!(f, "{node} restored other data at index {index} than any replica had there"),
            Some(first) if first == node => {
                write!(f, "{node} applied another command at index {index} than before its restart")
            }
            Some(first) => write!(f, "{first} and {node} applied different commands at index {index}"),
        }
    }
}

/// Follows the writes of all state machines.
#[derive(Clone, Debug, Default)]
pub(super) struct Stores {
    pub(super) divergence: Option<Divergence>,
    /// The node that first applied each index, and the hash of the command if that wrote.
    applied: IdMap<Index, (NodeId, Option<u64>)>,
    /// The index and the hash of each snapshot that was taken.
    snapshots: BTreeSet<(Index, u64)>,
    /// Whether a corrupted or forged message was believed.
    is_misled: bool,
    /// The writes that clients asked for.
    asked: BTreeSet<Assignment>,
    /// Those of them that a state machine has stored, unless a write that nobody asked for has replaced them.
    stored: BTreeSet<Assignment>,
    /// The last of them for each key.
    latest: IdMap<u32, Assignment>,
}

impl Stores {
    pub(super) fn take(&mut self, record: &Record) {
        match (record.body, record.node.as_node()) {
            (Body::Invoked { request, .. }, _) => self.asked.extend(assignment(request)),
            (Body::Believed { .. }, _) => self.is_misled = true,
            (Body::SnapshotTaken { index, store, .. }, _) => _ = self.snapshots.insert((index, store)),
            (Body::Restored { index, store, .. }, Some(node))
                if self.is_misled && !self.snapshots.contains(&(index, store)) =>
            {
                let seen = (record.id, record.time);
                self.divergence.get_or_insert(Divergence { seen, node, index, first: None });
            }
            _ => {}
        }
    }

    /// A node has applied the entry with this `data`, and stored `write`. `seen` is the record of that.
    pub(super) fn applied(
        &mut self,
        seen: (RecordId, Time),
        node: NodeId,
        (index, data): (Index, &[u8]),
        write: Option<Operation>,
    ) {
        // Entries that write nothing may differ: no client can tell them apart.
        let command = write.map(|_| content(data));
        let earlier = self.applied.get(&index).copied();
        match earlier {
            None => _ = self.applied.insert(index, (node, command)),
            Some((_, known)) if known == command => return,
            Some((first, _)) => {
                self.divergence.get_or_insert(Divergence { seen, node, index, first: Some(first) });
            }
        }

        let Some(write @ (key, _)) = write.and_then(assignment) else { return };
        if self.asked.contains(&write) {
            self.stored.insert(write);
            self.latest.insert(key, write);
        } else if earlier.is_none()
            && let Some(replaced) = self.latest.remove(&key)
        {
            // A replica that has diverged may be the only one to lose it, so only the first counts.
            self.stored.remove(&replaced);
        }
    }

    /// Whether this write of a client was never stored as it was asked for, or was replaced by one that
    /// nobody asked for. That is not known of software with a state machine of its own.
    pub(super) fn lack(&self, request: Operation) -> bool {
        !self.applied.is_empty() && assignment(request).is_some_and(|write| !self.stored.contains(&write))
    }
}
