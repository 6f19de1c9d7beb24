//! Raft, as a state machine without input or output of its own.
//!
//! Raft keeps a log of commands the same on several servers, so that a service survives the failure of a
//! minority of them. This page explains the protocol step by step, and names the code behind each step.
//! Numbers such as 5.2 are sections of the paper: Ongaro and Ousterhout, "In search of an understandable
//! consensus algorithm", extended version. "Thesis" is Ongaro's dissertation. `tests/raft/scripts` has a
//! script for each rule that shows it at work, message by message; its README lists them.
//!
//! Two kinds of lines are not Raft, and can be skipped. `planted!(..)` is a bug that a scenario can switch
//! on, to see which safety rule breaks without that step (`bugs.rs`). `quirk!(..)` imitates another
//! implementation (`quirks/`).
//!
//! # The core
//!
//! **1. Terms (5.1).** Time is divided into numbered terms, each with at most one leader. Every message
//! carries its sender's term. A server that sees a higher term adopts it and becomes a follower. Messages of
//! a lower term are refused or ignored. All of this happens in one place, `Raft::receive`.
//!
//! **2. Electing a leader (5.2, 5.4.1).** All servers start as followers. A follower that hears from no
//! leader for its election timeout becomes a candidate: it raises its term, votes for itself and asks all
//! others for their votes (`candidate.rs`). A server grants one vote in each term, first come, first served,
//! and only to a candidate whose log is at least as up to date as its own (`voting.rs`): the later last term
//! wins, then the longer log. Any two majorities share a server, so there is at most one winner. If nobody
//! wins, the candidates try again.
//!
//! Timeouts are random (`timer.rs`), so that usually one server campaigns before the others. The election
//! timer restarts when a server grants a vote and when it hears from the current leader, but never when it
//! refuses a vote. Otherwise a candidate that can't win could keep all others from trying.
//!
//! **3. Replicating the log (5.3).** The leader appends each command to its log and sends it on, together
//! with the index and term of the entry before it (`leader.rs`). A follower that lacks that entry refuses.
//! Otherwise it removes entries that conflict and appends those that are new (`follower.rs`). Entries that
//! agree stay, even if the message ends earlier: it may be a late one.
//!
//! When a follower refuses, the leader has to find where the two logs agree. The refusal carries a hint: the
//! follower's last entry that could be the leader's, judged by its term. The leader skips its own entries of
//! later terms in the same way. So this takes at most one round trip for each term in which the logs differ,
//! not one for each entry (as in etcd's raft). Once the logs agree, the leader sends entries without waiting
//! for replies (`progress.rs`, thesis 10.2.2). The next heartbeat reveals what was lost.
//!
//! **4. Committing (5.3, 5.4.2).** An entry is committed once a majority has it. It will then survive, and
//! may be applied to the state machine. The leader counts only entries of its *own* term in this way; earlier
//! ones are committed along with them. Figure 8 of the paper shows how an older entry could be lost even
//! though a majority has it. So that nothing waits for the next command, each leader begins its term with an
//! entry that does nothing (thesis 6.4). `quorum.rs` does the counting. Followers learn the commit index from
//! the next message, or at once with the option `announce_commits`.
//!
//! **5. Surviving crashes (figure 2; thesis 3.8, 10.2.1).** A server must not forget its term, its vote or an
//! entry that it has acknowledged. So a message leaves only after everything that it promises is on disk:
//! each one names the write that it waits for (`writes.rs`, `Raft::reply`). A leader may send entries that
//! its own disk is still writing, but counts itself only once they are durable. The commit index need not be
//! saved. After a restart it begins at the last snapshot, and entries are applied again from there.
//!
//! # What a real system needs besides
//!
//! **Snapshots (7; thesis 5; `snapshot/`).** A log can't grow for ever. Each server saves its state machine
//! from time to time and cuts off the entries that this snapshot covers. A follower that lacks some of them
//! gets the snapshot, in chunks.
//!
//! **Reads (thesis 6.4; `reads.rs`).** A read need not go through the log. A leader may answer from its state
//! machine once a majority has confirmed that it still leads. With leases, such a confirmation stays valid
//! for a while.
//!
//! **Changing the members (thesis 4; `membership.rs`, `membership_change.rs`).** The log itself names the
//! members of the cluster. One voter can be added or removed at a time; replacing one goes through a joint
//! configuration, in which both the old and the new majority must agree. New voters first catch up as
//! learners.
//!
//! **Leadership transfer (thesis 3.10; `transfer.rs`).** A leader can hand over without an outage. It stops
//! taking commands, brings its successor up to date and asks it to campaign at once.
//!
//! # Options that keep a leader in office, or depose it
//!
//! **Pre-vote (thesis 9.6; `pre_vote.rs`).** Before it raises its term, a server asks whether a majority
//! would vote for it. Others say no while they hear from a leader. So a server that was cut off does not
//! depose the leader when it returns.
//!
//! **Check-quorum (thesis 6.2; `check_quorum.rs`).** A leader that no longer hears from a majority steps
//! down. Its remaining followers can then help to elect another, and its clients look elsewhere. Pre-vote
//! without check-quorum can leave a cluster without a working leader for ever: the scenarios in
//! `scenarios/partial` show which options recover from which partition.
//!
//! **Sticky servers (thesis 4.2.3; `voting.rs`).** A server that hears from a leader ignores requests for
//! votes, and the term in them. That protects the leader from servers that were removed or are half cut off.
//! It does not help once such a server has a higher term and refuses the leader's entries: that costs an
//! election.
//!
//! **Priorities (as in raft-rs; `voting.rs`).** Between servers with equal logs, those of higher priority are
//! preferred as leaders.
//!
//! **Flow control (thesis 10.2; `flow_control.rs`, `window.rs`, `early_entries.rs`).** The messages in flight
//! to a follower can be limited. A follower may keep entries that arrive too early. A leader with too many
//! uncommitted commands refuses more.
//!
//! # Faults beyond the paper
//!
//! **Corrupted and forged messages.** Anything may arrive from the network. A message is dropped if it can't
//! be decoded, answers nothing that was asked, or asks for something that no leader would: to remove
//! committed entries, for example. Whatever else a server believes, it keeps its own state consistent and
//! never panics. The tests in `hostile` hold it to that.
//!
//! **Blank disks.** A server that finds no initial members on its disk may have forgotten a vote or an entry,
//! so it stays silent. A server that finds some, but is not one of them, is a spare: it has promised nothing,
//! and waits to be added.
//!
//! Client sessions (6.3) are the state machine's business. Requests for votes are not repeated within a term:
//! if they get lost, the next campaign follows.

// These two come first, for their macros.
#[macro_use]
mod quirks;
#[macro_use]
mod bugs;

mod candidate;
mod check_quorum;
mod early_entries;
mod flow_control;
mod follower;
mod forged;
#[cfg(test)]
mod hostile;
mod leader;
mod log;
mod membership;
mod membership_change;
pub mod message;
mod node;
mod plausibility;
mod pre_vote;
mod progress;
mod quorum;
mod reads;
mod snapshot;
mod timer;
mod transfer;
mod voting;
mod window;
mod writes;

pub use node::Raft;

use crate::replica::{Boot, Class, Content, Effects, Flaw, Replica, Software, Status, Unrecoverable};
use crate::rng::Expansion;

/// Squall's own Raft.
#[derive(Clone, Copy, Debug, Default)]
pub struct RaftSoftware;

impl Software for RaftSoftware {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        Ok(Box::new(Raft::boot(boot, out)?))
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        message::classify(kind, payload)
    }

    fn binds(&self, kind: u8) -> bool {
        // With `eager_votes` a candidate asks before its term is durable.
        kind != message::REQUEST_VOTE
    }

    fn has_access_by_role(&self) -> bool {
        true
    }

    fn needs_term_before_log(&self) -> bool {
        true
    }

    fn examine(&self, kind: u8, payload: &[u8], status: &Status) -> Result<(), Flaw> {
        plausibility::examine(kind, payload, status)
    }

    fn forge(&self, overheard: Status, words: &mut Expansion, payload: &mut Vec<u8>) -> u8 {
        forged::forge(overheard, words, payload)
    }

    fn content(&self, kind: u8, payload: &[u8]) -> Option<Content> {
        message::Message::decode(kind, payload)?.content()
    }

    fn needs_effect_check(&self) -> bool {
        false
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        message::kind_name(kind)
    }
}
