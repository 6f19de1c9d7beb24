//! Mistakes with disks, snapshots and state machines (section 7 of the Raft paper).

use super::node::{Entry, HardState, Suffix};
use super::{Arrival, Audit, Harm, Mistake};
use squall_core::collections::IdMap;
use squall_core::ids::{Address, Index, OperationId, RecordId, WriteId};
use squall_core::replica::Role;
use squall_core::trace::{ActionKind, Body, Record};

/// What state machines have held and done.
#[derive(Debug, Default)]
pub(super) struct States {
    /// The first hash of a state machine at each index, with its node and record.
    hashes: IdMap<Index, (u64, Address, RecordId)>,
    /// The first execution of each operation.
    executions: IdMap<OperationId, (Index, RecordId)>,
}

impl Audit {
    /// A disk that lies explains a lost promise, without a mistake of the software.
    pub(super) fn follow_faults(&mut self, record: &Record) {
        if let Body::FaultStarted { action: ActionKind::LoseFlush, nodes, .. } = record.body {
            let what = format!("from here on, flushes at {nodes} are reported but not made");
            self.mistakes.push(Mistake::new(record.id, Harm::Anything, what));
        }
    }

    pub(super) fn follow_storage(&mut self, slot: usize, record: &Record) {
        let node = &mut self.nodes[slot];
        match record.body {
            Body::Booted { .. } => self.booted(slot, record),
            Body::Crashed | Body::Stopped { .. } => node.role = Role::Follower,
            Body::HardStateWritten { write, term, vote } => {
                node.has_disk = true;
                node.hard_states.push(HardState { term, vote, record: record.id, write });
            }
            Body::Flushed { write } => self.flushed(slot, write),
            Body::Compacted { write, index, .. } => node.compaction = Some((index, write, record.id)),
            Body::SnapshotWritten { write, index, term, hash, .. } => {
                node.snapshots.push((index, write, record.id));
                let (own, last) = (node.log.get(&index).copied(), node.last());
                if own.is_none_or(|own| own.term != term) {
                    let conflicting = own.filter(|_| last.1 > index);
                    let suffix = |conflicting| Suffix { installed: record.id, index, conflicting, last };
                    node.suffix = conflicting.map(suffix);
                    self.entries.adopt(node, (index, hash), record.id, write);
                    node.log.insert(index, Entry { term, hash, record: record.id, write });
                }
            }
            Body::SnapshotTaken { index, store, .. } => self.compare_state(index, store, record),
            Body::Restored { index, store, at_start, .. } => {
                let applied = node.applied.replace((index, record.id));
                node.commit = index;
                if let Some((applied, by)) = applied.filter(|(applied, _)| !at_start && *applied >= index) {
                    let id = node.id;
                    let what = format!(
                        "{id} installs a snapshot up to entry {index}, although it has applied \
                         entry {applied}"
                    );
                    self.mistakes
                        .push(Mistake::new(record.id, Harm::Entries(index, applied), what).shown_by([by]));
                }
                self.compare_state(index, store, record);
            }
            Body::Applied { index, .. } => node.applied = Some((index, record.id)),
            Body::Executed { index, operation: Some(operation), .. } => {
                let (first, by) = *self.states.executions.entry(operation).or_insert((index, record.id));
                if first != index {
                    let id = node.id;
                    let what = format!("{id} executes operation {operation} again, after entry {first} did");
                    let harms = if record.id == self.target { Harm::Violation } else { Harm::Anything };
                    self.mistakes.push(Mistake::new(record.id, harms, what).shown_by([by]));
                }
            }
            _ => {}
        }
    }

    fn booted(&mut self, slot: usize, record: &Record) {
        let Body::Booted { term, vote, last, hash, .. } = record.body else { return };
        let node = &mut self.nodes[slot];
        let durable = node.durable().0;
        let state = node.durable_hard_state().filter(|it| it.term > term);
        let lost = match state {
            Some(state) => {
                Some((format!("in term {term}, but had flushed term {}", state.term), state.record))
            }
            None => node.log.get(&durable).filter(|_| last < durable).map(|entry| {
                (format!("with a log up to entry {last}, but had flushed entry {durable}"), entry.record)
            }),
        };
        if let Some((what, written)) = lost {
            let what = format!("{} boots {what}", node.id);
            self.mistakes.push(Mistake::new(record.id, Harm::Anything, what).shown_by([written]));
        }
        self.entries.adopt(node, (last, hash), record.id, WriteId::ZERO);
        node.log.values_mut().for_each(|entry| entry.write = WriteId::ZERO);
        node.snapshots.iter_mut().for_each(|snapshot| snapshot.1 = WriteId::ZERO);
        node.hard_states = vec![HardState { term, vote, record: record.id, write: WriteId::ZERO }];
        // A candidate's own vote binds it only once that is durable.
        let id = node.id;
        node.votes.retain(|of, (candidate, _)| *candidate != id || (*of, vote) == (term, Some(id)));
        node.members.boot(last, record.id);
        (node.term, node.role, node.role_record, node.booted) = (term, Role::Follower, None, Some(record.id));
        (node.flushed, node.commit) = (WriteId::ZERO, Index::ZERO);
        (node.applied, node.suffix, node.compaction) = (None, None, None);
    }

    fn flushed(&mut self, slot: usize, write: WriteId) {
        let node = &mut self.nodes[slot];
        let before = std::mem::replace(&mut node.flushed, write);
        let Some((index, _, record)) = node.compaction.filter(|it| before < it.1 && it.1 <= write) else {
            return;
        };
        let mut covering = node.snapshots.iter().filter(|(last, ..)| *last >= index);
        if !covering.clone().any(|(_, written, _)| *written <= write) {
            let id = node.id;
            let what =
                format!("{id} compacts its log up to entry {index} before a snapshot of it is on its disk");
            let snapshot = covering.next().map(|(.., record)| *record);
            self.mistakes.push(Mistake::new(record, Harm::Anything, what).shown_by(snapshot));
        }
    }

    /// Compares a state machine with the first one at this index.
    fn compare_state(&mut self, index: Index, hash: u64, record: &Record) {
        let (first, other, by) = *self.states.hashes.entry(index).or_insert((hash, record.node, record.id));
        if first != hash {
            let did = if matches!(record.body, Body::Restored { .. }) { "restores" } else { "takes" };
            let what = format!(
                "{} {did} a snapshot up to entry {index}, and its state machine differs from that of {other}",
                record.node
            );
            let trigger = self.trigger(record);
            let evidence = trigger.iter().flat_map(Arrival::records).chain([by]);
            self.mistakes.push(Mistake::new(record.id, Harm::Entries(index, index), what).shown_by(evidence));
        }
    }
}
