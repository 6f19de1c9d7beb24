//! The summary of many runs as JSON.

use super::clients::Element;
use crate::experiment::batch::clients::Lost;
use crate::experiment::batch::each::OfSeed;
use crate::experiment::batch::intervals::Estimate;
use crate::experiment::batch::periods::Statistics;
use crate::experiment::batch::series::SUMMARISED;
use crate::experiment::batch::shares::{MetDespiteOutage, Share, Shares, Standstills, Waived};
use crate::experiment::batch::{Batch, CauseSum};
use crate::experiment::metric::{DOWNTIME, ELECTIONS, LEADERLESS, LONGEST_OUTAGE};
use crate::experiment::verdict::Allowance;
use crate::render::json::INCOMPLETE;
use crate::render::json_document::JsonDocument;
use crate::render::replication;
use crate::render::service_json::Service;
use serde::Serialize;
use serde_json::{Value, json};
use squall_core::statistics::{Interval, Missing};
use squall_core::trace::Digest;
use squall_judges::report::{Cause, Effect, Interruption, RunVerdict, Summary};
use std::collections::BTreeMap;

impl Batch {
    /// The summary as a JSON document.
    pub fn document(&self) -> JsonDocument {
        let mean = |metric| Mean::new(self.series(metric).estimate(metric));
        let longest_outage = self.series(LONGEST_OUTAGE).worst.filter(|(nanos, _)| *nanos > 0);
        let failing = self.failing.iter().map(|run| FailedRun {
            seed: run.seed.to_string(),
            verdict: run.verdict,
            reason: run.reason.as_deref(),
            replay: run.replay.as_deref(),
        });
        let each = self.each.iter().map(|figures| Run { figures, service: Service::new(&figures.service) });

        JsonDocument::new(&Document {
            scenario: &self.scenario,
            file: &self.file,
            implementation: self.implementation.name(),
            package: self.implementation.guest_package(),
            seeds: [self.seeds.start.to_string(), self.seeds.end.to_string()],
            tested: self.tested.iter().map(|(name, lines)| (*name, lines.as_slice())).collect(),
            scenario_text: &self.scenario_text,
            replay: self.replay(),
            runs: self.outcomes.total.runs,
            interrupted: self.interruption(),
            failed: self.outcomes.total.failed,
            statement: self.statement(),
            verdict: self.verdict_key(),
            allowed_failures: self.outcomes.allowance,
            lacking: self.outcomes.lacking.as_deref(),
            liveness_not_judged: self.unjudged,
            lost_writes: Some(&self.lost_writes).filter(|lost| !lost.is_empty()),
            digest: self.outcomes.total.digest,
            verdicts: self.outcomes.runs_by_verdict.clone(),
            metrics: SUMMARISED.map(|(metric, _)| (metric.name, mean(metric))).into(),
            leader_availability: self.availability(OfSeed::with_leader),
            client_availability: self.availability(|run| (run.done, run.invoked)),
            service: ServiceOfRuns {
                share_of_operations: self.availability(|run| (run.service.done, run.service.operations)),
                share_of_time: self
                    .availability(|run| (run.service.uptime.nanos(), run.service.observed.nanos())),
                downtime_ns_per_run: mean(DOWNTIME),
                longest_outage_ns: longest_outage.map_or(0, |(nanos, _)| nanos),
                longest_outage_seed: longest_outage.map(|(_, seed)| seed.to_string()),
            },
            client_groups: self.groups.elements(),
            vacant: self.vacant.statistics(),
            of_elections: self.of_elections(),
            met_despite_outage: self.met_despite_outage.as_ref(),
            idle: self.idle.all(),
            leaderless_ns_per_run: mean(LEADERLESS),
            elections_per_run: mean(ELECTIONS),
            failed_share: Mean {
                mean: (self.outcomes.total.runs > 0)
                    .then(|| self.outcomes.total.failed as f64 / self.outcomes.total.runs as f64),
                interval: Some(self.outcomes.failed_share()),
                ..Mean::default()
            },
            causes: &self.causes,
            no_progress: &self.standstills,
            elections: self.series(ELECTIONS).values.iter().sum(),
            highest_term: self.terms.map_or(0, |(terms, _)| terms),
            waived: &self.waived,
            first_failing: failing.collect(),
            each: each.collect(),
        })
    }

    pub(crate) fn short_summary(&self) -> ShortSummary {
        ShortSummary {
            scenario: self.scenario.clone(),
            file: self.file.clone(),
            scenario_text: self.scenario_text.clone(),
            verdict: self.verdict_key(),
            allowed_failures: self.outcomes.allowance,
            lacking: self.outcomes.lacking.clone(),
            of_elections: self.of_elections(),
        }
    }

    /// Runs that passed are no pass while others are missing.
    fn verdict_key(&self) -> Value {
        let total = &self.outcomes.total;
        if total.passes() && self.undone().is_some() { json!(INCOMPLETE) } else { json!(total.verdict) }
    }

    fn of_elections(&self) -> OfElections {
        OfElections {
            cold_starts: self.elections.cold_starts.statistics(),
            failovers: self.elections.failovers.statistics(),
            interruptions: self.elections.interruptions.statistics(),
            election_figures: self.elections.document(),
            two_leaders_ns: self.two_leaders.summary(),
            catch_ups: self.catch_ups.document(),
            unsafe_runs: self.outcomes.unsafe_runs,
        }
    }

    /// A share over all runs together. `share` gives the part and the whole in one run.
    fn availability(&self, share: fn(&OfSeed) -> (u64, u64)) -> Availability {
        let each = self.each.iter().map(share);
        let mut shares = Shares::default();
        each.clone().zip(&self.each).for_each(|(share, run)| shares.add(Share::of(share), run.seed));
        Availability {
            mean: Mean::new(Estimate::of_ratios(each, 1.0)),
            least: shares.least.and_then(|(share, _)| share.float()),
            seed: shares.least.map(|(_, seed)| seed.to_string()),
        }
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
    tested: BTreeMap<&'static str, &'a [String]>,
    scenario_text: &'a str,
    replay: String,
    runs: u64,
    /// Left out unless the runs were interrupted.
    #[serde(skip_serializing_if = "Option::is_none")]
    interrupted: Option<Interruption>,
    failed: u64,
    statement: String,
    verdict: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    allowed_failures: Option<Allowance>,
    /// What none of the runs tested; left out if they have a verdict.
    #[serde(skip_serializing_if = "Option::is_none")]
    lacking: Option<&'a str>,
    /// Why runs that passed could not have failed by liveness; left out if they could.
    #[serde(skip_serializing_if = "Option::is_none")]
    liveness_not_judged: Option<&'static str>,
    /// Left out if none were lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    lost_writes: Option<&'a Lost>,
    digest: Digest,
    verdicts: BTreeMap<RunVerdict, u64>,
    metrics: BTreeMap<&'static str, Mean>,
    leader_availability: Availability,
    client_availability: Availability,
    service: ServiceOfRuns,
    /// Left out if the scenario names no group and no client was cut off.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    client_groups: Vec<Element>,
    /// All periods without an effective leader.
    #[serde(flatten)]
    vacant: Statistics,
    #[serde(flatten)]
    of_elections: OfElections,
    #[serde(skip_serializing_if = "Option::is_none")]
    met_despite_outage: Option<&'a MetDespiteOutage>,
    /// The faults and defences that had no effect in any run; left out if there are none.
    #[serde(skip_serializing_if = "<[Effect]>::is_empty")]
    idle: &'a [Effect],
    leaderless_ns_per_run: Mean,
    elections_per_run: Mean,
    failed_share: Mean,
    causes: &'a BTreeMap<Cause, CauseSum>,
    no_progress: &'a Standstills,
    elections: u64,
    highest_term: u64,
    waived: &'a Waived,
    first_failing: Vec<FailedRun<'a>>,
    /// Every run, in order.
    each: Vec<Run<'a>>,
}

#[derive(Serialize)]
struct OfElections {
    cold_starts: Statistics,
    failovers: Statistics,
    interruptions: Statistics,
    election_figures: super::elections::Document,
    two_leaders_ns: Option<Summary>,
    catch_ups: replication::Document,
    unsafe_runs: u64,
}

/// The part of a summary that follows the runs in `run --seeds --json`.
#[derive(Serialize)]
pub(crate) struct ShortSummary {
    scenario: String,
    file: String,
    scenario_text: String,
    verdict: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    allowed_failures: Option<Allowance>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lacking: Option<String>,
    #[serde(flatten)]
    of_elections: OfElections,
}

#[derive(Serialize)]
struct Run<'a> {
    #[serde(flatten)]
    figures: &'a OfSeed,
    service: Service,
}

/// What clients got in all runs.
#[derive(Serialize)]
struct ServiceOfRuns {
    share_of_operations: Availability,
    share_of_time: Availability,
    downtime_ns_per_run: Mean,
    longest_outage_ns: u64,
    longest_outage_seed: Option<String>,
}

/// A mean over runs.
#[derive(Default, Serialize)]
struct Mean {
    mean: Option<f64>,
    interval: Option<Interval>,
    /// Why there is no interval.
    #[serde(skip_serializing_if = "Option::is_none")]
    no_interval: Option<Missing>,
    #[serde(skip_serializing_if = "Option::is_none")]
    median: Option<f64>,
    /// 95 % confidence interval of the median over runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    median_interval: Option<Interval>,
}

impl Mean {
    fn new(Estimate { mean, mean_interval, median, median_interval }: Estimate) -> Self {
        Self { mean, interval: mean_interval.ok(), no_interval: mean_interval.err(), median, median_interval }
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
