//! Reports say what their readers take them to say: of intervals, waste, failovers and a met `Downtime`.

use super::{exits, squall, stdout, written};
use serde_json::Value;
use squall_judges::format::{count, percent};
use std::fs;

fn scenario(name: &str, fields: &str) -> (tempfile::TempDir, String) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join(format!("{name}.ron"));
    fs::write(&file, format!(r#"(format: 1, name: "{name}", {fields})"#)).unwrap();
    (folder, file.display().to_string())
}

/// The output of a command that succeeds, with its whitespace normalised.
fn printed(arguments: &[&str]) -> String {
    let output = squall(arguments);
    exits(&output, 0);
    stdout(&output).split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The text and the JSON summary of ten seeds of a scenario with this name.
fn ten_seeds(name: &str, file: &str) -> (String, Value) {
    let folder = tempfile::tempdir().unwrap();
    let text =
        printed(&["run", file, "--seeds", "0..10", "--full", "--out", folder.path().to_str().unwrap()]);
    let json = fs::read_to_string(folder.path().join(format!("{name}.json"))).unwrap();
    (text, serde_json::from_str(&json).unwrap())
}

fn median(summary: &Value, figure: impl Fn(&Value) -> Option<f64>) -> f64 {
    let mut values: Vec<f64> = summary["each"].as_array().unwrap().iter().filter_map(figure).collect();
    values.sort_by(f64::total_cmp);
    values[4]
}

const TWO_CRASHES: &str = r#"duration: "3s", cluster: (voters: 5, first_leader: 1),
    faults: [(at: "1s", do: Crash(Leader)), (at: "2s", do: Crash(Leader))]"#;

#[test]
fn the_interval_of_a_median_stands_beside_the_median() {
    let (_folder, file) = scenario("x", TWO_CRASHES);
    let (text, summary) = ten_seeds("x", &file);
    let median = percent(median(&summary, |run| Some(1.0 - run["leaderless_ns"].as_f64()? / 3e9)));
    let share = |path: &str| percent(summary["leader_availability"].pointer(path).unwrap().as_f64().unwrap());

    assert_ne!(median, share("/mean"));
    assert_eq!(median, share("/median"));
    let row = format!(
        "availability {median} {} - {}",
        share("/median_interval/low"),
        share("/median_interval/high")
    );
    assert!(text.contains(&row), "{row} is not in {text}");
}

#[test]
fn a_quick_cold_start_does_not_make_failovers_look_quick() {
    let (_folder, file) = scenario("x", TWO_CRASHES);
    let (_, summary) = ten_seeds("x", &file);
    let figure = |kind: &str, name: &str| summary[kind]["vacant_ns"][name].as_u64().unwrap();
    assert_eq!((figure("cold_starts", "count"), figure("failovers", "count")), (10, 20));
    assert!(figure("cold_starts", "max") < 50_000_000 && figure("failovers", "mean") > 140_000_000);
    assert_eq!(summary["vacant_ns"]["count"], 30);

    let one = printed(&["run", &file, "--full"]);
    assert!(one.contains("the cold start and 2 failovers") && one.contains("count 2 2 2"), "{one}");
}

#[test]
fn a_comparison_gives_the_calls_that_a_breaker_saves() {
    let with = |name, rpc| {
        let load = r#"duration: "2s", clients: (count: 2), faults: [(at: "500ms", do: Pause(Follower(1)))]"#;
        scenario(name, &format!("{load}, cluster: (voters: 3, first_leader: 1, {rpc})"))
    };
    let (_off, off) = with("off", "");
    let (_on, on) = with("on", r#"rpc: (breaker: (window: 10, cool_down: "2s"))"#);
    let summaries = [ten_seeds("off", &off).1, ten_seeds("on", &on).1];
    let failed = |summary| median(summary, |run| run["counters"]["calls_failed"].as_f64()).round() as u64;
    let [before, after] = summaries.each_ref().map(failed).map(count);

    let text = printed(&["run", &off, &on, "--seeds", "0..10", "--full"]);
    let (answer, table) = text.split_once("Side by side").unwrap();
    assert!(answer.contains("failed calls") && !answer.contains("Worse"), "{text}");
    assert!(
        table.contains(&format!("failed calls {before} (")) && table.contains(&format!(") {after} (")),
        "{text}"
    );

    let [(_old, old), (_new, new)] = summaries.map(|mut summary| {
        summary["scenario"] = "same".into();
        written(summary.to_string())
    });
    assert!(printed(&["diff", &old, &new]).contains("failed calls"));
}

#[test]
fn a_cluster_that_never_recovers_is_not_called_quicker() {
    let with = |name, fault| {
        scenario(
            name,
            &format!(r#"duration: "2s", cluster: (voters: 3), faults: [({fault}, do: Crash(All))]"#),
        )
    };
    let (_back, back) = with("back", r#"at: "1s", for: "200ms""#);
    let (_dead, dead) = with("dead", r#"at: "1950ms""#);
    let (_long, long) = with("long", r#"at: "1s""#);

    let runs = &ten_seeds("back", &back).1["each"];
    assert_eq!(runs.as_array().map(Vec::len), Some(10));
    for run in runs.as_array().unwrap() {
        let after_restart = run["longest_ns"].as_u64().unwrap() - 200_000_000;
        assert_eq!(run["recovery"], serde_json::json!({ "time_ns": after_restart, "unfinished": false }));
    }

    let text = printed(&["run", &back, &dead, &long, "--seeds", "0..10", "--full"]);
    let (of_dead, of_long) = text.split_once("long is worse than back.").expect(&text);
    assert!(text.contains("≥50.0ms") && !of_dead.contains("time to recover"), "{text}");
    assert!(
        of_dead.contains("Worse (means): runs not recovered 100 %") && !of_dead.contains("is better"),
        "{text}"
    );
    assert!(of_long.contains("time to recover 1.00s instead of"), "{text}");
}

#[test]
fn every_form_says_that_reads_hid_an_outage_and_its_advice_finds_it() {
    const REASON: &str = "writes waited for";
    let with = |of| {
        let frozen = r#"duration: "30s", cluster: (like: Consul, voters: 3, first_leader: 1),
            clients: (count: 1, arrival: OpenLoop(rate: 5)), faults: [(at: "15s", do: DiskStall(Leader))]"#;
        scenario("x", &format!(r#"{frozen}, expect: [Downtime({of} at_most: "12s")]"#))
    };
    let (folder, file) = with("");
    for options in [&[][..], &["--seeds", "0..2"]] {
        let text = printed(&[&["run", &file, "--out", folder.path().to_str().unwrap()], options].concat());
        assert!(text.contains(REASON) && text.contains("add `of: Writes`"), "{text}");
        for form in ["x.md", "x.html", "x.json"] {
            assert!(fs::read_to_string(folder.path().join(form)).unwrap().contains(REASON), "{form}");
        }
    }

    let (_strict, strict) = with("of: Writes,");
    exits(&squall(["run", &strict]), 3);
}
