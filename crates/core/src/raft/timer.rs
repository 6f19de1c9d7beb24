//! The election timer: as in the Raft paper (5.2), or as in the system that the cluster is like.
//!
//! - **Ticks** (etcd's raft, raft-rs). Timeouts are whole ticks, and each server ticks in its own phase. A tick that has
//!   begun counts, so a timeout ends up to one tick early. Every higher term restarts the timer, even if the vote is
//!   refused: a candidate that can't win delays those that can.
//! - **Polled** (hashicorp/raft). Messages don't restart a follower's timer. When it runs out, the follower campaigns
//!   if it has heard nothing for the minimum timeout, and otherwise starts it again. Until then it keeps its leader and
//!   refuses to vote, so the slowest server of a majority decides when there is a new leader.

use super::node::Raft;
use crate::ids::{NodeId, Term};
use crate::replica::{ReadBy, Role, System, Timers};
use crate::rng::Distribution;
use crate::time::{Duration, LocalTime};

/// What ticking and polled timers keep besides their deadline.
#[derive(Debug, Default)]
pub(super) struct Timer {
    /// A random word that shifts this server's ticks.
    pub(super) phase: Option<u64>,
    /// When a polling follower last heard from a leader or gave its vote.
    contact: Option<LocalTime>,
}

impl Raft {
    #[inline]
    pub(super) fn timers(&self) -> Timers {
        self.quirks.system.map_or(Timers::Exact, System::timers)
    }

    /// Draws a new election timeout. Random timeouts make split votes rare (5.2).
    pub(super) fn draw_timeout(&mut self) {
        if self.keeps_first_timeout() {
            return;
        }
        self.timeout = self.options.draw_timeout(&mut self.stream);
    }

    /// Restarts the election timer.
    #[inline]
    pub(super) fn restart_timer(&mut self) {
        self.election_due = self.now + self.timeout.max(Duration::from_nanos(1));
        if self.quirks.system.is_some() {
            self.align_with_ticks();
        }
    }

    /// Puts the next election off, after a message from the leader or a vote for another server.
    #[inline]
    pub(super) fn postpone_election(&mut self, was_follower: bool) {
        if self.quirks.system.is_some() && self.timers() == Timers::Polled {
            self.timer.contact = Some(self.now);
            if was_follower && self.memberships.campaigns {
                return;
            }
        }
        self.restart_timer();
    }

    /// Starts the timer after which a candidate or pre-candidate tries again.
    pub(super) fn start_candidate_timer(&mut self) {
        let Some((least, most)) = self.quirks.candidate_timeout else { return self.restart_timer() };
        let timeout = Distribution::Uniform(least, most).sample(self.stream.word());
        self.election_due = self.now + timeout.max(Duration::from_nanos(1));
    }

    /// Whether a higher term restarts the timer of this server in its present role.
    pub(super) fn new_term_restarts_timer(&self) -> bool {
        match self.timers() {
            Timers::Exact => self.role == Role::Leader,
            Timers::Ticks { .. } => true,
            Timers::Polled => self.role != Role::Follower,
        }
    }

    /// Whether a request of this term for a vote or a read index gets no answer. Its sender does not learn of the later
    /// term then, so its timer runs on.
    pub(super) fn drops_request_of(&self, term: Term) -> bool {
        term < self.term && matches!(self.timers(), Timers::Ticks { .. })
    }

    /// Handles the end of a polled timer. Returns whether the server stays a follower for another round.
    pub(super) fn polls_again(&mut self) -> bool {
        if self.timers() != Timers::Polled || self.role != Role::Follower {
            return false;
        }
        let is_recent = self.timer.contact.is_some_and(|at| self.now < at + self.options.election_timeout.0);
        if is_recent {
            self.draw_timeout();
            self.restart_timer();
        } else {
            self.leader = None;
        }
        is_recent
    }

    /// Makes the timer run out now.
    pub(super) fn expire_timer(&mut self) {
        (self.election_due, self.timer.contact) = (self.now, None);
    }

    /// Whether a follower still relies on its leader when this candidate asks for its vote.
    pub(super) fn relies_on_leader(&self, candidate: NodeId) -> bool {
        let least = self.options.election_timeout.0;
        match self.timers() {
            Timers::Polled if self.memberships.campaigns => self.leader != Some(candidate),
            Timers::Exact | Timers::Polled => self.now < self.leader_heard + least,
            Timers::Ticks { .. } => self.now < self.end_of_ticks(self.leader_heard, least),
        }
    }

    #[cold]
    fn align_with_ticks(&mut self) {
        let Some(tick) = self.tick() else { return };
        self.election_due = self.end_of_ticks(self.now, self.timeout);
        // Leases rest on the whole minimum timeout.
        if self.options.reads.by == ReadBy::Lease
            && self.election_due < self.now + self.options.election_timeout.0
        {
            self.election_due += tick;
        }
    }

    fn tick(&self) -> Option<Duration> {
        let Timers::Ticks { per_heartbeat } = self.timers() else { return None };
        Some(Duration::from_nanos((self.options.heartbeat.nanos() / per_heartbeat).max(1)))
    }

    /// When the whole ticks of a timeout that began at `start` are over. They cover at least the minimum timeout.
    fn end_of_ticks(&self, start: LocalTime, timeout: Duration) -> LocalTime {
        let tick = self.tick().map_or(1, Duration::nanos);
        let ticks =
            (timeout.nanos() / tick).max(self.options.election_timeout.0.nanos().div_ceil(tick)).max(1);
        let begun = (start.nanos() % tick + self.timer.phase.unwrap_or(0) % tick) % tick;
        start + Duration::from_nanos(ticks.saturating_mul(tick) - begun)
    }
}
