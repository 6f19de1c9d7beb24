//! Whether a message that may have been corrupted or forged makes sense.

use super::chunks::Chunk;
use super::wire::{HEAD, decode, type_of};
use raft::eraftpb::MessageType;
use squall_core::ids::NodeId;
use squall_core::replica::{Flaw, Status};

/// How far terms and indexes can be ahead of a server's own.
const FURTHEST: u64 = 1 << 40;

/// The first flaw of a payload, for a replica of this status.
pub(super) fn examine(kind: u8, payload: &[u8], status: &Status) -> Result<(), Flaw> {
    if type_of(kind) == Some(MessageType::MsgSnapshot) {
        let bytes = payload.get(HEAD..).ok_or(Flaw::Undecodable)?;
        return Chunk::decode(bytes).map(drop).ok_or(Flaw::Undecodable);
    }
    // Sender and receiver make no difference here.
    let message = decode(kind, payload, NodeId(1), NodeId(2)).ok_or(Flaw::Undecodable)?;
    if message.term > status.term.0.saturating_add(FURTHEST) {
        return Err(Flaw::TermJump);
    }
    let message_type = message.get_msg_type();
    let furthest = status.last.0.saturating_add(FURTHEST);
    if [message.index, message.commit, message.reject_hint].into_iter().any(|index| index > furthest) {
        return Err(Flaw::Indexes);
    }
    // A heartbeat commits only entries that the leader knows its receiver to have.
    if message_type == MessageType::MsgHeartbeat
        && message.commit > status.last.0
        && message.term == status.term.0
    {
        return Err(Flaw::Indexes);
    }
    if message_type != MessageType::MsgAppend {
        return Ok(());
    }
    let mut before = (message.index, message.log_term);
    for entry in &message.entries {
        let is_next = entry.index == before.0 + 1 && entry.term >= before.1 && entry.term <= message.term;
        if !is_next {
            return Err(Flaw::Entries);
        }
        before = (entry.index, entry.term);
    }
    Ok(())
}
