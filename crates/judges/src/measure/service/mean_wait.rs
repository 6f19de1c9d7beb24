//! The mean wait: how long a client has to wait for a success, averaged over time.
//!
//! It has no threshold, so it can rank runs whose outages can't be compared. Failing fast gains nothing,
//! because a failed operation waits on until its client's next success. Asking less gains nothing either,
//! because each operation stands for the time until its client begins the next one.

use super::{Operation, Selection, Window};
use squall_core::time::Duration;

/// The mean wait of these clients in a period; none if no client had begun to ask by its end.
pub(super) fn mean_wait(clients: &[Selection<'_>], period: Window) -> Option<Duration> {
    let (mut weighted_waits, mut weights) = (0_u128, 0_u128);
    for client in clients {
        let mut next_began = period.to;
        for operation in client.begun.iter().rev().map(|index| client.get(*index)) {
            let stands_for = Window { from: operation.began.max(period.from), to: next_began.min(period.to) };
            next_began = operation.began;

            let weight = u128::from(client.account.time_to_ask(stands_for).nanos());
            weighted_waits += weight * u128::from(client.wait_of(operation).nanos());
            weights += weight;
        }
    }
    weighted_waits.checked_div(weights).map(|nanos| Duration::from_nanos(nanos as u64))
}

impl Selection<'_> {
    /// The time from the beginning of an operation of this one client until a success, or the end of the run.
    fn wait_of(&self, operation: &Operation) -> Duration {
        let account = self.account;
        if !operation.has_failed_by(account.end) {
            return account.duration_of(operation);
        }

        let next = self.succeeded.partition_point(|index| self.get(*index).ended < operation.ended);
        let success = self.succeeded.get(next).map_or(account.end, |index| account.end_of(self.get(*index)));
        account.duration_of(operation) + account.time_to_ask(Window { from: operation.ended, to: success })
    }
}
