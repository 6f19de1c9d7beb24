//! The timers of the system that the cluster is like.
//!
//! - **Ticks** (etcd's raft, raft-rs). Timeouts are whole ticks, and each server ticks in its own phase. A
//!   tick that has begun counts, so a timeout ends up to one tick early. Every higher term restarts the
//!   timer, even if the vote is refused: a candidate that can't win delays those that can.
//! - **Polled** (hashicorp/raft). Messages don't restart a follower's timer. When it runs out, the follower
//!   campaigns if it has heard nothing for the minimum timeout, and otherwise starts it again. Until then it
//!   keeps its leader and refuses to vote, so the slowest server of a majority decides when there is a new
//!   leader.

use crate::ids::{NodeId, Term};
use crate::raft::node::Raft;
use crate::replica::{ReadBy, Role, System, Timers};
use crate::rng::Distribution;
use crate::time::{Duration, LocalTime};

/// What ticking and polled timers keep besides their deadline.
#[derive(Clone, Debug, Default)]
pub(in crate::raft) struct Timer {
    /// A random word that shifts this server's ticks.
    phase: u64,
    /// When a polling follower last heard from a leader or gave its vote.
    contact: Option<LocalTime>,
}

impl Timer {
    /// Lets a polling follower campaign when its timer next runs out.
    pub(in crate::raft) fn forget_contact(&mut self) {
        self.contact = None;
    }
}

impl Raft {
    #[inline]
    fn timers(&self) -> Timers {
        self.options.quirks.system.map_or(Timers::Exact, System::timers)
    }

    /// Gives a server that imitates a system its own phase.
    pub(in crate::raft) fn draw_phase_of_ticks(&mut self) {
        self.timer.phase = self.stream.word();
    }

    /// Notes a contact if the timer is polled. Returns whether the timer runs on.
    pub(in crate::raft) fn polls_after_contact(&mut self, was_follower: bool) -> bool {
        if self.timers() != Timers::Polled {
            return false;
        }
        self.timer.contact = Some(self.now);
        was_follower && self.memberships.campaigns
    }

    /// Starts the timer with a timeout of its own, which is drawn from this range.
    pub(in crate::raft) fn start_timer_within(&mut self, (least, most): (Duration, Duration)) {
        let timeout = Distribution::Uniform(least, most).sample(self.stream.word());
        self.election_due = self.now + timeout.max(Duration::from_nanos(1));
    }

    /// Whether the imitated system restarts the timer for a higher term, in this server's present role.
    pub(in crate::raft) fn restarts_timer_with_term(&self) -> bool {
        match self.timers() {
            Timers::Exact => false,
            Timers::Ticks { .. } => true,
            Timers::Polled => self.role != Role::Follower,
        }
    }

    /// Whether a request of this term for a vote or a read index gets no answer. Its sender does not learn of
    /// the later term then, so its timer runs on.
    pub(in crate::raft) fn drops_request_of(&self, term: Term) -> bool {
        term < self.term && matches!(self.timers(), Timers::Ticks { .. })
    }

    /// Handles the end of a polled timer. Returns whether the server stays a follower for another round.
    pub(in crate::raft) fn polls_again(&mut self) -> bool {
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

    /// Whether a follower of the imitated system still relies on its leader; `None` if it does as the thesis
    /// says.
    pub(in crate::raft) fn imitated_reliance(&self, candidate: NodeId) -> Option<bool> {
        match self.timers() {
            Timers::Exact => None,
            Timers::Polled => self.memberships.campaigns.then(|| self.leader != Some(candidate)),
            Timers::Ticks { .. } => {
                Some(self.now < self.end_of_ticks(self.leader_heard, self.options.election_timeout.0))
            }
        }
    }

    /// How long a leader goes on without a majority; `None` for the usual time.
    pub(in crate::raft) fn imitated_quorum_timeout(&self) -> Option<Duration> {
        // hashicorp/raft's `LeaderLeaseTimeout`. A scenario may have slower heartbeats than that library.
        let leader_lease = || {
            let half = Duration::from_nanos(self.options.election_timeout.0.nanos() / 2);
            half.max(self.options.heartbeat.saturating_mul(2))
        };
        self.options.quirks.quorum_timeout.or_else(|| (self.timers() == Timers::Polled).then(leader_lease))
    }

    /// Libraries with ticks check their quorum once in each minimum timeout, so a reply counts from the check
    /// before it. Returns the time of that check; `None` without ticks, or with a `quorum_timeout`.
    pub(in crate::raft) fn quorum_check_before(&self, reply: LocalTime) -> Option<LocalTime> {
        let checks =
            matches!(self.timers(), Timers::Ticks { .. }) && self.options.quirks.quorum_timeout.is_none();
        let (elected, period) = (self.contact.elected, self.options.election_timeout.0.nanos().max(1));
        checks.then(|| {
            elected + Duration::from_nanos(reply.max(elected).since(elected).nanos() / period * period)
        })
    }

    /// Moves the end of the timer to a tick.
    #[cold]
    pub(in crate::raft) fn align_with_ticks(&mut self) {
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

    /// When the whole ticks of a timeout that began at `start` are over. They cover at least the minimum
    /// timeout.
    fn end_of_ticks(&self, start: LocalTime, timeout: Duration) -> LocalTime {
        let tick = self.tick().map_or(1, Duration::nanos);
        let ticks =
            (timeout.nanos() / tick).max(self.options.election_timeout.0.nanos().div_ceil(tick)).max(1);
        let begun = (start.nanos() % tick + self.timer.phase % tick) % tick;
        start + Duration::from_nanos(ticks.saturating_mul(tick) - begun)
    }
}
