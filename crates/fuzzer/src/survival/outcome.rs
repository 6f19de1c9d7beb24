//! Makes the run of a seed, and keeps what the table needs of it.

use super::Subject;
use super::draw::{Drawn, Stage};
use super::modes::Extent;
use crate::run::judged::Run;
use crate::run::one::Options;
use crate::run::repeat;
use serde::{Deserialize, Serialize};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_judges::report::{Judgement, Judges, Report, RunVerdict};

/// How a cluster got over a fault, from best to worst.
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

impl Recovery {
    pub const fn words(self) -> &'static str {
        match self {
            Self::Unaffected => "no outage",
            Self::ByItself => "by itself",
            Self::WhenFaultEnded => "after the fault",
            Self::Never => "never",
        }
    }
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
}

impl Outcome {
    /// Whether the run missed the goal. One without a verdict did not.
    pub fn failed(&self) -> bool {
        self.verdict >= RunVerdict::Expectation
    }
}

impl Subject {
    /// Runs a seed. If the run fails in the same way without its faults, that run takes its place.
    pub fn run(&self, seed: u64) -> SeedRun {
        let run = self.judge(self.draw(seed, &self.plan), seed);
        if run.outcome.failed() && !run.outcome.modes.is_empty() {
            let calm = self.judge(self.draw_calm(seed, &self.plan), seed);
            if calm.outcome.verdict == run.outcome.verdict && calm.outcome.reason == run.outcome.reason {
                return calm;
            }
        }
        run
    }

    pub fn judge(&self, drawn: Drawn, seed: u64) -> SeedRun {
        let plan = &drawn.plan;
        let run = Run::new(plan).judge_with(Judges::new(plan).without_causes());
        let mut report = run.bare_report();
        if repeat::is_repeated(seed, seed) {
            report = repeat::repeat(report, plan, (true, false), &Options::default);
        }

        // The outages since a time, in nanoseconds: the longest and their total. Then the share served.
        // A group that the goal names stands for all clients if it fares worse.
        let account = run.judges.metrics().account(Time::ZERO + report.simulated);
        let since = |start: Time| {
            let groups = plan.expectations.iter().filter_map(|expectation| expectation.group());
            let groups =
                groups.filter_map(|name| account.group_availability_since(plan, name.as_str(), start));
            let service = groups.fold(account.availability_since(start), |worst, group| {
                std::cmp::max_by_key(worst, group, |service| service.downtime)
            });
            let Some(share_of_time) = service.share_of_time() else {
                return leaderless_since(start, &report);
            };
            let served = service.share_of_operations().unwrap_or(1.0).min(share_of_time);
            (service.longest_outage.nanos(), service.downtime.nanos(), served)
        };

        // A run that fails without a fault may do so by its cold start.
        let start = if drawn.modes.is_empty() && report.failed() { Time::ZERO } else { drawn.schedule.start };
        let (longest_outage_ns, downtime_ns, served) = since(start);

        let is_overload = drawn.modes.iter().any(|mode| mode.extent == Extent::Overload);
        let last_start = (0..plan.faults.len()).filter_map(|index| start_of(index, &report)).max();
        let lasted = drawn.schedule.healed.since(last_start.unwrap_or_default());
        let is_short = drawn.stage == Stage::Short || lasted.saturating_mul(2) < drawn.schedule.long();

        // A cluster that was down for most of the fault's last quarter had not got over it.
        let quarter = drawn.schedule.long().nanos() / 4;
        let last_quarter = drawn.schedule.start + Duration::from_nanos(3 * quarter);
        let down_at_last = since(last_quarter).1.saturating_sub(since(drawn.schedule.healed).1);
        let recovery = match report.expectations.last() {
            Some(recovery) if recovery.verdict == Judgement::Failed => Recovery::Never,
            _ if report.simulated < plan.duration => Recovery::Never,
            _ if downtime_ns == 0 => Recovery::Unaffected,
            _ if is_overload || !is_short && down_at_last > quarter / 4 * 3 => Recovery::WhenFaultEnded,
            _ => Recovery::ByItself,
        };

        let begun = drawn.modes.iter().enumerate().filter(|(index, _)| start_of(*index, &report).is_some());
        let modes: Vec<String> = begun.map(|(_, mode)| mode.name.into()).collect();
        let outcome = Outcome {
            is_short: is_short || modes.len() < drawn.modes.len(),
            modes,
            verdict: report.verdict,
            reason: report.reason(),
            longest_outage_ns,
            downtime_ns,
            served_ppb: (served * 1e9) as u64,
            recovery,
            cost: report.events,
        };
        SeedRun { seed, plan: drawn.plan, report, outcome }
    }
}

/// When the fault with this index began, if it did.
fn start_of(index: usize, report: &Report) -> Option<Time> {
    let spans = report.faults.iter().filter(|fault| fault.source == FaultSource::Fault(index as u32));
    spans.filter_map(|fault| fault.from_ns).min().map(Time::from_nanos)
}

/// The longest and the total time without a leader since `start`, and the share of the time with one.
fn leaderless_since(start: Time, report: &Report) -> (u64, u64, f64) {
    let times = report.elections.iter().map(|one| (one.from + one.vacant).since(one.from.max(start)).nanos());
    let total: u64 = times.clone().sum();
    let whole = (Time::ZERO + report.simulated).since(start).nanos().max(1);
    (times.max().unwrap_or(0), total, 1.0 - total as f64 / whole as f64)
}
