//! Slow periods: operations of clients fail, although there is a leader and it makes progress.

use super::Blame;
use squall_core::ids::ClientId;
use squall_core::time::{Duration, Time};
use squall_judges::measure::service::Failing;

/// A period outside all outages in which operations kept failing.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SlowPeriod {
    /// When its first failed operation began, at the earliest.
    pub from: Time,
    /// When its last one failed.
    pub to: Time,
    /// Number of operations that failed.
    pub failed: u64,
    /// Number of operations that were done in the period.
    pub done: u64,
    /// The clients whose operations failed.
    pub clients: Vec<ClientId>,
    /// The reason, as a sentence without its full stop.
    pub why: String,
    /// What hindered the operations.
    pub blame: Blame,
}

impl SlowPeriod {
    /// How long it lasted.
    pub const fn length(&self) -> Duration {
        self.to.since(self.from)
    }

    /// The slow period of these failed operations.
    pub(crate) fn new(failing: Failing, why: String, blame: Blame) -> Self {
        let Failing { from, to, failed, done, clients } = failing;
        Self { from, to, failed, done, clients, why, blame }
    }
}
