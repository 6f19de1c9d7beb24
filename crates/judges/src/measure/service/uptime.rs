//! The time with service.
//!
//! An operation is *on time* if it succeeds within the deadline. A client is *down* from the beginning of an
//! operation that is not, until it begins one that is. That shows backlogs and clients that are stuck while
//! others are served. It misses failovers that are shorter than the deadline, so outages count too.

use super::{Account, ClientOutage, Operation, Selection, Window};
use squall_core::time::Duration;

/// The part of a period in which these clients had service, given their common outages.
pub(super) fn uptime(clients: &[Selection<'_>], outages: &[ClientOutage], period: Window) -> Duration {
    // An outage ends with its last operation, but only a success shows that service is back.
    let final_outage = outages.iter().find(|outage| outage.is_lasting);
    let period = Window { to: final_outage.map_or(period.to, |outage| outage.from.min(period.to)), ..period };

    let parts = outages.iter().filter_map(|outage| outage.window().within(period));
    let downtime = parts.fold(Duration::ZERO, |sum, part| sum + part.length());

    let all_down: u128 = clients.iter().map(|client| u128::from(client.time_down(period).nanos())).sum();
    let mean_down = Duration::from_nanos(all_down.div_ceil(clients.len() as u128) as u64);
    period.to.since(period.from + downtime.max(mean_down))
}

impl Account<'_> {
    /// Whether an operation has failed, or has taken longer than the deadline.
    pub(crate) fn misses_deadline(&self, operation: &Operation) -> bool {
        operation.has_failed_by(self.end) || self.duration_of(operation) > self.log.deadline
    }
}

impl Selection<'_> {
    /// For how much of a period the one client of these operations was down.
    fn time_down(&self, period: Window) -> Duration {
        let account = self.account;
        let mut total = Duration::ZERO;
        let mut operations = self.begun_in(Window::ALWAYS);

        while let Some(first) = operations.find(|operation| account.misses_deadline(operation)) {
            let (mut last, mut until) = (first, account.end);
            for operation in operations.by_ref() {
                if account.misses_deadline(operation) {
                    last = operation;
                } else if operation.is_done() {
                    until = operation.began;
                    break;
                }
            }

            // Earlier operations say nothing about the period, except while they keep a closed loop from
            // asking.
            if last.began < period.from {
                until = if account.log.think.is_some() { until.min(last.ended) } else { period.from };
            }
            let down = Window { from: first.began.max(period.from), to: until.min(period.to) };
            total = total + account.time_to_ask(down);
        }
        total
    }
}
