//! The summary of many runs as JSON.

use super::clients::{Element, Lost};
use super::intervals::{Known, PERCENTILES};
use super::{Batch, CauseSum, OfSeed, Shares, Standstills, Waived};
use crate::render::json::versioned;
use serde::Serialize;
use squall_core::statistics::{Interval, Missing, mean};
use squall_core::trace::Digest;
use squall_judges::report::{Cause, Interruption, RunVerdict, Summary};
use std::collections::BTreeMap;

impl Batch {
    /// The summary as a JSON document.
    pub fn document(&self) -> String {
        let intervals = self.intervals();
        let failing = self.failing.iter().map(|run| FailedRun {
            seed: run.seed.to_string(),
            verdict: run.verdict,
            reason: run.reason.as_deref(),
            replay: run.replay.as_deref(),
        });
        let percentiles = PERCENTILES.into_iter().map(|(name, _)| name);
        let per_run = |of: fn(&OfSeed) -> u64| mean(&self.each.iter().map(of).collect::<Vec<_>>());
        versioned(&Document {
            scenario: &self.scenario,
            file: &self.file,
            implementation: self.implementation.name(),
            package: self.implementation.guest_package(),
            seeds: [self.seeds.start.to_string(), self.seeds.end.to_string()],
            runs: self.total.runs,
            interrupted: self.interruption(),
            failed: self.total.failed,
            statement: self.statement(),
            verdict: self.total.verdict,
            liveness_not_judged: self.unjudged,
            lost_writes: Some(&self.lost_writes).filter(|lost| !lost.is_empty()),
            digest: self.total.digest,
            verdicts: self.verdicts.clone(),
            leader_availability: Availability::new(&self.leader, intervals.leader),
            client_availability: Availability::new(&self.clients, intervals.clients),
            client_groups: self.groups.elements(),
            vacant_ns: Summary::of(self.vacant.clone()),
            vacant_mean_interval_ns: intervals.span.ok(),
            vacant_intervals_ns: percentiles.zip(intervals.spans.iter().copied()).collect(),
            leaderless_ns_per_run: Mean::new(per_run(|run| run.leaderless_ns), intervals.leaderless),
            elections_per_run: Mean::new(per_run(|run| run.elections), intervals.elections),
            failed_share: Mean::new(
                per_run(|run| u64::from(run.verdict != RunVerdict::Pass)),
                Known { mean: Ok(intervals.failed), median: None },
            ),
            causes: self.causes.clone(),
            no_progress: &self.standstills,
            elections: self.elections,
            highest_term: self.terms.map_or(0, |(terms, _)| terms),
            waived: &self.waived,
            first_failing: failing.collect(),
            each: &self.each,
        })
    }
}

#[derive(Serialize)]
struct Document<'a> {
    scenario: &'a str,
    file: &'a str,
    implementation: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    package: Option<&'static str>,
    seeds: [String; 2],
    runs: u64,
    /// Left out unless the runs were interrupted.
    #[serde(skip_serializing_if = "Option::is_none")]
    interrupted: Option<Interruption>,
    failed: u64,
    statement: String,
    verdict: RunVerdict,
    /// Why runs that passed could not have failed by liveness; left out if they could.
    #[serde(skip_serializing_if = "Option::is_none")]
    liveness_not_judged: Option<&'static str>,
    /// Left out if none were lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    lost_writes: Option<&'a Lost>,
    digest: Digest,
    verdicts: BTreeMap<RunVerdict, u64>,
    leader_availability: Availability,
    client_availability: Availability,
    /// Left out if the scenario names no group and no client was cut off.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    client_groups: Vec<Element>,
    vacant_ns: Option<Summary>,
    /// 95 % confidence interval of the mean.
    vacant_mean_interval_ns: Option<Interval>,
    /// 95 % confidence intervals of percentiles.
    vacant_intervals_ns: BTreeMap<&'static str, Option<Interval>>,
    leaderless_ns_per_run: Mean,
    elections_per_run: Mean,
    failed_share: Mean,
    causes: BTreeMap<Cause, CauseSum>,
    no_progress: &'a Standstills,
    elections: u64,
    highest_term: u64,
    waived: &'a Waived,
    first_failing: Vec<FailedRun<'a>>,
    /// Every run, in order.
    each: &'a [OfSeed],
}

/// A mean over runs.
#[derive(Serialize)]
struct Mean {
    mean: Option<f64>,
    interval: Option<Interval>,
    /// Why there is no interval.
    #[serde(skip_serializing_if = "Option::is_none")]
    no_interval: Option<Missing>,
    /// 95 % confidence interval of the median over runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    median_interval: Option<Interval>,
}

impl Mean {
    fn new(mean: Option<f64>, known: Known) -> Self {
        Self { mean, interval: known.mean.ok(), no_interval: known.mean.err(), median_interval: known.median }
    }
}

#[derive(Serialize)]
struct Availability {
    #[serde(flatten)]
    mean: Mean,
    least: Option<f64>,
    seed: Option<String>,
}

#[derive(Serialize)]
struct FailedRun<'a> {
    seed: String,
    verdict: RunVerdict,
    reason: Option<&'a str>,
    replay: Option<&'a str>,
}

impl Availability {
    fn new(shares: &Shares, interval: Known) -> Self {
        Self {
            mean: Mean::new(shares.all.float(), interval),
            least: shares.least.and_then(|(share, _)| share.float()),
            seed: shares.least.map(|(_, seed)| seed.to_string()),
        }
    }
}
