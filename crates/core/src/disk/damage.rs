//! Damage to a disk's image, and an operator's repair of it.

use super::{
    APPEND, BASE, COMMIT, Disk, PREFIX, SNAPSHOT, SNAPSHOT_WITH_MEMBERS, TAG, TRUNCATE, put_base, put_record,
    recovery,
};
use crate::replica::DiskPart;
use crate::rng::below;
use std::ops::Range;

/// Length of a record of entries before its first entry.
const APPEND_HEAD: usize = PREFIX + 1 + 8;

impl Disk {
    /// Number of bits flipped by [`rot`](Self::rot).
    pub fn rotted(&self) -> u64 {
        self.faults.rotted
    }

    /// Flips a durable bit, which `word` chooses. Returns its byte and bit; `None` on a blank disk.
    pub fn rot(&mut self, word: u64) -> Option<(u64, u8)> {
        self.rot_in(None, word)
    }

    /// Like [`rot`](Self::rot), within a part if one is given. `None` if the disk lacks it.
    pub(crate) fn rot_in(&mut self, part: Option<DiskPart>, word: u64) -> Option<(u64, u8)> {
        self.faults.rotted += 1;
        self.seal_before_change();
        let bytes = part.map_or(Some(0..self.durable), |part| self.find(part))?;
        let place = bytes.start as u64 * 8 + below(word, (bytes.len() as u64 * 8).max(1));
        let (at, bit) = (place / 8, (place % 8) as u8);
        *self.image[..self.durable].get_mut(at as usize)? ^= 1 << bit;
        if !self.flipped.remove(&place) {
            self.flipped.insert(place);
        }
        Some((at, bit))
    }

    /// The bytes of the last durable record of a part.
    pub(crate) fn find(&self, part: DiskPart) -> Option<Range<usize>> {
        let may_have_it = match part {
            DiskPart::Snapshot => self.may_have_snapshot,
            DiskPart::LogTail => self.may_have_entries,
        };
        if !may_have_it {
            return None;
        }

        let found = self.records().filter(|(kind, bytes)| match part {
            DiskPart::Snapshot => matches!(*kind, SNAPSHOT | SNAPSHOT_WITH_MEMBERS),
            DiskPart::LogTail => *kind == APPEND && bytes.len() > APPEND_HEAD,
        });
        found.map(|(_, bytes)| bytes).take_while(|bytes| bytes.end <= self.durable).last()
    }

    /// Leaves the beginning of a write for which there was no room, if this disk does so. Its node has
    /// crashed.
    pub(crate) fn fail_write(&mut self) {
        if self.tears_when_full {
            self.seal_before_change();
            self.remove_torn_write();
            put_record(APPEND, |image| image.extend_from_slice(&[0; 64]), &mut self.image);
            self.image.truncate(self.image.len() - 32);
        }
    }

    /// Removes a torn write, the entries from the first damaged record on, and at least the last `entries`.
    /// Keeps term, vote and snapshot. Does nothing if there is damage outside the log. Its node is down.
    pub(crate) fn truncate_log(&mut self, entries: u64) {
        let mut first_damaged = u64::MAX;
        for (kind, bytes) in self.records().filter(|(_, bytes)| self.flipped_in(bytes).next().is_some()) {
            if kind != APPEND {
                return;
            }
            first_damaged = first_damaged.min(u64::from_le_bytes(self.as_written(bytes.start + PREFIX + 1)));
        }
        self.remove_torn_write();
        // The records after the damage have to be read for term and vote. The damaged entries are removed
        // below.
        for place in std::mem::take(&mut self.flipped) {
            self.image[(place / 8) as usize] ^= 1 << (place % 8);
        }
        let Ok((log, _)) = recovery::replay(&self.image, self.durable, self.intact) else { return };
        let Some(end) = log.end().filter(|_| log.genesis.is_some()) else { return };
        let covered = log.snapshot.map_or(log.base, |(last, ..)| last);
        let from = first_damaged.min(end.saturating_sub(entries));
        let commit = log.commit.0.min(from.saturating_sub(1).max(covered.index.0));
        if from <= covered.index.0 {
            self.record(BASE, |image| put_base(covered, image));
        } else if from < end {
            self.record(TRUNCATE, |image| image.extend_from_slice(&from.to_le_bytes()));
        }
        self.record(COMMIT, |image| image.extend_from_slice(&commit.to_le_bytes()));
        self.durable = self.image.len();
        self.rewrite_image();
    }

    fn remove_torn_write(&mut self) {
        let end = self.records().last().map_or(0, |(_, bytes)| bytes.end);
        self.image.truncate(end);
    }

    /// The kind and the bytes of each whole record, damaged or not.
    fn records(&self) -> impl Iterator<Item = (u8, Range<usize>)> {
        let record_at = |start: usize| {
            self.image.get(start + PREFIX)?;
            let end = start + PREFIX + u32::from_le_bytes(self.as_written(start + TAG)) as usize;
            let [kind] = self.as_written(start + PREFIX);
            (end <= self.image.len()).then_some((kind, start..end))
        };
        std::iter::successors(record_at(0), move |(_, bytes)| record_at(bytes.end))
    }

    /// The bytes from `start` on, as they were before any bit flipped.
    fn as_written<const N: usize>(&self, start: usize) -> [u8; N] {
        let mut bytes = std::array::from_fn(|at| self.image[start + at]);
        for place in self.flipped_in(&(start..start + N)) {
            bytes[(place / 8) as usize - start] ^= 1 << (place % 8);
        }
        bytes
    }

    fn flipped_in(&self, bytes: &Range<usize>) -> impl Iterator<Item = &u64> {
        self.flipped.range(bytes.start as u64 * 8..bytes.end as u64 * 8)
    }
}
