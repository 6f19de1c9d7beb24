//! A copy in memory of what a server has on disk, for replicas without a log of their own: the term, the vote
//! and the whole log, and how much of it is durable and applied.

use super::{Effect, Effects, Entries, Entry, EntryKind, HardState, Recovered, Role, Status, Write};
use crate::ids::{Index, NodeId, RequestId, Term, WriteId};
use std::collections::VecDeque;

/// A term, a vote, and a log whose beginning is never cut off.
///
/// Invariants:
/// - Ids of writes rise by one from 1. All of a replica's writes go through the journal.
/// - The entries up to `applied` were handed to the state machine.
#[derive(Clone, Debug)]
pub struct Journal {
    state: HardState,
    /// The entries in wire form.
    wire: Vec<u8>,
    /// For each index from 0 on, the length of `wire` up to that entry.
    ends: Vec<usize>,
    flushed: u64,
    applied: u64,
    issued: WriteId,
    /// The writes that are not durable, each with the length of the log after it.
    unflushed: VecDeque<(WriteId, u64)>,
}

impl Journal {
    /// Starts with what was read from the disk.
    pub fn recovered(recovered: &Recovered) -> Self {
        let mut journal = Self {
            state: recovered.hard_state,
            wire: Vec::new(),
            ends: vec![0],
            flushed: 0,
            applied: 0,
            issued: WriteId::ZERO,
            unflushed: VecDeque::new(),
        };
        Entries::new(&recovered.entries).for_each(|entry| journal.push(entry));
        journal.flushed = journal.last().0;
        journal
    }

    /// The current term.
    pub const fn term(&self) -> Term {
        self.state.term
    }

    /// The candidate that got the vote in the current term.
    pub const fn vote(&self) -> Option<NodeId> {
        self.state.vote
    }

    /// The last entry; 0 if the log is empty.
    pub fn last(&self) -> Index {
        Index(self.ends.len() as u64 - 1)
    }

    /// The last durable entry.
    pub const fn flushed(&self) -> Index {
        Index(self.flushed)
    }

    /// The last applied entry.
    pub const fn applied(&self) -> Index {
        Index(self.applied)
    }

    /// The last write. A message that depends on it has to name it.
    pub const fn written(&self) -> WriteId {
        self.issued
    }

    /// The entries after this one, in wire form.
    pub fn after(&self, index: Index) -> Vec<u8> {
        self.between(index, self.last()).to_vec()
    }

    /// The entries after `before` and up to `last`, in wire form. Empty if the log lacks any of them.
    pub fn between(&self, before: Index, last: Index) -> &[u8] {
        let end = |index: Index| self.ends.get(usize::try_from(index.0).ok()?).copied();
        end(before).zip(end(last)).and_then(|(start, end)| self.wire.get(start..end)).unwrap_or_default()
    }

    /// The status of a server with this log. Its commit index is the last applied entry.
    pub fn status(&self, role: Role, leader: Option<NodeId>) -> Status {
        Status { role, term: self.term(), leader, last: self.last(), commit: self.applied() }
    }

    /// Writes the term and the vote in it, if they have changed.
    pub fn promise(&mut self, term: Term, vote: Option<NodeId>, out: &mut Effects) {
        let state = HardState { term, vote };
        if state != self.state {
            self.state = state;
            self.write(Write::HardState(state), out);
        }
    }

    /// Appends a client's command as an entry of the current term, and ties the request to it.
    pub fn accept(&mut self, request: RequestId, command: &[u8], out: &mut Effects) {
        let term = self.term();
        let index = self.append(Entry { term, kind: EntryKind::Command, data: command }, out);
        out.push(Effect::Accepted { request, index, term });
    }

    /// Appends an entry and returns its index.
    pub fn append(&mut self, entry: Entry<'_>, out: &mut Effects) -> Index {
        self.extend([entry], out);
        self.last()
    }

    /// Takes over a leader's entries, which come after the entry `before`. They replace the log from the
    /// first difference on. Returns up to where the log is the leader's. If the log lacks the entry `before`,
    /// it stays as it is, and its end is returned.
    pub fn follow(&mut self, before: Index, entries: Entries<'_>, out: &mut Effects) -> Index {
        if before > self.last() {
            return self.last();
        }
        let end = Index(before.0 + entries.count() as u64);
        let old = Entries::new(self.between(before, self.last()));
        let same = old.zip(entries).take_while(|(mine, theirs)| mine == theirs).count();
        let last_same = Index(before.0 + same as u64);
        if last_same < end {
            self.truncate_after(last_same, out);
            self.extend(entries.skip(same), out);
        }
        end
    }

    /// Removes the entries after this one, if there are any.
    pub fn truncate_after(&mut self, last: Index, out: &mut Effects) {
        if last < self.last() {
            self.wire.truncate(self.ends[last.0 as usize]);
            self.ends.truncate(last.0 as usize + 1);
            self.write(Write::TruncateFrom(last.next()), out);
        }
    }

    /// All writes up to this one are durable.
    pub fn persisted(&mut self, write: WriteId) {
        while let Some((_, length)) = self.unflushed.pop_front_if(|(id, _)| *id <= write) {
            self.flushed = length;
        }
    }

    /// Hands the entries up to `committed` to the state machine, without those that it has.
    pub fn apply(&mut self, committed: Index, out: &mut Effects) {
        let end = committed.min(self.last()).0;
        if end > self.applied {
            let entries = out.bytes(self.between(self.applied(), Index(end)));
            out.push(Effect::Apply { first: Index(self.applied + 1), entries });
            self.applied = end;
        }
    }

    fn extend<'a>(&mut self, entries: impl IntoIterator<Item = Entry<'a>>, out: &mut Effects) {
        let before = self.last();
        entries.into_iter().for_each(|entry| self.push(entry));
        let entries = out.bytes(self.between(before, self.last()));
        self.write(Write::Append { first: before.next(), entries }, out);
    }

    fn push(&mut self, entry: Entry<'_>) {
        entry.encode(&mut self.wire);
        self.ends.push(self.wire.len());
    }

    fn write(&mut self, write: Write, out: &mut Effects) {
        self.issued = self.issued.next();
        self.unflushed.push_back((self.issued, self.last().0));
        out.push(Effect::Persist { id: self.issued, write });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(term: u64, data: &[u8]) -> Entry<'_> {
        Entry { term: Term(term), kind: EntryKind::Command, data }
    }

    fn wire(entries: &[(u64, &[u8])]) -> Vec<u8> {
        let mut wire = Vec::new();
        entries.iter().for_each(|(term, data)| entry(*term, data).encode(&mut wire));
        wire
    }

    #[test]
    fn a_leaders_entries_replace_only_what_differs() {
        let mut out = Effects::default();
        let recovered =
            Recovered { entries: wire(&[(1, b"a"), (1, b"b"), (1, b"c")]), ..Recovered::default() };
        let mut journal = Journal::recovered(&recovered);
        assert_eq!((journal.last(), journal.flushed()), (Index(3), Index(3)));
        // The same entries again, and fewer than there are: nothing is written.
        let old = wire(&[(1, b"b")]);
        assert_eq!(journal.follow(Index(1), Entries::new(&old), &mut out), Index(2));
        assert!(out.list().is_empty());
        // They differ from the second on.
        let new = wire(&[(1, b"a"), (2, b"x")]);
        assert_eq!(journal.follow(Index::ZERO, Entries::new(&new), &mut out), Index(2));
        assert_eq!((journal.last(), journal.after(Index::ZERO)), (Index(2), new));
        let writes: Vec<WriteId> = out
            .list()
            .iter()
            .map(|effect| match effect {
                Effect::Persist { id, .. } => *id,
                other => panic!("{other:?}"),
            })
            .collect();
        assert_eq!(writes, [WriteId(1), WriteId(2)], "one cuts, one appends");
        // Entries after a gap are ignored, and so is nonsense.
        assert_eq!(journal.follow(Index(7), Entries::new(&old), &mut out), Index(2));
        assert_eq!(journal.follow(Index(u64::MAX), Entries::new(&old), &mut out), Index(2));
        assert!(journal.after(Index(u64::MAX)).is_empty());
    }

    #[test]
    fn a_truncation_is_written_only_if_it_removes_entries() {
        let mut out = Effects::default();
        let recovered = Recovered { entries: wire(&[(1, b"a"), (1, b"b")]), ..Recovered::default() };
        let mut journal = Journal::recovered(&recovered);
        journal.truncate_after(Index(2), &mut out);
        journal.truncate_after(Index(1), &mut out);
        assert_eq!(journal.after(Index::ZERO), wire(&[(1, b"a")]));
        assert_eq!(out.list(), [Effect::Persist { id: WriteId(1), write: Write::TruncateFrom(Index(2)) }]);
    }

    #[test]
    fn entries_become_durable_with_their_writes() {
        let mut out = Effects::default();
        let mut journal = Journal::recovered(&Recovered::default());
        assert_eq!(journal.append(entry(1, b"a"), &mut out), Index(1));
        journal.promise(Term(2), Some(NodeId(3)), &mut out);
        journal.promise(Term(2), Some(NodeId(3)), &mut out);
        assert_eq!((journal.term(), journal.written()), (Term(2), WriteId(2)), "no promise is written twice");
        journal.accept(RequestId(9), b"b", &mut out);
        let accepted = Effect::Accepted { request: RequestId(9), index: Index(2), term: Term(2) };
        assert_eq!(out.list().last(), Some(&accepted));
        assert_eq!(journal.after(Index(1)), wire(&[(2, b"b")]));
        assert_eq!((journal.written(), journal.flushed()), (WriteId(3), Index(0)));
        journal.persisted(WriteId(2));
        assert_eq!(journal.flushed(), Index(1));
        journal.persisted(WriteId(3));
        assert_eq!(journal.flushed(), Index(2));
        out.clear();
        journal.apply(Index(9), &mut out);
        journal.apply(Index(1), &mut out);
        assert_eq!((journal.applied(), out.list().len()), (Index(2), 1));
        let leader = Some(NodeId(3));
        let shown = Status { role: Role::Follower, term: Term(2), leader, last: Index(2), commit: Index(2) };
        assert_eq!(journal.status(Role::Follower, leader), shown);
    }
}
