//! Mistakes with disks, snapshots and state machines (section 7 of the Raft paper).

use super::node::{Entry, HardState, Node, PrefixWrite, Suffix};
use super::{Audit, Harm, Mistake};
use squall_core::collections::IdMap;
use squall_core::ids::{Address, Index, OperationId, RecordId, Term, WriteId};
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

    /// Judges a record of a node's disk or state machine, and notes its effect.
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
            Body::Compacted { write, index, .. } => {
                node.compaction = Some(PrefixWrite { index, write, record: record.id });
            }
            Body::SnapshotWritten { write, index, term, hash, .. } => {
                self.wrote_snapshot(slot, index, Entry { term, hash, record: record.id, write });
            }
            Body::SnapshotTaken { index, store, .. } => self.compare_state(index, store, record),
            Body::Restored { .. } => self.restored(slot, record),
            Body::Applied { index, .. } => node.applied = Some((index, record.id)),
            Body::Executed { index, operation: Some(operation), .. } => {
                self.executed(slot, index, operation, record)
            }
            _ => {}
        }
    }

    /// A node writes a snapshot that ends with `entry`, at `index`.
    fn wrote_snapshot(&mut self, slot: usize, index: Index, entry: Entry) {
        let Entry { term, hash, record, write } = entry;
        let node = &mut self.nodes[slot];
        node.snapshots.push(PrefixWrite { index, write, record });

        // A snapshot that agrees with the log leaves it as it is.
        let own = node.log.get(&index).copied();
        if own.is_some_and(|own| own.term == term) {
            return;
        }

        // Any other replaces the whole log. Only later records can show whether the node keeps its end.
        node.suffix = match own {
            Some(conflicting) if node.last_index() > index => {
                Some(Suffix { installed: record, index, conflicting, last: node.last() })
            }
            _ => None,
        };
        self.entries.adopt(node, index, hash, record, write);
        node.log.insert(index, entry);
    }

    /// A node loads a snapshot into its state machine.
    fn restored(&mut self, slot: usize, record: &Record) {
        let Body::Restored { index, store, at_start, .. } = record.body else { return };
        let node = &mut self.nodes[slot];

        // While a node runs, a snapshot has to move its state machine forward.
        if !at_start
            && let Some((applied, by)) = node.applied
            && applied >= index
        {
            let what = format!(
                "{} installs a snapshot up to entry {index}, although it has applied entry {applied}",
                node.id
            );
            self.mistakes.push(Mistake::new(record.id, Harm::Entries(index, applied), what).shown_by([by]));
        }

        node.applied = Some((index, record.id));
        node.commit = index;
        self.compare_state(index, store, record);
    }

    /// A node executes an operation. All executions of it have to come from the same entry.
    fn executed(&mut self, slot: usize, index: Index, operation: OperationId, record: &Record) {
        let (first, by) = *self.states.executions.entry(operation).or_insert((index, record.id));
        if first == index {
            return;
        }

        let id = self.nodes[slot].id;
        let what = format!("{id} executes operation {operation} again, after entry {first} did");
        let harms = if record.id == self.target { Harm::Violation } else { Harm::Anything };
        self.mistakes.push(Mistake::new(record.id, harms, what).shown_by([by]));
    }

    /// A node starts from its disk.
    fn booted(&mut self, slot: usize, record: &Record) {
        let Body::Booted { term, vote, last, hash, .. } = record.body else { return };
        let node = &mut self.nodes[slot];
        self.mistakes.extend(lost_flush(node, term, last, record.id));

        // All that the node has found is durable, so it waits for no write.
        self.entries.adopt(node, last, hash, record.id, WriteId::ZERO);
        for entry in node.log.values_mut() {
            entry.write = WriteId::ZERO;
        }
        for snapshot in &mut node.snapshots {
            snapshot.write = WriteId::ZERO;
        }
        node.hard_states = vec![HardState { term, vote, record: record.id, write: WriteId::ZERO }];
        node.flushed = WriteId::ZERO;
        node.term = term;
        node.members.boot(last, record.id);

        // A candidate's own vote binds it only once that is durable.
        let id = node.id;
        node.votes.retain(|voted_in, (candidate, _)| {
            let is_on_disk = *voted_in == term && vote == Some(id);
            *candidate != id || is_on_disk
        });

        // The rest begins anew.
        node.booted = Some(record.id);
        node.role = Role::Follower;
        node.role_record = None;
        node.commit = Index::ZERO;
        node.applied = None;
        node.suffix = None;
        node.compaction = None;
    }

    /// A node's writes up to `write` have become durable.
    fn flushed(&mut self, slot: usize, write: WriteId) {
        let node = &mut self.nodes[slot];
        let before = std::mem::replace(&mut node.flushed, write);

        let Some(compaction) = node.compaction else { return };
        let is_in_this_flush = before < compaction.write && compaction.write <= write;
        if !is_in_this_flush {
            return;
        }

        // The compacted entries have left the disk, so a durable snapshot has to cover them.
        let covering = || node.snapshots.iter().filter(|snapshot| snapshot.index >= compaction.index);
        if covering().any(|snapshot| snapshot.write <= write) {
            return;
        }

        let what = format!(
            "{} compacts its log up to entry {} before a snapshot of it is on its disk",
            node.id, compaction.index
        );
        let snapshot = covering().next().map(|snapshot| snapshot.record);
        self.mistakes.push(Mistake::new(compaction.record, Harm::Anything, what).shown_by(snapshot));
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
            let evidence = self.trigger_records(record).chain([by]);
            self.mistakes.push(Mistake::new(record.id, Harm::Entries(index, index), what).shown_by(evidence));
        }
    }
}

/// The mistake if a node that boots in `term`, with a log up to `last`, had flushed more than that.
fn lost_flush(node: &Node, term: Term, last: Index, boot: RecordId) -> Option<Mistake> {
    let id = node.id;
    if let Some(state) = node.durable_hard_state()
        && state.term > term
    {
        let what = format!("{id} boots in term {term}, but had flushed term {}", state.term);
        return Some(Mistake::new(boot, Harm::Anything, what).shown_by([state.record]));
    }

    let (durable, _) = node.durable();
    if last >= durable {
        return None;
    }
    let entry = node.log.get(&durable)?;
    let what = format!("{id} boots with a log up to entry {last}, but had flushed entry {durable}");
    Some(Mistake::new(boot, Harm::Anything, what).shown_by([entry.record]))
}
