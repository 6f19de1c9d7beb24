//! Keeps the trouble of some clients out of the downtime of all.
//!
//! A wait lies between two successes. So while one client hangs on a dead node and another asks now and then,
//! each pause of the second would seem to be an outage of everybody. The successes at the ends of such a
//! pause give it away: they come as usual, although the first client asked earlier and still asks in vain.

use super::{Operation, Selection, Window};
use squall_core::time::{Duration, Time};
use std::cell::OnceCell;

/// The time between two successes, or between one and an end of the run.
#[derive(Clone, Copy)]
pub(super) struct Gap {
    pub(super) window: Window,
    /// The indexes of the successes before and after it.
    pub(super) ends: [Option<u32>; 2],
}

/// Some clients, whose operations are sorted by client only if that is needed.
pub(super) struct Clients<'a, 'log> {
    all: &'a Selection<'log>,
    each: OnceCell<Vec<Selection<'log>>>,
}

impl<'a, 'log> Clients<'a, 'log> {
    pub(super) const fn new(all: &'a Selection<'log>) -> Self {
        Self { all, each: OnceCell::new() }
    }

    /// Whether the client of an operation is left behind by the success before this gap, and whether by the
    /// one after it.
    pub(super) fn is_left_behind(&self, operation: &Operation, Gap { window, ends }: Gap) -> [bool; 2] {
        let [before, after] = ends.map(|success| {
            let is_of_other = |index: &u32| self.all.get(*index).client != operation.client;
            success
                .filter(|index| is_of_other(index) && self.is_routine(*index))
                .map(|index| self.all.get(index))
        });
        if before.is_none() && after.is_none() {
            return [false; 2];
        }

        // A success that was already on its way when the client began to wait has overtaken nothing.
        let own = self.of_client(operation);
        let unserved = own.between_successes(window);
        let overtakes = |success: &Operation| {
            own.asks_in_vain(Window { from: unserved.from, to: success.began }, success.ended)
        };
        let asks_again = || own.asks_in_vain(Window { from: window.to, to: unserved.to }, unserved.to);
        [before.is_some_and(overtakes), after.is_some_and(overtakes) && asks_again()]
    }

    /// Whether a success was not late, and its client's operation before it neither failed nor was late. A
    /// lucky success in the middle of an outage shows nothing.
    fn is_routine(&self, success: u32) -> bool {
        let account = self.all.account;
        let own = self.of_client(self.all.get(success));
        let until_success = &own.begun[..own.begun.partition_point(|index| *index <= success)];
        !until_success.iter().rev().take(2).any(|index| account.is_unserved(own.get(*index), account.end))
    }

    fn of_client(&self, operation: &Operation) -> &Selection<'log> {
        let each = self.each.get_or_init(|| self.all.by_client());
        &each[each.partition_point(|own| own.get(own.begun[0]).client < operation.client)]
    }
}

impl Selection<'_> {
    /// The time from just after the last success before a gap began, until the first one after it ended.
    fn between_successes(&self, gap: Window) -> Window {
        let (earlier, later) = self
            .succeeded
            .split_at(self.succeeded.partition_point(|index| self.get(*index).ended <= gap.from));
        Window {
            from: earlier.last().map_or(Time::ZERO, |index| self.get(*index).began + Duration::from_nanos(1)),
            to: later.first().map_or(self.account.end, |index| self.get(*index).ended),
        }
    }

    /// Whether an operation begins in a period, and has failed or is late by some time.
    fn asks_in_vain(&self, period: Window, by: Time) -> bool {
        self.begun_in(period).any(|operation| self.account.is_unserved(operation, by))
    }
}
