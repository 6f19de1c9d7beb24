//! What counts as time without service.

use squall_core::time::{Duration, Time};

/// A span in which clients asked and nobody was served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    /// When the first operation after the last success began.
    pub from: Time,
    /// The next operation that was done, or the end of the run.
    pub to: Time,
}

impl Window {
    /// How long it was.
    pub fn length(&self) -> Duration {
        self.to.since(self.from)
    }
}

/// The current time without service: from the first operation begun after a success to the next success. This
/// is the one definition, for all clients, for groups, and for `Downtime`.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Wait(Option<Time>);

impl Wait {
    /// An operation begins.
    pub(crate) fn ask(&mut self, now: Time) {
        self.0.get_or_insert(now);
    }

    /// An operation is done.
    pub(crate) fn serve(&mut self) {
        self.0 = None;
    }

    /// The wait if it ends at this time; none if nobody has asked.
    pub(crate) fn until(self, to: Time) -> Option<Window> {
        self.0.map(|from| Window { from, to })
    }
}
