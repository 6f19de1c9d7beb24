//! The incidents of real systems: each shows its symptom, its cure removes it, and the guide has what they
//! measure.

use super::{common, exits, path, squall, stderr, stdout};
use regex::Regex;
use serde::Deserialize;
use squall_core::plan::{Expectation, Plan};
use squall_core::time::Duration;
use squall_judges::format::short;
use squall_judges::{Judgement, RunVerdict};
use std::fs;

const GUIDE: &str = "docs/incidents.md";
const TABLE: &str = "reports/results/incidents.md";

/// How many seeds the table is measured with. Odd, so that there is a median.
const SEEDS: u64 = 11;

#[derive(Deserialize)]
struct Incident {
    name: String,
    symptoms: Vec<String>,
    cause: String,
    cure: String,
    cured: String,
    source: String,
    address: String,
}

fn search(words: &str) -> Vec<Incident> {
    let output = squall(["list", "--json", "--incidents", words]);
    exits(&output, 0);
    let mut document: serde_json::Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    serde_json::from_value(document["incidents"].take()).expect("incidents")
}

#[test]
fn every_file_is_an_incident_with_its_source_or_the_cure_of_one() {
    let all = search("");
    assert!(all.len() >= 30);
    assert_eq!(fs::read_dir(path("scenarios/incidents")).expect("a folder").count(), 2 * all.len());
    for Incident { name, address, .. } in all {
        let text = fs::read_to_string(path(&format!("scenarios/{name}.ron"))).expect("a file");
        assert!(address.starts_with("https://"), "{name}");
        assert!(text.contains("\n// Reported: ") && text.contains("\n// Assumed: "), "{name}");
    }
}

#[test]
fn incidents_are_found_by_symptom_cause_and_system() {
    for (words, found, other) in [
        ("leader flaps", "one-way-firewall", "hung-log-store"),
        ("Our leader is flapping", "one-way-firewall", "hung-log-store"),
        ("write stalled", "hung-log-store", "deposed-leader-reads"),
        ("stale read", "deposed-leader-reads", "defragmented-leader"),
        ("stale", "deposed-leader-reads", "hung-log-store"),
        ("slow disk", "one-slow-disk", "lease-on-a-slow-clock"),
        ("we restored a VM", "restored-from-an-old-copy", "snapshot-loop"),
        ("the network card flaps", "flapping-network-card", "one-way-firewall"),
        ("consul quorum", "dead-servers-still-count", "two-node-cluster"),
    ] {
        let names: Vec<String> = search(words).into_iter().map(|it| it.name).collect();
        let has = |name| names.contains(&format!("incidents/{name}"));
        assert!(has(found) && !has(other), "{words}: {names:?}");
    }
    let text = stdout(&squall(["list", "--incidents", "etcd", "9563"]));
    assert!(text.contains("Turn on pre-vote.") && text.contains("\n1 incident "), "{text}");
    let output = squall(["list", "--incidents", "tsunami"]);
    exits(&output, 2);
    assert!(stderr(&output).contains("duplicate writes"), "{}", stderr(&output));
}

/// Runs a plan, which has to hold its own expectations. Returns for each seed whether the symptom showed, and
/// the evidence.
fn observe(mut plan: Plan, symptom: &Expectation) -> Vec<(bool, String)> {
    plan.expectations.push(*symptom);
    let run = |seed| {
        let mut report = common::report(&plan, seed);
        let last = report.expectations.pop().expect("the symptom");
        let shows = last.verdict == Judgement::Held;
        let holds = report.expectations.iter().all(|it| it.verdict == Judgement::Held);
        let verdict = if shows { RunVerdict::Pass } else { RunVerdict::Expectation };
        assert!(
            holds && report.verdict == verdict,
            "{} with seed {seed}: {:#?}",
            plan.name,
            report.expectations
        );
        (shows, last.why)
    };
    (0..SEEDS).map(run).collect()
}

/// The name of what a symptom measures, and its median by the evidence of these runs.
fn measure(symptom: &Expectation, runs: &[(bool, String)]) -> (String, String) {
    let (name, is_time) = match symptom {
        Expectation::LeaderChanges { .. } => ("leader changes".into(), false),
        Expectation::Count { event, .. } => (format!("`{event:?}`"), false),
        Expectation::Lag { .. } => ("entries behind".into(), false),
        Expectation::Downtime { .. } => ("downtime".into(), true),
        Expectation::Latency { thousandths, .. } => (format!("p{} latency", thousandths / 1000), true),
        Expectation::Violates(rule) => {
            return (
                format!("runs that break `{rule:?}`"),
                runs.iter().filter(|run| run.0).count().to_string(),
            );
        }
        other => panic!("{other:?} measures nothing, and can't be an incident's first expectation"),
    };
    let figure = Regex::new(r"\b(never|not|once|failed|\d[\d.,]*[a-z]*)\b").expect("a pattern");
    let value = |(_, why): &(bool, String)| match figure.find(why).expect("a figure").as_str() {
        "never" | "not" => 0,
        "once" => 1,
        "failed" => u64::MAX,
        time if is_time => time.parse::<Duration>().expect(why).nanos(),
        count => count.replace(',', "").parse().expect(why),
    };
    let mut values: Vec<u64> = runs.iter().map(value).collect();
    values.sort_unstable();
    match values[values.len() / 2] {
        u64::MAX => (name, "timeout".into()),
        nanos if is_time => (name, short(Duration::from_nanos(nanos))),
        count => (name, count.to_string()),
    }
}

fn row(Incident { name, symptoms, cause, cure, cured, source, address }: &Incident) -> String {
    let plan = common::shipped(name);
    let symptom = plan.expectations[0];
    let (ill, well) = (observe(plan, &symptom), observe(common::shipped(cured), &symptom));
    assert!(well.iter().all(|(shows, _)| !shows), "{cured} still has the symptom: {well:?}");
    let ((what, before), (_, after)) = (measure(&symptom, &ill), measure(&symptom, &well));
    let (symptoms, title) = (symptoms.join(", "), name.trim_start_matches("incidents/"));
    format!(
        "| {symptoms} | [{title}](../../scenarios/{name}.ron): {cause} ([{source}]({address})) \
         | [{cure}](../../scenarios/{cured}.ron) | {what}: {before} → {after} |\n"
    )
}

#[test]
#[ignore = "volume"]
fn each_cure_removes_its_symptom_as_the_table_says() {
    let mut rows: Vec<String> = search("").iter().map(row).collect();
    rows.sort();
    let table = fs::read_to_string(path(TABLE)).expect("the table");
    let (head, _) = table.split_once("-->\n\n").expect("the comment above the table");
    let made =
        format!("{head}-->\n\n| Symptom | Cause | Remedy | Effect |\n|---|---|---|---|\n{}", rows.concat());
    common::generated(TABLE, &made);
}

#[test]
fn the_example_of_the_guide_passes() {
    let guide = fs::read_to_string(path(GUIDE)).expect("the guide");
    let example = guide.split("```").find_map(|block| block.strip_prefix("ron\n")).expect("an example");
    assert_eq!(common::report(&common::plan(example), 0).verdict, RunVerdict::Pass);
}
