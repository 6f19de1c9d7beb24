//! The committed chain: every entry that any node has ever committed, kept apart from the nodes.

use super::finding::{Findings, Property};
use super::mistake::{Entry, Hash, Wrong};
use crate::collections::SortedMap;
use crate::ids::{Index, NodeId, Term};
use crate::trace::Record;
use crate::view::ByIndex;

/// The committed entry of each index, as the first node that committed it has it. All later commits,
/// applications and acknowledgements are compared with it. If they differ, the first node may be the one that
/// erred, so a finding names both.
#[derive(Clone, Debug, Default)]
pub(super) struct CommittedChain {
    entries: ByIndex<Committed>,
    /// The highest entry that was acknowledged to a client, and the record of that.
    pub(super) acknowledged: Option<(Index, Term, Record)>,
    /// The hash of the state machine after each entry at which a snapshot was taken.
    contents: SortedMap<Index, u64>,
    /// Whether nothing is pruned.
    pub(super) keeps_all: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Committed {
    pub(super) term: Term,
    /// The chained hash of the log up to and including it.
    pub(super) hash: u64,
    /// The first node that committed it.
    first: NodeId,
    /// Whether a client was told that it is done.
    acknowledged: bool,
}

impl CommittedChain {
    pub(super) fn get(&self, index: Index) -> Option<&Committed> {
        self.entries.get(index)
    }

    pub(super) fn last(&self) -> Index {
        self.entries.last()
    }

    /// A node commits this entry. Returns whether it is the first to do so.
    #[inline(always)]
    pub(super) fn committed(
        &mut self,
        node: NodeId,
        (index, term, hash): (Index, Term, u64),
        record: &Record,
        findings: &mut Findings,
    ) -> bool {
        if self.entries.is_pruned(index) {
            return false;
        }
        findings.examined(Property::CommittedChain);
        if let Some(known) = self.entries.get(index) {
            if (known.term, known.hash) != (term, hash) {
                accuse_different(node, "committed", (index, term, hash), *known, &record.apart(), findings);
            }
            return false;
        }
        if term == Term::ZERO {
            findings.accuse(record, Wrong::CommittedBeyondLog { node, index });
            return false;
        }
        self.entries.insert(index, Committed { term, hash, first: node, acknowledged: false });
        true
    }

    /// Compares an entry that a node takes to be committed with the chain. `did` says what the node did with
    /// it.
    #[inline(always)]
    pub(super) fn compare(
        &self,
        node: NodeId,
        did: &'static str,
        (index, term, hash): (Index, Term, u64),
        record: &Record,
        findings: &mut Findings,
    ) {
        findings.examined(Property::CommittedChain);
        match self.entries.get(index) {
            Some(known) if (known.term, known.hash) == (term, hash) => {}
            None if self.entries.is_pruned(index) => {}
            Some(known) => {
                accuse_different(node, did, (index, term, hash), *known, &record.apart(), findings)
            }
            None => findings.accuse(record, Wrong::NotCommitted { node, did, entry: Entry { index, term } }),
        }
    }

    /// A node writes an entry at an index that it has committed. It may only write the same entry again.
    #[cold]
    pub(super) fn rewritten(
        &self,
        node: NodeId,
        (index, term, hash): (Index, Term, u64),
        record: &Record,
        findings: &mut Findings,
    ) {
        if let Some(known) = self.entries.get(index).filter(|known| (known.term, known.hash) != (term, hash))
        {
            findings.accuse(
                record,
                Wrong::CommittedReplaced { node, entry: Entry { index, term: known.term }, term },
            );
        }
    }

    /// A node has a snapshot of all entries up to this one, with these contents, or cuts its log there. `did`
    /// says which, for the message.
    pub(super) fn covered(
        &mut self,
        node: NodeId,
        did: &'static str,
        (index, term, hash): (Index, Term, u64),
        contents: Option<u64>,
        record: &Record,
        findings: &mut Findings,
    ) {
        if self.entries.is_pruned(index) {
            return;
        }
        self.compare(node, did, (index, term, hash), record, findings);
        let Some(contents) = contents else { return };
        let known = *self.contents.get_or_insert(index, contents);
        if known != contents {
            findings.accuse(
                record,
                Wrong::StatesDiffer { node, did, index, hash: Hash(contents), known: Hash(known) },
            );
        }
    }

    /// Drops the entries below this index, which no node holds individually any longer.
    pub(super) fn prune(&mut self, below: Index) {
        if self.keeps_all {
            return;
        }
        self.entries.prune(below);
        self.contents.drain_below(&below);
    }

    /// A node acknowledges this entry to a client.
    pub(super) fn acknowledged(
        &mut self,
        node: NodeId,
        (index, term): (Index, Term),
        record: &Record,
        findings: &mut Findings,
    ) {
        if self.entries.is_pruned(index) {
            return;
        }
        findings.examined(Property::AcknowledgedWrites);
        match self.entries.get_mut(index) {
            Some(known) if known.term == term => {
                known.acknowledged = true;
                if self.acknowledged.is_none_or(|(highest, ..)| highest < index) {
                    self.acknowledged = Some((index, term, *record));
                }
            }
            Some(known) => findings.accuse(
                record,
                Wrong::AnsweredOtherEntry { node, entry: Entry { index, term }, term: known.term },
            ),
            None => {
                findings.accuse(record, Wrong::AnsweredUncommitted { node, entry: Entry { index, term } })
            }
        }
    }
}

/// Reports that a node's entry differs from the committed one.
#[cold]
fn accuse_different(
    node: NodeId,
    did: &'static str,
    (index, term, hash): (Index, Term, u64),
    known: Committed,
    record: &Record,
    findings: &mut Findings,
) {
    let (entry, hash) = (Entry { index, term }, Hash(hash));
    let Committed { first, term, .. } = known;
    findings.accuse(
        record,
        Wrong::OtherEntryCommitted { node, did, entry, hash, first, term, known: Hash(known.hash) },
    );
    if known.acknowledged {
        findings.accuse(record, Wrong::WriteReplaced { node, did, entry: Entry { index, term } });
    }
}
