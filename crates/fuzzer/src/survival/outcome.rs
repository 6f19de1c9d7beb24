//! Makes the run of a seed, and keeps what the table needs of it.

use super::Subject;
use super::draw::{Drawn, STAGES, Stage};
use super::goal::covers_cold_start;
use super::impact::{Finished, Impact, parts};
use crate::run::one::Options;
use crate::run::repeat;
use serde::{Deserialize, Serialize};
use squall_core::plan::{Plan, Span};
use squall_core::time::{Duration, Time};
use squall_judges::report::{Judgement, Report, RunVerdict};

/// When the outages of all clients together ended, from best to worst. A [`Course`](super::Course) also
/// knows of groups and of partial outages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Recovery {
    /// There was no outage.
    Unaffected,
    /// It served again while the fault lasted.
    ByItself,
    WhenFaultEnded,
    /// Not by the end of the run.
    Never,
}

/// The run of one seed.
pub struct SeedRun {
    pub seed: u64,
    pub plan: Plan,
    pub report: Report,
    pub outcome: Outcome,
}

/// The result of one seed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Outcome {
    /// The modes of the faults that began.
    pub modes: Vec<String>,
    pub verdict: RunVerdict,
    pub reason: Option<String>,
    /// Whether the fault was short. Such a run can fail, but says nothing about the typical outage.
    pub is_short: bool,
    /// These figures count from the time at which faults may begin. Without clients they are about leaders.
    pub longest_outage_ns: u64,
    pub downtime_ns: u64,
    pub served_ppb: u64,
    pub recovery: Recovery,
    /// The events that the run took.
    pub cost: u64,
    /// Whether the run had an assumed capacity.
    #[serde(default)]
    pub(super) is_assumed: bool,
    /// Whether the run missed its goal only before the end of the warm-up.
    #[serde(default)]
    pub(super) fails_by_cold_start: bool,
    /// The site that was lost, if any.
    pub(super) site: Option<String>,
    /// None in results of version 0.1.11.
    pub(super) impact: Option<Impact>,
}

impl Outcome {
    /// Whether the run missed the goal. One without a verdict did not.
    pub fn failed(&self) -> bool {
        self.verdict >= RunVerdict::Expectation
    }

    /// Whether it missed the goal under an assumption that may not hold. That excuses no graver verdict.
    pub fn fails_by_assumption(&self) -> bool {
        self.is_assumed && self.verdict == RunVerdict::Expectation
    }
}

impl Subject {
    /// Runs a seed. If the run fails in the same way without its faults, that run takes its place.
    pub fn run(&self, seed: u64) -> SeedRun {
        let drawn = self.draw(seed);
        let is_first_stage = (seed / self.seeds_per_round()).is_multiple_of(STAGES.len() as u64);
        let sequential_rate = is_first_stage.then(|| drawn.sequential_rate()).flatten();

        let mut run = self.judge(drawn, seed);
        if run.outcome.failed() && !run.outcome.modes.is_empty() {
            let calm = self.judge(self.draw_calm(seed, self.schedule), seed);
            if fail_alike(&calm, &run) {
                return calm;
            }
        }
        if let Some(impact) = &mut run.outcome.impact {
            impact.sequential_rate = sequential_rate;
        }
        run
    }

    fn judge(&self, drawn: Drawn, seed: u64) -> SeedRun {
        let run = drawn.run_until_decided();
        let mut report = run.bare_report();
        let end = Time::ZERO + report.simulated;
        if repeat::is_repeated(seed, seed) {
            let until = report.cut.then_some(end);
            report = repeat::repeat(report, &drawn.plan, (true, false), &|| Options {
                until,
                ..Options::default()
            });
        }

        let finished =
            Finished { drawn: &drawn, report: &report, account: run.judges.metrics().account(end) };
        let outcome = self.outcome(&finished);
        SeedRun { seed, plan: drawn.plan, report, outcome }
    }

    fn outcome(&self, run: &Finished<'_>) -> Outcome {
        let Finished { drawn, report, .. } = *run;
        let mut missed = report.expectations.iter().filter(|expected| expected.verdict == Judgement::Failed);
        let fails_by_cold_start = report.verdict == RunVerdict::Expectation
            && missed.all(|expected| covers_cold_start(expected.expectation));
        let start = if fails_by_cold_start { Time::ZERO } else { drawn.schedule.start };
        let (figures, impact) = (run.of_goal(start), run.impact(self, start));

        let begun = drawn.modes.iter().enumerate().filter(|(index, _)| run.start_of(*index).is_some());
        let modes: Vec<String> = begun.map(|(_, mode)| mode.name.into()).collect();
        let lasted = drawn.schedule.healed.since(run.last_start().unwrap_or_default());
        let is_short = drawn.stage == Stage::Short || lasted.saturating_mul(2) < drawn.schedule.long();

        // A run that was ended early would have lost no more.
        let whole_ns = if report.cut { drawn.schedule.end.since(start).nanos() } else { impact.observed_ns };
        Outcome {
            is_short: is_short || modes.len() < drawn.modes.len(),
            modes,
            verdict: report.verdict,
            reason: report.reason(),
            longest_outage_ns: figures.longest_outage,
            downtime_ns: figures.downtime,
            served_ppb: parts(1.0 - impact.lost_ns as f64 / whole_ns.max(1) as f64),
            recovery: recovery(run, figures.downtime, is_short),
            cost: report.events,
            is_assumed: drawn.is_assumed,
            fails_by_cold_start,
            site: self.site_of(drawn.test).map(str::to_owned),
            impact: Some(impact),
        }
    }
}

/// Whether a run without faults fails like the `faulty` one.
fn fail_alike(calm: &SeedRun, faulty: &SeedRun) -> bool {
    // Overloads and rolling restarts are judged over other periods, so the reasons may differ in these.
    let first_missed = |run: &SeedRun| {
        let mut missed = run
            .report
            .expectations
            .iter()
            .find(|expected| expected.verdict == Judgement::Failed)?
            .expectation;
        missed.span_mut().into_iter().for_each(|span| *span = Span::Run);
        Some(missed)
    };
    match (calm.outcome.verdict, faulty.outcome.verdict) {
        (RunVerdict::Expectation, RunVerdict::Expectation) => {
            !calm.outcome.fails_by_cold_start && first_missed(calm) == first_missed(faulty)
        }
        (one, other) => one == other && calm.outcome.reason == faulty.outcome.reason,
    }
}

fn recovery(run: &Finished<'_>, downtime_ns: u64, is_short: bool) -> Recovery {
    let Finished { drawn, report, .. } = *run;

    // A cluster that was down for most of the fault's last quarter had not got over it.
    let stayed_down = || {
        let quarter = drawn.schedule.long().nanos() / 4;
        let last_quarter = drawn.schedule.start + Duration::from_nanos(3 * quarter);
        run.of_goal(last_quarter).downtime.saturating_sub(run.of_goal(drawn.schedule.healed).downtime)
            > quarter / 4 * 3
    };
    match report.expectations.last() {
        Some(recovery) if recovery.verdict == Judgement::Failed => Recovery::Never,
        _ if !report.cut && report.simulated < drawn.plan.duration => Recovery::Never,
        _ if downtime_ns == 0 => Recovery::Unaffected,
        _ if drawn.is_overload() || !is_short && stayed_down() => Recovery::WhenFaultEnded,
        _ => Recovery::ByItself,
    }
}
