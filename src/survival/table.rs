//! The outcomes of all seeds, by failure mode.

use super::modes::{NO_FAULT, TWO_FAULTS, names_of_rows};
use super::outcome::{Outcome, Recovery};
use crate::campaign::Sample;
use crate::render::batch::Total;
use serde::{Deserialize, Serialize};
use squall_core::statistics::median;
use squall_judges::report::RunVerdict;
use std::cmp::Reverse;

/// A row keeps the outages of this many runs, by which `diff` compares it.
const KEPT_OUTAGES: usize = 200;

/// The runs that were made, in the order of their seeds.
#[derive(Default)]
pub(crate) struct Table {
    pub(super) runs: Vec<(u64, Outcome)>,
    pub(crate) total: Total,
}

/// The runs with one failure mode.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Row {
    pub(crate) name: String,
    pub(crate) runs: u64,
    pub(crate) failed: u64,
    /// Whether the user knows that it fails. That excuses only missed expectations.
    pub(crate) accepted: bool,
    /// The verdict of the worst run, and its reason.
    pub(crate) verdict: RunVerdict,
    pub(crate) reason: Option<String>,
    /// Typical figures are medians of the runs with long faults.
    pub(super) typical_outage_ns: u64,
    pub(super) worst_outage_ns: u64,
    typical_downtime_ns: u64,
    worst_downtime_ns: u64,
    pub(super) served: f64,
    /// The worst recovery of any run.
    pub(super) recovery: Recovery,
    /// The longest outage in each of the first runs with a long fault.
    pub(super) outages_ns: Vec<u64>,
    /// The scenario that repeats the worst run, if it was written.
    pub(crate) file: Option<String>,
    /// The seeds of its runs, the worst first.
    #[serde(skip)]
    pub(super) seeds: Vec<u64>,
}

impl Table {
    pub(crate) fn add(&mut self, sample: &Sample, outcome: Outcome) {
        self.total.add(if outcome.failed() { outcome.verdict } else { RunVerdict::Pass }, sample.digest);
        self.runs.push((sample.seed, outcome));
    }

    /// The rows, the worst first.
    pub(crate) fn rows(&self, accepted: &[String]) -> Vec<Row> {
        // A pair shows nothing new if one of its faults fails as badly alone.
        let alone = |name: &'static str| self.runs.iter().filter(move |(_, run)| run.modes == [name]);
        let worst_alone = |name| (name, alone(name).map(|(_, run)| run.verdict).max().unwrap_or_default());
        let worst_alone: Vec<_> = names_of_rows().map(worst_alone).collect();
        let is_known = |run: &Outcome| {
            let mut parts = worst_alone.iter().filter(|(name, _)| run.modes.iter().any(|mode| mode == name));
            parts.any(|(_, verdict)| *verdict >= run.verdict.max(RunVerdict::Expectation))
        };

        let row = |name: &str| {
            let runs = self.runs.iter().filter(|(_, run)| match &run.modes[..] {
                [] => name == NO_FAULT,
                [mode] => mode == name,
                _ => name == TWO_FAULTS && !is_known(run),
            });
            Row::new(name, runs.collect(), accepted.iter().any(|known| known == name))
        };
        let mut rows: Vec<Row> = names_of_rows().filter_map(row).collect();
        rows.sort_by_key(|row| {
            Reverse((
                row.is_weak().then_some((row.verdict, row.is_calm())),
                row.recovery,
                row.worst_outage_ns,
            ))
        });
        rows
    }
}

impl Row {
    fn new(name: &str, mut runs: Vec<&(u64, Outcome)>, is_known: bool) -> Option<Self> {
        let has_long = runs.iter().any(|(_, run)| !run.is_short);
        let long: Vec<&Outcome> =
            runs.iter().map(|(_, run)| run).filter(|run| !run.is_short || !has_long).collect();
        let typical = |figure: fn(&Outcome) -> u64| {
            let mut values: Vec<u64> = long.iter().map(|run| figure(run)).collect();
            values.sort_unstable();
            median(&values)
        };

        // A pass says more about a mode than a run without a verdict does.
        runs.sort_by_key(|(_, run)| {
            let gravity = (run.failed().then_some(run.verdict), run.verdict == RunVerdict::Pass);
            Reverse((gravity, run.recovery, run.longest_outage_ns))
        });
        let (_, worst) = runs.first()?;
        let all = || runs.iter().map(|(_, run)| run);

        Some(Self {
            name: name.into(),
            runs: runs.len() as u64,
            failed: all().filter(|run| run.failed()).count() as u64,
            accepted: is_known && worst.verdict == RunVerdict::Expectation,
            verdict: worst.verdict,
            reason: worst.reason.clone(),
            typical_outage_ns: typical(|run| run.longest_outage_ns)?,
            worst_outage_ns: all().map(|run| run.longest_outage_ns).max()?,
            typical_downtime_ns: typical(|run| run.downtime_ns)?,
            worst_downtime_ns: all().map(|run| run.downtime_ns).max()?,
            served: typical(|run| run.served_ppb)? as f64 / 1e9,
            recovery: all().map(|run| run.recovery).max()?,
            outages_ns: long.iter().take(KEPT_OUTAGES).map(|run| run.longest_outage_ns).collect(),
            file: None,
            seeds: runs.iter().map(|(seed, _)| *seed).collect(),
        })
    }

    pub(crate) const fn is_weak(&self) -> bool {
        self.failed > 0
    }

    pub(super) fn is_calm(&self) -> bool {
        self.name == NO_FAULT
    }
}
