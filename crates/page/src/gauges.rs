//! The numbers that the page shows beside nodes and clients, such as the length of an inbox.
//!
//! The browser can't work them out: records don't say when a message enters an inbox, and an excerpt lacks
//! most records. So they are counted here, and the page gets a reading whenever one changes.

use squall_core::collections::{IdMap, SortedMap};
use squall_core::ids::{Address, OperationId};
use squall_core::time::Time;
use squall_core::trace::{Backlog, Body, Loss, Record, Rejection};

/// What is counted. `code/gauges.js` has the same order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Gauge {
    /// The messages in an inbox.
    Inbox,
    /// The messages that a full inbox has dropped or refused since the run began.
    Shed,
    /// The messages that have failed a check since the run began.
    Rejected,
    /// The operations that have begun and not ended.
    Waiting,
    /// Those of them that wait for their next retry.
    BackingOff,
}

/// Stands in place of a node for all clients together.
const CLIENTS: u32 = 0;

/// The value of a gauge from some time on.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reading {
    pub(super) time: Time,
    pub(super) gauge: Gauge,
    /// A node, or [`CLIENTS`].
    pub(super) owner: u32,
    pub(super) value: u64,
}

/// Follows all gauges through a run.
#[derive(Debug, Default)]
pub(super) struct Gauges {
    /// In the order of time.
    readings: Vec<Reading>,
    /// The place of each gauge's latest reading.
    latest: SortedMap<(Gauge, u32), usize>,
    backing_off: IdMap<OperationId, ()>,
}

impl Gauges {
    pub(super) fn readings(&self) -> &[Reading] {
        &self.readings
    }

    /// Takes a record, whose effect is to show from `time` on.
    pub(super) fn note_record(&mut self, time: Time, record: &Record) {
        let owner = |address: Address| address.as_node().map_or(CLIENTS, |node| node.0);
        let one_more = |count| count + 1;
        match record.body {
            // Nothing is wrong with a late reply, except that nobody waits for it.
            Body::Rejected { why: Rejection::Late, .. } => {}
            Body::Rejected { .. } | Body::Denied { .. } => {
                self.change(time, Gauge::Rejected, owner(record.node), one_more);
            }
            Body::Lost { to, why: Loss::InboxFull, .. } => {
                self.change(time, Gauge::Shed, owner(to), one_more)
            }
            Body::TurnedAway { .. } => self.change(time, Gauge::Shed, owner(record.node), one_more),
            Body::Crashed => self.change(time, Gauge::Inbox, owner(record.node), |_| 0),
            Body::Invoked { .. } => self.change(time, Gauge::Waiting, CLIENTS, one_more),
            Body::Returned { operation, .. } => {
                self.change(time, Gauge::Waiting, CLIENTS, |count| count.saturating_sub(1));
                self.end_backoff(time, operation);
            }
            _ => {}
        }
    }

    /// Takes a change of a backlog, which is to show from `time` on.
    pub(super) fn note_backlog(&mut self, time: Time, backlog: Backlog) {
        match backlog {
            Backlog::Inbox(node, messages) => self.change(time, Gauge::Inbox, node.0, |_| messages as u64),
            Backlog::BacksOff(operation) => {
                self.backing_off.insert(operation, ());
                self.count_backoffs(time);
            }
            Backlog::Retries(operation) => self.end_backoff(time, operation),
            _ => {}
        }
    }

    fn end_backoff(&mut self, time: Time, operation: OperationId) {
        self.backing_off.remove(&operation);
        self.count_backoffs(time);
    }

    fn count_backoffs(&mut self, time: Time) {
        let count = self.backing_off.len() as u64;
        self.change(time, Gauge::BackingOff, CLIENTS, |_| count);
    }

    fn change(&mut self, time: Time, gauge: Gauge, owner: u32, new_value: impl FnOnce(u64) -> u64) {
        let latest = self.latest.get(&(gauge, owner)).map(|place| &mut self.readings[*place]);
        let before = latest.as_ref().map_or(0, |reading| reading.value);
        let value = new_value(before);
        if value == before {
            return;
        }

        // The page can show only one value at an instant.
        if let Some(reading) = latest.filter(|reading| reading.time == time) {
            reading.value = value;
        } else {
            self.latest.insert((gauge, owner), self.readings.len());
            self.readings.push(Reading { time, gauge, owner, value });
        }
    }
}
