//! The durable part of a disk. It checks that each write fits what it holds.

use super::dice::Dice;
use crate::ids::{Index, NodeId, Term};
use crate::replica::{Base, Effects, Entries, HardState, Members, Membership, Recovered, Snapshot, Write};

#[derive(Clone, Default)]
pub(super) struct Disk {
    genesis: Option<Members>,
    hard_state: HardState,
    snapshot: Option<Snapshot>,
    base: Base,
    /// The entries after the base: their terms, and their wire form.
    entries: Vec<(Term, Vec<u8>)>,
    pub(super) commit: Index,
}

impl Disk {
    pub(super) fn new(members: Members) -> Self {
        Self { genesis: Some(members), ..Self::default() }
    }

    pub(super) fn recover(&self) -> Recovered {
        let Self { genesis, hard_state, base, .. } = *self;
        let entries = self.entries.iter().flat_map(|(_, bytes)| bytes).copied().collect();
        Recovered { genesis, hard_state, snapshot: self.snapshot.clone(), base, entries }
    }

    pub(super) fn write(&mut self, write: Write, effects: &Effects) {
        match write {
            Write::HardState(state) => {
                assert!(state.term >= self.hard_state.term, "the term never goes down");
                self.hard_state = state;
            }
            Write::Append { first, entries } => {
                assert_eq!(self.count_up_to(first.previous()), Some(self.entries.len()), "at the end");
                for entry in Entries::new(effects.get(entries)) {
                    let mut bytes = Vec::new();
                    entry.encode(&mut bytes);
                    self.entries.push((entry.term, bytes));
                }
            }
            Write::TruncateFrom(from) => {
                let count = self.count_up_to(from).filter(|count| *count > 0);
                self.entries.truncate(count.expect("it truncates at one of its entries") - 1);
            }
            Write::Snapshot { index, term, membership, data } => {
                if self.term_at(index) != Some(term) {
                    (self.base, self.entries) = (Base { index, term, hash: 0 }, Vec::new());
                }
                let membership = Membership::decode(effects.get(membership)).expect("valid members");
                self.snapshot = Some(Snapshot { index, term, membership, data: effects.get(data).to_vec() });
            }
            Write::CompactTo(index) => {
                let term = self.term_at(index).expect("it cuts at one of its entries");
                self.entries.drain(..(index.0 - self.base.index.0) as usize);
                self.base = Base { index, term, hash: 0 };
            }
            Write::Files(_) => unreachable!("it has no files"),
        }
    }

    /// The number of entries up to this one. `None` unless it is the base or in the log.
    fn count_up_to(&self, index: Index) -> Option<usize> {
        let count = usize::try_from(index.0.checked_sub(self.base.index.0)?).ok()?;
        (count <= self.entries.len()).then_some(count)
    }

    fn term_at(&self, index: Index) -> Option<Term> {
        Some(self.entries[..self.count_up_to(index)?].last().map_or(self.base.term, |(term, _)| *term))
    }

    /// Changes one thing that it holds.
    pub(super) fn damage(&mut self, dice: &mut Dice) {
        let last = self.base.index.0.saturating_add(self.entries.len() as u64);
        let index = Index(dice.near(&[self.base.index.0, last]));
        match (dice.below(8), &mut self.snapshot) {
            (0, _) => self.hard_state.term = Term(dice.near(&[self.hard_state.term.0])),
            (1, _) => self.hard_state.vote = Some(NodeId(dice.pick(&[1, 2, u32::MAX]))),
            (2, _) => self.commit = index,
            (3, Some(snapshot)) => {
                (snapshot.index, self.base.index, self.base.term) = (index, index, snapshot.term);
            }
            (4, Some(Snapshot { membership: Some(membership), .. })) => membership.index = index,
            (5, _) => self.base.index = index,
            (6, _) if dice.one_in(4) => *self = Self::default(),
            _ => self.entries.truncate(dice.place(self.entries.len() + 1)),
        }
    }
}
