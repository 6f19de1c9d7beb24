//! The shape of a guest's log. Squall checks the guest's effects against it, and refuses impossible ones.

use squall::ids::{Index, Term};
use squall::replica::{Entries, Recovered};
use std::collections::VecDeque;
use std::ops::RangeBounds;

/// The terms and sizes of the entries, after those that were cut off; and how far the state machine is.
#[derive(Clone, Debug, Default)]
pub(super) struct Shape {
    base: u64,
    entries: VecDeque<(u64, u64)>,
    /// The sum of their sizes.
    bytes: u64,
    applied: u64,
}

impl Shape {
    pub(super) fn new(recovered: &Recovered) -> Self {
        let applied = recovered.snapshot.as_ref().map_or(0, |snapshot| snapshot.index.0);
        let mut shape = Self { base: recovered.base.index.0, applied, ..Self::default() };
        shape.extend(&recovered.entries);
        shape
    }

    /// The size of the log's entries, in bytes.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    fn extend(&mut self, entries: &[u8]) {
        self.entries.extend(Entries::new(entries).map(|entry| (entry.term.0, entry.wire_len() as u64)));
        self.bytes += entries.len() as u64;
    }

    fn remove(&mut self, places: impl RangeBounds<usize>) {
        self.bytes -= self.entries.drain(places).map(|(_, size)| size).sum::<u64>();
    }

    fn last(&self) -> u64 {
        self.base + self.entries.len() as u64
    }

    /// # Errors
    /// This and the following methods say why the effect is impossible.
    pub(super) fn append(&mut self, first: Index, entries: &[u8]) -> Result<(), String> {
        if Entries::new(entries).all_valid().is_none_or(|count| count == 0) {
            return Err("it appends what is no entry".into());
        }
        if first.0 != self.last() + 1 {
            return Err(format!("it appends an entry at {first}, and its log ends at {}", self.last()));
        }
        self.extend(entries);
        Ok(())
    }

    pub(super) fn truncate(&mut self, from: Index) -> Result<(), String> {
        if from.0 <= self.base || from.0 > self.last() {
            return Err(format!("it takes entry {from} off its log, which has {}", self.description()));
        }
        self.remove((from.0 - self.base - 1) as usize..);
        Ok(())
    }

    pub(super) fn snapshot(&mut self, index: Index, term: Term) {
        let place = index.0.checked_sub(self.base + 1).and_then(|place| self.entries.get(place as usize));
        if place.is_none_or(|(own, _)| *own != term.0) && index.0 != self.base {
            self.remove(..);
            self.base = index.0;
        }
    }

    pub(super) fn compact(&mut self, to: Index) -> Result<(), String> {
        if to.0 <= self.base || to.0 > self.last() {
            return Err(format!("it cuts its log after entry {to}, and it has {}", self.description()));
        }
        self.remove(..(to.0 - self.base) as usize);
        self.base = to.0;
        Ok(())
    }

    pub(super) fn apply(&mut self, first: Index, entries: &[u8]) -> Result<(), String> {
        let count = Entries::new(entries).all_valid().filter(|count| *count > 0);
        let count = count.ok_or("it applies what is no entry")? as u64;
        if first.0 != self.applied + 1 {
            return Err(format!("it applies entry {first} after entry {}", self.applied));
        }
        self.applied += count;
        Ok(())
    }

    pub(super) fn take_snapshot(&self, at: Index) -> Result<(), String> {
        let is_last = at.0 == self.applied;
        let wrong = || format!("it asks for a snapshot at entry {at}, and applied {} last", self.applied);
        if is_last { Ok(()) } else { Err(wrong()) }
    }

    pub(super) fn restore(&mut self, index: Index) {
        self.applied = index.0;
    }

    fn description(&self) -> String {
        match self.entries.len() {
            0 => "no entry".into(),
            _ => format!("entries {} to {}", self.base + 1, self.last()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall::replica::{Entry, EntryKind};

    fn entries(terms: &[u64]) -> Vec<u8> {
        let mut bytes = Vec::new();
        for term in terms {
            Entry { term: Term(*term), kind: EntryKind::NoOp, data: &[] }.encode(&mut bytes);
        }
        bytes
    }

    #[test]
    fn a_log_has_no_gaps() {
        let mut shape = Shape::default();
        assert_eq!(shape.append(Index(1), &entries(&[1, 1, 2])), Ok(()));
        assert!(shape.append(Index(5), &entries(&[2])).expect_err("a gap").contains("its log ends at 3"));
        assert!(shape.append(Index(4), b"no entry").is_err());
        assert!(shape.truncate(Index(4)).expect_err("none").contains("entries 1 to 3"));
        assert_eq!(shape.truncate(Index(3)), Ok(()));
        assert_eq!(shape.apply(Index(1), &entries(&[1])), Ok(()));
        assert!(shape.apply(Index(1), &entries(&[1])).is_err(), "twice");
        assert!(shape.take_snapshot(Index(2)).is_err());
        assert_eq!(shape.take_snapshot(Index(1)), Ok(()));
        shape.snapshot(Index(1), Term(1));
        assert_eq!(shape.compact(Index(1)), Ok(()));
        assert_eq!(shape.append(Index(3), &entries(&[3])), Ok(()));
        shape.snapshot(Index(9), Term(3));
        assert_eq!(shape.append(Index(10), &entries(&[3])), Ok(()), "it begins after the snapshot");
    }
}
