// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! Log replication (Raft paper, sections 5.3 and 5.4.2).

use super::{Role, Server};
use crate::message::{Entry, Message};
use crate::platform::Platform;
use tokio::time::Instant;

/// Maximum number of entries in a request.
const BATCH: usize = 32;

/// What a leader knows of a follower.
pub(super) struct Progress {
    /// The entry after which the next request begins.
    previous: usize,
    /// The follower has the leader's log up to this entry.
    matched: usize,
    /// Whether a request is on its way. The next one waits for its reply, or for the next heartbeat.
    is_waiting: bool,
}

/// The leader.
impl<P: Platform> Server<P> {
    pub(super) fn lead(&mut self) {
        self.role = Role::Leader;
        self.deadline = Instant::now();
        let progress = || Progress { previous: self.log.len(), matched: 0, is_waiting: false };
        self.followers = self.peers.iter().map(|peer| (*peer, progress())).collect();

        // Entries of earlier terms are committed only with one of this term.
        self.append(String::new());
    }

    pub(super) fn append(&mut self, command: String) {
        self.write(self.log.len(), &[Entry { term: self.term, command }]);
    }

    /// Sends each follower the entries that it lacks.
    pub(super) fn replicate(&mut self, is_heartbeat: bool) {
        if is_heartbeat {
            self.deadline = Instant::now() + self.platform.heartbeat();
        }
        for &peer in &self.peers {
            let follower = self.followers.get_mut(&peer).expect("every peer follows");
            let index = follower.previous;
            if is_heartbeat || !follower.is_waiting && index < self.log.len() {
                follower.is_waiting = true;
                let entries = self.log.iter().skip(index).take(BATCH).cloned().collect();
                let (term, previous, commit) = (self.term, (self.term_at(index), index), self.commit);
                self.requests.push((peer, Message::AppendEntries { term, previous, entries, commit }));
            }
        }
    }

    pub(super) fn note_appended(&mut self, from: u64, index: usize) {
        if let Some(follower) = self.followers.get_mut(&from).filter(|it| index >= it.matched) {
            // The reply to a repeated request must not start a second stream of requests.
            follower.is_waiting &= index == follower.matched && index < self.log.len();
            (follower.previous, follower.matched) = (index, index);
        }
    }

    pub(super) fn note_refused(&mut self, from: u64, index: usize) {
        if let Some(follower) = self.followers.get_mut(&from).filter(|it| index < it.previous) {
            (follower.previous, follower.is_waiting) = (index.max(follower.matched), false);
        }
    }

    /// Commits the last entry of this term that a majority has. The leader's own log must be durable.
    fn advance_commit(&mut self) {
        let copies = |index| 1 + self.followers.values().filter(|it| it.matched >= index).count();
        let ends = self.followers.values().map(|it| it.matched).chain([self.log.len()]);
        let replicated = ends.filter(|index| self.is_quorum(copies(*index))).max().unwrap_or(0);
        if replicated > self.commit && self.term_at(replicated) == self.term {
            self.commit = replicated;
        }
    }
}

/// Every server.
impl<P: Platform> Server<P> {
    /// Takes a leader's entries, if the log has the one before them.
    pub(super) fn follow(
        &mut self,
        term: u64,
        previous: (u64, usize),
        entries: &[Entry],
        commit: usize,
    ) -> Message {
        if term < self.term {
            return Message::Refused { term: self.term, index: 0 };
        }
        self.role = Role::Follower;
        self.postpone_election();

        let (previous_term, before) = previous;
        if before > self.log.len() {
            return Message::Refused { term, index: self.log.len() };
        }
        let own_term = self.term_at(before);
        if own_term != previous_term {
            return Message::Refused { term, index: self.log.partition_point(|entry| entry.term < own_term) };
        }

        // A late request must not remove the entries that came after it.
        let same =
            entries.iter().zip(&self.log[before..]).take_while(|(new, old)| new.term == old.term).count();
        if same < entries.len() {
            self.write(before + same, &entries[same..]);
        }

        // Entries after those of the request may still differ from the leader's.
        let index = before + entries.len();
        self.commit = self.commit.max(commit.min(index));
        Message::Appended { term, index }
    }

    /// Replaces all but the first `keep` entries.
    fn write(&mut self, keep: usize, entries: &[Entry]) {
        self.log.truncate(keep);
        self.log.extend_from_slice(entries);
        self.platform.save_log(keep, entries);
        self.has_unsynced = true;
    }

    pub(super) fn apply_committed(&mut self) {
        if self.role == Role::Leader {
            self.advance_commit();
        }
        for entry in &self.log[self.applied..self.commit] {
            self.platform.apply(&entry.command);
        }
        self.applied = self.commit;
    }
}
