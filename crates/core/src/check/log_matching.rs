//! Log matching: two logs with an entry of the same index and term are the same up to there.

use super::by_index::ByIndex;
use super::finding::{Findings, Property};
use crate::collections::SortedMap;
use crate::ids::{Index, NodeId, Term};
use crate::trace::Record;

/// The chained hash up to every entry that ever was in a log. Entries that were lost unflushed in a crash
/// stay here: correct Raft never creates another one of the same index and term.
#[derive(Clone, Debug, Default)]
pub(super) struct LogMatching {
    /// The first entry of each index: nearly always the only one.
    first: ByIndex<(Term, u64)>,
    /// Entries of other terms at the same indexes.
    others: SortedMap<(Index, Term), u64>,
}

impl LogMatching {
    /// Whether a log that ends with this entry can have this hash. True if the entry was dropped here.
    #[inline]
    pub(super) fn agrees(&self, index: Index, term: Term, hash: u64) -> bool {
        match self.first.get(index) {
            Some((known, first)) if *known == term => *first == hash,
            _ => self.others.get(&(index, term)) == Some(&hash) || self.first.is_pruned(index),
        }
    }

    /// Drops the entries below this index, which no log holds any longer.
    pub(super) fn prune(&mut self, below: Index) {
        self.first.prune(below);
        self.others.drain_below(&(below, Term::ZERO));
    }

    /// A node's log ends with this entry.
    #[inline(always)]
    pub(super) fn holds(
        &mut self,
        node: NodeId,
        (index, term, hash): (Index, Term, u64),
        record: &Record,
        findings: &mut Findings,
    ) {
        if self.first.is_pruned(index) {
            return;
        }
        findings.examined(Property::LogMatching);
        let known = match self.first.get(index) {
            None => {
                self.first.insert(index, (term, hash));
                return;
            }
            Some((known, hash)) if *known == term => *hash,
            Some(_) => *self.others.get_or_insert((index, term), hash),
        };
        if known != hash {
            findings.accuse(Property::LogMatching, &record.apart(), move || {
                format!(
                    "{node} has an entry {index} of term {term} with log hash {hash:016x}; another log with an \
                     entry of that index and term has {known:016x}"
                )
            });
        }
    }
}
