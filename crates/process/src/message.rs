//! A message between nodes. Its meaning travels with it, so that Squall never has to ask the child.
//!
//! `term | four numbers of its meaning | mark | snapshot's index, term and length | snapshot | body`

use crate::protocol::Meaning;
use squall_core::ids::{Index, Term};
use squall_core::replica::{Bytes, Call, Class, Content, Effects, Function, Mark, Snapshot, numbers};

/// The kind of a message is this plus the number of its function. No adapter of Squall uses these kinds.
const FIRST_KIND: u8 = 100;

/// The kind of a message without a function.
const OTHER: u8 = FIRST_KIND - 1;

/// A message that has arrived.
pub(crate) struct Message {
    pub(crate) mark: Mark,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) body: String,
}

impl Message {
    /// Returns the kind and the payload.
    pub(crate) fn encode(self, term: u32, meaning: Meaning, out: &mut Effects) -> (u8, Bytes) {
        let (function, fields) = flattened(meaning);
        let Mark { life, number, breaks } = self.mark;
        let snapshot = self.snapshot.unwrap_or_default();
        let rest = [life, number, breaks, snapshot.index.0, snapshot.term.0, snapshot.data.len() as u64];

        let payload = out.write(|buffer| {
            for number in [term].into_iter().chain(fields).map(u64::from).chain(rest) {
                buffer.extend_from_slice(&number.to_le_bytes());
            }
            buffer.extend_from_slice(&snapshot.data);
            buffer.extend_from_slice(self.body.as_bytes());
        });
        (function.map_or(OTHER, |function| FIRST_KIND + function as u8), payload)
    }

    pub(crate) fn decode(payload: &[u8]) -> Option<Self> {
        let ([.., life, number, breaks, index, term, length], rest) = numbers::<11>(payload)?;
        let (data, body) = rest.split_at_checked(length as usize)?;
        let snapshot =
            Snapshot { index: Index(index), term: Term(term), membership: None, data: data.to_vec() };
        Some(Self {
            mark: Mark { life, number, breaks },
            snapshot: (length > 0).then_some(snapshot),
            body: str::from_utf8(body).ok()?.to_owned(),
        })
    }
}

/// The function of a message, and the numbers that [`content`] reads.
fn flattened(meaning: Meaning) -> (Option<Function>, [u32; 4]) {
    let (function, fields) = match meaning {
        Meaning::RequestVote { last_index, last_term } => {
            (Function::RequestVote, [last_index, last_term, 0, 0])
        }
        Meaning::PreVote { last_index, last_term } => (Function::PreVote, [last_index, last_term, 0, 0]),
        Meaning::RequestVoteReply { granted } => (Function::RequestVoteReply, [granted.into(), 0, 0, 0]),
        Meaning::PreVoteReply { granted } => (Function::PreVoteReply, [granted.into(), 0, 0, 0]),
        Meaning::AppendEntries { prev_index, prev_term, count, commit } => {
            let function = if count == 0 { Function::Heartbeat } else { Function::AppendEntries };
            (function, [prev_index, prev_term, count, commit])
        }
        Meaning::AppendEntriesReply { success, index } => {
            (Function::AppendEntriesReply, [success.into(), index.is_some().into(), index.unwrap_or(0), 0])
        }
        Meaning::InstallSnapshot { index } => (Function::InstallSnapshot, [index, 0, 0, 0]),
        Meaning::InstallSnapshotReply => (Function::InstallSnapshotReply, [0; 4]),
        Meaning::Other => return (None, [0; 4]),
    };
    (Some(function), fields)
}

pub(crate) fn content(kind: u8, payload: &[u8]) -> Option<Content> {
    let ([_, fields @ ..], _) = numbers::<5>(payload)?;
    Some(match (function(kind)?, fields) {
        (Function::RequestVote | Function::PreVote, [index, term, ..]) => {
            Content::Candidacy(Index(index), Term(term))
        }
        (Function::RequestVoteReply | Function::PreVoteReply, [granted, ..]) => Content::Vote(granted == 1),
        (Function::AppendEntries | Function::Heartbeat, [index, term, count, commit]) => {
            Content::Entries { after: (Index(index), Term(term)), count, commit: Index(commit) }
        }
        (Function::AppendEntriesReply, [1, 1, index, _]) => Content::Acknowledgement(Index(index)),
        (Function::AppendEntriesReply, [0, 1, index, _]) => Content::Refusal(Index(index)),
        (Function::InstallSnapshot, [index, ..]) => Content::Snapshot(Index(index)),
        _ => return None,
    })
}

pub(crate) fn classify(kind: u8, payload: &[u8]) -> Option<Class> {
    use Function::{AppendEntriesReply, InstallSnapshotReply, PreVoteReply, RequestVoteReply};
    let ([term, granted], _) = numbers(payload)?;
    let function = function(kind);
    let call = match function {
        Some(RequestVoteReply | PreVoteReply | AppendEntriesReply | InstallSnapshotReply) => Call::Response,
        Some(_) => Call::Request,
        None => Call::Notice,
    };
    let grants_vote = function == Some(RequestVoteReply) && granted == 1;
    Some(Class { call, term: Term(term), grants_vote, function })
}

/// Whether a kind commits its sender to its term. A pre-vote may bear a term that nobody has written.
pub(crate) fn binds(kind: u8) -> bool {
    !matches!(function(kind), None | Some(Function::PreVote | Function::PreVoteReply))
}

pub(crate) fn name(kind: u8) -> &'static str {
    if kind == OTHER { "Other" } else { function(kind).map_or("unknown", Function::name) }
}

fn function(kind: u8) -> Option<Function> {
    let function = Function::ALL.get(usize::from(kind.checked_sub(FIRST_KIND)?))?;
    Some(*function).filter(|function| *function <= Function::InstallSnapshotReply)
}
