//! Keeping entries that arrive before those they follow (thesis 10.2.2).
//!
//! Where links reorder messages, an AppendEntries that overtakes another is refused: the follower lacks the
//! entry before it. A follower that keeps what it refuses can append it as soon as the gap is filled.
//!
//! It still sends the refusal. That names the append that came and the end of the follower's log, which is
//! all that a selective acknowledgement would say. The leader does not go back while the missing entries may
//! still arrive (`flow_control.rs`).

use super::message::AppendEntries;
use super::node::Raft;
use crate::collections::SortedMap;
use crate::ids::{Index, Term};
use crate::replica::{Effects, Flow};

/// AppendEntries that wait for the entries before them.
///
/// Invariants:
/// - All are of the term `term`, and so from one leader. Unless one was corrupted or forged, its log has all
///   of them.
/// - `bytes` is the sum of their lengths, and at most `most`.
#[derive(Clone, Debug, Default)]
pub(super) struct Early {
    most: usize,
    term: Term,
    /// By the index of the entry before them.
    appends: SortedMap<Index, Append>,
    bytes: usize,
}

/// An AppendEntries without its term and index.
#[derive(Clone, Debug)]
struct Append {
    prev_term: Term,
    commit: Index,
    count: u32,
    entries: Vec<u8>,
}

impl Early {
    /// An empty store with the limit that the options set.
    pub(super) fn new(flow: &Flow) -> Self {
        Self { most: flow.max_early_bytes.map_or(0, |most| most.get() as usize), ..Self::default() }
    }

    #[inline]
    fn is_empty(&self) -> bool {
        self.appends.is_empty()
    }

    /// Keeps an append. If there is no room for all, those with lower indexes stay. Of two that begin at the
    /// same index the longer one stays.
    fn keep(&mut self, request: &AppendEntries<'_>) {
        if self.term != request.term {
            self.clear();
            self.term = request.term;
        }
        let length = request.entries.len();
        let known = self.appends.get(&request.prev_index).map_or(0, |append| append.entries.len());
        if length <= known || length > self.most {
            return;
        }
        self.remove(request.prev_index);
        while self.bytes + length > self.most {
            match self.appends.last_key_value() {
                Some(&(last, _)) if last > request.prev_index => _ = self.remove(last),
                _ => return,
            }
        }
        let AppendEntries { prev_index, prev_term, commit, count, entries, .. } = *request;
        self.bytes += length;
        self.appends.insert(prev_index, Append { prev_term, commit, count, entries: entries.to_vec() });
    }

    /// Takes the next append that follows an entry at or before `last`, if it is of this term.
    fn next(&mut self, term: Term, last: Index) -> Option<(Index, Append)> {
        if self.term != term {
            self.clear();
        }
        let &(prev, _) = self.appends.first_key_value()?;
        let append = if prev <= last { self.remove(prev) } else { None };
        append.map(|append| (prev, append))
    }

    fn remove(&mut self, prev: Index) -> Option<Append> {
        let append = self.appends.remove(&prev)?;
        self.bytes -= append.entries.len();
        Some(append)
    }

    fn clear(&mut self) {
        self.appends.clear();
        self.bytes = 0;
    }
}

impl Raft {
    /// Keeps an append that was refused because entries before it are missing.
    #[inline]
    pub(super) fn keep_early(&mut self, request: &AppendEntries<'_>) {
        if self.options.flow.max_early_bytes.is_some() && request.prev_index > self.log.last() {
            self.early.keep(request);
        }
    }

    /// Appends what was kept and fits by now. Takes and returns how far the log agrees with the leader's, and
    /// how far the leader has committed. An append that contradicts the part that agrees is dropped: a leader
    /// never changes its entries, and this step is about to acknowledge and commit them.
    #[inline]
    pub(super) fn take_early(&mut self, known: (Index, Index), out: &mut Effects) -> (Index, Index) {
        if self.early.is_empty() { known } else { self.take_fitting(known, out) }
    }

    #[inline(never)]
    fn take_fitting(
        &mut self,
        (mut matched, mut committed): (Index, Index),
        out: &mut Effects,
    ) -> (Index, Index) {
        while let Some((prev_index, append)) = self.early.next(self.term, self.log.last()) {
            let Append { prev_term, commit, count, ref entries } = append;
            let request = AppendEntries { term: self.term, prev_index, prev_term, commit, count, entries };
            // If that entry agrees with the leader's, so do all before it.
            if self.agrees_at(prev_index, prev_term)
                && let Some(reached) = self.take_entries(&request, matched.max(self.commit), out)
            {
                matched = matched.max(reached);
                committed = committed.max(commit);
            }
        }
        (matched, committed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::NodeId;
    use crate::raft::message::Message;
    use crate::raft::node::tests::{receive, server_with};
    use crate::replica::{Entry, EntryKind};
    use std::num::NonZeroU32;

    /// The terms in a follower's log and its commit index, after it has kept an append with the entries
    /// `early` after entry 1, and then received and committed three entries of term 2.
    fn after_early(early: &[u64]) -> (Vec<u64>, Index) {
        let (mut raft, now, mut out) = server_with((1..=3).map(NodeId).collect());
        raft.options.flow.max_early_bytes = NonZeroU32::new(100);
        raft.early = Early::new(&raft.options.flow);
        for (prev, terms) in [((Index(1), Term(2)), early), ((Index(0), Term(0)), &[2, 2, 2])] {
            let mut entries = Vec::new();
            for term in terms {
                Entry { term: Term(*term), kind: EntryKind::NoOp, data: &[] }.encode(&mut entries);
            }
            let ((prev_index, prev_term), count, entries) = (prev, terms.len() as u32, &entries);
            let append =
                AppendEntries { term: Term(3), prev_index, prev_term, commit: Index(3), count, entries };
            receive(&mut raft, now, 2, Message::AppendEntries(append), &mut out);
        }
        let terms = (1..).map_while(|index| raft.log.term_at(Index(index)));
        (terms.map(|term| term.0).collect(), raft.commit)
    }

    #[test]
    fn an_early_append_extends_what_the_leader_has_just_sent_and_never_replaces_it() {
        assert_eq!(after_early(&[2, 2, 3]), (vec![2, 2, 2, 3], Index(3)));
        assert_eq!(after_early(&[3]), (vec![2, 2, 2], Index(3)), "shorter");
        assert_eq!(after_early(&[2, 3, 3]), (vec![2, 2, 2], Index(3)), "longer");
    }
}
