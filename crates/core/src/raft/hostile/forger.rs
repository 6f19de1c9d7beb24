//! Mutates and forges messages. It reads the receiver's state, so that most of them get past the first
//! checks.

use super::dice::Dice;
use super::server::Frame;
use super::settings;
use crate::ids::{Index, NodeId, Term};
use crate::raft::Raft;
use crate::raft::message::{
    AppendEntries, AppendEntriesReply, Contact, ContactReply, InstallSnapshot, InstallSnapshotReply, Message,
    Outcome, PreVote, PreVoteReply, ReadIndex, ReadIndexReply, RequestVote, RequestVoteReply, TimeoutNow,
};
use crate::replica::{Entries, Entry, EntryKind, Membership, Role};

/// Forged members and senders are drawn from this many nodes.
const NODES: u32 = 5;

pub(super) struct Forger<'a> {
    /// The receiver.
    pub(super) raft: &'a Raft,
    pub(super) dice: &'a mut Dice,
}

impl Forger<'_> {
    /// Changes the sender, one bit, one number or the term of one entry.
    pub(super) fn mutate(&mut self, frame: &mut Frame) {
        let original = frame.payload.clone();
        let Some(mut message) = Message::decode(frame.kind, &original) else { return };
        let mut entries = Vec::new();
        match (self.dice.below(8), &mut message) {
            (0, _) => return frame.from = self.sender(),
            (1, _) => return frame.payload[self.dice.place(original.len())] ^= 1 << self.dice.below(8),
            (2..5, Message::AppendEntries(append)) if append.count > 0 => {
                let changed = self.dice.place(append.count as usize);
                for (place, mut entry) in Entries::new(append.entries).enumerate() {
                    if place == changed {
                        entry.term = Term(self.dice.near(&[entry.term.0, append.term.0])).min(append.term);
                    }
                    entry.encode(&mut entries);
                }
                append.entries = &entries;
            }
            (2, Message::InstallSnapshot(it)) => it.size = self.size(&[it.size]),
            (3, Message::InstallSnapshot(it)) => it.offset = self.size(&[it.offset]),
            (2, Message::InstallSnapshotReply(it)) => it.next = self.size(&[it.next]),
            (3, Message::InstallSnapshotReply(it)) => it.done ^= true,
            (_, message) => {
                let mut numbers = numbers(message);
                let number = numbers.swap_remove(self.dice.place(numbers.len()));
                *number = self.dice.near(&[*number]);
            }
        }
        frame.payload.clear();
        message.encode(&mut frame.payload);
    }

    /// Makes up a message of any kind.
    pub(super) fn forge(&mut self) -> Frame {
        let (from, own) = (self.sender(), self.raft.term.0);
        let term = Term(if self.dice.one_in(4) { self.dice.near(&[own]) } else { own.max(1) });
        let mut bytes = Vec::new();
        let message = match (self.dice.below(8), self.raft.role) {
            (0..4, Role::Leader) | (0, _) => self.reply(from, term),
            (1..5, _) => self.append(term, &mut bytes),
            (5, _) => self.chunk(term, &mut bytes),
            _ => self.other(term),
        };
        let mut payload = Vec::new();
        message.encode(&mut payload);
        Frame { from, to: self.raft.id, kind: message.kind(), payload }
    }

    fn sender(&mut self) -> NodeId {
        match (self.dice.below(20), self.raft.leader) {
            (0, _) => NodeId(self.dice.pick(&[255, 256, u32::MAX])),
            (1..10, Some(leader)) if leader != self.raft.id => leader,
            _ => settings::node(NODES, self.dice),
        }
    }

    fn index(&mut self) -> Index {
        let Raft { log, commit, snapshots, .. } = self.raft;
        let last = log.last().0;
        Index(self.dice.near(&[last, last, last, commit.0, commit.0, log.base().0, snapshots.last().0]))
    }

    /// Mostly the term that the receiver has at this index, or at the end of its log. At most `most`.
    fn term_at(&mut self, index: Index, most: Term) -> Term {
        let own = self.raft.log.term_at(index).unwrap_or(self.raft.log.last_term());
        if self.dice.one_in(4) { Term(self.dice.near(&[own.0, most.0])) } else { own }.min(most)
    }

    fn size(&mut self, sizes: &[u32]) -> u32 {
        let size = self.dice.pick(sizes);
        u32::try_from(self.dice.near(&[size.into()])).unwrap_or(u32::MAX)
    }

    fn append<'b>(&mut self, term: Term, entries: &'b mut Vec<u8>) -> Message<'b> {
        let (prev_index, count) = (self.index(), self.dice.pick(&[0, 1, 1, 2, 3, 6]));
        for place in 1..=count {
            let kind = self.dice.pick(&[EntryKind::NoOp, EntryKind::Command, EntryKind::Command]);
            let kind = if self.dice.one_in(8) { EntryKind::Membership } else { kind };
            let mut data = Vec::new();
            if kind == EntryKind::Membership {
                settings::members(NODES, self.dice).encode(&mut data);
            }
            let term = self.term_at(Index(prev_index.0.saturating_add(place.into())), term);
            Entry { term, kind, data: &data }.encode(entries);
        }
        let prev_term = self.term_at(prev_index, term);
        let commit = Index(self.dice.near(&[self.raft.commit.0, prev_index.0.saturating_add(count.into())]));
        Message::AppendEntries(AppendEntries { term, prev_index, prev_term, commit, count, entries })
    }

    fn chunk<'b>(&mut self, term: Term, membership: &'b mut Vec<u8>) -> Message<'b> {
        let last_index = self.index();
        if self.dice.one_in(2) {
            let index = self.index().min(last_index);
            Membership { index, members: settings::members(NODES, self.dice) }.encode(membership);
        }
        let chunk = &[1, 1, 0, 5][..self.dice.place(5)];
        let whole = (0, chunk.len() as u32);
        let (offset, size) = if self.dice.one_in(3) { (self.size(&[0, 4]), self.size(&[8])) } else { whole };
        let last_term = self.term_at(last_index, term);
        let request = InstallSnapshot { term, last_index, last_term, size, offset, chunk, membership };
        Message::InstallSnapshot(request)
    }

    /// A reply to entries or to a chunk, near what a leader knows of its sender.
    fn reply(&mut self, from: NodeId, term: Term) -> Message<'static> {
        let progress = self.raft.peers.place(from).and_then(|place| self.raft.progress.get(place));
        let index = match progress.filter(|_| !self.dice.one_in(3)) {
            Some(it) => Index(self.dice.near(&[it.matched().0, it.next().previous().0])),
            None => self.index(),
        };
        let outcome = match self.dice.below(5) {
            0 => {
                let transfer = progress.and_then(|progress| progress.transfer());
                let (last_index, offset) = transfer.map_or((index, 0), |it| (it.index, it.offset));
                let (next, done) = (self.size(&[0, offset, 20]), self.dice.one_in(2));
                return Message::InstallSnapshotReply(InstallSnapshotReply { term, last_index, next, done });
            }
            1 | 2 => Outcome::Accepted { matched: index },
            _ => {
                let hint_index = self.index();
                Outcome::Refused { prev_index: index, hint_index, hint_term: self.term_at(hint_index, term) }
            }
        };
        Message::AppendEntriesReply(AppendEntriesReply { term, outcome })
    }

    /// A message about elections or reads.
    fn other(&mut self, term: Term) -> Message<'static> {
        let (last_index, granted) = (self.index(), !self.dice.one_in(4));
        let (last_term, priority) = (self.term_at(last_index, term), self.size(&[0]));
        let candidacy = Term(self.dice.near(&[term.0.saturating_add(1)]));
        let (life, number) = (0, self.dice.near(&[1, 3, 8]));
        match self.dice.below(9) {
            0 => {
                let is_transfer = self.dice.one_in(2);
                Message::RequestVote(RequestVote { term, last_index, last_term, priority, is_transfer })
            }
            1 => Message::RequestVoteReply(RequestVoteReply { term, granted }),
            2 => Message::PreVote(PreVote { term: candidacy, last_index, last_term, priority }),
            3 => Message::PreVoteReply(PreVoteReply { term, granted, candidacy }),
            4 => Message::TimeoutNow(TimeoutNow { term }),
            5 => Message::Contact(Contact { term, round: number }),
            6 => Message::ContactReply(ContactReply { term, round: number }),
            7 => Message::ReadIndex(ReadIndex { term, life, number }),
            _ => {
                let index = granted.then_some(last_index);
                Message::ReadIndexReply(ReadIndexReply { term, life, number, index })
            }
        }
    }
}

/// The terms, indexes and counters of a message.
fn numbers<'m>(message: &'m mut Message<'_>) -> Vec<&'m mut u64> {
    match message {
        Message::RequestVote(RequestVote { term, last_index, last_term, .. })
        | Message::PreVote(PreVote { term, last_index, last_term, .. })
        | Message::InstallSnapshot(InstallSnapshot { term, last_index, last_term, .. }) => {
            vec![&mut term.0, &mut last_index.0, &mut last_term.0]
        }
        Message::RequestVoteReply(RequestVoteReply { term, .. })
        | Message::TimeoutNow(TimeoutNow { term }) => {
            vec![&mut term.0]
        }
        Message::PreVoteReply(it) => vec![&mut it.term.0, &mut it.candidacy.0],
        Message::AppendEntries(it) => {
            vec![&mut it.term.0, &mut it.prev_index.0, &mut it.prev_term.0, &mut it.commit.0]
        }
        Message::AppendEntriesReply(AppendEntriesReply { term, outcome }) => match outcome {
            Outcome::Accepted { matched } => vec![&mut term.0, &mut matched.0],
            Outcome::Refused { prev_index, hint_index, hint_term } => {
                vec![&mut term.0, &mut prev_index.0, &mut hint_index.0, &mut hint_term.0]
            }
        },
        Message::InstallSnapshotReply(it) => vec![&mut it.term.0, &mut it.last_index.0],
        Message::Contact(Contact { term, round }) | Message::ContactReply(ContactReply { term, round }) => {
            vec![&mut term.0, round]
        }
        Message::ReadIndex(it) => vec![&mut it.term.0, &mut it.life, &mut it.number],
        Message::ReadIndexReply(ReadIndexReply { term, life, number, index }) => {
            [&mut term.0, life, number].into_iter().chain(index.as_mut().map(|index| &mut index.0)).collect()
        }
    }
}
