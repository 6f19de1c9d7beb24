//! A server that gives requests up sooner than their client does, unless it is paused.
//!
//! The client's deadline stands in for the server's timer. So that deadline moves while the server is paused.

use super::{Client, Errand, Timer};
use crate::ids::NodeId;
use crate::time::Time;

/// A request whose server was paused when it should have given the request up.
#[derive(Clone, Copy)]
pub(super) struct Overdue {
    errand: Errand,
    /// When the client itself gives up.
    until: Time,
    was_paused: bool,
}

impl Client<'_> {
    /// Sets a later deadline if this one is that of a paused server. Returns whether it did.
    #[inline]
    pub(crate) fn outwaits_pause(
        &mut self,
        errand: Errand,
        now: Time,
        is_paused: impl Fn(NodeId) -> bool,
    ) -> bool {
        if self.timeout == self.model.timeout || matches!(errand, Errand::Registration(_)) {
            return false;
        }
        let known = self.overdue.extract_if(.., |overdue| overdue.errand == errand).next();
        let Some((_, server, _)) = self.state(errand).and_then(|state| state.call) else { return false };

        let began = Time::from_nanos(now.nanos().saturating_sub(self.timeout.nanos()));
        let until = known.map_or(began + self.model.timeout, |overdue| overdue.until);

        // A server reads the request when it wakes, and only then starts its timer.
        let is_paused = is_paused(server);
        let has_just_woken = !is_paused && known.is_some_and(|overdue| overdue.was_paused);
        if now >= until || !(is_paused || has_just_woken) {
            return false;
        }

        let wait = if is_paused { self.poll } else { self.timeout };
        self.overdue.push(Overdue { errand, until, was_paused: is_paused });
        self.timers.push((until.min(now + wait), Timer::Deadline(errand)));
        true
    }
}
