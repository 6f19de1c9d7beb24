//! The wire form of messages.
//!
//! Each message is a fixed little-endian layout, described at its type. All begin with a term. Two vary in
//! length: [`AppendEntries`] counts its entries, so that a message cut between two entries is recognised, and
//! [`InstallSnapshot`] gives the length of its chunk. Decoding borrows from the payload, and neither panics
//! nor allocates, whatever the bytes.

use super::*;
use crate::replica::{Call, Class, Entries, EntryKind, Function, Members, Membership};

/// The bytes of an AppendEntries before its entries.
const HEAD: usize = 36;

impl<'a> Message<'a> {
    /// Decodes a message. `None` unless the whole payload is a valid message of this kind.
    pub fn decode(kind: u8, payload: &'a [u8]) -> Option<Self> {
        Self::decode_with_term(kind, payload).map(|(_, message)| message)
    }

    /// Also returns the term that the message begins with.
    #[inline(always)]
    pub(in crate::raft) fn decode_with_term(kind: u8, payload: &'a [u8]) -> Option<(Term, Self)> {
        let mut reader = Reader(payload);
        let term = Term(reader.u64()?);
        if term == Term::ZERO && kind != PRE_VOTE_REPLY {
            return None; // Before the first election there is nothing to say but whether one is worth while.
        }
        let message = match kind {
            APPEND_ENTRIES => Self::AppendEntries(AppendEntries::decode(term, &mut reader)?),
            APPEND_ENTRIES_REPLY => {
                let refused = reader.bool()?;
                let index = Index(reader.u64()?);
                let outcome = if refused {
                    let hint_index = Index(reader.u64()?);
                    Outcome::Refused { prev_index: index, hint_index, hint_term: Term(reader.u64()?) }
                } else {
                    Outcome::Accepted { matched: index }
                };
                Self::AppendEntriesReply(AppendEntriesReply { term, outcome })
            }
            _ => Self::decode_rare(kind, term, &mut reader)?,
        };
        reader.0.is_empty().then_some((term, message))
    }

    /// Decodes all but the replication messages. Out of line, because they are rare.
    #[cold]
    #[inline(never)]
    fn decode_rare(kind: u8, term: Term, reader: &mut Reader<'a>) -> Option<Self> {
        Some(match kind {
            REQUEST_VOTE => {
                let last_index = Index(reader.u64()?);
                let last_term = Term(reader.u64()?);
                let (priority, is_transfer) = (reader.u32()?, reader.bool()?);
                Self::RequestVote(RequestVote { term, last_index, last_term, priority, is_transfer })
            }
            REQUEST_VOTE_REPLY => Self::RequestVoteReply(RequestVoteReply { term, granted: reader.bool()? }),
            PRE_VOTE => {
                let last_index = Index(reader.u64()?);
                let last_term = Term(reader.u64()?);
                Self::PreVote(PreVote { term, last_index, last_term, priority: reader.u32()? })
            }
            PRE_VOTE_REPLY => {
                let granted = reader.bool()?;
                Self::PreVoteReply(PreVoteReply { term, granted, candidacy: Term(reader.u64()?) })
            }
            TIMEOUT_NOW => Self::TimeoutNow(TimeoutNow { term }),
            CONTACT => Self::Contact(Contact { term, round: reader.u64()? }),
            CONTACT_REPLY => Self::ContactReply(ContactReply { term, round: reader.u64()? }),
            READ_INDEX => Self::ReadIndex(ReadIndex { term, life: reader.u64()?, number: reader.u64()? }),
            READ_INDEX_REPLY => {
                let (life, number) = (reader.u64()?, reader.u64()?);
                let index = if reader.bool()? { Some(Index(reader.u64()?)) } else { None };
                Self::ReadIndexReply(ReadIndexReply { term, life, number, index })
            }
            INSTALL_SNAPSHOT => Self::InstallSnapshot(InstallSnapshot::decode(term, reader)?),
            INSTALL_SNAPSHOT_REPLY => Self::InstallSnapshotReply(InstallSnapshotReply {
                term,
                last_index: Index(reader.u64()?),
                next: reader.u32()?,
                done: reader.bool()?,
            }),
            _ => return None,
        })
    }

    /// Appends the message in wire form.
    #[inline(always)]
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::AppendEntries(request) => request.encode(buffer),
            Self::AppendEntriesReply(AppendEntriesReply { term, outcome: Outcome::Accepted { matched } }) => {
                let mut bytes = [0; 17];
                bytes[..8].copy_from_slice(&term.0.to_le_bytes());
                bytes[9..].copy_from_slice(&matched.0.to_le_bytes());
                buffer.extend_from_slice(&bytes);
            }
            _ => self.encode_rare(buffer),
        }
    }

    /// Encodes the messages that are not sent all the time.
    #[cold]
    #[inline(never)]
    fn encode_rare(&self, buffer: &mut Vec<u8>) {
        put_words(&[self.term().0], buffer);
        match *self {
            Self::RequestVote(RequestVote { last_index, last_term, priority, is_transfer, .. }) => {
                put_words(&[last_index.0, last_term.0], buffer);
                buffer.extend_from_slice(&priority.to_le_bytes());
                buffer.push(u8::from(is_transfer));
            }
            Self::RequestVoteReply(reply) => buffer.push(u8::from(reply.granted)),
            Self::PreVote(PreVote { last_index, last_term, priority, .. }) => {
                put_words(&[last_index.0, last_term.0], buffer);
                buffer.extend_from_slice(&priority.to_le_bytes());
            }
            Self::PreVoteReply(reply) => {
                buffer.push(u8::from(reply.granted));
                put_words(&[reply.candidacy.0], buffer);
            }
            Self::TimeoutNow(_) => {}
            Self::Contact(request) => put_words(&[request.round], buffer),
            Self::ContactReply(reply) => put_words(&[reply.round], buffer),
            Self::ReadIndex(request) => put_words(&[request.life, request.number], buffer),
            Self::ReadIndexReply(reply) => {
                put_words(&[reply.life, reply.number], buffer);
                buffer.push(u8::from(reply.index.is_some()));
                put_words(reply.index.map(|index| index.0).as_slice(), buffer);
            }
            Self::AppendEntries(_) => unreachable!("written in its own way"),
            Self::AppendEntriesReply(reply) => match reply.outcome {
                Outcome::Accepted { .. } => unreachable!("written in its own way"),
                Outcome::Refused { prev_index, hint_index, hint_term } => {
                    buffer.push(1);
                    put_words(&[prev_index.0, hint_index.0, hint_term.0], buffer);
                }
            },
            Self::InstallSnapshot(request) => request.encode(buffer),
            Self::InstallSnapshotReply(reply) => {
                put_words(&[reply.last_index.0], buffer);
                buffer.extend_from_slice(&reply.next.to_le_bytes());
                buffer.push(u8::from(reply.done));
            }
        }
    }
}

fn put_words(words: &[u64], buffer: &mut Vec<u8>) {
    words.iter().for_each(|word| buffer.extend_from_slice(&word.to_le_bytes()));
}

impl<'a> AppendEntries<'a> {
    #[inline(always)]
    fn encode(&self, buffer: &mut Vec<u8>) {
        let mut head = [0; HEAD];
        let numbers = [self.term.0, self.prev_index.0, self.prev_term.0, self.commit.0];
        for (bytes, number) in head.as_chunks_mut().0.iter_mut().zip(numbers) {
            *bytes = number.to_le_bytes();
        }
        head[HEAD - 4..].copy_from_slice(&self.count.to_le_bytes());
        buffer.extend_from_slice(&head);
        if !self.entries.is_empty() {
            buffer.extend_from_slice(self.entries);
        }
    }

    #[inline(always)]
    fn decode(term: Term, reader: &mut Reader<'a>) -> Option<Self> {
        let prev_index = Index(reader.u64()?);
        let prev_term = Term(reader.u64()?);
        let commit = Index(reader.u64()?);
        let count = reader.u32()?;
        let entries = std::mem::take(&mut reader.0);
        let mut seen = 0;
        let mut length = 0;
        for entry in Entries::new(entries) {
            if entry.term > term {
                return None; // No leader holds an entry of a term above its own.
            }
            if entry.kind == EntryKind::Membership && !are_members(entry.data) {
                return None;
            }
            seen += 1;
            length += entry.wire_len();
        }
        let complete = length == entries.len() && seen == u64::from(count);
        complete.then_some(Self { term, prev_index, prev_term, commit, count, entries })
    }
}

/// Whether a payload that can't be decoded is wrong already before its entries.
pub(in crate::raft) fn fails_before_entries(kind: u8, payload: &[u8]) -> bool {
    kind != APPEND_ENTRIES || payload.len() < HEAD || payload[..8] == [0; 8]
}

/// Out of line, because few entries name members.
#[cold]
#[inline(never)]
fn are_members(bytes: &[u8]) -> bool {
    Members::decode(bytes).is_some()
}

impl<'a> InstallSnapshot<'a> {
    fn decode(term: Term, reader: &mut Reader<'a>) -> Option<Self> {
        let last_index = Index(reader.u64()?);
        let last_term = Term(reader.u64()?);
        let size = reader.u32()?;
        let offset = reader.u32()?;
        let length = reader.u32()?;
        let (chunk, membership) = std::mem::take(&mut reader.0).split_at_checked(length as usize)?;
        let names = Membership::decode(membership)?.is_none_or(|named| named.index <= last_index);
        let within = size <= MAX_SNAPSHOT_BYTES && u64::from(offset) + u64::from(length) <= u64::from(size);
        let is_useful = length > 0 || size == 0;
        // A snapshot covers at least one entry. No leader has an entry of a later term than its own.
        let is_plausible = last_index > Index::ZERO && last_term > Term::ZERO && last_term <= term;
        let valid = names && within && is_useful && is_plausible;
        valid.then_some(Self { term, last_index, last_term, size, offset, chunk, membership })
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        put_words(&[self.last_index.0, self.last_term.0], buffer);
        buffer.extend_from_slice(&self.size.to_le_bytes());
        buffer.extend_from_slice(&self.offset.to_le_bytes());
        let length = u32::try_from(self.chunk.len()).expect("a chunk is part of a snapshot");
        buffer.extend_from_slice(&length.to_le_bytes());
        buffer.extend_from_slice(self.chunk);
        buffer.extend_from_slice(self.membership);
    }
}

/// What kind of call a message is, from its head alone: its entries are not read.
pub(in crate::raft) fn classify(kind: u8, payload: &[u8]) -> Option<Class> {
    let mut reader = Reader(payload);
    let mut term = Term(reader.u64()?);
    if kind == PRE_VOTE {
        term = Term(term.0.checked_sub(1)?);
    }
    let (call, function) = match kind {
        REQUEST_VOTE => (Call::Request, Function::RequestVote),
        REQUEST_VOTE_REPLY => (Call::Response, Function::RequestVoteReply),
        APPEND_ENTRIES if payload.len() > HEAD => (Call::Request, Function::AppendEntries),
        APPEND_ENTRIES => (Call::Request, Function::Heartbeat),
        APPEND_ENTRIES_REPLY => (Call::Response, Function::AppendEntriesReply),
        PRE_VOTE => (Call::Request, Function::PreVote),
        PRE_VOTE_REPLY => (Call::Response, Function::PreVoteReply),
        INSTALL_SNAPSHOT => (Call::Request, Function::InstallSnapshot),
        INSTALL_SNAPSHOT_REPLY => (Call::Response, Function::InstallSnapshotReply),
        CONTACT => (Call::Request, Function::Contact),
        CONTACT_REPLY => (Call::Response, Function::ContactReply),
        TIMEOUT_NOW => (Call::Notice, Function::TimeoutNow),
        // The leader answers this once a quorum has replied, or never. So it is no call with a deadline.
        READ_INDEX => (Call::Notice, Function::ReadIndex),
        READ_INDEX_REPLY => (Call::Notice, Function::ReadIndexReply),
        _ => return None,
    };
    let grants_vote = kind == REQUEST_VOTE_REPLY && reader.bool()?;
    Some(Class { call, term, grants_vote, function: Some(function) })
}

/// Reads numbers from the front of a payload.
struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    #[inline]
    fn take<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (head, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(*head)
    }

    #[inline]
    fn u64(&mut self) -> Option<u64> {
        self.take().map(u64::from_le_bytes)
    }

    #[inline]
    fn u32(&mut self) -> Option<u32> {
        self.take().map(u32::from_le_bytes)
    }

    #[inline]
    fn bool(&mut self) -> Option<bool> {
        match self.take()? {
            [0] => Some(false),
            [1] => Some(true),
            _ => None,
        }
    }
}
