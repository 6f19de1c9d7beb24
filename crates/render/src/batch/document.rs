//! The summary of many runs as JSON.

use super::clients::{Element, group_elements};
use super::elections::elections_document;
use super::summary::{replay_command, statement};
use crate::json::INCOMPLETE;
use crate::json_document::JsonDocument;
use crate::replication;
use crate::replication::catch_ups_document;
use crate::service_json::Service;
use serde::Serialize;
use serde_json::{Value, json};
use squall_core::statistics::{Interval, Missing};
use squall_core::trace::Digest;
use squall_experiment::batch::clients::Lost;
use squall_experiment::batch::each::OfSeed;
use squall_experiment::batch::intervals::Estimate;
use squall_experiment::batch::periods::Statistics;
use squall_experiment::batch::series::SUMMARISED;
use squall_experiment::batch::shares::{MetDespiteOutage, Share, Shares, Standstills, Waived};
use squall_experiment::batch::{Batch, CauseSum};
use squall_experiment::metric::{DOWNTIME, ELECTIONS, LEADERLESS, LONGEST_OUTAGE};
use squall_experiment::verdict::Allowance;
use squall_judges::{Cause, RunVerdict, Summary};
use squall_report::{Effect, Interruption};
use std::collections::BTreeMap;

/// The summary as a JSON document.
pub fn batch_document(batch: &Batch) -> JsonDocument {
    let mean = |metric| Mean::new(batch.series(metric).estimate(metric));
    let longest_outage = batch.series(LONGEST_OUTAGE).worst.filter(|(nanos, _)| *nanos > 0);
    let failing = batch.failing.iter().map(|run| FailedRun {
        seed: run.seed.to_string(),
        verdict: run.verdict,
        reason: run.reason.as_deref(),
        replay: run.replay.as_deref(),
    });
    let each = batch.each.iter().map(|figures| Run { figures, service: Service::new(&figures.service) });

    JsonDocument::new(&Document {
        scenario: &batch.scenario,
        file: &batch.file,
        implementation: batch.implementation.name(),
        package: batch.implementation.guest_package(),
        seeds: [batch.seeds.start.to_string(), batch.seeds.end.to_string()],
        tested: batch.tested.iter().map(|(name, lines)| (*name, lines.as_slice())).collect(),
        scenario_text: &batch.scenario_text,
        replay: replay_command(batch),
        runs: batch.outcomes.total.runs,
        interrupted: batch.interruption(),
        failed: batch.outcomes.total.failed,
        statement: statement(batch),
        verdict: verdict_key(batch),
        allowed_failures: batch.outcomes.allowance,
        lacking: batch.outcomes.lacking.as_deref(),
        liveness_not_judged: batch.unjudged,
        lost_writes: Some(&batch.lost_writes).filter(|lost| !lost.is_empty()),
        digest: batch.outcomes.total.digest,
        verdicts: batch.outcomes.runs_by_verdict.clone(),
        metrics: SUMMARISED.map(|(metric, _)| (metric.name, mean(metric))).into(),
        leader_availability: availability_figure(batch, OfSeed::with_leader),
        client_availability: availability_figure(batch, |run| (run.done, run.invoked)),
        service: ServiceOfRuns {
            share_of_operations: availability_figure(batch, |run| (run.service.done, run.service.operations)),
            share_of_time: availability_figure(batch, |run| {
                (run.service.uptime.nanos(), run.service.observed.nanos())
            }),
            downtime_ns_per_run: mean(DOWNTIME),
            longest_outage_ns: longest_outage.map_or(0, |(nanos, _)| nanos),
            longest_outage_seed: longest_outage.map(|(_, seed)| seed.to_string()),
        },
        client_groups: group_elements(&batch.groups),
        vacant: batch.vacant.statistics(),
        of_elections: of_elections(batch),
        met_despite_outage: batch.met_despite_outage.as_ref(),
        idle: batch.idle.all(),
        leaderless_ns_per_run: mean(LEADERLESS),
        elections_per_run: mean(ELECTIONS),
        failed_share: Mean {
            mean: (batch.outcomes.total.runs > 0)
                .then(|| batch.outcomes.total.failed as f64 / batch.outcomes.total.runs as f64),
            interval: Some(batch.outcomes.failed_share()),
            ..Mean::default()
        },
        causes: &batch.causes,
        no_progress: &batch.standstills,
        elections: batch.series(ELECTIONS).values.iter().sum(),
        highest_term: batch.terms.map_or(0, |(terms, _)| terms),
        waived: &batch.waived,
        first_failing: failing.collect(),
        each: each.collect(),
    })
}

pub fn short_summary(batch: &Batch) -> ShortSummary {
    ShortSummary {
        scenario: batch.scenario.clone(),
        file: batch.file.clone(),
        scenario_text: batch.scenario_text.clone(),
        verdict: verdict_key(batch),
        allowed_failures: batch.outcomes.allowance,
        lacking: batch.outcomes.lacking.clone(),
        of_elections: of_elections(batch),
    }
}

/// Runs that passed are no pass while others are missing.
fn verdict_key(batch: &Batch) -> Value {
    let total = &batch.outcomes.total;
    if total.passes() && batch.undone().is_some() { json!(INCOMPLETE) } else { json!(total.verdict) }
}

fn of_elections(batch: &Batch) -> OfElections {
    OfElections {
        cold_starts: batch.elections.cold_starts.statistics(),
        failovers: batch.elections.failovers.statistics(),
        interruptions: batch.elections.interruptions.statistics(),
        election_figures: elections_document(&batch.elections),
        two_leaders_ns: batch.two_leaders.summary(),
        catch_ups: catch_ups_document(&batch.catch_ups),
        unsafe_runs: batch.outcomes.unsafe_runs,
    }
}

/// A share over all runs together. `share` gives the part and the whole in one run.
fn availability_figure(batch: &Batch, share: fn(&OfSeed) -> (u64, u64)) -> Availability {
    let each = batch.each.iter().map(share);
    let mut shares = Shares::default();
    each.clone().zip(&batch.each).for_each(|(share, run)| shares.add(Share::of(share), run.seed));
    Availability {
        mean: Mean::new(Estimate::of_ratios(each, 1.0)),
        least: shares.least.and_then(|(share, _)| share.float()),
        seed: shares.least.map(|(_, seed)| seed.to_string()),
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
pub struct ShortSummary {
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
