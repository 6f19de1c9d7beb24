//! Writes of a replica to the disk, and their records.

use super::process::Process;
use super::state::hash_in;
use crate::disk::Disk;
use crate::ids::{Index, Term, WriteId};
use crate::net::Wire;
use crate::replica::{Base, Effects, Entries, EntryKind, Members, Membership, Write};
use crate::trace::{Body, Observer};

impl Process {
    #[inline(always)]
    pub(super) fn persist<O: Observer>(
        &mut self,
        id: WriteId,
        write: Write,
        effects: &Effects,
        disk: &mut Disk,
        wire: &mut Wire<'_, O>,
    ) {
        let node = self.id.into();
        self.written = id;
        match write {
            Write::HardState(state) => {
                disk.write_hard_state(id, state);
                let body = Body::HardStateWritten { write: id, term: state.term, vote: state.vote };
                wire.trace.effect(node, body);
            }
            Write::Append { first, entries } => {
                assert!(first == self.log.last().next(), "a replica appends at the end of its log");
                let entries = effects.get(entries);
                disk.write_entries(id, first.0, entries);
                for entry in Entries::new(entries) {
                    let hash = self.log.append(entry.term, entry.data);
                    let index = self.log.last();
                    wire.trace
                        .effect_in_place(node, Body::Appended { write: id, index, term: entry.term, hash });
                    if entry.kind == EntryKind::Membership {
                        self.record_written(Members::decode(entry.data), index, false, wire);
                    }
                }
            }
            Write::Snapshot { index, term, membership, data } => {
                let content = (effects.get(membership), effects.get(data));
                self.persist_snapshot(id, (index, term), content, disk, wire);
            }
            Write::Files(files) => self.persist_files(id, effects.get(files), disk, wire),
            Write::CompactTo(to) => self.persist_compaction(id, to, disk, wire),
            Write::TruncateFrom(from) => {
                disk.write_truncation(id, from.0);
                self.log.truncate_from(from);
                wire.trace.effect(node, Body::Truncated { write: id, from });
            }
        }
    }

    /// Not part of `persist`, which has to stay short enough to be inlined.
    #[cold]
    fn persist_snapshot<O: Observer>(
        &mut self,
        id: WriteId,
        (index, term): (Index, Term),
        (membership, data): (&[u8], &[u8]),
        disk: &mut Disk,
        wire: &mut Wire<'_, O>,
    ) {
        let last = Base { index, term, hash: hash_in(data) };
        disk.write_snapshot(id, last, membership, data);
        if self.log.get(index).is_none_or(|(own, _)| own != term) {
            self.log.reset(last);
        }
        self.record_written(Membership::decode(membership).flatten().map(|it| it.members), index, true, wire);
        let bytes = data.len() as u32;
        let body = Body::SnapshotWritten { write: id, index, term, hash: last.hash, bytes };
        wire.trace.effect(self.id.into(), body);
    }

    #[cold]
    fn persist_files<O: Observer>(&self, id: WriteId, files: &[u8], disk: &mut Disk, wire: &mut Wire<'_, O>) {
        disk.write_files(id, files);
        wire.trace.effect(self.id.into(), Body::FilesSynced { write: id, bytes: files.len() as u32 });
    }

    #[cold]
    fn persist_compaction<O: Observer>(
        &mut self,
        id: WriteId,
        to: Index,
        disk: &mut Disk,
        wire: &mut Wire<'_, O>,
    ) {
        let base = self.log.compact(to).expect("a replica compacts its log up to one of its entries");
        disk.write_compaction(id, to.0, base.hash);
        let Base { index, term, hash } = base;
        wire.trace.effect(self.id.into(), Body::Compacted { write: id, index, term, hash });
    }
}
