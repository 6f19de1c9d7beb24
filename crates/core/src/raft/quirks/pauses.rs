//! The times in which a leader of the imitated system serves no clients, although its Raft could.
//!
//! - **The roll call** (Nomad). A new leader starts its autopilot first, which asks every member for its
//!   health. A member that is down makes it wait for the whole time limit.
//! - **The set-up** (Vault). A new leader first loads its mounts.
//! - **The drain** (Vault). A leader that hands over stops serving, and gives the requests that were
//!   forwarded to it time to end. Only then does it ask its successor to campaign.
//!
//! The leader refuses requests as busy meanwhile, and clients try again. A scenario may have shorter timers
//! than the system accepts. A pause then lasts at most the minimum election timeout, and the drain half
//! of it, so that the transfer still has time.

use crate::raft::node::Raft;
use crate::replica::{Role, System};
use crate::time::{Duration, LocalTime};

impl Raft {
    /// Whether this server leads, and refuses all requests of clients for now.
    #[inline]
    pub(in crate::raft) fn pauses_service(&self) -> bool {
        let Some(system) = self.options.quirks.system.filter(|_| self.role == Role::Leader) else {
            return false;
        };
        let is_new =
            |time: Duration| self.now < self.contact.elected + time.min(self.options.election_timeout.0);
        let misses_member = || self.progress.iter().any(|progress| progress.last_heard().is_none());

        let calls_roll = system.roll_call().is_some_and(is_new) && misses_member();
        let sets_up = system.set_up().is_some_and(is_new);
        let drains = system.drain().is_some() && self.transfer.is_some();
        calls_roll || sets_up || drains
    }

    /// When the drain ends for a transfer that begins now; `None` if the system has none.
    pub(in crate::raft) fn end_of_drain(&self) -> Option<LocalTime> {
        let half_timeout = Duration::from_nanos(self.options.election_timeout.0.nanos() / 2);
        self.options.quirks.system.and_then(System::drain).map(|drain| self.now + drain.min(half_timeout))
    }

    /// Ends the drain if its time is over. Returns whether it did.
    pub(in crate::raft) fn ends_drain(&mut self) -> bool {
        let Some(transfer) = &mut self.transfer else { return false };
        transfer.drains_until.take_if(|end| self.now >= *end).is_some()
    }
}
