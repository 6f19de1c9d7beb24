//! All that a table keeps of one run.

use super::all_clients::RunFigures;
use super::impact::Impact;
use super::measurement::Measurement;
use super::stale_reads::StaleReads;
use crate::cluster::demand::Demand;
use crate::draw::drawn_run::DrawnRun;
use crate::modes::row_id::RowId;
use serde::{Deserialize, Serialize};
use squall_judges::{Assessment, Judgement, RunVerdict};

/// What one seed showed.
#[derive(Clone, Debug)]
pub struct Observation {
    /// The row that it was drawn for. It counts for no other.
    pub row: RowId,
    /// The modes of the faults that began.
    pub modes: Vec<RowId>,
    /// The places of the rules that acted, among those of the cluster's automation.
    pub automation: Vec<u32>,
    /// The site that was lost, or the two that were cut apart.
    pub(crate) site: Option<String>,
    pub result: RunResult,
    /// If it failed: the result of the same seed without faults.
    pub(crate) rerun: Option<RunResult>,
    pub(crate) stale_reads: Option<StaleReads>,
    /// Whether the fault was short. Such a run can fail, but says nothing about the typical outage.
    pub(crate) is_short: bool,
    /// Whether the run had an assumed capacity.
    pub(crate) is_assumed: bool,
    /// Whether it had only a part of the load. It can then add to a pass, and to nothing else.
    pub is_thin: bool,
    /// The events that the run took, weighted as a budget counts them.
    pub cost: u64,
    /// None before `Revision::IMPACTS`.
    pub(crate) impact: Option<Impact>,
    pub(crate) of_all_clients: RunFigures,
    pub(crate) measurements: Vec<Measurement<u64>>,
}

/// The verdict of a run, and each demand that it missed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RunResult {
    pub verdict: RunVerdict,
    pub reason: Option<String>,
    #[serde(default)]
    pub missed: Vec<Demand>,
}

impl Observation {
    /// Whether the run missed the goal. One without a verdict did not.
    pub fn failed(&self) -> bool {
        self.result.verdict >= RunVerdict::Expectation
    }

    /// Whether the run of another cluster took the same course.
    pub fn is_like(&self, other: &Self) -> bool {
        (self.cost, self.result.verdict) == (other.cost, other.result.verdict)
            && self.measurements == other.measurements
    }

    /// Whether its fault had the size that `sizes` gives it, and not one that followed the timers.
    pub(crate) fn has_fixed_sizes(&self) -> bool {
        self.impact.as_ref().is_some_and(|impact| impact.fault_ns.is_some())
    }

    /// Whether its rerun failed in every way in which it did.
    pub(crate) fn fails_without_fault(&self) -> bool {
        let RunResult { verdict, reason, missed } = &self.result;
        self.rerun.as_ref().is_some_and(|rerun| match verdict {
            RunVerdict::Expectation => missed.iter().all(|demand| rerun.missed.contains(demand)),
            _ => rerun.reason == *reason,
        })
    }

    /// Orders runs from the least telling on. A pass says more than a run without a verdict does.
    pub(crate) fn gravity(&self) -> (Option<RunVerdict>, bool) {
        (self.failed().then_some(self.result.verdict), self.result.verdict == RunVerdict::Pass)
    }
}

impl RunResult {
    pub(crate) fn new(drawn: &DrawnRun, assessment: &Assessment) -> Self {
        let judged = drawn.demands.iter().zip(&assessment.expectations);
        let missed = judged.filter(|(_, expected)| expected.verdict == Judgement::Failed);
        let mut missed: Vec<Demand> = missed.map(|(demand, _)| demand.clone()).collect();

        // Several expectations may stand for one demand.
        missed.sort_unstable();
        missed.dedup();
        Self { verdict: assessment.verdict, reason: assessment.reason(), missed }
    }

    /// Whether it missed its goal only before the end of the warm-up.
    pub(crate) fn fails_by_cold_start(&self) -> bool {
        self.verdict == RunVerdict::Expectation && self.missed.iter().all(Demand::is_of_cold_start)
    }
}
