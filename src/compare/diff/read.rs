//! Reads the reports of all releases, and turns their runs into trials.

use super::study::Study;
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};
use squall_core::plan::{Implementation, Plan};
use squall_experiment::{Comparable, ElectionFigures, Recovery, ServiceTimes, Traffic, Trial};
use squall_judges::RunVerdict;
use squall_render::json::INCOMPLETE;
use std::collections::BTreeMap;
use std::rc::Rc;

/// The format that this version reads.
const FORMAT: u64 = 1;

/// The remedy if a file is no report.
const HELP: &str = "name the output of `squall run FILE --seeds A..B --json`, the .json file of `--out DIR`, or the results.json of \
                    `squall study FILE --out DIR`";

/// A report about runs or about a study.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Document {
    /// The version of Squall that made it.
    pub(super) version: String,
    /// The runs of each scenario, by name; none in the report of a study.
    pub(super) scenarios: BTreeMap<String, Runs>,
    /// The study, if the report is about one.
    pub(super) study: Option<Study>,
    /// Whether its command made all runs that were asked for.
    pub(super) is_complete: bool,
}

/// The runs of a scenario, by their seeds.
pub(super) type Runs = BTreeMap<u64, StoredRun>;

/// A run in a report: its trial, and what else `diff` lists if it changed.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct StoredRun {
    pub(super) trial: Trial,
    pub(super) implementation: String,
    pub(super) digest: String,
    /// Verdicts on single rules and expectations; empty in a summary.
    pub(super) judged: BTreeMap<String, String>,
    /// Parameters of the run; empty in a summary.
    pub(super) parameters: BTreeMap<String, String>,
    /// Counters, with dots in the names of groups. A summary has only those that show waste.
    pub(super) counters: BTreeMap<String, u64>,
    /// The places of the expectations that failed.
    pub(super) failed_expectations: Vec<usize>,
    /// None unless the report is about many seeds, and has the text of their scenario.
    pub(super) batch: Option<Rc<StoredBatch>>,
}

/// What all runs of a scenario have in common.
#[derive(Debug, PartialEq)]
pub(super) struct StoredBatch {
    pub(super) plan: Plan,
    /// Whether no more runs failed than were allowed to.
    pub(super) passes: bool,
}

impl Document {
    /// Reads a report.
    ///
    /// # Errors
    /// If the text is no report that can be compared; with a remedy.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let fields: BTreeMap<String, IgnoredAny> = serde_json::from_str(text).map_err(|error| {
            if error.is_data() {
                format!("this JSON is not a report\nhelp: {HELP}")
            } else {
                format!("this is not JSON: {error}\nhelp: {HELP}")
            }
        })?;
        let has = |name: &str| fields.contains_key(name);
        if !has("format") || !has("version") || !(has("runs") || has("study")) || has("profile") {
            let names: Vec<&str> = fields.keys().map(String::as_str).take(8).collect();
            let found = match names.as_slice() {
                [] => "it is empty".to_owned(),
                names => format!("its fields are {}", names.join(", ")),
            };
            return Err(format!("this is not a report about runs or a study: {found}\nhelp: {HELP}"));
        }
        let damaged = |error: serde_json::Error| format!("this report is damaged: {error}\nhelp: {HELP}");
        let Head { format, version, verdict, scenario, scenario_text, lacking, summaries } =
            serde_json::from_str(text).map_err(damaged)?;
        if format != FORMAT {
            return Err(format!(
                "this report has format {format}, but this version of Squall reads format {FORMAT}"
            ));
        }

        // A run that failed outweighs an interrupt in the verdict, and summaries up to 0.1.21 ignore it
        // there.
        let is_complete = !has("interrupted") && verdict.as_deref() != Some(INCOMPLETE);
        if has("study") {
            return Ok(Self {
                version,
                scenarios: BTreeMap::new(),
                study: Some(Study::parse(text)?),
                is_complete,
            });
        }
        let mut runs: Vec<(String, u64, StoredRun)> = if has("scenario") {
            let summary: Summary = serde_json::from_str(text).map_err(damaged)?;
            let each = summary.each.ok_or(
                "this summary was made by an older version of Squall and lacks the figures of single runs\n\
                help: repeat it",
            )?;
            each.into_iter()
                .map(|run| (summary.scenario.clone(), run.seed, run.stored(&summary.implementation)))
                .collect()
        } else {
            let whole: Whole = serde_json::from_str(text).map_err(damaged)?;
            whole.runs.into_iter().map(|run| (run.scenario.clone(), run.seed, run.stored())).collect()
        };

        let own = Together { scenario, scenario_text, verdict, lacking };
        for together in summaries.iter().chain([&own]) {
            let batch = together.batch().map(Rc::new);
            for (_, _, run) in runs.iter_mut().filter(|(name, ..)| together.scenario.as_ref() == Some(name)) {
                run.batch.clone_from(&batch);

                // Runs that pass one by one have no verdict together if none tested a part of their scenario.
                if together.lacking.is_some() && run.trial.verdict == RunVerdict::Pass {
                    (run.trial.verdict, run.trial.failure) = (RunVerdict::Vacuous, together.lacking.clone());
                }
            }
        }
        Ok(Self { is_complete, ..Self::new(version, runs)? })
    }

    fn new(version: String, runs: Vec<(String, u64, StoredRun)>) -> Result<Self, String> {
        let mut scenarios: BTreeMap<String, Runs> = BTreeMap::new();
        for (scenario, seed, run) in runs {
            let others = scenarios.entry(scenario.clone()).or_default();
            // If a file was named twice, its runs are the same.
            if others.get(&seed).is_some_and(|other| *other != run) {
                return Err(format!(
                    "two different runs of {scenario} have the seed {seed}\nhelp: give each scenario its own name, or compare one file at \
                     a time"
                ));
            }
            others.insert(seed, run);
        }
        if scenarios.is_empty() {
            return Err("this report contains no runs\nhelp: name a report with at least one run".into());
        }
        Ok(Self { version, scenarios, study: None, is_complete: true })
    }
}

#[derive(Deserialize)]
struct Head {
    format: u64,
    version: String,
    verdict: Option<String>,
    scenario: Option<String>,
    scenario_text: Option<String>,
    lacking: Option<String>,
    #[serde(default)]
    summaries: Vec<Together>,
}

/// What a report says of all runs of one scenario.
#[derive(Deserialize)]
struct Together {
    scenario: Option<String>,
    scenario_text: Option<String>,
    verdict: Option<String>,
    lacking: Option<String>,
}

impl Together {
    fn batch(&self) -> Option<StoredBatch> {
        let text = self.scenario_text.as_ref()?;
        let (plan, _) = squall_language::scenario::read_for(text, Some(Implementation::Squall)).ok()?;
        Some(StoredBatch { plan, passes: self.verdict == Some(RunVerdict::Pass.to_string()) })
    }
}

/// The summary of many seeds.
#[derive(Deserialize)]
struct Summary {
    scenario: String,
    #[serde(default = "squall")]
    implementation: String,
    each: Option<Vec<OfSeed>>,
}

#[derive(Deserialize)]
struct OfSeed {
    #[serde(deserialize_with = "seed")]
    seed: u64,
    verdict: RunVerdict,
    reason: Option<String>,
    #[serde(default)]
    failed_expectations: Vec<usize>,
    digest: String,
    simulated_ns: u64,
    leaderless_ns: u64,
    longest_ns: u64,
    elections: u64,
    leader_changes: u64,
    invoked: u64,
    done: u64,
    latency_mean_ns: Option<u64>,
    latency_p99_ns: Option<u64>,
    #[serde(default)]
    counters: BTreeMap<String, u64>,
    recovery: Option<Recovery>,
    service: Option<ServiceTimes>,
    election_figures: Option<ElectionFigures>,
    comparable: Option<Comparable>,
}

/// Whole reports.
#[derive(Deserialize)]
struct Whole {
    runs: Vec<Run>,
}

#[derive(Deserialize)]
struct Run {
    scenario: String,
    #[serde(deserialize_with = "seed")]
    seed: u64,
    digest: String,
    verdict: RunVerdict,
    parameters: BTreeMap<String, String>,
    checks: Vec<Judged>,
    expectations: Vec<Judged>,
    elections: Vec<Span>,
    liveness: Liveness,
    counters: BTreeMap<String, Count>,
    simulated_ns: u64,
    events: u64,
    recovery: Option<Recovery>,
    service: Option<ServiceTimes>,
    election_figures: Option<ElectionFigures>,
    comparable: Option<Comparable>,
}

#[derive(Deserialize)]
struct Judged {
    #[serde(alias = "expect")]
    name: String,
    verdict: String,
}

#[derive(Deserialize)]
struct Span {
    vacant_ns: u64,
}

#[derive(Deserialize)]
struct Liveness {
    leaderless_ns: u64,
    operations: Operations,
    latency_ns: Option<Latency>,
}

#[derive(Deserialize)]
struct Operations {
    invoked: u64,
    done: u64,
}

#[derive(Deserialize)]
struct Latency {
    mean: u64,
    p99: u64,
}

/// A count, or counts by reason.
#[derive(Deserialize)]
#[serde(untagged)]
enum Count {
    One(u64),
    Some(BTreeMap<String, Self>),
    Other(IgnoredAny),
}

fn seed<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
    let text = String::deserialize(from)?;
    text.parse().map_err(|_| serde::de::Error::custom(format!("`{text}` is no seed")))
}

/// The parameter that names the implementation. It is missing for Squall's own.
pub(super) const IMPLEMENTATION: &str = "implementation";

/// The implementation if a report names none.
pub(super) fn squall() -> String {
    Implementation::Squall.name().to_owned()
}

impl OfSeed {
    fn stored(self, implementation: &str) -> StoredRun {
        let trial = Trial {
            verdict: self.verdict,
            failure: self.reason,
            length: self.simulated_ns,
            invoked: self.invoked,
            done: self.done,
            service: self.service,
            recovery: self.recovery,
            election_figures: self.election_figures,
            comparable: self.comparable,
            mean_latency: self.latency_mean_ns,
            tail_latency: self.latency_p99_ns,
            leaderless: self.leaderless_ns,
            longest_leaderless: self.longest_ns,
            elections: self.elections,
            leader_changes: self.leader_changes,
            ..Trial::default()
        };
        StoredRun {
            trial: completed(trial, &self.counters),
            implementation: implementation.to_owned(),
            digest: self.digest,
            counters: self.counters,
            failed_expectations: self.failed_expectations,
            ..StoredRun::default()
        }
    }
}

impl Run {
    fn stored(mut self) -> StoredRun {
        let mut counters = BTreeMap::from([("events".to_owned(), self.events)]);
        for (name, count) in &self.counters {
            flatten(name, count, &mut counters);
        }

        let Liveness { leaderless_ns, operations, latency_ns } = self.liveness;
        let trial = Trial {
            verdict: self.verdict,
            length: self.simulated_ns,
            invoked: operations.invoked,
            done: operations.done,
            service: self.service,
            recovery: self.recovery,
            election_figures: self.election_figures,
            comparable: self.comparable,
            mean_latency: latency_ns.as_ref().map(|latency| latency.mean),
            tail_latency: latency_ns.map(|latency| latency.p99),
            leaderless: leaderless_ns,
            longest_leaderless: self.elections.iter().map(|span| span.vacant_ns).max().unwrap_or(0),
            elections: counters.get("elections").copied().unwrap_or(0),
            leader_changes: counters.get("leader_changes").copied().unwrap_or(0),
            ..Trial::default()
        };

        let places = 0..self.expectations.len();
        let failed_expectations =
            places.filter(|place| self.expectations[*place].verdict == "failed").collect();
        let judged = self.checks.into_iter().chain(self.expectations);
        StoredRun {
            trial: completed(trial, &counters),
            digest: self.digest,
            implementation: self.parameters.remove(IMPLEMENTATION).unwrap_or_else(squall),
            judged: judged.map(|judged| (judged.name, judged.verdict)).collect(),
            parameters: self.parameters,
            counters,
            failed_expectations,
            batch: None,
        }
    }
}

/// Adds the facts that a report has under no key of their own.
fn completed(trial: Trial, counters: &BTreeMap<String, u64>) -> Trial {
    let traffic = || {
        Some(Traffic {
            calls_failed: *counters.get("calls_failed")?,
            requests_sent: *counters.get("requests_sent")?,
            frames_sent: *counters.get("frames_sent")?,
            client_frames_sent: *counters.get("client_frames_sent")?,
        })
    };

    // Older reports know only the time without an effective leader. The figures by a yardstick have all.
    let unfollowed = trial.election_figures.map_or(0, |figures| figures.unfollowed_ns);
    Trial {
        traffic: traffic(),
        leaderless: trial.leaderless.saturating_sub(unfollowed),
        begun: trial.service.map_or(trial.invoked, |service| service.operations),
        service: trial.service.filter(|_| trial.invoked > 0),
        ..trial
    }
}

fn flatten(name: &str, count: &Count, into: &mut BTreeMap<String, u64>) {
    match count {
        Count::One(number) => {
            into.insert(name.to_owned(), *number);
        }
        Count::Some(parts) => {
            parts.iter().for_each(|(part, count)| flatten(&format!("{name}.{part}"), count, into));
        }
        Count::Other(_) => {}
    }
}
