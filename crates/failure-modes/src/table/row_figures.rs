//! What all clients together got in the runs of a row.

use super::row_impact::{RowImpact, ServiceGrade, sorted};
use crate::run::all_clients::{Recovery, RunFigures};
use crate::run::measurement::KEPT_OUTAGES;
use crate::run::observation::Observation;
use serde::{Deserialize, Serialize};
use squall_core::statistics::median;

/// Typical figures are medians of the runs with long faults.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RowFigures {
    pub(crate) typical_outage_ns: u64,
    pub worst_outage_ns: u64,
    typical_downtime_ns: u64,
    worst_downtime_ns: u64,
    served: f64,
    recovery: Recovery,
    /// The longest outage in each of the first runs with a long fault.
    pub outages_ns: Vec<u64>,
}

impl RowFigures {
    /// Sums up `all` runs of a row, and the `long` ones among them; none without runs.
    pub(crate) fn new(all: &[&Observation], long: &[&Observation]) -> Option<Self> {
        let [all, long] = [all, long].map(|runs| Vec::from_iter(runs.iter().map(|run| run.of_all_clients)));
        let typical = |figure: fn(&RunFigures) -> u64| median(&sorted(long.iter().map(figure)));
        Some(Self {
            typical_outage_ns: typical(|run| run.longest_outage_ns)?,
            worst_outage_ns: all.iter().map(|run| run.longest_outage_ns).max()?,
            typical_downtime_ns: typical(|run| run.downtime_ns)?,
            worst_downtime_ns: all.iter().map(|run| run.downtime_ns).max()?,
            served: typical(|run| run.served_ppb)? as f64 / 1e9,
            recovery: all.iter().map(|run| run.recovery).max()?,
            outages_ns: long.iter().take(KEPT_OUTAGES).map(|run| run.longest_outage_ns).collect(),
        })
    }

    /// The nearest impact that these figures give, for runs that have none.
    pub(crate) fn estimated_impact(&self) -> RowImpact {
        RowImpact {
            typical_outage_ns: self.typical_outage_ns,
            worst_outage_ns: self.worst_outage_ns,
            served: self.served,
            course: match self.recovery {
                Recovery::Unaffected => ServiceGrade::Unaffected,
                Recovery::ByItself => ServiceGrade::ByItself,
                Recovery::WhenFaultEnded => ServiceGrade::Down,
                Recovery::Never => ServiceGrade::Never,
            },
            cost_ns: self.typical_downtime_ns,
            outages_ns: self.outages_ns.clone(),
            is_estimated: true,
            ..RowImpact::default()
        }
    }
}
