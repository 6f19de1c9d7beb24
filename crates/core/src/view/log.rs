//! A log as runs of entries of the same term, with the end of its snapshot.

use crate::ids::{Index, Term};

/// A log, and the snapshot that covers what the log lacks at its beginning.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Stored {
    /// The entries.
    pub log: TermRuns,
    /// The last entry that the snapshot covers; 0 if there is none.
    pub snapshot: Index,
}

impl Stored {
    /// Whether the log or the snapshot has this committed entry.
    #[inline(always)]
    pub fn holds(&self, index: Index, term: Term) -> bool {
        (self.log.term_at(index) == Some(term) || index <= self.snapshot) && !self.has_hole()
    }

    /// Whether entries are missing between the snapshot and the log. No server can start from that.
    #[inline]
    pub(crate) fn has_hole(&self) -> bool {
        self.log.base() > self.snapshot
    }

    /// A snapshot replaces the previous one, and the log if that lacks the snapshot's last entry.
    pub fn take_snapshot(&mut self, index: Index, term: Term) {
        self.snapshot = index;
        if self.log.term_at(index) != Some(term) {
            self.log = TermRuns::starting_after(index, term);
        }
    }
}

/// The term of each entry of a log. By log matching, which is checked separately, index and term identify an
/// entry and all before it, so this describes the whole log. Terms change rarely along a log, and lookups are
/// near its end.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TermRuns {
    /// The last entry that was cut off. Its term is kept: the first run begins with it or before it.
    base: Index,
    /// The first index of each run and its term.
    starts: Vec<(Index, Term)>,
    last: Index,
}

impl TermRuns {
    /// An empty log that begins after this entry.
    pub(super) fn starting_after(base: Index, term: Term) -> Self {
        Self { base, starts: vec![(base, term)], last: base }
    }

    /// A log of which at most the last run is known, by its first index and its term.
    pub(super) fn ending_with(run: Option<(Index, Term)>, last: Index) -> Self {
        Self { base: Index::ZERO, starts: Vec::from_iter(run), last }
    }

    /// The last entry that was cut off; 0 if there is none.
    pub fn base(&self) -> Index {
        self.base
    }

    /// The first index of each run, and its term.
    pub fn starts(&self) -> &[(Index, Term)] {
        &self.starts
    }

    /// Cuts off the entries up to and including this one.
    pub(super) fn cut(&mut self, to: Index) {
        let runs = self.starts.partition_point(|(start, _)| *start <= to);
        self.starts.drain(..runs.saturating_sub(1));
        self.base = to;
    }

    /// The index of the last entry; 0 for an empty log.
    pub fn last(&self) -> Index {
        self.last
    }

    /// The term and index of the last entry. They compare as in an election.
    #[inline]
    pub fn last_entry(&self) -> (Term, Index) {
        (self.term_at(self.last).unwrap_or_default(), self.last)
    }

    /// The term of the entry at this index, if there is one.
    #[inline(always)]
    pub fn term_at(&self, index: Index) -> Option<Term> {
        if index > self.last || index < self.base {
            return None;
        }
        let (start, term) = *self.starts.last()?;
        if index >= start { Some(term) } else { self.earlier_term_at(index) }
    }

    #[cold]
    fn earlier_term_at(&self, index: Index) -> Option<Term> {
        let runs = self.starts.partition_point(|(start, _)| *start <= index);
        Some(self.starts[runs.checked_sub(1)?].1)
    }

    /// Adds the entries from `first` to `last`, all of one term. They overwrite existing ones from `first`
    /// on.
    #[inline]
    pub(super) fn append(&mut self, first: Index, last: Index, term: Term) {
        if first <= self.last {
            self.truncate(first);
        }
        if self.starts.last().is_none_or(|(_, latest)| *latest != term) {
            self.starts.push((first, term));
        }
        self.last = last;
    }

    /// Removes the entry at `from` and all after it.
    pub(super) fn truncate(&mut self, from: Index) {
        if from > self.last {
            return;
        }
        let runs = self.starts.partition_point(|(start, _)| *start < from);
        self.starts.truncate(runs);
        self.last = from.previous();
    }

    /// This log without the terms of entries up to `index`.
    pub(crate) fn after(&self, index: Index) -> Self {
        let runs = self.starts.partition_point(|(start, _)| *start <= index);
        Self { base: self.base, starts: self.starts[runs.saturating_sub(1)..].to_vec(), last: self.last }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_log_without_its_beginning_has_the_same_terms_after_it() {
        let mut log = TermRuns::default();
        log.append(Index(1), Index(3), Term(1));
        log.append(Index(4), Index(4), Term(2));
        log.append(Index(5), Index(9), Term(7));
        for cut in 0..=10 {
            let rest = log.after(Index(cut));
            for index in cut + 1..=11 {
                assert_eq!(rest.term_at(Index(index)), log.term_at(Index(index)), "{index} after {cut}");
            }
        }
    }

    #[test]
    fn a_log_that_is_cut_knows_its_base_and_what_follows() {
        let mut whole = TermRuns::default();
        whole.append(Index(1), Index(3), Term(1));
        whole.append(Index(4), Index(6), Term(2));
        for cut in 1..=6 {
            let mut log = whole.clone();
            log.cut(Index(cut));
            log.append(Index(7), Index(8), Term(2));
            assert_eq!((log.base(), log.last()), (Index(cut), Index(8)));
            for index in 0..9 {
                let expected = whole.term_at(Index(index)).or((index > 6 && index < 9).then_some(Term(2)));
                assert_eq!(
                    log.term_at(Index(index)),
                    expected.filter(|_| index >= cut),
                    "{index} after {cut}"
                );
            }
        }
        let mut replaced = TermRuns::starting_after(Index(7), Term(3));
        assert_eq!(
            (replaced.term_at(Index(6)), replaced.term_at(Index(7)), replaced.last()),
            (None, Some(Term(3)), Index(7))
        );
        replaced.append(Index(8), Index(8), Term(4));
        assert_eq!((replaced.term_at(Index(7)), replaced.term_at(Index(8))), (Some(Term(3)), Some(Term(4))));
    }

    proptest! {
        #[test]
        fn runs_agree_with_a_plain_list_of_terms(
            steps in prop::collection::vec((any::<bool>(), 1_u64..6, 1_u64..4, 1_u64..4), 0..60)
        ) {
            let (mut runs, mut list) = (TermRuns::default(), Vec::<Term>::new());
            for (grows, back, count, term) in steps {
                if grows {
                    // Some appends overwrite.
                    let first = (list.len() as u64 + 1).saturating_sub(back - 1).max(1);
                    list.truncate(first as usize - 1);
                    list.extend(std::iter::repeat_n(Term(term), count as usize));
                    runs.append(Index(first), Index(first + count - 1), Term(term));
                } else {
                    let from = (list.len() as u64 + 2).saturating_sub(back).max(1);
                    list.truncate(from as usize - 1);
                    runs.truncate(Index(from));
                }
                prop_assert_eq!(runs.last(), Index(list.len() as u64));
                for index in 0..list.len() as u64 + 2 {
                    let expected = index.checked_sub(1).and_then(|at| list.get(at as usize)).copied();
                    prop_assert_eq!(runs.term_at(Index(index)), expected);
                }
            }
        }
    }
}
