//! Whether a message that may have been corrupted or forged makes sense.

use super::ballots;
use super::entry::Record;
use super::wire::{HEAD, KEEP_ALIVE, all_ballots, decode, head};
use omnipaxos::messages::Message;
use omnipaxos::messages::sequence_paxos::PaxosMsg;
use omnipaxos::util::LogSync;
use squall_core::ids::{NodeId, Term};
use squall_core::replica::{Flaw, Status};

/// How far terms can be ahead of a server's own.
const FURTHEST: u64 = 1_000 << 20;

/// The first flaw of a payload, for a replica of this status.
pub(super) fn examine(kind: u8, payload: &[u8], status: &Status) -> Result<(), Flaw> {
    let (_, term) = head(payload).ok_or(Flaw::Undecodable)?;
    let furthest = Term(status.term.0.saturating_add(FURTHEST));
    if kind == KEEP_ALIVE {
        return Ok(());
    }

    // Sender and receiver make no difference here.
    let message = decode(kind, &payload[HEAD..], NodeId(1), NodeId(2)).ok_or(Flaw::Undecodable)?;
    if term > furthest || !all_ballots(&message, |ballot| ballots::term(ballot) <= furthest) {
        return Err(Flaw::TermJump);
    }
    match message {
        Message::BLE(_) => Ok(()),
        Message::SequencePaxos(message) => examine_message(&message.msg, status),
    }
}

fn examine_message(message: &PaxosMsg<Record>, status: &Status) -> Result<(), Flaw> {
    let last = status.last.0 as usize;
    let ordered = |indexes: &[usize]| {
        if indexes.is_sorted() { Ok(()) } else { Err(Flaw::Indexes) }
    };
    match message {
        PaxosMsg::Prepare(it) => ordered(&[it.decided_idx, it.accepted_idx]),
        PaxosMsg::Promise(it) => {
            ordered(&[it.decided_idx, it.accepted_idx])?;
            let Some(sync) = &it.log_sync else { return Ok(()) };
            if sync.sync_idx.checked_add(sync.suffix.len()) != Some(it.accepted_idx) {
                return Err(Flaw::Indexes);
            }
            examine_sync(sync, ballots::term(&it.n_accepted), status)
        }
        PaxosMsg::AcceptSync(it) => {
            ordered(&[it.decided_idx, it.log_sync.sync_idx.saturating_add(it.log_sync.suffix.len())])?;
            examine_sync(&it.log_sync, ballots::term(&it.n), status)
        }
        PaxosMsg::AcceptDecide(it) => {
            ordered(&[it.decided_idx, last.saturating_add(it.entries.len())])?;
            examine_entries(&it.entries, ballots::term(&it.n))
        }
        PaxosMsg::Accepted(it) => ordered(&[it.accepted_idx, last]),
        PaxosMsg::Decide(it) => ordered(&[it.decided_idx, last]),
        _ => Ok(()),
    }
}

/// New entries must follow existing ones, and must not replace decided ones.
fn examine_sync(sync: &LogSync<Record>, most: Term, status: &Status) -> Result<(), Flaw> {
    if !(status.commit.0..=status.last.0).contains(&(sync.sync_idx as u64)) {
        return Err(Flaw::Indexes);
    }
    examine_entries(&sync.suffix, most)
}

fn examine_entries(entries: &[Record], most: Term) -> Result<(), Flaw> {
    if entries.iter().map(Record::term).chain([most]).is_sorted() { Ok(()) } else { Err(Flaw::Entries) }
}
