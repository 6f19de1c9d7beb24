//! The JSON of rows, and of runs in results files.
//!
//! Keys are only ever added, and each added one is optional. Version 0.1.11 had only the figures of all
//! clients together. They are still written, and stand in for the impact in its tables.

use super::cluster::demand::Demand;
use super::modes::row_id::RowId;
use super::run::all_clients::RunFigures;
use super::run::impact::Impact;
use super::run::measurement::Measurement;
use super::run::observation::{Observation, RunResult};
use super::run::stale_reads::StaleReads;
use super::table::row::Row;
use super::table::row_figures::RowFigures;
use super::table::row_impact::RowImpact;
use super::table::standing::{Excuse, Excuses, Failures, Missed, RowStatus};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use squall_core::time::Time;
use squall_judges::RunVerdict;

/// An [`Observation`] in a results file.
#[derive(Serialize, Deserialize)]
struct RunLine {
    row: Option<RowId>,
    modes: Vec<RowId>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    automation: Vec<u32>,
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
struct RowJson {
    name: RowId,
    size: Option<String>,
    runs: u64,
    #[serde(default)]
    thin_runs: u64,
    failed: u64,
    standing: Option<RowStatus>,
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
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    fails_own_seed: bool,
    #[serde(default)]
    pair: Vec<RowId>,
    #[serde(default)]
    sites: Vec<String>,
    file: Option<String>,
}

impl Serialize for Observation {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        RunLine::from(self.clone()).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Observation {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        RunLine::deserialize(deserializer).map(Self::from)
    }
}

impl Serialize for Row {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        RowJson::from(self.clone()).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Row {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        RowJson::deserialize(deserializer).map(Self::from)
    }
}

impl From<Observation> for RunLine {
    fn from(run: Observation) -> Self {
        Self {
            row: Some(run.row),
            modes: run.modes,
            automation: run.automation,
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
            automation: line.automation,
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
            accepted: row.standing == RowStatus::Excused(Excuse::Accepted),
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
            fails_own_seed: row.fails_own_seed,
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
            fails_own_seed: row.fails_own_seed,
            seeds: Vec::new(),
            end_of_worst_run: Time::ZERO,
        }
    }
}

/// All that version 0.1.12 and earlier ones say about the demands that were missed.
fn unnamed_demand(verdict: RunVerdict, is_of_cold_start: bool) -> Option<Demand> {
    let demand = if is_of_cold_start { Demand::UnnamedColdStart } else { Demand::Unnamed };
    (verdict == RunVerdict::Expectation).then_some(demand)
}
