//! `squall diagnose` with metrics and with `--out`.

use super::{exits, path, printed_until, squall, stderr, stdout, written};
use serde_json::Value;
use std::fs;

const LOGS: &str = "tests/fixtures/logs";

fn logs(members: &[&str]) -> String {
    members.iter().map(|it| fs::read_to_string(path(&format!("{LOGS}/{it}.log"))).expect("a log")).collect()
}

fn json(arguments: &[&str]) -> Value {
    let output = squall([arguments, &["--json", "--quiet"]].concat());
    exits(&output, 0);
    serde_json::from_str(&stdout(&output)).expect("JSON")
}

fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}

/// The scenario of these logs, and the result of its runs.
fn incident(logs: &str) -> (String, Value) {
    let (_folder, file) = written(logs);
    let out = format!("{file}.ron");
    let recurrence = json(&["diagnose", &file, "--out", &out, "--seeds", "0..10"])["recurrence"].take();
    (fs::read_to_string(out).expect("a scenario"), recurrence)
}

/// The scrape of a member that has run for a day, with the syncs up to 2 ms, and in the buckets from 0.512,
/// 1.024 and 2.048 s on.
fn scrape(fast: u64, slow: [u64; 3]) -> String {
    let bounds = ["0.002", "0.512", "1.024", "2.048", "4.096", "+Inf"];
    let sums = [fast, 0]
        .into_iter()
        .chain(slow)
        .chain([0])
        .scan(0, |sum, count| Some(*sum + count).inspect(|it| *sum = *it));
    let line =
        |(bound, sum)| format!("etcd_disk_wal_fsync_duration_seconds_bucket{{le=\"{bound}\"}} {sum}\n");
    let buckets: String = bounds.into_iter().zip(sums).map(line).collect();
    format!("Date: Tue, 06 Jan 2026 00:00:00 GMT\n{buckets}process_start_time_seconds 1767571200\n")
}

/// The needless elections a day, between the ends of their interval.
fn forecast(scrape: &str) -> [f64; 3] {
    let (_folder, file) = written(scrape);
    let it = json(&["diagnose", &file, "--seeds", "0..50"])["forecast"].take();
    [&it["interval"]["low"], &it["needless_per_day"], &it["interval"]["high"]].map(number)
}

#[test]
#[ignore = "volume"]
fn the_advice_is_the_one_in_the_guide() {
    let (folder, _) = written("");
    let out = folder.path().join("incident.ron");
    let out = out.to_str().expect("plain");
    let output = squall(["diagnose", LOGS, "--out", out, "--quiet"]);
    exits(&output, 0);
    let report = stdout(&output).replace(out, "incident.ron");
    let part = &report
        [report.find("Scenario  ").expect("a scenario")..report.find("  `squall advise").expect("a hint")];
    let guide = fs::read_to_string(path("docs/diagnose.md")).expect("the guide");
    assert!(guide.contains(&format!("```text\n{part}```")), "docs/diagnose.md should have:\n{part}");
    let check = squall(["check", out]);
    exits(&check, 0);
    assert!(!stderr(&check).contains("warning"), "{}", stderr(&check));
}

#[test]
fn what_the_logs_show_is_printed_before_the_runs() {
    let (_folder, file) = written("");
    let out = format!("{file}.ron");
    let early =
        printed_until("  Read ", &["diagnose", LOGS, "--out", &out, "--seeds", "0..5000", "--jobs", "1"]);
    assert_eq!(early, stdout(&squall(["diagnose", LOGS])));
}

#[test]
#[ignore = "slow"]
fn timers_that_keep_the_leader_but_harm_clients_are_not_proposed() {
    let (_, recurrence) = incident(&logs(&["m1", "m2", "m3"]));
    assert_eq!(recurrence["runs_with_symptom"], 10);
    assert_eq!(recurrence["would_have_helped"], serde_json::json!([]));
}

#[test]
#[ignore = "slow"]
fn the_timers_that_would_have_helped_are_assessed_as_advise_does() {
    let (_folder, file) = written("");
    let (logs, out) = ("tests/fixtures/troubles/vault-kills-with-init", format!("{file}.ron"));
    let diagnosis = json(&["diagnose", logs, "--out", &out, "--seeds", "0..10"]);
    let proposal = &diagnosis["recurrence"]["would_have_helped"][0];
    assert!(proposal["reason"].as_str().expect("a reason").contains("keep your timers"));
    assert_eq!(
        proposal["assessment"],
        json(&["advise", &out, "--seeds", "0..10"])["deployment"]["assessment"]
    );
}

#[test]
fn a_scenario_has_the_fault_with_its_evidence_and_no_word_of_the_logs() {
    let text =
        logs(&["m1", "m2", "m3"]).replace("m1", "secret").replace("3.6.18", "secret") + &scrape(9, [0; 3]);
    let (scenario, recurrence) = incident(&text);
    assert!(scenario.contains(r#"for: "3.458s", do: DiskStall(Leader)"#), "{scenario}");
    assert!(
        scenario.contains("// shown: Slow disk") && scenario.contains("measured: (seconds: 86400"),
        "{scenario}"
    );
    for word in ["secret", "m2", "127.0", "6d8dfc88", "tmp"] {
        assert!(!scenario.contains(word), "{word} is in {scenario}");
    }
    assert_eq!(recurrence["comes_back"], true);
}

#[test]
fn a_fault_that_the_logs_do_not_tell_is_marked_as_assumed() {
    // The scenario is written before the report is printed, so the runs need not end.
    let (_folder, file) = written(logs(&["m2", "m3"]));
    let out = format!("{file}.ron");
    printed_until("  Read ", &["diagnose", &file, "--out", &out, "--jobs", "1"]);

    let scenario = fs::read_to_string(out).expect("a scenario");
    assert!(
        scenario.contains("// assumed: the logs don't tell the cause") && scenario.contains("Pause(Leader)"),
        "{scenario}"
    );
}

/// The scenario and the report for a folder of `tests/fixtures/troubles`.
fn simulated(trouble: &str) -> (String, String) {
    let (_folder, file) = written("");
    let out = format!("{file}.ron");
    let output = squall([
        "diagnose",
        &format!("tests/fixtures/troubles/{trouble}"),
        "--out",
        &out,
        "--seeds",
        "0..10",
    ]);
    exits(&output, 0);
    (fs::read_to_string(out).expect("a scenario"), stdout(&output))
}

#[test]
fn what_no_simulation_can_show_gets_no_runs_and_no_timers() {
    for trouble in ["etcd-cert-expired", "nomad-disk-full", "etcd-follower-down-leader-paused"] {
        let (scenario, report) = simulated(trouble);
        assert!(!scenario.contains("do: "), "{scenario}");
        assert!(report.contains("Not simulated") && !report.contains("comes back"), "{report}");
    }
}

#[test]
#[ignore = "slow"]
fn a_follower_that_was_down_is_down_in_the_scenario() {
    let (scenario, report) = simulated("etcd-follower-down-leader-killed");
    assert!(scenario.contains("Crash(Follower(2))") && scenario.contains("Crash(Leader)"), "{scenario}");
    assert!(report.contains("The symptom comes back, in 10 of 10 runs"), "{report}");
}

#[test]
fn seeds_that_the_user_names_are_all_run_although_the_first_ones_decide() {
    let (_folder, file) = written("");
    let logs = "tests/fixtures/troubles/etcd-firewall";
    let report = stdout(&squall(["diagnose", logs, "--out", &format!("{file}.ron"), "--seeds", "0..21"]));
    assert!(report.contains("The symptom comes back, in 21 of 21 runs"), "{report}");
}

#[test]
fn a_scenario_of_etcd_3_4_has_no_pre_vote() {
    let (scenario, _) = incident("2026-01-05 10:00:00.000000 I | etcdmain: etcd Version: 3.4.16\n");
    assert!(scenario.contains("pre_vote: false"), "{scenario}");
}

#[test]
fn a_symptom_that_does_not_come_back_gets_no_advice() {
    let line = |second: u32, text: &str| format!("2026-01-05 10:00:{second:02}.000000 I | {text}\n");
    // No stall of two seconds leaves a cluster without a leader for half a minute.
    let log = [
        line(0, "etcdserver: election = 1000ms"),
        line(1, "raft: aaaaaaaaaaaaaaaa became leader at term 2"),
        line(11, "raft: aaaaaaaaaaaaaaaa became follower at term 3"),
        line(12, "wal: sync duration of 2s, expected less than 1s"),
        line(40, "raft: aaaaaaaaaaaaaaaa became leader at term 4"),
    ];
    let (_, recurrence) = incident(&log.concat());
    assert_eq!(
        (&recurrence["comes_back"], &recurrence["deployment"]),
        (&false.into(), &Value::Null),
        "{recurrence}"
    );
}

#[test]
fn a_scenario_replaces_no_log() {
    let (folder, file) = written(logs(&["m1"]));
    exits(&squall(["diagnose", &file, "--out", &file]), 2);
    assert_eq!(fs::read_to_string(&file).expect("the log"), logs(&["m1"]));
    let both = format!("{file}.ron");
    exits(&squall(["diagnose", folder.path().to_str().expect("plain"), "--out", &both, "--page", &both]), 2);
}

#[test]
fn one_sync_in_ten_million_is_forecast_and_none_gives_only_a_limit() {
    // A stall of over two seconds always deposes the leader.
    let [low, expected, high] = forecast(&scrape(10_000_000, [0, 0, 1]));
    assert!(
        (0.9..1.01).contains(&expected) && low < 0.1 && (5.0..6.0).contains(&high),
        "{low} {expected} {high}"
    );
    let [low, expected, high] = forecast(&scrape(10_000_000, [0; 3]));
    assert!(low == 0.0 && expected == 0.0 && (3.0..4.0).contains(&high), "{low} {expected} {high}");
}

#[test]
#[ignore = "volume"]
fn the_forecast_is_what_long_runs_of_the_same_disks_show() {
    // Ten syncs a second, as the clients below cause.
    let scrape = scrape(864_000, [2_000, 800, 200]);
    let [low, expected, high] = forecast(&scrape);
    let (_folder, file) = written(scrape);
    let out = format!("{file}.ron");
    json(&["diagnose", &file, "--out", &out, "--seeds", "0..10"]);
    let scenario = fs::read_to_string(out).expect("a scenario");
    let mut plan = crate::common::plan(&scenario.replace("rate: 25", "rate: 10"));
    plan.duration = squall_core::time::Duration::from_secs(900);
    let elections: u64 = (0..24).map(|seed| crate::common::report(&plan, seed).counters.elections - 1).sum();
    let daily = 4.0 * elections as f64;
    assert!(
        (low..high).contains(&daily) && (0.75..1.33).contains(&(daily / expected)),
        "{daily}: {low} {expected} {high}"
    );
}

#[test]
#[ignore = "volume"]
fn advice_takes_measured_stalls_in_place_of_assumed_ones() {
    let advice = |slow, more: &[&str]| {
        let (_folder, file) = written(scrape(1_000_000, slow));
        let out = format!("{file}.ron");
        json(&["diagnose", &file, "--out", &out, "--seeds", "0..10"]);
        json(&[&["advise", &out, "--seeds", "0..10"], more].concat())["deployment"].take()
    };
    let timeout =
        |it: &Value| it["settings"][0].as_str().expect("settings").rsplit('=').next().map(str::to_owned);
    let slow = advice([0, 0, 30], &[]);
    assert_eq!((&slow["stalls_are_measured"], number(&slow["stalls_per_day"])), (&true.into(), 30.0));
    assert_eq!(timeout(&slow).as_deref(), Some("5000"));
    assert_eq!(timeout(&advice([0, 0, 30], &["--stalls", "1"])).as_deref(), Some("1000"));
    // A day without a slow sync is no reason for shorter timers.
    assert_eq!(timeout(&advice([0; 3], &[])).as_deref(), Some("1000"));
}

#[test]
fn a_scrape_without_a_time_is_refused_with_a_remedy() {
    let (_folder, file) = written(scrape(9, [0; 3]).replace("Date", "Was"));
    let output = squall(["diagnose", &file]);
    exits(&output, 2);
    assert!(stderr(&output).contains("`curl -i`"), "{}", stderr(&output));
}

#[test]
fn stalls_that_caused_no_election_count_against_shorter_timers() {
    let (_folder, file) = written("");
    let logs = "tests/fixtures/troubles/etcd-stalls-and-a-crash";
    let report = stdout(&squall(["diagnose", logs, "--out", &format!("{file}.ron"), "--seeds", "0..10"]));
    assert!(report.contains("rode out 12 stalls"), "{report}");
    assert!(!report.contains("--election-timeout=1"), "{report}");

    let advice = squall(["advise", &format!("{file}.ron"), "--seeds", "0..10"]);
    exits(&advice, 0);
    assert!(!stdout(&advice).contains("--election-timeout=1"), "{}", stdout(&advice));
}
