//! The time that a cluster takes to serve well again after its faults.

use serde::{Deserialize, Serialize};
use squall_judges::{ClientOutage, NOTICEABLE_WAIT};
use squall_report::Report;

/// The time from the last beginning or end of a fault to the end of the last outage or slow period. In a
/// run without operations, periods without a leader take their place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    /// 0 if all was well by then.
    pub time_ns: u64,
    /// Whether the run ended first, so that the time is a lower bound.
    pub unfinished: bool,
}

impl Recovery {
    /// The recovery in a run; none if no fault began.
    pub fn of(report: &Report) -> Option<Self> {
        Self::after(report.client_outages.last().copied(), report)
    }

    /// The same if this was its last outage.
    pub(super) fn after(last_outage: Option<ClientOutage>, report: &Report) -> Option<Self> {
        let end = report.simulated.nanos();
        let begun = report.faults.iter().filter(|fault| fault.from_ns.is_some());
        let changes = begun.flat_map(|fault| [fault.from_ns, fault.to_ns]).flatten();
        let last_change = changes.filter(|time| *time < end).max()?;

        let record = &report.election_record;
        let last_trouble = match report.service.invoked {
            0 => record
                .successions
                .last()
                .map(|last| last.to)
                .max(record.interruptions.last().map(|last| last.to)),
            _ => last_outage.map(|outage| outage.to).max(report.slow_periods.last().map(|period| period.to)),
        };
        let well_from = last_trouble.unwrap_or_default();

        // A calm that is too short to hold an outage does not show that the trouble is over.
        let unfinished = (well_from + NOTICEABLE_WAIT).nanos() >= end
            || last_outage.is_some_and(|outage| outage.is_lasting);
        Some(Self { time_ns: well_from.nanos().saturating_sub(last_change), unfinished })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_runner::Run;

    #[test]
    fn a_skipped_fault_does_not_shorten_the_recovery() {
        let recovery = |more: &str| {
            let text = format!(
                r#"(format: 1, name: "test", duration: "4s", cluster: (voters: 3),
                    faults: [(at: "1s", do: Crash(Leader)), {more}])"#
            );
            let (plan, _) = squall_language::scenario::read(&text).expect("valid");
            Recovery::of(&Run::new(&plan).one_of_many().judge().report()).expect("a fault").time_ns
        };
        assert!(recovery("") > 0);
        assert_eq!(recovery(r#"(when: Elected(9), until: "3s", do: Pause(Leader))"#), recovery(""));
    }
}
