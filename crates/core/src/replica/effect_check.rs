//! The check of adapters: refuses effects that no disk or state machine could carry out.
//!
//! Replicas in Rust, modules and processes all pass this check. So an assertion of the host fails only for a
//! mistake in Squall's own code.

use super::{Effect, Effects, Entries, GivenUp, Recovered, Write};
use crate::ids::{Index, NodeId, Term};
use std::collections::VecDeque;
use std::ops::RangeBounds;

/// Follows the log and the state machine of one replica, from its boot on.
#[derive(Clone, Debug, Default)]
pub struct EffectCheck {
    /// The last entry that was compacted.
    base: u64,
    /// The term and the size of each later entry.
    entries: VecDeque<(Term, u64)>,
    /// The sum of these sizes.
    bytes: u64,
    applied: u64,
}

impl EffectCheck {
    /// Why a deadline is impossible that has already passed after a wake.
    pub const DUE_AGAIN: &str =
        "it asks to be woken at once: after a wake its deadline has to lie beyond `now`";

    /// The check of a replica that boots from this disk.
    pub fn new(recovered: &Recovered) -> Self {
        let applied = recovered.snapshot.as_ref().map_or(0, |snapshot| snapshot.index.0);
        let mut check = Self { base: recovered.base.index.0, applied, ..Self::default() };
        check.extend(&recovered.entries);
        check
    }

    /// Follows the next effect, whose bytes are in `out`.
    ///
    /// # Errors
    /// Why the effect is impossible.
    #[inline]
    pub fn follow(&mut self, effect: &Effect, out: &Effects) -> Result<(), String> {
        match *effect {
            Effect::Persist { write, .. } => self.write(write, out),
            Effect::Apply { first, entries } => self.apply(first, out.get(entries)),
            Effect::TakeSnapshot { at } if at.0 != self.applied => {
                Err(format!("it asks for a snapshot at entry {at}, but applied entry {} last", self.applied))
            }
            Effect::RestoreSnapshot { index, .. } => {
                self.applied = index.0;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Ends the run by unwinding. Whatever followed an impossible effect would accuse the library.
    #[cold]
    pub fn break_off(node: NodeId, why: &str) -> ! {
        GivenUp::ImpossibleEffect(node, why.to_owned()).unwind()
    }

    /// The size of the log's entries, in bytes.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// The last entry of the log.
    pub fn last(&self) -> Index {
        Index(self.base + self.entries.len() as u64)
    }

    /// The term of an entry, if the log has it.
    fn term_at(&self, index: Index) -> Option<Term> {
        let place = usize::try_from(index.0.checked_sub(self.base + 1)?).ok()?;
        self.entries.get(place).map(|(term, _)| *term)
    }

    /// The entries of the log, in words.
    pub fn extent(&self) -> String {
        match self.entries.len() {
            0 => "no entry".into(),
            1 => format!("only entry {}", self.last()),
            _ => format!("entries {} to {}", self.base + 1, self.last()),
        }
    }

    fn write(&mut self, write: Write, out: &Effects) -> Result<(), String> {
        let last = self.last();
        match write {
            Write::Append { first, entries } => {
                Entries::new(out.get(entries)).all_valid().ok_or("it appends bytes that are no entries")?;
                if first != last.next() {
                    return Err(format!(
                        "it appends entry {first}, but the next one of its log is {}",
                        last.next()
                    ));
                }
                self.extend(out.get(entries));
            }
            Write::TruncateFrom(from) => {
                if from.0 <= self.base || from > last.next() {
                    return Err(format!("it truncates from entry {from}, but its log has {}", self.extent()));
                }
                self.remove((from.0 - self.base - 1) as usize..);
            }
            Write::CompactTo(to) => {
                if to.0 < self.base || to > last {
                    return Err(format!("it compacts up to entry {to}, but its log has {}", self.extent()));
                }
                self.remove(..(to.0 - self.base) as usize);
                self.base = to.0;
            }
            // A snapshot replaces a log that does not fit it.
            Write::Snapshot { index, term, .. }
                if index.0 != self.base && self.term_at(index) != Some(term) =>
            {
                self.remove(..);
                self.base = index.0;
            }
            Write::Snapshot { .. } | Write::HardState(_) | Write::Files(_) => {}
        }
        Ok(())
    }

    fn apply(&mut self, first: Index, entries: &[u8]) -> Result<(), String> {
        let count = Entries::new(entries).all_valid().ok_or("it applies bytes that are no entries")?;
        if first.0 != self.applied + 1 {
            return Err(format!(
                "it applies entry {first}, but the next one to apply is {}",
                self.applied + 1
            ));
        }
        self.applied += count as u64;
        Ok(())
    }

    fn extend(&mut self, entries: &[u8]) {
        self.entries.extend(Entries::new(entries).map(|entry| (entry.term, entry.wire_len() as u64)));
        self.bytes += entries.len() as u64;
    }

    fn remove(&mut self, places: impl RangeBounds<usize>) {
        self.bytes -= self.entries.drain(places).map(|(_, size)| size).sum::<u64>();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replica::{Entry, EntryKind};

    #[test]
    fn a_log_has_no_gaps() {
        let (mut check, mut out) = (EffectCheck::default(), Effects::default());
        let entries =
            out.write(|buffer| Entry { term: Term(1), kind: EntryKind::NoOp, data: &[] }.encode(buffer));
        let junk = out.bytes(b"junk");
        let append = |first| Write::Append { first: Index(first), entries };
        let snapshot =
            |index| Write::Snapshot { index: Index(index), term: Term(1), membership: junk, data: junk };

        // Each write with the last entry after it; none if it is impossible.
        for (write, last) in [
            (append(0), None),
            (append(1), Some(1)),
            (append(3), None),
            (Write::Append { first: Index(2), entries: junk }, None),
            (append(2), Some(2)),
            (Write::TruncateFrom(Index(4)), None),
            (Write::TruncateFrom(Index(3)), Some(2)),
            (snapshot(1), Some(2)),
            (Write::CompactTo(Index(3)), None),
            (Write::CompactTo(Index(1)), Some(2)),
            (Write::TruncateFrom(Index(1)), None),
            (Write::TruncateFrom(Index(2)), Some(1)),
            (snapshot(9), Some(9)),
            (append(10), Some(10)),
        ] {
            assert_eq!(check.write(write, &out).ok().map(|()| check.last().0), last, "{write:?}");
        }

        let apply = Effect::Apply { first: Index(1), entries };
        let take = Effect::TakeSnapshot { at: Index(1) };
        let possible = [take, apply, apply, take].map(|effect| check.follow(&effect, &out).is_ok());
        assert_eq!(possible, [false, true, false, true]);
    }
}
