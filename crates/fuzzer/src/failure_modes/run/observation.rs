//! Makes the run of a seed, and keeps all that it showed.

use crate::failure_modes::format::RunLine;
use crate::failure_modes::format::{RunFigures};
use crate::failure_modes::draw::testbed::{Testbed};
use crate::failure_modes::draw::drawn_run::{Stage, STAGES, DrawnRun};
use crate::failure_modes::modes::row_id::{RowId};
use super::measurement::{Measurement};
use super::stale_reads::{StaleReads};
use super::impact::{Impact, Finished};
use crate::failure_modes::cluster::catch_up::{CatchUpWatch};
use crate::failure_modes::cluster::goal::{Demand};
use crate::failure_modes::table::standing::{Failures, Missed};
use crate::run::one::Options;
use crate::run::repeat;
use serde::{Deserialize, Serialize};
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_judges::report::{Judgement, Report, RunVerdict};

/// The run of one seed.
pub struct SeedRun {
    pub seed: u64,
    pub plan: Plan,
    pub report: Report,
    pub observation: Observation,
}

/// What one seed showed.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(from = "RunLine", into = "RunLine")]
pub struct Observation {
    /// The row that it was drawn for. It counts for no other.
    pub row: RowId,
    /// The modes of the faults that began.
    pub modes: Vec<RowId>,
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
    /// The events that the run took.
    pub cost: u64,
    /// None in results of version 0.1.11.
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

    /// Whether it fails, and not only with a thin load or an assumed capacity.
    pub fn shows_weakness(&self) -> bool {
        self.failed() && !self.is_thin && !Failures::of_runs([self]).only_inform()
    }

    /// Whether the run of another cluster took the same course.
    pub fn is_like(&self, other: &Self) -> bool {
        (self.cost, self.result.verdict) == (other.cost, other.result.verdict)
            && self.measurements == other.measurements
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
    fn new(drawn: &DrawnRun, report: &Report) -> Self {
        let judged = drawn.demands.iter().zip(&report.expectations);
        let missed = judged.filter(|(_, expected)| expected.verdict == Judgement::Failed);
        let mut missed: Vec<Demand> = missed.map(|(demand, _)| demand.clone()).collect();

        // Several expectations may stand for one demand.
        missed.sort_unstable();
        missed.dedup();
        Self { verdict: report.verdict, reason: report.reason(), missed }
    }

    /// Whether it missed its goal only before the end of the warm-up.
    pub(crate) fn fails_by_cold_start(&self) -> bool {
        self.verdict == RunVerdict::Expectation && self.missed.iter().all(Demand::is_of_cold_start)
    }
}

impl Failures {
    /// Counts the failures of these runs by demand.
    pub(crate) fn of_runs<'a>(runs: impl IntoIterator<Item = &'a Observation> + Clone) -> Self {
        let worst = runs.clone().into_iter().max_by_key(|run| run.gravity());
        let mut failures = Self {
            verdict: worst.map_or(RunVerdict::Vacuous, |run| run.result.verdict),
            missed: Vec::new(),
            is_assumed: worst.is_some_and(|run| run.is_assumed),
        };

        for run in runs {
            for demand in &run.result.missed {
                let is_in_rerun = run.rerun.as_ref().is_some_and(|rerun| rerun.missed.contains(demand));
                failures.add(Missed {
                    demand: demand.clone(),
                    runs: 1,
                    also_without_fault: is_in_rerun.into(),
                });
            }
        }
        failures
    }
}

impl Testbed {
    /// Runs a seed. If it fails, it also runs without its faults, to see whether these are to blame.
    pub fn run(&self, seed: u64) -> SeedRun {
        let drawn = self.draw(seed);
        let (report, mut observation) = self.observe(&drawn, seed);

        if observation.failed() && observation.row != RowId::NoFault {
            let calm = self.draw_calm(&drawn);
            let earliest = calm.schedule.end.max(calm.earliest_end()).min(Time::ZERO + report.simulated);
            let (rerun, _) = calm.run_until_decided(earliest, &mut CatchUpWatch::default());
            observation.rerun = Some(RunResult::new(&calm, &rerun));
        }

        let is_first_stage = (seed / self.seeds_per_round()).is_multiple_of(STAGES.len() as u64);
        if let Some(impact) = observation.impact.as_mut().filter(|_| is_first_stage) {
            impact.sequential_rate = drawn.sequential_rate();
        }
        SeedRun { seed, plan: drawn.plan, report, observation }
    }

    pub(crate) fn observe(&self, drawn: &DrawnRun, seed: u64) -> (Report, Observation) {
        let mut watch = CatchUpWatch::new(drawn);
        let (mut report, run) = drawn.run_until_decided(drawn.earliest_end(), &mut watch);
        let end = Time::ZERO + report.simulated;
        if repeat::is_repeated(seed, seed) {
            let until = run.until();
            report = repeat::repeat(report, &drawn.plan, (true, false), &|| Options {
                until,
                ..Options::default()
            });
        }

        let account = run.judges.metrics().account(end);
        let finished = Finished { drawn, report: &report, account, time_to_catch_up: watch.time };
        let observation = self.observation(&finished);
        (report, observation)
    }

    fn observation(&self, run: &Finished<'_>) -> Observation {
        let Finished { drawn, report, .. } = *run;
        let begun = drawn.modes.iter().enumerate().filter(|(index, _)| run.start_of(*index).is_some());
        let modes: Vec<RowId> = begun.map(|(_, mode)| RowId::Single(mode)).collect();
        let lacks_fault = modes.len() < drawn.modes.len();

        // A run can't vouch for a fault that it never met.
        let mut result = RunResult::new(drawn, report);
        if lacks_fault && result.verdict == RunVerdict::Pass {
            (result.verdict, result.reason) = (RunVerdict::Vacuous, Some("its fault never began".into()));
        }

        let lasted = drawn.schedule.healed.since(run.last_start().unwrap_or_default());
        let is_short = drawn.stage == Stage::Short || lasted.saturating_mul(2) < drawn.schedule.long();
        let shows_cold_start = result.missed.iter().any(Demand::is_of_cold_start);
        let start = if shows_cold_start { Time::ZERO } else { drawn.schedule.start };
        let impact = run.impact(self, start);
        Observation {
            row: drawn.test.row(),
            modes,
            site: self.place_of(drawn.test),
            of_all_clients: RunFigures::new(run, &result, &impact, start, is_short),
            result,
            rerun: None,
            stale_reads: StaleReads::of_run(report),
            is_short: is_short || lacks_fault,
            is_assumed: drawn.is_assumed,
            is_thin: false,
            cost: report.events,
            impact: Some(impact),
            measurements: run.measurements(),
        }
    }
}
