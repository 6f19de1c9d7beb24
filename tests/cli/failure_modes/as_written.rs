//! The table and the gate see what `squall run` sees.

use super::baseline::ruled;
use super::{Cluster, GOAL, exits, named, squall, stdout};

const ONLY: &str = "--only=as-written";

/// An upgrade that stops a second voter at this time. The first is away from 5 s to 10 s.
fn upgrade(second: &str) -> Cluster {
    let stop = |at, node| format!(r#"(at: "{at}", for: "5s", do: Stop(Node({node})))"#);
    let faults = format!("seed: 777, faults: [{}, {}], {GOAL}", stop("5s", 2), stop(second, 3));
    Cluster::new("voters: 3, first_leader: 1, raft: (pre_vote: true, check_quorum: true)", &faults)
}

#[test]
fn a_file_that_run_fails_fails_its_table_unless_that_row_is_accepted() {
    let cluster = upgrade("6s");
    exits(&squall(["run", &cluster.file]), 3);

    let table = cluster.table(&[&cluster.rounds(1)], 3);
    let row = named(&table["failure_modes"], "as-written");
    assert_eq!(row["fails_own_seed"], true);
    exits(&squall(["run", row["file"].as_str().unwrap()]), 3);
    exits(&cluster.fuzz(&[&cluster.rounds(1), "--accept=as-written"]), 0);
}

#[test]
fn the_headline_says_whether_run_fails_too() {
    let failover = r#"faults: [(id: "crash", at: "5s", for: "1s", do: Crash(Leader))],
        expect: [LeaderWithin(bound: "200ms", after: Fault("crash"))]"#;
    for (seed, code, headline) in
        [(1, 3, "fails as it is written;"), (2, 0, "fails as it is written with some seeds;")]
    {
        let cluster = Cluster::new("voters: 3", &format!("seed: {seed}, {failover}"));
        exits(&squall(["run", &cluster.file]), code);
        let text = stdout(&cluster.fuzz(&[ONLY]));
        assert!(text.contains(headline), "{text}");
    }
}

#[test]
fn the_scenario_in_a_baseline_supplies_the_row() {
    let [sound, weak] = ["12s", "6s"].map(upgrade);
    let [of_sound, of_weak] = [&sound, &weak].map(Cluster::saved_baseline);

    assert_eq!(ruled(&weak.table(&[ONLY, "--baseline", &of_sound], 3)["baseline"], "worse"), ["as-written"]);
    exits(&weak.fuzz(&[ONLY, "--baseline", &of_weak]), 0);

    // Other faults that meet the goal make no cluster worse.
    let harder = upgrade("12s").edited("Stop(Node(3))", "Crash(Leader)");
    exits(&harder.fuzz(&[ONLY, "--baseline", &of_sound]), 0);
}

#[test]
fn an_expectation_that_no_drawn_run_has_stays_accepted_only_if_it_asks_no_more() {
    let with = |expectations: &str| upgrade("6s").edited(r#""2s")]"#, &format!(r#""9s"), {expectations}]"#));
    let between = |limit| format!(r#"Downtime(at_most: "{limit}", during: Between("7s", "11s"))"#);
    let before = with(&between("1s"));
    let baseline = before.saved_baseline();

    for (limit, code) in [("1s", 0), ("2s", 0), ("500ms", 3)] {
        exits(&with(&between(limit)).fuzz(&[ONLY, "--baseline", &baseline]), code);
    }
}

#[test]
fn a_file_without_a_verdict_gets_no_pass_unless_that_is_accepted() {
    // The clients write too little for this fault to begin.
    let cluster =
        Cluster::new("voters: 3", r#"faults: [(when: Committed(10000), for: "1s", do: Crash(Leader))]"#);
    exits(&squall(["run", &cluster.file]), 4);
    exits(&cluster.fuzz(&[&cluster.rounds(1)]), 4);
    exits(&cluster.fuzz(&[&cluster.rounds(1), "--accept=as-written"]), 0);
}

#[test]
fn no_file_may_lose_writes_in_a_table() {
    let wipe = r#"allow_data_loss: true, faults: [(at: "5s", for: "1s", do: Wipe(All))]"#;
    let cluster = Cluster::new("voters: 3", wipe);
    exits(&squall(["run", &cluster.file]), 0);

    let output = cluster.fuzz(&[ONLY, "--seeds=0..1", "--accept=as-written"]);
    exits(&output, 1);
    assert!(!stdout(&output).contains("allow_data_loss"), "that line would not help");
}
