//! The figures by which scenarios are compared side by side.

use super::Figures;
use crate::render::times::short_mean;
use squall_judges::report::format::{count, percent};

/// Shares are kept as whole numbers, in parts per million.
const MILLION: u64 = 1_000_000;

/// The figures are spread over several tables, so that each fits into 80 columns.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Table {
    Service,
    Elections,
    Waste,
}

/// A figure of a run.
pub(super) struct Column {
    pub(super) table: Table,
    pub(super) head: &'static str,
    /// Its name in a sentence.
    pub(super) name: &'static str,
    pub(super) meaning: &'static str,
    /// Its value; none if the run has none, such as a latency without clients.
    pub(super) of: fn(&Figures) -> Option<u64>,
    pub(super) text: fn(f64) -> String,
    /// Whether the run ended before the value was known.
    pub(super) is_lower_bound: fn(&Figures) -> bool,
}

pub(super) const COLUMNS: [Column; 11] = [
    Column {
        table: Table::Service,
        head: "outage",
        name: "the longest outage",
        meaning: "the longest time in which clients wanted service and got none, apart from the cold start",
        of: |run| (run.invoked > 0).then_some(run.longest_outage.nanos()),
        text: short_mean,
        is_lower_bound: |_| false,
    },
    Column {
        table: Table::Service,
        head: "recovery",
        name: "the time to recover",
        meaning: "from the last beginning or end of a fault until outages and slow periods were over",
        of: |run| run.effort.recovery.map(|recovery| recovery.time_ns),
        text: short_mean,
        is_lower_bound: |run| run.effort.recovery.is_some_and(|recovery| recovery.unfinished),
    },
    Column {
        table: Table::Service,
        head: "not done",
        name: "operations not done",
        meaning: "share of operations that did not complete",
        of: |run| ((run.service.operations - run.service.done) * MILLION).checked_div(run.service.operations),
        text: |parts| percent(parts / MILLION as f64),
        is_lower_bound: |_| false,
    },
    Column {
        table: Table::Service,
        head: "time down",
        name: "the time without service",
        meaning: "share of the time in which clients had no service",
        of: |run| run.service.share_of_time().map(|share| ((1.0 - share) * MILLION as f64).round() as u64),
        text: |parts| percent(parts / MILLION as f64),
        is_lower_bound: |_| false,
    },
    Column {
        table: Table::Waste,
        head: "p99 of done",
        name: "the p99 latency of completed operations",
        meaning: "the time within which 99 % of the completed operations ended",
        of: |run| run.latency.map(|latency| latency.p99),
        text: short_mean,
        is_lower_bound: |_| false,
    },
    Column {
        table: Table::Elections,
        head: "elections",
        name: "elections",
        meaning: "how often a node won an election",
        of: |run| Some(run.elections),
        text: |elections| format!("{elections:.2}"),
        is_lower_bound: |_| false,
    },
    Column {
        table: Table::Elections,
        head: "cold start",
        name: "the cold start",
        meaning: "the time until the first leader",
        of: |run| run.cold_start,
        text: short_mean,
        is_lower_bound: |_| false,
    },
    Column {
        table: Table::Elections,
        head: "failover",
        name: "the longest failover",
        meaning: "the longest time to replace a leader, in the runs that lost one",
        of: |run| run.failovers.iter().copied().max(),
        text: short_mean,
        is_lower_bound: |_| false,
    },
    Column {
        table: Table::Waste,
        head: "failed calls",
        name: "failed calls",
        meaning: "requests between nodes that got no answer in time",
        of: |run| Some(run.effort.counters.calls_failed),
        text: rounded,
        is_lower_bound: |_| false,
    },
    Column {
        table: Table::Waste,
        head: "repeated requests",
        name: "repeated requests",
        meaning: "requests of clients after the first one of each operation",
        of: |run| (run.invoked > 0).then(|| run.effort.counters.requests_sent.saturating_sub(run.invoked)),
        text: rounded,
        is_lower_bound: |_| false,
    },
    Column {
        table: Table::Waste,
        head: "messages",
        name: "messages",
        meaning: "all that nodes and clients sent",
        of: |run| Some(run.effort.counters.frames_sent + run.effort.counters.client_frames_sent),
        text: rounded,
        is_lower_bound: |_| false,
    },
];

/// An average of counts. Only a small one keeps its fraction.
fn rounded(average: f64) -> String {
    if average < 10.0 && average.fract() > 0.0 {
        format!("{average:.2}")
    } else {
        count(average.round() as u64)
    }
}
