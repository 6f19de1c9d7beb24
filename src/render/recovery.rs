//! The time that a cluster takes to serve well again after its faults.

use serde::{Deserialize, Serialize};
use squall_judges::report::{Report, SlowPeriod};

/// The time from the last beginning or end of a fault to the end of the last outage or slow period.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Recovery {
    /// 0 if all was well by then.
    pub(crate) time_ns: u64,
    /// Whether the run ended first, so that the time is a lower bound.
    pub(crate) unfinished: bool,
}

impl Recovery {
    /// The recovery in a run with these slow periods; none if no fault began.
    pub(crate) fn of(report: &Report, slow_periods: &[SlowPeriod]) -> Option<Self> {
        let end = report.simulated.nanos();
        let changes = report.faults.iter().flat_map(|fault| [fault.from_ns, fault.to_ns]).flatten();
        let last_change = changes.filter(|time| *time < end).max()?;

        let outages = report.outages.iter().map(|outage| outage.from + outage.length);
        let well_from = outages.chain(slow_periods.iter().map(|period| period.to)).max().unwrap_or_default();

        // A calm that is too short to hold an outage does not show that the trouble is over.
        let unfinished = (well_from + report.service.threshold).nanos() >= end;
        Some(Self { time_ns: well_from.nanos().saturating_sub(last_change), unfinished })
    }
}
