//! Reads reports.

use super::figure::{Figure, available, share};
use super::study::Study;
use crate::render::recovery::Recovery;
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};
use squall_core::plan::Implementation;
use squall_judges::report::RunVerdict;
use std::collections::BTreeMap;

/// The format that this version reads.
const FORMAT: u64 = 1;

/// The names of counters that follow from the service of a run, and from its recovery.
const DOWNTIME: &str = "ms_of_downtime";
const TIME_TO_RECOVER: &str = "ms_to_recover";
const NOT_RECOVERED: &str = "not_recovered";

/// The remedy if a file is no report.
const HELP: &str = "name the output of `squall run FILE --seeds A..B --json`, the .json file of `--out DIR`, or the results.json of \
                    `squall study FILE --out DIR`";

/// A report about runs or about a study.
#[derive(Clone, Debug, PartialEq)]
pub struct Document {
    /// The version of Squall that made it.
    pub version: String,
    /// The runs of each scenario, by name; none in the report of a study.
    pub scenarios: BTreeMap<String, Runs>,
    /// The study, if the report is about one.
    pub study: Option<Study>,
}

/// The runs of a scenario, by their seeds.
pub type Runs = BTreeMap<u64, OfRun>;

/// The part of a run's report that is compared.
#[derive(Clone, Debug, PartialEq)]
pub struct OfRun {
    /// The Raft implementation.
    pub implementation: String,
    /// The digest of all records.
    pub digest: String,
    /// The verdict.
    pub verdict: RunVerdict,
    /// The reason for it, if the report has one.
    pub reason: Option<String>,
    /// Virtual time, in nanoseconds.
    pub simulated: u64,
    /// Its figures.
    pub figures: BTreeMap<Figure, u64>,
    /// Verdicts on single rules and expectations; empty in a summary.
    pub judged: BTreeMap<String, String>,
    /// Parameters of the run; empty in a summary.
    pub parameters: BTreeMap<String, String>,
    /// Counters, with dots in the names of groups. A summary has only those that show waste.
    pub counters: BTreeMap<String, u64>,
}

impl OfRun {
    /// Whether a counter was measured in the same way for another run. In reports without a downtime, a
    /// recovery may end while clients still wait.
    pub(super) fn measures_alike(&self, other: &Self, counter: &str) -> bool {
        ![TIME_TO_RECOVER, NOT_RECOVERED].contains(&counter)
            || self.counters.contains_key(DOWNTIME) == other.counters.contains_key(DOWNTIME)
    }
}

impl Document {
    /// Reads a report.
    ///
    /// # Errors
    /// If the text is no report that can be compared; with a remedy.
    pub fn parse(text: &str) -> Result<Self, String> {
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
        let Head { format, version } = serde_json::from_str(text).map_err(damaged)?;
        if format != FORMAT {
            return Err(format!(
                "this report has format {format}, but this version of Squall reads format {FORMAT}"
            ));
        }
        if has("study") {
            return Ok(Self { version, scenarios: BTreeMap::new(), study: Some(Study::parse(text)?) });
        }
        let runs = if has("scenario") {
            let summary: Summary = serde_json::from_str(text).map_err(damaged)?;
            let of = |run: OfSeed| OfRun { implementation: summary.implementation.clone(), ..run.into() };
            let each = summary.each.ok_or(
                "this summary was made by an older version of Squall and lacks the figures of single runs\n\
                help: repeat it",
            )?;
            each.into_iter().map(|run| (summary.scenario.clone(), run.seed, of(run))).collect()
        } else {
            let whole: Whole = serde_json::from_str(text).map_err(damaged)?;
            whole.runs.into_iter().map(|run| (run.scenario.clone(), run.seed, run.into())).collect()
        };
        Self::new(version, runs)
    }

    fn new(version: String, runs: Vec<(String, u64, OfRun)>) -> Result<Self, String> {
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
        Ok(Self { version, scenarios, study: None })
    }
}

#[derive(Deserialize)]
struct Head {
    format: u64,
    version: String,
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
    service: Option<Service>,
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
    service: Option<Service>,
}

/// Reports have it from version 0.1.9 on.
#[derive(Deserialize)]
struct Service {
    downtime_ns: u64,
    longest_outage_ns: u64,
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

impl From<OfSeed> for OfRun {
    fn from(run: OfSeed) -> Self {
        let figures = [
            (Figure::LeaderAvailability, available(run.simulated_ns, run.leaderless_ns)),
            (Figure::ClientAvailability, share(run.done, run.invoked)),
            (Figure::WithoutLeader, Some(run.leaderless_ns)),
            (Figure::LongestSpan, Some(run.longest_ns)),
            (Figure::Elections, Some(run.elections)),
            (Figure::LeaderChanges, Some(run.leader_changes)),
            (Figure::MeanLatency, run.latency_mean_ns),
            (Figure::TailLatency, run.latency_p99_ns),
        ];
        Self {
            implementation: squall(),
            digest: run.digest,
            verdict: run.verdict,
            reason: run.reason,
            simulated: run.simulated_ns,
            figures: known(figures),
            judged: BTreeMap::new(),
            parameters: BTreeMap::new(),
            counters: with_waste(run.counters, run.invoked, run.recovery, run.service),
        }
    }
}

impl From<Run> for OfRun {
    fn from(mut run: Run) -> Self {
        let mut counters = BTreeMap::from([("events".to_owned(), run.events)]);
        for (name, count) in &run.counters {
            flatten(name, count, &mut counters);
        }
        let Operations { invoked, done } = run.liveness.operations;
        let leaderless = run.liveness.leaderless_ns;
        let latency = run.liveness.latency_ns;
        let figures = [
            (Figure::LeaderAvailability, available(run.simulated_ns, leaderless)),
            (Figure::ClientAvailability, share(done, invoked)),
            (Figure::WithoutLeader, Some(leaderless)),
            (Figure::LongestSpan, Some(run.elections.iter().map(|span| span.vacant_ns).max().unwrap_or(0))),
            (Figure::Elections, counters.get("elections").copied()),
            (Figure::LeaderChanges, counters.get("leader_changes").copied()),
            (Figure::MeanLatency, latency.as_ref().map(|it| it.mean)),
            (Figure::TailLatency, latency.as_ref().map(|it| it.p99)),
        ];
        let judged = run.checks.into_iter().chain(run.expectations);
        Self {
            implementation: run.parameters.remove(IMPLEMENTATION).unwrap_or_else(squall),
            digest: run.digest,
            verdict: run.verdict,
            reason: None,
            simulated: run.simulated_ns,
            figures: known(figures),
            judged: judged.map(|it| (it.name, it.verdict)).collect(),
            parameters: run.parameters,
            counters: with_waste(counters, invoked, run.recovery, run.service),
        }
    }
}

/// The counters of a run with this many operations, and those that follow from them and from its recovery.
fn with_waste(
    mut counters: BTreeMap<String, u64>,
    invoked: u64,
    recovery: Option<Recovery>,
    service: Option<Service>,
) -> BTreeMap<String, u64> {
    if let Some(sent) = counters.get("requests_sent") {
        counters.insert("requests_repeated".into(), sent.saturating_sub(invoked));
    }
    if let Some(service) = service {
        counters.insert(DOWNTIME.into(), service.downtime_ns / 1_000_000);
        counters.insert("ms_of_longest_outage".into(), service.longest_outage_ns / 1_000_000);
    }
    if let Some(Recovery { time_ns, unfinished }) = recovery {
        counters.insert(TIME_TO_RECOVER.into(), time_ns / 1_000_000);
        counters.insert(NOT_RECOVERED.into(), unfinished.into());
    }
    counters
}

fn known(figures: [(Figure, Option<u64>); 8]) -> BTreeMap<Figure, u64> {
    figures.into_iter().filter_map(|(figure, value)| Some((figure, value?))).collect()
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
