//! The election timer (5.2).

use super::node::Raft;
use crate::ids::NodeId;
use crate::time::Duration;

impl Raft {
    /// Draws a new election timeout. Random timeouts make split votes rare, and unlikely to repeat.
    pub(super) fn draw_timeout(&mut self) {
        planted!(self, TimeoutDrawnOnce if self.timeout > Duration::ZERO => return);
        self.timeout = self.options.draw_timeout(&mut self.stream);
    }

    /// Starts the election timer of a server that boots.
    pub(super) fn start_first_timer(&mut self) {
        self.election_due = self.now + self.timeout.max(Duration::from_nanos(1));
        quirk!(self.options.quirks.system.is_some() => self.draw_phase_of_ticks());
    }

    /// Restarts the election timer.
    #[inline]
    pub(super) fn restart_timer(&mut self) {
        self.election_due = self.now + self.timeout.max(Duration::from_nanos(1));
        quirk!(self.options.quirks.system.is_some() => self.align_with_ticks());
    }

    /// Puts the next election off, after a message from the leader or a vote for another server.
    #[inline]
    pub(super) fn postpone_election(&mut self, was_follower: bool) {
        quirk!(self.options.quirks.system.is_some() && self.polls_after_contact(was_follower) => return);
        self.restart_timer();
    }

    /// Starts the timer after which a candidate or pre-candidate tries again.
    pub(super) fn start_candidate_timer(&mut self) {
        quirk!(Some(range) = self.options.quirks.candidate_timeout => return self.start_timer_within(range));
        self.restart_timer();
    }

    /// Makes the timer run out now.
    pub(super) fn expire_timer(&mut self) {
        self.election_due = self.now;
        self.timer.forget_contact();
    }

    /// Whether a follower still relies on its leader when this candidate asks for its vote: it has heard from
    /// the leader within the minimum election timeout (thesis 4.2.3).
    pub(super) fn relies_on_leader(&self, candidate: NodeId) -> bool {
        quirk!(Some(relies) = self.imitated_reliance(candidate) => return relies);
        self.now < self.leader_heard + self.options.election_timeout.0
    }
}
