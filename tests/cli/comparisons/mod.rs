//! All commands that compare runs give one answer, and name what it costs.

mod evidence;
mod slowness;

use super::{exits, squall, stderr, stdout, written};
use crate::common::{plan, some_of};
use crate::fuzzer::innocents::asked_seeds;
use crate::judges::blackouts::scenario;
use serde_json::Value;
use std::fs;

fn case(name: &str) -> String {
    format!("tests/cli/comparisons/{name}.ron")
}

fn text_of(name: &str) -> String {
    fs::read_to_string(crate::common::path(&case(name))).expect("a case")
}

pub(super) fn printed(arguments: &[&str]) -> String {
    stdout(&squall(arguments)).split_whitespace().collect::<Vec<_>>().join(" ")
}

pub(super) fn json(arguments: &[&str]) -> Value {
    let output = squall(arguments.iter().chain(&["--json"]));
    serde_json::from_str(&stdout(&output)).unwrap_or_else(|_| panic!("{}", stderr(&output)))
}

pub(super) fn report(scenario: &str, seeds: &str) -> Value {
    let (_folder, file) = written(scenario);
    json(&["run", &file, "--seeds", seeds])
}

pub(super) fn study(scenario: &str) -> Value {
    let study = r#"(format: 1, name: "x", seeds: (0, 10), measure: Availability, scenario: "cluster.ron")"#;
    let (folder, file) = written(study);
    fs::write(folder.path().join("cluster.ron"), scenario).expect("written");
    json(&["study", &file, "--out", folder.path().join("out").to_str().expect("a path")])
}

pub(super) fn diff(reports: [Value; 2]) -> Value {
    let [(_old, old), (_new, new)] = reports.map(|report| written(report.to_string()));
    json(&["diff", &old, &new])
}

pub(super) fn named<'a>(list: &'a Value, name: &str) -> &'a Value {
    list.as_array().expect("a list").iter().find(|item| item["name"] == name).expect(name)
}

#[test]
fn every_comparison_finds_a_longer_blackout_worse() {
    let mut compared = 0;
    for seed in asked_seeds().unwrap_or_else(|| some_of(2017..2029)) {
        let scenarios = [1 + seed % 2, 10 + seed % 4].map(|seconds| scenario(seed, seconds, ""));
        let scenarios = scenarios.each_ref().map(String::as_str);
        let [(_short, short), (_long, long)] = scenarios.map(written);

        // With timers that outlast the run, the cluster never comes back from either blackout.
        if plan(scenarios[0]).cluster.raft.election_timeout.1 > plan(scenarios[0]).duration {
            continue;
        }
        compared += 1;

        let difference = diff(scenarios.map(|text| report(text, "0..10")));
        assert_eq!(difference["regressed"], true, "{}", scenarios[1]);

        let text = printed(&["run", &short, &long, "--seeds", "0..10"]);
        assert!(text.contains(" is worse than "), "{}\n{text}", scenarios[1]);
        assert_eq!(diff(scenarios.map(study))["regressed"], true, "{}", scenarios[1]);
    }
    assert!(compared > 0);
    println!("{compared} pairs");
}

#[test]
#[ignore = "volume"]
fn other_seeds_are_seldom_taken_for_a_regression() {
    let seeds = asked_seeds().unwrap_or(0..40);
    let regresses = |seed: &u64| {
        let text = scenario(*seed, seed % 5, "");
        let first = seed * 20;
        let [old, mut new] = [first, first + 10].map(|from| report(&text, &format!("{from}..{}", from + 10)));
        for index in 0..10 {
            new["runs"][index]["seed"] = old["runs"][index]["seed"].clone();
        }
        diff([old, new])["regressed"] != false
    };
    let wrong = seeds.clone().filter(regresses).count();
    println!("{wrong} regressions");
    assert!(wrong * 20 <= seeds.count(), "{wrong} regressions");
}

#[test]
fn seeds_that_turn_both_ways_by_luck_are_no_regression() {
    let old = report(&text_of("opposite-timers"), "0..20");
    let mut shuffled = old.clone();
    for index in 0..20 {
        shuffled["runs"][index]["seed"] = old["runs"][19 - index]["seed"].clone();
    }
    let difference = diff([old, shuffled]);
    assert_eq!(difference["scenarios"][0]["verdicts"].as_array().map(Vec::len), Some(2));
    assert_eq!(difference["regressed"], false);
}

#[test]
fn stuck_clients_are_a_regression_with_the_same_figures_in_runs_and_studies() {
    let scenarios = ["quick", "stuck"].map(text_of);
    let of_runs = &diff(scenarios.each_ref().map(|text| report(text, "0..10")))["metrics"]["crash"];
    let of_study = diff(scenarios.each_ref().map(|text| study(text)));

    for name in ["downtime", "longest outage", "throughput"] {
        assert_eq!(named(of_runs, name)["regressed"], true, "{name}");
    }
    assert_eq!(named(of_runs, "messages")["ruling"], "changed", "fewer only because less is served");
    assert_ne!(named(of_runs, "p99 latency")["ruling"], "better");

    let quantities = &of_study["study"]["quantities"].as_array().expect("a list")[1..];
    let context = ["late after", "ends in an outage", "last trigger", "utilisation"];
    for quantity in quantities.iter().filter(|quantity| context.iter().all(|name| quantity["name"] != *name))
    {
        let name = quantity["name"].as_str().expect("a name");
        let (cell, metric) = (&quantity["cells"][0], named(of_runs, name));
        let divisor = if name == "throughput" { 1_000.0 } else { 1.0 };
        let apart = cell["new"].as_f64().expect("a mean") - metric["new"].as_f64().expect("a mean") / divisor;
        assert!(apart.abs() <= 0.5, "{name}: {cell} and {metric}");
        assert_eq!(
            (&cell["ruling"], &cell["regressed"]),
            (&metric["ruling"], &metric["regressed"]),
            "{name}"
        );
    }
}

#[test]
fn a_median_has_one_value_and_one_interval() {
    let text = printed(&["run", &case("quick"), &case("stuck"), "--seeds", "0..10", "--full"]);
    let found =
        regex::Regex::new(r"cold start (\d+ms) \((\d+)-(\d+ms)\)").unwrap().captures(&text).expect(&text);
    assert!(text.contains(&format!("p50 {} {}ms - {}", &found[1], &found[2], &found[3])), "{text}");
}

#[test]
fn slower_timers_do_not_shorten_an_outage() {
    let text = printed(&["run", &case("fast-timers"), &case("slow-timers"), "--seeds", "0..10", "--full"]);
    let (answer, _) = text.split_once("Side by side").expect("a table");
    assert!(answer.starts_with("slow-timers is worse") && !answer.contains("outage"), "{answer}");
}

#[test]
fn a_change_that_breaks_an_expectation_is_no_remedy_unless_the_trouble_was_expected() {
    let text = printed(&["explain", &case("remedy-breaks-expectation")]);
    assert!(!text.contains("1. With") && text.contains("instead of 0 fail with LeaderChanges("), "{text}");

    let first = &json(&["explain", "outages/deposed-by-who-comes-back"])["help"]["helps"][0];
    assert_eq!(first["with"], "pre-vote");
    assert!(first["price"]["text"].to_string().contains("fail with LeaderChanges(at_least: 1"), "{first}");
}

#[test]
#[ignore = "slow"]
fn a_remedy_that_keeps_the_fault_tolerance_comes_first() {
    let text = printed(&["explain", &case("remove-before-pre-vote"), "--seed", "1"]);
    assert!(text.contains("1. With pre-vote") && text.contains("taken out of the cluster at 16s:"), "{text}");
}

#[test]
#[ignore = "volume"]
fn explain_and_advise_give_the_same_cost_of_timers() {
    for (name, seed) in [("failover-price", "1"), ("opposite-timers", "2")] {
        let explanation = printed(&["explain", &case(name), "--seed", seed]);
        let trade = r"failover takes (\S+) instead of (\S+), with about (\S+) needless elections a day instead of (\S+)\.";
        let found = regex::Regex::new(trade).unwrap().captures(&explanation).expect(&explanation);

        let advice = printed(&["advise", &case(name), "--quiet"]);
        for (failover, needless) in [(&found[1], &found[3]), (&found[2], &found[4])] {
            let row = regex::Regex::new(&format!(r" {failover} \S+ {needless} ")).unwrap();
            assert!(row.is_match(&advice), "{explanation}\n{advice}");
        }
    }
}

#[test]
#[ignore = "volume"]
fn a_written_remedy_passes_the_check_without_a_warning() {
    for name in ["leader-crash", "outages/leader-flooded", "cures/overload"] {
        let folder = tempfile::tempdir().expect("a folder");
        let out = folder.path().join("remedied.ron").display().to_string();
        exits(&squall(["explain", name, "--out", &out]), 0);
        assert_eq!(stderr(&squall(["check", &out])), "", "{name}");
    }
}
