//! Runs the crate `omnipaxos` in Squall: Omni-Paxos (Ng, Haridi, Carbone: EuroSys 2023).
//!
//! A replica is the crate's `OmniPaxos` over a `log::Log`. What a step leaves in it becomes effects.
//!
//! - **Terms are ballots** (`ballots`): ballot 3 of node 2 is term 3002. A server that prepares a ballot is a
//!   candidate, a promise is a vote, and a server with the promises of a majority leads.
//! - **The disk.** The crate treats its writes as durable at once. So messages wait until everything written
//!   before them is durable, and a node reports itself as leader only when the log that it has taken over is
//!   durable.
//! - **The accepted round.** The crate stores in which ballot a log was accepted, which Squall's disks have
//!   no place for. So a server that prepares a ballot proposes an empty entry, as Raft's leaders do. It is
//!   the last entry of each log accepted in that ballot, so after a crash the last entry's term gives the
//!   accepted round. The disk also keeps the decided index, as the crate's own storage does: with it a leader
//!   sends a restarted server only what follows it.
//! - **Links.** The crate expects sessions that keep the order and lose nothing, as TCP provides, and both
//!   ends have to be told when a session was lost. It notices a missing `AcceptDecide` only at the next one,
//!   and never repeats an `Accepted` or a `Decide`. So its nodes use Squall's connections. Heartbeats have
//!   their own, or else a follower would give its leader up while it is sent a long log.
//! - **Time** is counted in heartbeats (`rounds`).
//! - **Proposals** are not forwarded: a server that does not lead refers clients to its leader.
//! - **Panics.** The crate panics when it finds an assumption violated. Only that replica's process ends
//!   (`guarded`).
//!
//! All safety rules of Raft apply to the protocol. A ballot has only one possible leader. A leader changes
//! earlier entries only before it reports itself as leader. Entries carry their leader's ballot. Promises
//! bring the log of the latest ballot, and are durable before they are sent.

mod ballots;
mod entry;
mod forged;
mod log;
mod node;
mod plausibility;
mod rounds;
mod wire;

use squall_core::replica::{
    Boot, Class, Effects, Flaw, Replica, Silent, Software, Status, Unrecoverable, guarded,
};
use squall_core::rng::Expansion;

/// The crate `omnipaxos`.
#[derive(Clone, Copy, Debug, Default)]
pub struct OmniPaxosSoftware;

impl Software for OmniPaxosSoftware {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        match boot.recovered.genesis {
            Some(members) if members.voters_hold(boot.id) => {
                guarded(|| node::Node::boot(&boot, &members, out))
            }
            _ => Ok(Box::new(Silent)),
        }
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        wire::classify(kind, payload)
    }

    fn examine(&self, kind: u8, payload: &[u8], status: &Status) -> Result<(), Flaw> {
        plausibility::examine(kind, payload, status)
    }

    fn forge(&self, overheard: Status, words: &mut Expansion, payload: &mut Vec<u8>) -> u8 {
        forged::forge(overheard, words, payload)
    }

    fn uses_connections(&self) -> bool {
        true
    }

    fn is_urgent(&self, kind: u8) -> bool {
        wire::is_heartbeat(kind)
    }

    fn needs_effect_check(&self) -> bool {
        false
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        wire::name(kind)
    }
}
