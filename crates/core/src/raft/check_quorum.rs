//! Whether a leader still hears from a quorum (thesis 6.2).
//!
//! A follower waits the minimum election timeout for a heartbeat. The leader waits for the heartbeat and its
//! reply, so for twice as long: it does not step down while a majority still hears it in time. Any reply of
//! the leader's term counts, also those to the rounds of contact that reads need.

use super::node::Raft;
use super::quorum;
use crate::collections::SortedMap;
use crate::ids::{NodeId, NodeSet};
use crate::replica::Role;
use crate::time::{Duration, LocalTime};

/// When a leader last heard from a majority.
#[derive(Clone, Debug, Default)]
pub(super) struct QuorumContact {
    /// When it was elected. A peer that has not replied since counts as heard then.
    pub(super) elected: LocalTime,
    /// When it added voters that it had not waited for. Until its first reply each counts as heard then.
    added: SortedMap<NodeId, LocalTime>,
    /// The earliest time at which the quorum can be lost, as of the last check. It is checked again then.
    pub(super) due: LocalTime,
    /// A buffer for the times at which peers were heard.
    heard: Vec<LocalTime>,
}

impl QuorumContact {
    /// Starts the watch of a new leader, which may go without a reply for `quorum_timeout`.
    pub(super) fn elected(&mut self, now: LocalTime, quorum_timeout: Duration) {
        (self.elected, self.due) = (now, now + quorum_timeout);
        self.added.clear();
    }

    /// Gives a new voter a whole quorum timeout for its first reply.
    pub(super) fn added(&mut self, voter: NodeId, now: LocalTime) {
        self.added.insert(voter, now);
    }

    /// Since when the leader has waited for the first reply of a peer.
    pub(super) fn waits_since(&self, peer: NodeId) -> LocalTime {
        self.added.get(&peer).copied().unwrap_or(self.elected)
    }
}

impl Raft {
    /// How long a leader goes on leading without hearing from a majority.
    pub(super) fn quorum_timeout(&self) -> Duration {
        quirk!(Some(timeout) = self.imitated_quorum_timeout() => return timeout);
        self.options.election_timeout.0.saturating_mul(2)
    }

    /// Whether this leader has not heard from a majority, itself included, for too long. Another leader may
    /// have been elected by then.
    ///
    /// This is checked with each heartbeat, so that a leader that gets replies is never woken for it alone,
    /// and at the time when it is due.
    pub(super) fn has_lost_quorum(&mut self) -> bool {
        let members = self.members();
        let mut contact = self.heard_from_majority(members.voters);
        if members.is_joint() {
            contact = contact.min(self.heard_from_majority(members.outgoing));
        }
        quirk!(Some(check) = self.quorum_check_before(contact) => let contact = check);
        self.contact.due = contact + self.quorum_timeout();
        self.now >= self.contact.due
    }

    /// The time since which a majority of these voters has been heard. The leader hears itself now, if it is
    /// a voter.
    fn heard_from_majority(&mut self, voters: NodeSet) -> LocalTime {
        let QuorumContact { elected, added, heard, .. } = &mut self.contact;
        let peers = self.peers.ids().iter().zip(&self.progress).filter(|(id, _)| voters.contains(**id));
        heard.clear();
        heard.extend(peers.map(|(id, progress)| {
            let since = added.get(id).copied().unwrap_or(*elected);
            planted!(self, QuorumNeverExpires if progress.last_heard().is_some() => return self.now);
            progress.last_heard().unwrap_or(since)
        }));
        if voters.contains(self.id) {
            heard.push(self.now);
        }
        quorum::reached_by_majority(heard).unwrap_or(self.now)
    }

    /// Becomes a follower without a leader, in the same term.
    pub(super) fn step_down(&mut self) {
        assert_eq!(self.role, Role::Leader, "only a leader steps down");
        self.role = Role::Follower;
        self.leader = None;
        self.transfer = None;
        self.memberships.due = true;
        self.restart_timer();
    }
}
