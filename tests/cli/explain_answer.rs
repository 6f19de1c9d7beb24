//! What `squall explain` answers: failures first, stories, proofs; and blame in the forms of `run`.

use super::{squall, stdout, written};
use serde_json::{Value, json};

const CLUSTER: &str =
    "cluster: (voters: 3, first_leader: 1), clients: (count: 2, arrival: OpenLoop(rate: 40))";

/// The leader is cut off while another node is down.
const TWO_FAULTS: &str = r#"faults: [(id: "down", at: "1s", for: "4s", do: Crash(Node(3))),
    (id: "cut", at: "2s", for: "3s", do: Partition(isolate: Node(1)))]"#;

/// The output of a command for a scenario of these fields.
fn output(command: &str, fields: &str, more: &[&str]) -> String {
    let (_folder, file) = written(format!(r#"(format: 1, name: "test", {fields})"#));
    let trials: &[&str] = if command == "explain" { &["--trials", "0"] } else { &[] };
    let output = squall([&[command, &file], trials, more].concat());
    assert_ne!(output.status.code(), Some(2), "{}", super::stderr(&output));
    stdout(&output)
}

/// The same on one line.
fn said(command: &str, fields: &str, more: &[&str]) -> String {
    output(command, fields, more).split_whitespace().collect::<Vec<_>>().join(" ")
}

fn document(command: &str, fields: &str) -> Value {
    serde_json::from_str(&output(command, fields, &["--json"])).expect("JSON")
}

#[track_caller]
fn assert_in_order(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("no `{part}` at its place in: {text}")).1;
    }
}

#[test]
fn a_failed_expectation_comes_first_with_the_outages_behind_it() {
    let fields = format!(r#"duration: "8s", {CLUSTER}, {TWO_FAULTS}, expect: [Downtime(at_most: "1s")]"#);
    let text = said("explain", &fields, &[]);
    assert_in_order(&text, &["Expectation failed Downtime(", "Evidence: ", "Caused by: phase", "Phase"]);
    assert!(text.contains("Fault cut (partition): confirmed"), "{text}");
    assert!(text.contains("Fault down (crash n3): confirmed"), "{text}");
    assert!(!text.contains("nobody had led") && !text.contains("asks for votes"), "{text}");
    let document = document("explain", &fields);
    let (failure, story) = (&document["failures"][0], &document["stories"][0]);
    assert_eq!((&failure["kind"], &failure["outages"][0]), (&json!("expectation"), &json!(2)));
    assert_eq!(story["proofs"][0]["proof"], "confirmed");
    assert!(story["proofs"][0]["remains_ns"].as_u64() < story["tested_ns"].as_u64());
}

#[test]
fn an_expectation_without_an_outage_gets_the_faults_of_its_time() {
    let fields = format!(
        r#"duration: "4s", {CLUSTER}, expect: [Latency(percentile: 90.0, at_most: "20ms", during: Run)],
        faults: [(id: "far", at: "1s", do: Delay(links: Node(1), by: Constant("20ms")))]"#
    );
    assert_in_order(&said("explain", &fields, &[]), &["Expectation failed", "At that time: far (delay"]);
}

#[test]
fn a_change_that_never_ends_is_followed_to_the_lag_that_it_awaits() {
    let fields = r#"duration: "10s", clients: (count: 1, arrival: OpenLoop(rate: 40)),
        cluster: (voters: 3, spares: 1, first_leader: 1,
            raft: (snapshot_every: 2000, snapshot_bytes: 200_000_000, snapshot_chunk: 100_000)),
        network: (default: (bandwidth: 10_000_000)), expect: [Members(voters: [1, 2, 4])],
        faults: [(id: "swap", at: "3s", do: Replace(old: Node(3), new: 4))]"#;
    let parts = [
        "Expectation failed Members(",
        "Membership change never ended replace n3 by n4 (swap)",
        "waited for n4 to catch up",
        "Lag of n4",
        "needs at least 20.0s from n1 to n4",
    ];
    assert_in_order(&said("explain", fields, &[]), &parts);
    let failure = &document("explain", fields)["failures"][1];
    assert_eq!((&failure["state"], &failure["asked_by"]), (&json!("never_ended"), &json!("swap")));
}

#[test]
fn a_handover_that_is_given_up_names_what_hindered_the_successor() {
    let fields = format!(
        r#"duration: "5s", {CLUSTER},
        faults: [(id: "down", at: "1s", do: Crash(Node(2))), (id: "move", at: "3s", do: Transfer(Node(2)))]"#
    );
    let parts =
        ["Handover was given up from n1 to n2 (move)", "the lag of n2", "Fault down (crash n2): confirmed"];
    assert_in_order(&said("explain", &fields, &[]), &parts);
}

#[test]
fn a_change_whose_leader_crashes_waits_no_longer_than_for_the_next_leader() {
    let fields = r#"duration: "6s", cluster: (voters: 3, spares: 1, first_leader: 1), clients: (count: 1),
        faults: [(at: "500ms", do: Crash(Node(4))), (id: "swap", at: "1s", do: Replace(old: Node(3), new: 4)),
            (id: "off", at: "1100ms", do: Crash(Node(1)))]"#;
    let parts = ["Membership change was overtaken", "was elected", "Fault off (crash n1)"];
    assert_in_order(&said("explain", fields, &[]), &parts);
}

#[test]
fn changes_and_handovers_that_are_done_are_no_failures() {
    let fields = r#"duration: "6s", clients: (count: 1),
        cluster: (voters: 3, spares: 1, first_leader: 1, raft: (pre_vote: true, check_quorum: true)),
        faults: [(at: "1s", do: Replace(old: Node(3), new: 4)), (at: "3s", do: Transfer(Node(4)))]"#;
    assert_eq!(document("explain", fields)["failures"], json!([]));
}

#[test]
fn an_election_and_the_wait_after_it_are_one_story() {
    let text = stdout(&squall(["explain", "leader-crash", "--trials", "0"]));
    assert!(text.contains("\nPhases 2 and 3  ") && !text.contains("\nPhase 1"), "{text}");
    assert!(text.contains(" Phase 1 is the cold start: 198ms.\n"), "{text}");
    assert_eq!(text.matches("Why: ").count(), 1, "{text}");
}

#[test]
fn the_stalls_of_one_storm_are_one_story() {
    let text = stdout(&squall(["explain", "storms/leaders-only", "--trials", "0"]));
    assert!(text.contains("in all, with one cause") && text.contains("The longest, phase"), "{text}");
    assert!(text.lines().count() < 12, "{text}");
}

#[test]
fn a_run_with_many_causes_fits_two_screens_and_counts_the_rest() {
    let text = stdout(&squall(["explain", "storms/everything", "--trials", "0"]));
    assert!(text.lines().count() <= 36 && text.contains("Not shown: "), "{text}");
}

#[test]
fn the_first_election_is_told_only_if_something_hindered_it() {
    let calm = said("explain", &format!(r#"duration: "2s", {CLUSTER}"#), &[]);
    assert!(calm.contains("Nothing failed") && !calm.contains("Phase 1"), "{calm}");
    let fields = r#"duration: "4s", cluster: (voters: 3),
        faults: [(id: "late", at: "0s", for: "2s", do: Crash(Nodes([2, 3])))]"#;
    assert_in_order(&said("explain", fields, &[]), &["Phase 1", "Fault late (crash n2 n3): confirmed"]);
}

#[test]
fn refusals_are_named_and_a_rerun_that_proves_nothing_is_not_shown() {
    for more in [&["--trials", "0"], &["--phase", "2"]] {
        let text = stdout(&squall([&["explain", "incidents/refused-successor"][..], more].concat()));
        assert!(text.contains("refused by n3 n4 n5") && !text.contains("The same run up to"), "{text}");
    }
}

#[test]
#[ignore = "slow"]
fn proofs_that_take_too_long_are_left_out_unless_the_outage_is_long() {
    // The budget is twelve runs of this size. A proof takes eleven, and only a long outage gets over half.
    let fields = r#"duration: "105s", cluster: (voters: 5, first_leader: 1),
        clients: (count: 4, arrival: OpenLoop(rate: 400)),
        faults: [(id: "late", at: "103s", do: Crash(Node(1)))]"#;
    assert_in_order(&said("explain", fields, &[]), &["Fault late (crash n1): not tested", "`--prove`"]);

    let fields = fields.replace("Crash(Node(1))", "Crash(Nodes([1, 2, 3]))");
    assert_in_order(&said("explain", &fields, &[]), &["Fault late (crash n1 n2 n3): confirmed"]);
}

/// The proofs, with several seeds, for a follower's pause that deposes the leader only with bad luck.
fn proofs_of_a_short_pause(other_fault: &str) -> Vec<Value> {
    let mut proofs = Vec::new();
    for seed in 0..12 {
        let fields = format!(
            r#"seed: {seed}, duration: "16s",
            cluster: (like: Etcd, voters: 3, first_leader: 1, raft: (pre_vote: false)),
            faults: [{other_fault} (id: "nap", at: "10s", for: "1700ms", do: Pause(Node(2)))]"#
        );
        for story in document("explain", &fields)["stories"].as_array().expect("a list") {
            proofs.extend(story["proofs"].as_array().expect("a list").iter().cloned());
        }
    }
    proofs.retain(|proof| proof["fault"] == "nap");
    assert!(proofs.len() >= 3, "{proofs:?}");
    proofs
}

#[test]
fn the_only_fault_is_no_chance_although_it_needs_bad_luck() {
    let proofs = proofs_of_a_short_pause("");
    assert!(proofs.iter().all(|it| it["proof"] == "confirmed"), "{proofs:?}");
}

#[test]
fn a_fault_that_only_changed_the_luck_is_no_second_cause() {
    let proofs =
        proofs_of_a_short_pause(r#"(id: "old", at: "1s", for: "3s", do: Partition(isolate: Node(3))),"#);
    assert!(proofs.iter().all(|it| it["together_with"] == json!([])), "{proofs:?}");
}

#[test]
fn a_fault_that_is_not_the_only_cause_is_told_with_what_it_adds() {
    let fields = r#"duration: "9s", cluster: (voters: 3, first_leader: 1),
        faults: [(id: "off", at: "2s", for: "2s", do: Crash(All)),
            (id: "moved", at: "2500ms", for: "5s", do: NewAddress(All))]"#;
    let parts = [
        "Fault off (crash n1 n2 n3): not the only cause. Without it, there is still an outage for ",
        ", because of moved. Without both, this does not happen.",
    ];
    assert_in_order(&said("explain", fields, &[]), &parts);
}

#[test]
fn a_refuted_fault_is_not_given_as_the_reason() {
    // The report blames the stray messages too, but the clients wait for the stopped node either way.
    let fields = r#"seed: 4000000, duration: "4s",
        cluster: (voters: 3, first_leader: 1, disk: (blocking: false), raft: (check_quorum: true)),
        clients: (count: 3, arrival: OpenLoop(rate: 20), retry_after: "200ms", sessions: true),
        faults: [(id: "stray", at: "2994ms", do: Misdirect(groups: [[Nodes([1, 3])], [Rest]], rate: 0.3)),
            (id: "stop", at: "2810ms", do: Stop(Node(1)))]"#;
    assert!(said("run", fields, &["--full"]).contains("misdirected messages"));

    let text = said("explain", fields, &["--phase", "3"]);
    assert_in_order(&text, &["Why: the fault stop (stop n1).", "Fault stray (misdirect): not confirmed"]);
    assert!(!text.contains("misdirected messages"), "{text}");
}

#[test]
fn a_later_fault_that_would_have_done_the_same_is_named_and_refutes_nothing() {
    let fields = r#"duration: "9s", cluster: (like: Etcd, voters: 3, first_leader: 1, raft: (unchecked_changes: true)),
        clients: (count: 2), faults: [(id: "full", at: "1s", do: QuotaAlarm(Node(1))),
            (id: "kill", at: "4s", do: Stop(target: Node(1), hand_over: false)),
            (id: "out", at: "5s", do: Remove(Node(1)))]"#;
    let parts =
        ["Fault kill (stop n1): not the only cause", "because of full. In that run out causes similar"];
    assert_in_order(&said("explain", fields, &["--phase", "3"]), &parts);
}

#[test]
fn a_fault_that_forestalls_a_later_one_is_confirmed() {
    let fields = r#"duration: "6s", cluster: (voters: 3, first_leader: 1),
        faults: [(id: "first", at: "2s", do: Crash(Node(1))),
            (id: "second", at: "2400ms", do: Partition(isolate: Node(1)))]"#;
    let parts =
        ["Fault first (crash n1): confirmed", "In that run second causes similar trouble from 2.400s"];
    assert_in_order(&said("explain", fields, &[]), &parts);
}

#[test]
fn every_form_names_all_blamed_faults() {
    let fields = format!(r#"duration: "8s", {CLUSTER}, {TWO_FAULTS}"#);
    let brief = said("run", &fields, &[]);
    assert!(brief.contains("(faults: cut, down)") || brief.contains("(faults: down, cut)"), "{brief}");
    let outages = document("run", &fields)["runs"][0]["outages"].clone();
    assert_eq!(outages, document("explain", &fields)["outages"]);
    let (first, second) = (&outages[0], &outages[1]);
    assert_eq!((&first["faults"], &first["blame"]["awaited"]), (&json!([]), &json!("votes")));
    assert_eq!(
        (second["faults"].as_array().map(Vec::len), &second["faults"][0]),
        (Some(2), &second["fault"])
    );
    let shares = second["blame"]["shares"].as_array().expect("a list");
    let down = shares.iter().find(|it| it["fault"] == "down").expect("it is blamed");
    assert_eq!(down["channels"], json!([{ "kind": "process", "node": 3 }]));
}

#[test]
fn operations_that_fail_under_a_working_leader_are_told_in_every_form() {
    let fields = r#"duration: "30s",
        clients: (count: 1, arrival: OpenLoop(rate: 150), timeout: "180ms", mix: (put: 1.0)),
        cluster: (voters: 3, first_leader: 1,
            raft: (heartbeat: "1s", election_timeout: ("6s", "9s"), wait_for_own_disk: true)),
        faults: [(id: "backup", at: "5s", do: SlowDisk(target: Node(1), flush: Constant("100ms")))]"#;
    assert_in_order(
        &said("run", fields, &[]),
        &["operations failed under a working leader", "(fault: backup)", "squall explain"],
    );
    assert_in_order(&said("run", fields, &["--full"]), &["Slow periods", "backup"]);
    let parts = ["Slow period", "failed under a working leader", "Fault backup (slow-disk n1): confirmed"];
    assert_in_order(&said("explain", fields, &[]), &parts);
    assert_eq!(document("run", fields)["runs"][0]["slow_periods"][0]["faults"], json!(["backup"]));
}

/// In one run of six the leader crashes, and nothing can save its term then.
const RISKY: &str = r#"duration: "2s", cluster: (voters: 3, first_leader: 1), expect: [TermAtMost(1)],
    storm: [(every: Exponential(mean: "10s"), for: Constant("1s"), do: Crash(Node(1)))]"#;

#[test]
fn the_fault_that_decides_a_failure_is_named() {
    let failed =
        |seed: &String| output("run", RISKY, &["--seed", seed]).contains("verdict: expectation failed");
    let seed = (0..60).map(|seed| seed.to_string()).find(failed).expect("a crash");
    let all = output("explain", RISKY, &["--seed", &seed, "--prove", "--json"]);
    let all: Value = serde_json::from_str(&all).expect("JSON");
    let (likelihood, crash) = (&all["likelihood"], &all["outages"][1]["from_ns"]);
    assert!(likelihood["curve"][0]["failed"].as_u64() < Some(9), "{likelihood}");
    let [jump] = &likelihood["jumps"].as_array().expect("a list")[..] else { panic!("{likelihood}") };
    assert_eq!((&jump["from"]["at_ns"], &jump["to"]["failed"]), (crash, &json!(16)), "{likelihood}");
    let text = said("explain", RISKY, &["--seed", &seed, "--prove"]);
    assert_in_order(&text, &["When it became certain", "█", "to 16: ", "crash"]);
}

#[test]
fn a_run_that_passes_has_no_likelihood() {
    assert_eq!(
        document("explain", &format!(r#"duration: "6s", {CLUSTER}, {TWO_FAULTS}"#))["likelihood"],
        Value::Null
    );
}
