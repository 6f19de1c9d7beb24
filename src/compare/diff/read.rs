//! Reads reports.

use super::figure::Figure;
use super::study::Study;
use crate::experiment::metric::{
    CLIENT_AVAILABILITY, CONTEXT, DOWNTIME, FAILED_CALLS, NOT_RECOVERED, RECOVERY, REPEATED_REQUESTS, WHOLE,
};
use crate::experiment::{
    Comparable, ElectionFigures, Metric, Recovery, ServiceTimes, Traffic, Trial, Yardstick,
};
use crate::render::json::INCOMPLETE;
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};
use squall_core::plan::Implementation;
use squall_judges::report::RunVerdict;
use std::collections::BTreeMap;

/// The format that this version reads.
const FORMAT: u64 = 1;

/// The released counters that are metrics under another name, and the divisor for their unit.
pub(super) const COUNTED_METRICS: [(&str, Metric, u64); 4] = [
    ("calls_failed", FAILED_CALLS, 1),
    ("requests_repeated", REPEATED_REQUESTS, 1),
    ("ms_to_recover", RECOVERY, 1_000_000),
    ("not_recovered", NOT_RECOVERED, WHOLE as u64),
];

/// The name under which a run has its client availability as older reports measure it.
pub(super) const OF_ALL_OPERATIONS: &str = "share of all operations";

/// Begins the names under which a run has its metrics by each yardstick. The released [`OfRun`] has no other
/// room for them than its counters.
pub(super) const BY_YARDSTICK: &str = "by yardstick ";

/// The name under which a run has its own threshold for late operations, which is 0 without operations.
const OWN_THRESHOLD: &str = "by yardstick of its own";

fn name_by(yardstick: Yardstick, metric: Metric) -> String {
    format!("{BY_YARDSTICK}{}: {}", yardstick.late_after_ns.unwrap_or(0), metric.name)
}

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
    /// Whether its command made all runs that were asked for.
    pub is_complete: bool,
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
    /// Counters, with dots in the names of groups. A summary has only those that show waste. The metrics that
    /// have no [`Figure`] are here too, under their names.
    pub counters: BTreeMap<String, u64>,
}

impl OfRun {
    /// A run with these counters. Its `trial` need not have what the counters show.
    fn new(mut trial: Trial, mut counters: BTreeMap<String, u64>, digest: String) -> Self {
        let names = ["calls_failed", "requests_sent", "frames_sent", "client_frames_sent"];
        if let [Some(&calls_failed), Some(&requests_sent), Some(&frames_sent), Some(&client_frames_sent)] =
            names.map(|name| counters.get(name))
        {
            trial.traffic = Some(Traffic { calls_failed, requests_sent, frames_sent, client_frames_sent });
        }

        // Older reports know only the time without an effective leader. The figures by a yardstick have all.
        let unfollowed = trial.election_figures.map_or(0, |figures| figures.unfollowed_ns);
        trial.leaderless = trial.leaderless.saturating_sub(unfollowed);

        // Older reports don't say which operations were in flight at the end, so all count.
        trial.begun = trial.invoked;
        counters.extend((CLIENT_AVAILABILITY.value)(&trial).map(|share| (OF_ALL_OPERATIONS.into(), share)));
        trial.begun = trial.service.map_or(trial.invoked, |service| service.operations);
        trial.service = trial.service.filter(|_| trial.invoked > 0);

        let further = Metric::all().chain(CONTEXT).filter(|metric| Figure::of(*metric).is_none());
        for (name, metric, divisor) in further.map(|metric| (metric.name, metric, 1)).chain(COUNTED_METRICS) {
            counters.extend((metric.value)(&trial).map(|value| (name.into(), value / divisor)));
        }
        for yardstick in trial.comparable.iter().flat_map(Comparable::yardsticks) {
            let measured = yardstick.measure(&trial);
            for metric in Metric::all().chain(CONTEXT) {
                counters.extend((metric.value)(&measured).map(|value| (name_by(yardstick, metric), value)));
            }
            counters.insert(OWN_THRESHOLD.into(), yardstick.late_after_ns.unwrap_or(0));
        }

        let value = |figure: Figure| Some((figure, (figure.metric().value)(&trial)?));
        Self {
            implementation: squall(),
            digest,
            verdict: trial.verdict,
            simulated: trial.length,
            figures: Figure::ALL.into_iter().filter_map(value).collect(),
            reason: trial.failure,
            judged: BTreeMap::new(),
            parameters: BTreeMap::new(),
            counters,
        }
    }

    fn value(&self, metric: Metric) -> Option<u64> {
        Figure::of(metric).map_or(self.counters.get(metric.name), |figure| self.figures.get(&figure)).copied()
    }

    /// Its own yardstick; none if its report is too old to have one.
    pub(super) fn yardstick(&self) -> Option<Yardstick> {
        let threshold = *self.counters.get(OWN_THRESHOLD)?;
        Some(Yardstick { late_after_ns: (threshold > 0).then_some(threshold) })
    }

    /// The value of a metric by a yardstick that is no more lenient than its own.
    pub(super) fn value_by(&self, yardstick: Yardstick, metric: Metric) -> Option<u64> {
        // A run without operations has the same figures by any threshold.
        let yardstick = self.yardstick().filter(|own| own.late_after_ns.is_none()).unwrap_or(yardstick);
        self.counters.get(&name_by(yardstick, metric)).copied()
    }

    /// The value of a metric in the sense that it has for another run too.
    pub(super) fn value_like(&self, other: &Self, metric: Metric) -> Option<u64> {
        let with_older = metric == CLIENT_AVAILABILITY && other.value(DOWNTIME).is_none();
        let value =
            self.counters.get(OF_ALL_OPERATIONS).copied().filter(|_| with_older).or(self.value(metric));
        value.filter(|_| self.measures_alike(other, metric.name))
    }

    /// Whether a counter or metric was measured in the same way for another run. In reports without a
    /// downtime, a recovery may end while clients still wait.
    pub(super) fn measures_alike(&self, other: &Self, name: &str) -> bool {
        !["ms_to_recover", "not_recovered", RECOVERY.name, NOT_RECOVERED.name].contains(&name)
            || self.value(DOWNTIME).is_some() == other.value(DOWNTIME).is_some()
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
        let Head { format, version, verdict, scenario, lacking, summaries } =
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
        let mut runs: Vec<(String, u64, OfRun)> = if has("scenario") {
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

        // Runs that pass one by one have no verdict together if none tested some part of their scenario.
        let own = Together { scenario, lacking };
        for together in summaries.iter().chain([&own]).filter(|together| together.lacking.is_some()) {
            for (scenario, _, run) in &mut runs {
                if together.scenario.as_ref() == Some(scenario) && run.verdict == RunVerdict::Pass {
                    (run.verdict, run.reason) = (RunVerdict::Vacuous, together.lacking.clone());
                }
            }
        }
        Ok(Self { is_complete, ..Self::new(version, runs)? })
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
        Ok(Self { version, scenarios, study: None, is_complete: true })
    }
}

#[derive(Deserialize)]
struct Head {
    format: u64,
    version: String,
    verdict: Option<String>,
    scenario: Option<String>,
    lacking: Option<String>,
    #[serde(default)]
    summaries: Vec<Together>,
}

/// What a report says of all runs of one scenario.
#[derive(Deserialize)]
struct Together {
    scenario: Option<String>,
    lacking: Option<String>,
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

impl From<OfSeed> for OfRun {
    fn from(run: OfSeed) -> Self {
        let trial = Trial {
            verdict: run.verdict,
            failure: run.reason,
            length: run.simulated_ns,
            invoked: run.invoked,
            done: run.done,
            service: run.service,
            recovery: run.recovery,
            election_figures: run.election_figures,
            comparable: run.comparable,
            mean_latency: run.latency_mean_ns,
            tail_latency: run.latency_p99_ns,
            leaderless: run.leaderless_ns,
            longest_leaderless: run.longest_ns,
            elections: run.elections,
            leader_changes: run.leader_changes,
            ..Trial::default()
        };
        Self::new(trial, run.counters, run.digest)
    }
}

impl From<Run> for OfRun {
    fn from(mut run: Run) -> Self {
        let mut counters = BTreeMap::from([("events".to_owned(), run.events)]);
        for (name, count) in &run.counters {
            flatten(name, count, &mut counters);
        }
        let Liveness { leaderless_ns, operations, latency_ns } = run.liveness;
        let trial = Trial {
            verdict: run.verdict,
            length: run.simulated_ns,
            invoked: operations.invoked,
            done: operations.done,
            service: run.service,
            recovery: run.recovery,
            election_figures: run.election_figures,
            comparable: run.comparable,
            mean_latency: latency_ns.as_ref().map(|latency| latency.mean),
            tail_latency: latency_ns.map(|latency| latency.p99),
            leaderless: leaderless_ns,
            longest_leaderless: run.elections.iter().map(|span| span.vacant_ns).max().unwrap_or(0),
            elections: counters.get("elections").copied().unwrap_or(0),
            leader_changes: counters.get("leader_changes").copied().unwrap_or(0),
            ..Trial::default()
        };
        let judged = run.checks.into_iter().chain(run.expectations);
        Self {
            implementation: run.parameters.remove(IMPLEMENTATION).unwrap_or_else(squall),
            judged: judged.map(|it| (it.name, it.verdict)).collect(),
            parameters: run.parameters,
            ..Self::new(trial, counters, run.digest)
        }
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
