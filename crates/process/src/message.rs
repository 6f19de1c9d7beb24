//! A message between nodes. Its meaning travels with it, so that Squall never has to ask the child.
//!
//! `term | four numbers of its meaning | mark | snapshot's index, term and length | snapshot | body`
//!
//! If it has receipts, [`END_OF_BODY`] and three numbers for each of them follow.

use crate::protocol::Meaning;
use crate::requests::Receipt;
use squall_core::ids::{Index, Term};
use squall_core::replica::{Bytes, Call, Class, Content, Effects, Function, Mark, Snapshot, numbers};

/// The kind of a message is this plus the number of its function. No adapter of Squall uses these kinds.
const FIRST_KIND: u8 = 100;

/// The kind of a message without a function.
const OTHER: u8 = FIRST_KIND - 1;

/// A byte that no text in UTF-8 has.
const END_OF_BODY: u8 = 0xff;

/// A message that has arrived.
pub(crate) struct Message {
    pub(crate) mark: Mark,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) body: String,
    pub(crate) receipts: Vec<Receipt>,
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

            buffer.extend((!self.receipts.is_empty()).then_some(END_OF_BODY));
            for &Receipt { request, index, term } in &self.receipts {
                buffer.extend([request, index.into(), term.into()].into_iter().flat_map(u64::to_le_bytes));
            }
        });
        (function.map_or(OTHER, |function| FIRST_KIND + function as u8), payload)
    }

    pub(crate) fn decode(payload: &[u8]) -> Option<Self> {
        let ([.., life, number, breaks, index, term, length], rest) = numbers::<11>(payload)?;
        let (data, rest) = rest.split_at_checked(length as usize)?;
        let body = rest.split(|byte| *byte == END_OF_BODY).next()?;

        let mut receipts = Vec::new();
        let mut rest = rest.get(body.len() + 1..).unwrap_or_default();
        while let Some(([request, index, term], more)) = numbers(rest) {
            receipts.push(Receipt { request, index: index as u32, term: term as u32 });
            rest = more;
        }

        let snapshot =
            Snapshot { index: Index(index), term: Term(term), membership: None, data: data.to_vec() };
        Some(Self {
            mark: Mark { life, number, breaks },
            snapshot: (length > 0).then_some(snapshot),
            body: str::from_utf8(body).ok()?.to_owned(),
            receipts,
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
