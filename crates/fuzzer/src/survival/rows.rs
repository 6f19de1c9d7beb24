//! The outcomes of all seeds, by failure mode.

use super::Subject;
use super::modes::{NO_FAULT, TWO_FAULTS, names_of_rows};
use super::outcome::{Outcome, Recovery};
use serde::{Deserialize, Serialize};
use squall_core::plan::Plan;
use squall_core::statistics::median;
use squall_judges::report::RunVerdict;
use squall_judges::report::format::count;
use std::cmp::Reverse;

/// A row keeps the outages of this many runs, by which `diff` compares it.
const KEPT_OUTAGES: usize = 200;

/// The runs with one failure mode.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Row {
    pub name: String,
    pub runs: u64,
    pub failed: u64,
    /// Whether the user knows that it fails. That excuses only missed expectations.
    pub accepted: bool,
    /// The verdict of the worst run, and its reason.
    pub verdict: RunVerdict,
    pub reason: Option<String>,
    /// Typical figures are medians of the runs with long faults.
    pub typical_outage_ns: u64,
    pub worst_outage_ns: u64,
    typical_downtime_ns: u64,
    worst_downtime_ns: u64,
    pub served: f64,
    /// The worst recovery of any run.
    pub recovery: Recovery,
    /// The longest outage in each of the first runs with a long fault.
    pub outages_ns: Vec<u64>,
    /// The scenario that repeats the worst run, if it was written.
    pub file: Option<String>,
    /// The seeds of its runs, the worst first.
    #[serde(skip)]
    pub seeds: Vec<u64>,
}

/// The rows for these seeds and their outcomes, the worst first.
pub fn rows(runs: &[(u64, Outcome)], accepted: &[String]) -> Vec<Row> {
    // A pair shows nothing new if one of its faults fails as badly alone.
    let alone = |name: &'static str| runs.iter().filter(move |(_, run)| run.modes == [name]);
    let worst_alone = |name| (name, alone(name).map(|(_, run)| run.verdict).max().unwrap_or_default());
    let worst_alone: Vec<_> = names_of_rows().map(worst_alone).collect();
    let is_known = |run: &Outcome| {
        let mut parts = worst_alone.iter().filter(|(name, _)| run.modes.iter().any(|mode| mode == name));
        parts.any(|(_, verdict)| *verdict >= run.verdict.max(RunVerdict::Expectation))
    };

    let row = |name: &str| {
        let runs = runs.iter().filter(|(_, run)| match &run.modes[..] {
            [] => name == NO_FAULT,
            [mode] => mode == name,
            _ => name == TWO_FAULTS && !is_known(run),
        });
        Row::new(name, runs.collect(), accepted.iter().any(|known| known == name))
    };
    let mut rows: Vec<Row> = names_of_rows().filter_map(row).collect();
    rows.sort_by_key(|row| {
        Reverse((row.is_weak().then_some((row.verdict, row.is_calm())), row.recovery, row.worst_outage_ns))
    });
    rows
}

/// The verdict of all rows together. A pass needs at least one run that met a fault and had a verdict.
pub fn verdict_of_rows(rows: &[Row]) -> RunVerdict {
    let weakness = rows.iter().filter(|row| row.is_weak() && !row.accepted).map(|row| row.verdict).max();
    let has_tested =
        rows.iter().any(|row| !row.is_calm() && (row.verdict == RunVerdict::Pass || row.accepted));
    weakness.unwrap_or(if has_tested { RunVerdict::Pass } else { RunVerdict::Vacuous })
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

    pub const fn is_weak(&self) -> bool {
        self.failed > 0
    }

    /// The plan of its worst run, with these settings.
    pub fn worst_run(&self, subject: &Subject, settings: &Plan) -> Plan {
        let draw = if self.is_calm() { Subject::draw_calm } else { Subject::draw };
        draw(subject, self.seeds[0], settings).plan
    }

    pub fn is_calm(&self) -> bool {
        self.name == NO_FAULT
    }

    pub fn is_harmless(&self) -> bool {
        self.verdict == RunVerdict::Pass && self.recovery == Recovery::Unaffected && self.served > 0.99
    }

    /// How many of its runs failed.
    pub fn result(&self) -> String {
        match self.verdict {
            _ if self.accepted => "accepted".into(),
            RunVerdict::Vacuous | RunVerdict::Undecided => "no verdict".into(),
            _ => format!("{} of {}", count(self.failed), count(self.runs)),
        }
    }

    /// Why its worst run failed.
    pub fn failure(&self) -> String {
        let reason = self.reason.as_deref().unwrap_or_default();
        match (self.verdict, self.recovery) {
            (RunVerdict::Expectation, Recovery::Never) => {
                format!("Its worst run does not recover, and misses {reason}")
            }
            (RunVerdict::Expectation, _) => format!("It misses {reason}"),
            (verdict, _) => format!("{verdict}: {reason}"),
        }
    }
}
