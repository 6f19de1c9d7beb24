//! The released JSON of rows, and of runs in results files.
//!
//! Keys are only ever added, and each added one is optional. Version 0.1.11 had only the figures of all
//! clients together. They are still written, and stand in for the impact in its tables.

use super::modes::row_id::{RowId};
use super::run::measurement::{Measurement};
use super::run::stale_reads::{StaleReads};
use super::run::observation::{Observation, RunResult};
use super::run::impact::{Impact, Finished, parts};
use super::cluster::goal::{Demand};
use super::table::row_impact::{KEPT_OUTAGES, Course, RowImpact, sorted};
use super::table::standing::{Standing, Excuse, Failures, Missed, Excuses};
use super::table::row::{Row};
use serde::{Deserialize, Serialize};
use squall_core::statistics::median;
use squall_core::time::{Duration, Time};
use squall_judges::report::RunVerdict;

/// An [`Observation`] in a results file.
#[derive(Serialize, Deserialize)]
pub(crate) struct RunLine {
    row: Option<RowId>,
    modes: Vec<RowId>,
    #[serde(flatten)]
    result: RunResult,
    rerun: Option<RunResult>,
    stale_reads: Option<StaleReads>,
    is_short: bool,
    #[serde(flatten)]
    figures: RunFigures,
    cost: u64,
    #[serde(default)]
    is_assumed: bool,
    #[serde(default)]
    fails_by_cold_start: bool,
    site: Option<String>,
    impact: Option<Impact>,
    #[serde(default)]
    measurements: Vec<Measurement<u64>>,
}

/// A [`Row`] in a table.
#[derive(Serialize, Deserialize)]
pub(crate) struct RowJson {
    name: RowId,
    size: Option<String>,
    runs: u64,
    #[serde(default)]
    thin_runs: u64,
    failed: u64,
    standing: Option<Standing>,
    accepted: bool,
    verdict: RunVerdict,
    reason: Option<String>,
    missed: Option<Vec<Missed>>,
    stale_reads: Option<StaleReads>,
    #[serde(flatten)]
    figures: RowFigures,
    impact: Option<RowImpact>,
    #[serde(default)]
    measurements: Vec<Measurement<Vec<u64>>>,
    #[serde(default)]
    assumed: bool,
    #[serde(default)]
    cold_start: bool,
    may_still_fail: Option<f64>,
    #[serde(default)]
    near_limit: bool,
    #[serde(default)]
    pair: Vec<RowId>,
    #[serde(default)]
    sites: Vec<String>,
    file: Option<String>,
}

/// What all clients got in a run after its warm-up, or a group that the goal names if that fared worse.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct RunFigures {
    pub(crate) longest_outage_ns: u64,
    downtime_ns: u64,
    pub(crate) served_ppb: u64,
    pub(crate) recovery: Recovery,
}

/// The same for a row. Typical figures are medians of the runs with long faults.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RowFigures {
    typical_outage_ns: u64,
    pub worst_outage_ns: u64,
    typical_downtime_ns: u64,
    worst_downtime_ns: u64,
    served: f64,
    recovery: Recovery,
    /// The longest outage in each of the first runs with a long fault.
    pub outages_ns: Vec<u64>,
}

/// When the outages of these clients ended, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Recovery {
    Unaffected,
    ByItself,
    WhenFaultEnded,
    Never,
}

impl From<Observation> for RunLine {
    fn from(run: Observation) -> Self {
        Self {
            row: Some(run.row),
            modes: run.modes,
            fails_by_cold_start: run.result.fails_by_cold_start(),
            result: run.result,
            rerun: run.rerun,
            stale_reads: run.stale_reads,
            is_short: run.is_short,
            figures: run.of_all_clients,
            cost: run.cost,
            is_assumed: run.is_assumed,
            site: run.site,
            impact: run.impact,
            measurements: run.measurements,
        }
    }
}

impl From<RunLine> for Observation {
    fn from(mut line: RunLine) -> Self {
        if line.row.is_none() {
            line.result.missed.extend(unnamed_demand(line.result.verdict, line.fails_by_cold_start));
        }
        let row_of_modes = match line.modes[..] {
            [] => RowId::NoFault,
            [mode] => mode,
            _ => RowId::TwoFaults,
        };
        Self {
            row: line.row.unwrap_or(row_of_modes),
            modes: line.modes,
            site: line.site,
            result: line.result,
            rerun: line.rerun,
            stale_reads: line.stale_reads,
            is_short: line.is_short,
            is_assumed: line.is_assumed,
            is_thin: false,
            cost: line.cost,
            impact: line.impact,
            measurements: line.measurements,
            of_all_clients: line.figures,
        }
    }
}

impl From<Row> for RowJson {
    fn from(row: Row) -> Self {
        Self {
            name: row.id,
            runs: row.runs,
            thin_runs: row.thin_runs,
            failed: row.failed,
            standing: Some(row.standing),
            accepted: row.standing == Standing::Excused(Excuse::Accepted),
            cold_start: row.fails_by_cold_start(),
            verdict: row.failures.verdict,
            reason: row.reason,
            size: row.size,
            stale_reads: row.stale_reads,
            missed: Some(row.failures.missed),
            figures: row.of_all_clients,
            impact: Some(row.impact).filter(|impact| !impact.is_estimated),
            assumed: row.failures.is_assumed,
            may_still_fail: row.may_still_fail,
            near_limit: row.near_limit,
            pair: row.pair,
            measurements: row.measurements,
            sites: row.sites,
            file: row.file,
        }
    }
}

impl From<RowJson> for Row {
    fn from(row: RowJson) -> Self {
        let unnamed = unnamed_demand(row.verdict, row.cold_start).map(|demand| Missed {
            demand,
            runs: row.failed,
            also_without_fault: 0,
        });
        let missed = row.missed.unwrap_or(Vec::from_iter(unnamed));
        let failures = Failures { verdict: row.verdict, missed, is_assumed: row.assumed };
        let excuses = Excuses::accepting(row.accepted.then_some(row.name).as_slice());
        Self {
            id: row.name,
            runs: row.runs,
            thin_runs: row.thin_runs,
            failed: row.failed,
            standing: row.standing.unwrap_or(excuses.standing(row.name, &failures, &Failures::default())),
            failures,
            reason: row.reason,
            size: row.size,
            stale_reads: row.stale_reads,
            impact: row.impact.unwrap_or_else(|| row.figures.estimated_impact()),
            of_all_clients: row.figures,
            may_still_fail: row.may_still_fail,
            near_limit: row.near_limit,
            pair: row.pair,
            measurements: row.measurements,
            sites: row.sites,
            file: row.file,
            seeds: Vec::new(),
            end_of_worst_run: Time::ZERO,
        }
    }
}

impl Observation {
    /// Whether it was made after version 0.1.12, in which the sizes of faults followed the timers.
    pub(crate) fn has_fixed_sizes(&self) -> bool {
        self.impact.as_ref().is_some_and(|impact| impact.fault_ns.is_some())
    }
}

impl RowId {
    /// Whether version 0.1.12 had this row, with the same fault.
    pub fn is_as_released(self) -> bool {
        let resized = ["leader-slow-disk", "leader-busy-disk", "follower-slow-disk"];
        let added = [
            "all-slow-disks",
            "slow-links",
            "power-cut",
            "leader-suspended",
            "leader-slow-clock",
            "follower-snapshot",
            "site-link-cut",
        ];
        !resized.contains(&self.name()) && !added.contains(&self.name())
    }
}

/// All that version 0.1.12 and earlier ones say about the demands that were missed.
fn unnamed_demand(verdict: RunVerdict, is_of_cold_start: bool) -> Option<Demand> {
    let demand = if is_of_cold_start { Demand::UnnamedColdStart } else { Demand::Unnamed };
    (verdict == RunVerdict::Expectation).then_some(demand)
}

impl RunFigures {
    /// The figures from `start` on.
    pub(crate) fn new(
        run: &Finished<'_>,
        result: &RunResult,
        impact: &Impact,
        start: Time,
        is_short: bool,
    ) -> Self {
        let Finished { drawn, report, .. } = *run;
        let figures = run.of_goal(start);

        let has_broken_off = !report.cut && Time::ZERO + report.simulated < drawn.schedule.end;
        let recovery = if has_broken_off || result.missed.iter().any(Demand::is_of_recovery) {
            Recovery::Never
        } else if figures.downtime == 0 {
            Recovery::Unaffected
        } else if drawn.is_overload() || !is_short && stayed_down(run) {
            Recovery::WhenFaultEnded
        } else {
            Recovery::ByItself
        };

        // A run that was ended early would have lost no more.
        let planned_ns = if report.cut { drawn.schedule.end.since(start).nanos() } else { 0 };
        let whole_ns = impact.observed_ns.max(planned_ns);
        Self {
            longest_outage_ns: figures.longest_outage,
            downtime_ns: figures.downtime,
            served_ppb: parts(1.0 - impact.lost_ns as f64 / whole_ns.max(1) as f64),
            recovery,
        }
    }
}

/// Whether the cluster was down for most of the fault's last quarter.
fn stayed_down(run: &Finished<'_>) -> bool {
    let schedule = run.drawn.schedule;
    let quarter = schedule.long().nanos() / 4;
    let last_quarter = schedule.start + Duration::from_nanos(3 * quarter);
    run.of_goal(last_quarter).downtime.saturating_sub(run.of_goal(schedule.healed).downtime) > quarter / 4 * 3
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

    pub(crate) fn estimated_impact(&self) -> RowImpact {
        RowImpact {
            typical_outage_ns: self.typical_outage_ns,
            worst_outage_ns: self.worst_outage_ns,
            served: self.served,
            course: match self.recovery {
                Recovery::Unaffected => Course::Unaffected,
                Recovery::ByItself => Course::ByItself,
                Recovery::WhenFaultEnded => Course::Down,
                Recovery::Never => Course::Never,
            },
            cost_ns: self.typical_downtime_ns,
            outages_ns: self.outages_ns.clone(),
            is_estimated: true,
            ..RowImpact::default()
        }
    }
}
