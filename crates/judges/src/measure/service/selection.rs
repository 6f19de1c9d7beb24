//! The operations of some clients, and how many of them succeeded.

use super::{Account, Ending, NOTICEABLE_WAIT, Operation, Window};
use squall_core::time::{Duration, Time};
use std::cell::OnceCell;

/// An open operation is overdue once it has waited this many times as long as the slowest success.
const TIMES_SLOWEST: u64 = 2;

/// Some of the operations in an account, by their indexes in its log.
pub(crate) struct Selection<'a> {
    pub(super) account: &'a Account<'a>,
    /// In the order in which they began.
    pub(super) begun: Vec<u32>,
    /// Those that succeeded, in the order in which they ended.
    pub(super) succeeded: Vec<u32>,
    slowest_success: OnceCell<Duration>,
}

/// How the operations ended that began in a period.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    pub(crate) done: u64,
    pub(crate) refused: u64,
    pub(crate) unknown: u64,
    /// Those that were open at the end of the run, and had waited too long.
    pub(crate) overdue: u64,
    /// The other open ones, which don't count.
    pub(crate) in_flight: u64,
}

impl Tally {
    /// The number of operations that count.
    pub(crate) const fn counted(&self) -> u64 {
        self.done + self.refused + self.unknown + self.overdue
    }
}

impl Account<'_> {
    /// The operations of all clients.
    pub(crate) fn all(&self) -> Selection<'_> {
        Selection::new(self, (0..self.log.operations.len() as u32).collect(), self.log.succeeded.clone())
    }

    /// Whether an operation has succeeded that began at this time or later.
    pub fn has_served_since(&self, time: Time) -> bool {
        let mut recent = self.log.successes().rev().take_while(|success| success.ended >= time);
        recent.any(|success| success.began >= time)
    }
}

impl<'a> Selection<'a> {
    const fn new(account: &'a Account<'a>, begun: Vec<u32>, succeeded: Vec<u32>) -> Self {
        Self { account, begun, succeeded, slowest_success: OnceCell::new() }
    }

    /// Those of its operations that meet a condition.
    pub(crate) fn only(&self, is_meant: impl Fn(&Operation) -> bool) -> Self {
        let operations = self.account.log.operations.as_slice();
        let filtered = |all: &[u32]| {
            let mut meant = all.to_vec();
            meant.retain(|index| is_meant(&operations[*index as usize]));
            meant
        };
        Self::new(self.account, filtered(&self.begun), filtered(&self.succeeded))
    }

    /// The operations of each client that has any.
    pub(crate) fn by_client(&self) -> Vec<Self> {
        let empty = |_| Self::new(self.account, Vec::new(), Vec::new());
        let mut parts: Vec<Self> = (0..self.account.log.clients()).map(empty).collect();
        for &index in &self.begun {
            parts[self.get(index).client.slot()].begun.push(index);
        }
        for &index in &self.succeeded {
            parts[self.get(index).client.slot()].succeeded.push(index);
        }
        parts.retain(|part| !part.begun.is_empty());
        parts
    }

    pub(super) fn get(&self, index: u32) -> &'a Operation {
        self.account.log.get(index)
    }

    /// The operation that began first.
    pub(crate) fn first(&self) -> Option<&'a Operation> {
        self.begun.first().map(|index| self.get(*index))
    }

    /// The operations that began in a period, in that order.
    pub(super) fn begun_in(&self, period: Window) -> impl Iterator<Item = &'a Operation> {
        let before = |time: Time| self.begun.partition_point(|index| self.get(*index).began < time);
        let indexes = &self.begun[before(period.from)..before(period.to.max(period.from))];
        indexes.iter().map(|index| self.get(*index))
    }

    /// Those of them that count: they have ended, or are overdue.
    pub(crate) fn counted(&self, period: Window) -> impl Iterator<Item = &'a Operation> {
        self.begun_in(period)
            .filter(|operation| operation.ending != Ending::Open || self.is_overdue(operation))
    }

    /// How the operations ended that began in a period.
    pub(crate) fn tally(&self, period: Window) -> Tally {
        let mut tally = Tally::default();
        for operation in self.begun_in(period) {
            match operation.ending {
                Ending::Done => tally.done += 1,
                Ending::Refused => tally.refused += 1,
                Ending::Unknown => tally.unknown += 1,
                Ending::Open if self.is_overdue(operation) => tally.overdue += 1,
                Ending::Open => tally.in_flight += 1,
            }
        }
        tally
    }

    /// Whether an operation that is open at the end of the run counts as failed.
    ///
    /// Every run ends with operations in flight, so it has to have waited far longer than any success. But in
    /// a growing backlog the successes are slow too, so they excuse no more than the patience of clients.
    pub(super) fn is_overdue(&self, operation: &Operation) -> bool {
        let waited = self.account.duration_of(operation);
        if waited <= NOTICEABLE_WAIT {
            return false;
        }
        let slowest = self.slowest_success.get_or_init(|| self.success_latencies().max().unwrap_or_default());
        waited > slowest.saturating_mul(TIMES_SLOWEST) || self.account.exceeds_patience(waited)
    }

    /// The latencies of the operations that succeeded.
    pub(super) fn success_latencies(&self) -> impl Iterator<Item = Duration> {
        self.succeeded.iter().map(|index| self.account.duration_of(self.get(*index)))
    }
}
