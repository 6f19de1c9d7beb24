//! The state of each node, as the records show it. All rules are judged on this.

use super::runs::TermRuns;
use crate::ids::{Index, NodeId, Term, WriteId};
use crate::replica::{HardState, Role};
use std::collections::VecDeque;

/// One node as the records show it.
#[derive(Clone, Debug)]
pub(super) struct Node {
    pub(super) id: NodeId,
    /// Its role; follower while it is down.
    pub(super) role: Role,
    pub(super) term: Term,
    /// Its log and the end of its snapshot, as it has them in memory.
    pub(super) memory: Stored,
    /// What its disk holds.
    pub(super) disk: Disk,
    /// Its commit index since it started.
    pub(super) commit: Index,
    /// The last entry that it has applied since it started.
    pub(super) applied: Index,
    /// Whether its members have yet to be compared with its log and snapshot.
    pub(super) has_unchecked_members: bool,
}

impl Node {
    pub(super) fn new(id: NodeId) -> Self {
        Self {
            id,
            role: Role::Follower,
            term: Term::ZERO,
            memory: Stored::default(),
            disk: Disk::default(),
            commit: Index::ZERO,
            applied: Index::ZERO,
            has_unchecked_members: false,
        }
    }

    /// Whether it leads this term.
    pub(super) fn leads(&self, term: Term) -> bool {
        self.role == Role::Leader && self.term == term
    }

    /// The node crashed or was stopped.
    pub(super) fn crashed(&mut self) {
        self.has_unchecked_members = false;
        self.role = Role::Follower;
    }

    /// The node starts, from what its disk holds.
    pub(super) fn boot(&mut self, term: Term) {
        self.role = Role::Follower;
        self.term = term;
        self.memory.clone_from(&self.disk.stored);
        self.commit = Index::ZERO;
        self.applied = Index::ZERO;
    }
}

/// A log, and the snapshot that covers what the log lacks at its beginning.
#[derive(Clone, Debug, Default)]
pub(super) struct Stored {
    pub(super) log: TermRuns,
    /// The last entry that the snapshot covers; 0 if there is none.
    pub(super) snapshot: Index,
}

impl Stored {
    /// Whether the log or the snapshot has this committed entry.
    #[inline]
    pub(super) fn holds(&self, index: Index, term: Term) -> bool {
        (self.log.term_at(index) == Some(term) || index <= self.snapshot) && !self.has_hole()
    }

    /// Whether entries are missing between the snapshot and the log. No server can start from that.
    #[inline]
    pub(super) fn has_hole(&self) -> bool {
        self.log.base() > self.snapshot
    }

    /// A snapshot replaces the previous one, and the log if that lacks the snapshot's last entry.
    pub(super) fn take_snapshot(&mut self, index: Index, term: Term) {
        self.snapshot = index;
        if self.log.term_at(index) != Some(term) {
            self.log = TermRuns::starting_after(index, term);
        }
    }
}

/// A disk: what is durable, and the writes under way.
#[derive(Clone, Debug, Default)]
pub(super) struct Disk {
    /// What the disk reports as durable.
    pub(super) stored: Stored,
    /// What would survive a crash, if that is less: the disk has lied about flushes, and no honest one has
    /// followed.
    left: Option<Box<Stored>>,
    /// The number of active faults that make it lie about flushes.
    lies: u32,
    /// What was durable when the disk was lost. A leader may still count an acknowledgement from before.
    pub(super) lost: Stored,
    /// Whether the disk was replaced by a blank one. This stays so: a blank node takes no further part.
    pub(super) blank: bool,
    pub(super) hard_state: HardState,
    pending: VecDeque<(WriteId, Change)>,
}

/// What a write changes on a disk.
#[derive(Clone, Copy, Debug)]
pub(super) enum Change {
    HardState(HardState),
    Append { first: Index, last: Index, term: Term },
    Truncate(Index),
    Snapshot { index: Index, term: Term },
    Cut(Index),
}

/// What a node finds on its disk when it starts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Recovered {
    pub(super) hard_state: HardState,
    pub(super) last: Index,
    pub(super) hash: u64,
}

impl Disk {
    /// Adds a change to the writes under way.
    pub(super) fn write(&mut self, write: WriteId, change: Change) {
        self.pending.push_back((write, change));
    }

    /// Adds an entry to the writes under way. Entries of the same write and term make one change.
    #[inline]
    pub(super) fn write_entry(&mut self, write: WriteId, index: Index, entry_term: Term) {
        if let Some((latest, Change::Append { last, term, .. })) = self.pending.back_mut()
            && (*latest, last.next(), *term) == (write, index, entry_term)
        {
            *last = index;
            return;
        }
        self.pending.push_back((write, Change::Append { first: index, last: index, term: entry_term }));
    }

    /// Whether no write is under way.
    pub(super) fn is_idle(&self) -> bool {
        self.pending.is_empty()
    }

    /// Whether the log or the snapshot goes as far as this index once the write `after` is durable.
    pub(super) fn reaches(&self, index: Index, after: WriteId) -> bool {
        let brings_it = |(write, change): &(WriteId, Change)| match *change {
            Change::Append { last, .. } | Change::Snapshot { index: last, .. } => {
                *write <= after && last >= index
            }
            _ => false,
        };
        self.stored.log.last() >= index || self.pending.iter().any(brings_it)
    }

    /// What would survive a crash.
    #[inline]
    pub(super) fn durable(&self) -> &Stored {
        self.left.as_deref().unwrap_or(&self.stored)
    }

    /// A fault that makes the disk lie about flushes begins or ends.
    pub(super) fn lie(&mut self, more: bool) {
        self.lies = if more { self.lies + 1 } else { self.lies.saturating_sub(1) };
    }

    /// All such faults are over.
    pub(super) fn stop_lying(&mut self) {
        self.lies = 0;
    }

    /// A flush has ended. An honest one also covers what was written before.
    #[inline(always)]
    pub(super) fn flushed(&mut self) {
        if self.lies > 0 || self.left.is_some() {
            self.take_dishonest_flush();
        }
    }

    #[cold]
    fn take_dishonest_flush(&mut self) {
        let left = self.left.take();
        self.left = (self.lies > 0).then(|| left.unwrap_or_else(|| Box::new(self.stored.clone())));
    }

    /// Applies the next of the changes that are durable once `write` is. `None` when none is left.
    #[inline(always)]
    pub(super) fn flush_next(&mut self, write: WriteId) -> Option<Change> {
        let (_, change) = self.pending.pop_front_if(|(next, _)| *next <= write)?;
        self.apply(change);
        Some(change)
    }

    /// The disk was replaced by a blank one.
    pub(super) fn wipe(&mut self) {
        let left = self.left.take();
        if self.stored.log.last() > Index::ZERO {
            let stored = std::mem::take(&mut self.stored);
            self.lost = left.map_or(stored, |left| *left);
        }
        self.hard_state = HardState::default();
        self.pending.clear();
        self.blank = true;
    }

    /// The disk gets the content of another.
    pub(super) fn replace(&mut self, source: Self) {
        self.wipe();
        *self = Self { lies: self.lies, lost: std::mem::take(&mut self.lost), ..source };
    }

    /// Finds out how much of the writes under way had reached the disk when power was lost: all flushed ones,
    /// and as many of the others as recovery has found, down to part of an append. `agrees` tells whether a
    /// log that ends with an entry can have this hash. Returns false if recovery found something that can't
    /// have been on the disk.
    pub(super) fn recover(
        &mut self,
        recovered: &Recovered,
        agrees: impl Fn(Index, Term, u64) -> bool,
    ) -> bool {
        self.left = None;
        let flushed = self.stored.log.clone();
        let holds = |disk: &Self| {
            let log = &disk.stored.log;
            disk.hard_state == recovered.hard_state
                && log.last() == recovered.last
                && log.term_at(recovered.last).is_none_or(|term| agrees(recovered.last, term, recovered.hash))
        };
        while !holds(self) {
            let Some((_, change)) = self.pending.pop_front() else {
                if recovered.last <= flushed.last() {
                    self.stored.log = flushed;
                }
                self.stored.log.truncate(recovered.last.next());
                self.hard_state = recovered.hard_state;
                return false;
            };
            if let Change::Append { first, last, term } = change
                && (first..last).contains(&recovered.last)
            {
                let before = self.stored.log.clone();
                self.apply(Change::Append { first, last: recovered.last, term });
                if holds(self) {
                    break;
                }
                self.stored.log = before;
            }
            self.apply(change);
        }
        self.pending.clear();
        true
    }

    #[inline]
    fn apply(&mut self, change: Change) {
        match change {
            Change::HardState(hard_state) => self.hard_state = hard_state,
            Change::Append { first, last, term } => self.stored.log.append(first, last, term),
            Change::Truncate(from) => self.stored.log.truncate(from),
            Change::Snapshot { index, term } => self.stored.take_snapshot(index, term),
            Change::Cut(to) => self.stored.log.cut(to),
        }
    }
}
