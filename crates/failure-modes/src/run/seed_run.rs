//! Makes the run of a seed.

use super::all_clients::RunFigures;
use squall_runner::Run;

use super::impact::Finished;
use super::observation::{Observation, RunResult};
use super::stale_reads::StaleReads;
use crate::cluster::demand::Demand;
use crate::draw::cluster_under_test::ClusterUnderTest;
use crate::draw::drawn_run::{DrawnRun, STAGES, Stage};
use crate::draw::thin_load::RunRequest;
use crate::modes::row_id::RowId;
use squall_core::plan::Plan;
use squall_core::replica::NoChange;
use squall_core::time::Time;
use squall_core::trace::FaultSource;
use squall_judges::{Assessment, CatchUp, RunVerdict};

use squall_fuzzer::weighted_events;

/// The run of one seed.
pub struct SeedRun {
    pub seed: u64,
    pub plan: Plan,
    pub assessment: Assessment,
    pub observation: Observation,
}

impl SeedRun {
    /// Runs a seed with the full load.
    pub fn full(under_test: &ClusterUnderTest, seed: u64) -> Self {
        Self::new(under_test, RunRequest::full(seed))
    }

    pub(crate) fn new(under_test: &ClusterUnderTest, request: RunRequest) -> Self {
        let (RunRequest { seed, is_thin, is_as_written }, drawn) =
            (request, under_test.draw_requested(request));
        let (assessment, mut observation) = observe(under_test, &drawn);
        observation.is_thin = is_thin;

        if is_as_written {
            return Self { seed, plan: drawn.plan, assessment, observation };
        }

        // Only the same run without its faults shows whether these are to blame.
        if !is_thin && observation.failed() && observation.row != RowId::NoFault {
            let calm = under_test.draw_calm(&drawn);
            let earliest = calm.schedule.end.max(calm.earliest_end()).min(Time::ZERO + assessment.simulated);
            let (rerun, _) = calm.run_until_decided(earliest);
            observation.rerun = Some(RunResult::new(&calm, &rerun));
        }

        let is_first_stage = (seed / under_test.seeds_per_round()).is_multiple_of(STAGES.len() as u64);
        if let Some(impact) = observation.impact.as_mut().filter(|_| is_first_stage && !is_thin) {
            impact.sequential_rate = drawn.sequential_rate();
        }
        Self { seed, plan: drawn.plan, assessment, observation }
    }
}

fn observe(under_test: &ClusterUnderTest, drawn: &DrawnRun) -> (Assessment, Observation) {
    let (mut assessment, run) = drawn.run_until_decided(drawn.earliest_end());
    let end = Time::ZERO + assessment.simulated;
    if squall_runner::is_repeated(drawn.plan.seed, drawn.plan.seed) {
        let until = run.until;
        assessment = squall_runner::repeat(assessment, (true, false), &|| Run::new(&drawn.plan).until(until));
    }

    let metrics = run.judges.metrics();
    let time_to_catch_up = drawn.demands.contains(&Demand::CatchUp).then(|| {
        let slowest = metrics.catch_ups(end).iter().map(CatchUp::length).max().unwrap_or_default();

        // Only a member's last return has a length, and that is short if a probe keeps restarting it.
        let stays_behind = RunResult::new(drawn, &assessment).missed.contains(&Demand::CatchUp);
        if stays_behind { slowest.max(end.since(drawn.schedule.healed)) } else { slowest }
    });
    let finished =
        Finished { drawn, assessment: &assessment, account: metrics.account(end), time_to_catch_up };
    let observation = observation(under_test, &finished);
    (assessment, observation)
}

fn observation(under_test: &ClusterUnderTest, run: &Finished<'_>) -> Observation {
    let Finished { drawn, assessment, .. } = *run;
    let begun = drawn.modes.iter().enumerate().filter(|(index, _)| run.start_of(*index).is_some());
    let modes: Vec<RowId> = begun.map(|(_, mode)| RowId::Single(mode)).collect();
    let lacks_fault = modes.len() < drawn.modes.len();

    // A run can't vouch for a fault that it never met, or for a part of the user's file that it did not test.
    let mut result = RunResult::new(drawn, assessment);
    if lacks_fault && result.verdict == RunVerdict::Pass {
        (result.verdict, result.reason) = (RunVerdict::Vacuous, Some("its fault never began".into()));
    }
    if let Some(untested) =
        assessment.untested.first().filter(|_| drawn.is_as_written() && result.verdict == RunVerdict::Pass)
    {
        (result.verdict, result.reason) = (RunVerdict::Vacuous, Some(untested.why.clone()));
    }

    // The expectations say what was not done, but not why.
    if let Some(reason) = result.reason.as_mut().filter(|_| result.missed.contains(&Demand::Operation)) {
        reason.extend(last_setback(assessment).map(|setback| format!("; {setback}")));
    }

    let lasted = drawn.schedule.healed.since(run.last_start().unwrap_or_default());
    let is_short = drawn.stage == Stage::Short || lasted.saturating_mul(2) < drawn.schedule.long();
    let shows_cold_start = result.missed.iter().any(Demand::is_of_cold_start);
    let start = if shows_cold_start { Time::ZERO } else { drawn.schedule.start };
    let impact = run.impact(under_test, start);
    Observation {
        row: drawn.test.row(),
        modes,
        automation: automation_that_acted(&drawn.plan, assessment),
        site: under_test.place_of(drawn.test),
        of_all_clients: RunFigures::new(run, &result, &impact, start, is_short),
        result,
        rerun: None,
        stale_reads: StaleReads::of_run(assessment),
        is_short: is_short || lacks_fault,
        is_assumed: drawn.is_assumed,
        is_thin: false,
        cost: weighted_events(&drawn.plan, assessment),
        impact: Some(impact),
        measurements: run.measurements(),
    }
}

fn automation_that_acted(plan: &Plan, assessment: &Assessment) -> Vec<u32> {
    let has_acted = |place: u32| {
        assessment
            .faults
            .iter()
            .any(|fault| fault.source == FaultSource::Storm(place) && fault.from_ns.is_some())
    };
    let rules = (0..).zip(&plan.storms).filter(|(_, storm)| storm.is_automation);
    (0..).zip(rules).filter(|(_, (place, _))| has_acted(*place)).map(|(rule, _)| rule).collect()
}

/// The last request that was refused or given up, unless it only repeated one that was under way.
fn last_setback(assessment: &Assessment) -> Option<String> {
    let is_setback = |outcome: &&String| {
        (outcome.starts_with("refused") || outcome.starts_with("given up"))
            && !outcome.contains(&NoChange::AnotherOpen.to_string())
    };
    let mut faults = assessment.faults.iter().rev();
    faults
        .find_map(|fault| Some(format!("{} was {}", fault.name, fault.outcome.as_ref().filter(is_setback)?)))
}
