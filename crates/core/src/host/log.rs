//! A host's copy of its replica's log: the term of each entry, and the chained hash up to it.

use crate::ids::{Index, Term};
use crate::replica::{Base, Entries};
use crate::trace::digest::chain;

/// The entries after the base, which is the last one removed by log compaction.
#[derive(Clone, Debug, Default)]
pub(super) struct Log {
    base: Base,
    entries: Vec<(Term, u64)>,
}

impl Log {
    /// The log with these encoded entries after a base.
    pub(super) fn new(base: Base, entries: &[u8]) -> Self {
        let mut log = Self { base, entries: Vec::new() };
        for entry in Entries::new(entries) {
            log.append(entry.term, entry.data);
        }
        log
    }

    /// Number of entries after the base.
    pub(super) fn length(&self) -> u64 {
        self.entries.len() as u64
    }

    /// The last index, which is that of the base if no entry follows.
    #[inline]
    pub(super) fn last(&self) -> Index {
        Index(self.base.index.0 + self.entries.len() as u64)
    }

    /// The term and index of the last entry.
    pub(super) fn last_entry(&self) -> (Term, Index) {
        (self.get(self.last()).unwrap_or_default().0, self.last())
    }

    /// The chained hash of the whole log.
    #[inline]
    pub(super) fn hash(&self) -> u64 {
        self.entries.last().map_or(self.base.hash, |(_, hash)| *hash)
    }

    /// The term of the entry at `index` and the chained hash up to it. The base counts as an entry.
    #[inline]
    pub(super) fn get(&self, index: Index) -> Option<(Term, u64)> {
        let base = &self.base;
        if index > base.index {
            self.entries.get((index.0 - base.index.0 - 1) as usize).copied()
        } else {
            (index == base.index && index > Index::ZERO).then_some((base.term, base.hash))
        }
    }

    /// Index, term and chained hash of each entry.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Index, Term, u64)> + '_ {
        (self.base.index.0 + 1..)
            .map(Index)
            .zip(&self.entries)
            .map(|(index, &(term, hash))| (index, term, hash))
    }

    /// Appends an entry and returns the chained hash up to it.
    #[inline]
    pub(super) fn append(&mut self, term: Term, data: &[u8]) -> u64 {
        let hash = chain(self.hash(), term, data);
        self.entries.push((term, hash));
        hash
    }

    /// Takes the entries that a replica with a hidden log applies. Returns the last index.
    #[cold]
    pub(super) fn follow_applied(&mut self, first: Index, entries: &[u8]) -> Index {
        self.truncate_from(first);
        for entry in Entries::new(entries) {
            self.append(entry.term, entry.data);
        }
        self.last()
    }

    /// Removes this entry and all that follow.
    pub(super) fn truncate_from(&mut self, from: Index) {
        let kept = from.previous().0.saturating_sub(self.base.index.0);
        self.entries.truncate(usize::try_from(kept).expect("an index fits"));
    }

    /// Removes the entries up to and including `to`, which becomes the base. Returns `None` if there is no
    /// such entry. At the base itself nothing is removed, even if that is index 0.
    pub(super) fn compact(&mut self, to: Index) -> Option<Base> {
        if to == self.base.index {
            return Some(self.base);
        }
        let (term, hash) = self.get(to)?;
        self.entries.drain(..(to.0 - self.base.index.0) as usize);
        self.base = Base { index: to, term, hash };
        Some(self.base)
    }

    /// Removes all entries and continues after this base.
    pub(super) fn reset(&mut self, base: Base) {
        self.base = base;
        self.entries.clear();
    }
}
