//! One node: its process, its log and its disk.

use super::disk::{Change, Disk};
use super::log::Stored;
use super::process::Process;
use crate::ids::{Index, NodeId, Term};
use crate::replica::{HardState, Members, Role};
use crate::trace::Body;

/// One node as the records show it. While it is down, its log and indexes are those that it had last.
#[derive(Clone, Debug)]
pub struct Node {
    /// Its number.
    pub id: NodeId,
    /// What it reports of itself.
    pub process: Process,
    /// The term and vote that it has written last or started with, durable or not.
    pub hard_state: HardState,
    /// Its log and the end of its snapshot, as it has them in memory.
    pub memory: Stored,
    /// What its disk holds.
    pub disk: Disk,
    /// Its commit index since it started.
    pub commit: Index,
    /// The last entry that it has applied since it started.
    pub applied: Index,
    /// The members of the snapshot that it is about to write, unless they are the initial ones.
    pub(super) members_for_snapshot: Option<Members>,
}

impl Node {
    #[inline]
    pub(super) fn new(id: NodeId, members: Members) -> Self {
        Self {
            id,
            process: Process::new(members),
            hard_state: HardState::default(),
            memory: Stored::default(),
            disk: Disk::default(),
            commit: Index::ZERO,
            applied: Index::ZERO,
            members_for_snapshot: None,
        }
    }

    /// Its role; follower while it is down.
    #[inline]
    pub const fn role(&self) -> Role {
        self.process.role
    }

    /// The term that it has shown last.
    #[inline]
    pub const fn term(&self) -> Term {
        self.process.term
    }

    /// The members that it goes by.
    #[inline]
    pub const fn members(&self) -> &Members {
        &self.process.members
    }

    /// Whether it leads this term.
    #[inline]
    pub fn leads(&self, term: Term) -> bool {
        self.process.is_leader() && self.term() == term
    }

    /// The term and index at the end of its log. They compare as in an election.
    #[inline]
    pub fn last_entry(&self) -> (Term, Index) {
        self.memory.log.last_entry()
    }

    /// The members that a snapshot names, just before its `SnapshotWritten` is observed.
    pub fn members_for_snapshot(&self) -> Members {
        self.members_for_snapshot.unwrap_or(self.process.initial_members)
    }

    /// Replaces its memory with what its disk holds.
    pub(super) fn load(&mut self) {
        self.hard_state = self.disk.hard_state;
        self.memory.clone_from(&self.disk.stored);
        self.commit = Index::ZERO;
        self.applied = Index::ZERO;
    }

    /// Takes one of the rarer records about what it stores.
    pub(super) fn follow_storage(&mut self, body: Body) {
        match body {
            Body::HardStateWritten { write, term, vote } => {
                self.hard_state = HardState { term, vote };
                self.disk.write(write, Change::HardState(self.hard_state));
            }
            Body::Truncated { write, from } => {
                self.memory.log.truncate(from);
                self.disk.write(write, Change::Truncate(from));
            }
            Body::SnapshotWritten { write, index, term, .. } => {
                self.members_for_snapshot = None;
                self.memory.take_snapshot(index, term);
                self.disk.write(write, Change::Snapshot { index, term });
            }
            Body::Compacted { write, index, .. } => {
                self.memory.log.cut(index);
                self.disk.write(write, Change::Cut(index));
            }
            Body::Restored { index, at_start, .. } => {
                self.commit = index;
                self.applied = index;

                // This may be a later snapshot than is known to be flushed: its write may have reached the
                // disk before power was lost.
                if at_start {
                    self.memory.snapshot = index;
                    self.disk.stored.snapshot = index;
                }
            }
            Body::Wiped => self.disk.wipe(),
            _ => {}
        }
    }
}
