//! The plan that `fuzz` ends with.

use super::super::{exits, printed_until, squall, stderr, stdout};
use super::{Cluster, GOAL, PRE_VOTE, items, named, parsed};
use crate::common::some_of;
use serde_json::{Value, json};
use squall_failure_modes::ClusterUnderTest;
use std::fs;

const TWO_ROUNDS: &[&str] = &["--seeds", "0..58"];

fn saved(plan: &Value) -> String {
    let text = fs::read_to_string(plan["file"].as_str().expect("a file")).expect("written");
    text.rsplit_once("// Once you edit").expect("a checksum").0.into()
}

#[test]
#[ignore = "slow"]
fn plain_raft_gets_both_options_in_its_own_file_and_then_passes() {
    // Clients that back off miss a limit of 2 s in a rare failover, which is another weakness.
    let cluster = Cluster::case("plain").edited("rate: 100", "rate: 10").edited(r#""2s""#, r#""3s""#);
    let original = fs::read_to_string(&cluster.file).unwrap();
    let table = cluster.planned(&["--seeds", "0..58", "--jobs", "3"]);
    let plan = &table["plan"];
    assert_eq!(plan["assessment"]["with"], "pre-vote + check-quorum");
    assert_eq!(plan["assessment"]["gain"]["fresh"], true);
    assert_eq!(plan["assessment"]["not_checked"], json!([]));
    assert_eq!(plan["verdict"], "pass");

    assert_eq!(fs::read_to_string(&cluster.file).unwrap(), original);
    assert_eq!(saved(plan).replace(", check_quorum: true, pre_vote: true", ""), original);
    assert_eq!(plan["diff"].as_str().unwrap().lines().count(), 3);

    // With any number of jobs, the saved file has the runs that the plan reports.
    let (file, only) =
        (plan["file"].as_str().unwrap(), "--only=no-fault,leader-crash,leader-deaf,follower-deaf");
    let again = ["fuzz", file, only, "--json", "--jobs=1", "--out", &cluster.path("again")];
    let again = parsed(&squall(again), 0);
    let [own, reported] = [&again, plan].map(|table| named(&table["failure_modes"], "leader-crash"));
    assert_eq!(own["impact"], reported["impact"]);

    // Each cure has met the full load, however few runs its row would get.
    assert!(items(&plan["cured"]).contains(&json!("leader-deaf")));
    for cured in items(&plan["cured"]) {
        let row = named(&plan["failure_modes"], cured.as_str().unwrap());
        assert!(row["runs"].as_u64() >= Some(40) && row["thin_runs"] == 0, "{row}");
    }
}

#[test]
#[ignore = "slow"]
fn a_weak_layout_gets_another_site_or_voter() {
    let sites = |second: &str| {
        format!(
            r#"network: (sites: [(name: "a", nodes: [1, 2]), (name: "b", nodes: {second})],
            between: [(sites: ("a", "b"), latency: "2ms")])"#
        )
    };
    for (voters, network, expected) in [
        (2, String::new(), "3 voters instead of 2"),
        (3, sites("[3]"), "n2 at a new site"),
        (4, sites("[3, 4]"), "5 voters instead of 4, and n5 at a new site"),
    ] {
        let cluster = Cluster::of(&format!(
            "cluster: (voters: {voters}, raft: (pre_vote: true, check_quorum: true)), {network}"
        ));
        let plan = &cluster.planned(&["--seeds", "0..32"])["plan"];
        assert_eq!(json!([plan["assessment"]["with"], plan["verdict"]]), json!([expected, "pass"]));
    }
}

#[test]
fn a_witness_that_is_ahead_is_made_a_full_member() {
    let cluster = Cluster::case("witness-ahead");
    let best = &parsed(&squall(["explain", &cluster.file, "--json"]), 0)["help"]["helps"][0]["assessment"];
    assert_eq!(json!([best["with"], best["meets_goal"]]), json!(["the witness n3 made a full member", true]));
}

#[test]
#[ignore = "slow"]
fn patient_clients_get_a_shorter_timeout() {
    let flags = ["--only=follower-isolated,leader-isolated"];
    let plan = &Cluster::case("patient-clients").planned(&flags)["plan"];
    assert!(plan["diff"].as_str().unwrap().contains(r#"timeout: "1s""#), "{}", plan["diff"]);

    // All clients may still ask the isolated node several times in a row.
    let row = named(&plan["failure_modes"], "follower-isolated");
    assert!(row["failed"].as_u64().unwrap() * 20 <= row["runs"].as_u64().unwrap(), "{row}");
}

#[test]
#[ignore = "volume"]
fn all_commands_give_the_same_costs_and_rollout_for_the_same_timers() {
    let cluster = Cluster::case("consul-goal");
    let answer = |command: &str| parsed(&squall([command, &cluster.file, "--json"]), 0);

    let advised = &answer("advise")["deployment"]["assessment"];
    let planned = &cluster.planned(&["--seeds=0..4", "--only=leader-deaf"])["plan"]["assessment"];
    let explanation = answer("explain");
    let explained = items(&explanation["help"]["helps"]).iter().find(|help| help["with"] == advised["with"]);

    assert!(advised["rollout"]["objection"].as_str().unwrap().contains("stale"), "{advised}");
    for other in [planned, &explained.expect("the same timers")["assessment"]] {
        for key in ["with", "cost", "timers", "assumption", "rollout"] {
            assert_eq!(other[key], advised[key]);
        }
    }
}

#[test]
fn a_change_that_meets_the_goal_by_harming_clients_is_no_remedy() {
    // Longer timeouts avoid the election, but clients then wait for the whole pause.
    let cluster = Cluster::of(
        r#"cluster: (voters: 3, raft: (heartbeat: "100ms", election_timeout: ("1s", "1200ms")), first_leader: 1),
        clients: (count: 2, arrival: OpenLoop(rate: 20), retry_after: "100ms", sessions: true),
        faults: [(at: "8s", for: "4s", do: Pause(Leader))], expect: [LeaderChanges(at_most: 0)]"#,
    );
    let help = &parsed(&squall(["explain", &cluster.file, "--json"]), 0)["help"];
    assert!(items(&help["no_help"]).contains(&json!("election timeouts from 5s to 6s")), "{help:#}");
}

#[test]
fn the_table_is_printed_and_saved_before_the_search() {
    let cluster = Cluster::new("voters: 3", GOAL);
    let arguments = ["fuzz", &cluster.file, "--seeds=0..29", "--trials=10000", "--out", &cluster.path("out")];
    let text = printed_until("Fails", &arguments);
    assert!(text.contains("leader-deaf") && !text.contains("Plan"), "{text}");
    assert!(fs::read_to_string(cluster.path("out/scenario/table.json")).unwrap().contains("leader-deaf"));
}

#[test]
fn the_search_can_be_skipped_and_obeys_the_time_limit() {
    let cluster = Cluster::new("voters: 2", GOAL);
    assert_eq!(cluster.table(TWO_ROUNDS, 3)["search"], "skipped");

    let stopped = cluster.fuzz_and_plan(&["--seeds", "1..2", "--for", "1ms", "--trials", "10000"]);
    exits(&stopped, 3);
    assert!(stdout(&stopped).contains("The search for a plan was stopped"), "{}", stdout(&stopped));
}

#[test]
fn a_saved_plan_stays_until_its_scenario_changes() {
    let cluster = Cluster::of("\r\ncluster: (voters: 2)").edited("2))", "2))\r\n");
    let table = cluster.planned(&["--seeds", "0..3", "--only=critical-node"]);
    let file = table["plan"]["file"].as_str().unwrap().to_owned();

    cluster.fuzz(&["--seeds", "0..3"]);
    assert!(fs::read_to_string(&file).unwrap().split_inclusive('\n').all(|line| line.ends_with("\r\n")));

    let changed = cluster.edited("voters: 2", "voters: 5");
    assert!(stderr(&changed.fuzz(&["--seeds", "0..3"])).contains(&format!("removed {file}")));
    assert!(!fs::exists(file).unwrap());
}

#[test]
fn an_import_does_not_replace_a_file_to_which_a_plan_was_applied() {
    let cluster = Cluster::of("");
    fs::write(&cluster.file, "").unwrap();
    let file = cluster.file.clone();
    let import = || squall(["from", "--system", "etcd", "--out", &file]);
    exits(&import(), 0);

    let cluster = cluster.edited("voters: 3", "voters: 2").edited("rate: 50", "rate: 5");
    let table = cluster.planned(&["--seeds", "0..3", "--only=critical-node"]);
    fs::copy(table["plan"]["file"].as_str().unwrap(), &file).unwrap();
    exits(&import(), 2);
}

#[test]
fn a_nested_comment_does_not_hide_the_plan() {
    let cluster = Cluster::case("nested-comment");
    let plan = &cluster.planned(TWO_ROUNDS)["plan"];
    assert_eq!(plan["assessment"]["with"], "n2 at a new site");
    assert!(saved(plan).contains("/* a /* b */ c */"));
}

#[test]
#[ignore = "slow"]
fn shorter_timers_cure_no_disk_and_their_cost_counts_the_lease() {
    let plan = &Cluster::case("plan-shrinks-the-fault")
        .planned(&["--only=leader-slow-disk,leader-disk-stall,leader-crash"])["plan"];
    assert_eq!(json!([plan["cured"], plan["remaining"]]), json!([["leader-crash"], ["leader-disk-stall"]]));
    assert!(plan["assessment"]["cost"].to_string().contains("a pause of 500ms"), "{}", plan["assessment"]);
}

#[test]
fn patient_clients_get_no_longer_run_to_meet_an_availability() {
    let [original, patient] = ["3s", "12s"].map(|timeout| {
        let text = format!(
            r#"(format: 1, name: "s", duration: "10s", cluster: (voters: 3), expect: [Availability(at_least: 0.8)],
                clients: (count: 1, arrival: OpenLoop(rate: 10), timeout: "{timeout}"))"#
        );
        ClusterUnderTest::new(&squall_language::scenario::read(&text).unwrap().0, &text, None)
    });
    assert!(patient.plan.duration > original.plan.duration);
    assert_eq!(original.schedule_for_variant(patient.schedule), original.schedule);
}

#[test]
fn measured_disks_are_replaced_at_all_nodes_since_any_may_lead() {
    let disk = r#"disk: (measured: (seconds: 100, buckets: [(count: 1000, up_to: "100ms")]))"#;
    let goal = r#"expect: [Latency(percentile: 50, at_most: "30ms")]"#;
    let plan = &Cluster::new(&format!("voters: 3, {disk}"), goal).planned(&["--only=no-fault"])["plan"];
    assert!(
        plan["assessment"]["with"].as_str().unwrap().contains("1ms for n1 n2 n3"),
        "{}",
        plan["assessment"]
    );
}

#[test]
fn a_critical_site_that_is_gone_is_no_trade() {
    let sites = r#"network: (sites: [(name: "a", nodes: [1, 2]), (name: "b", nodes: [3])],
        between: [(sites: ("a", "b"), latency: "2ms")])"#;
    let text = stdout(&Cluster::new("voters: 3", sites).fuzz_and_plan(&["--only=critical-site"]));
    assert!(text.lines().any(|line| line == "Plan  fixes the failure mode that fails"), "{text}");
    assert!(
        text.lines().any(|line| line.contains("critical-site") && line.contains("can't occur")),
        "{text}"
    );
}

#[test]
fn a_goal_is_questioned_only_if_it_is_missed_and_the_named_limit_holds_with_other_seeds() {
    let only = "--only=leader-crash,leader-deaf";
    let table =
        Cluster::new("voters: 3, raft: (pre_vote: true)", &GOAL.replace("2s", "1500ms")).planned(&[only]);
    assert!(table["stable_limit"].is_null() && table["narrow_pass_ns"].is_u64(), "{}", table["plan"]["diff"]);

    let only = "--only=leader-crash";
    let cluster =
        Cluster::new(r#"like: Etcd, voters: 3"#, r#"expect: [Downtime(of: Writes, at_most: "10ms")]"#);
    let table = cluster.planned(&[only]);
    table["plan"]["file"].as_str().iter().for_each(|file| _ = fs::copy(file, &cluster.file).unwrap());
    let loosened =
        cluster.edited(r#"at_most: "10ms""#, table["stable_limit"]["limit"].as_str().expect("a limit"));
    exits(&loosened.fuzz(&[only, &format!("--seeds={:?}", some_of(100_000..103_000))]), 0);
}

#[test]
fn a_plan_removes_a_violation_even_if_service_gets_worse() {
    let table = parsed(&Cluster::case("no-sessions").fuzz_and_plan(&["--only=leader-pause", "--json"]), 1);
    assert_eq!(table["plan"]["assessment"]["with"], "clients that repeat no unanswered request");
    assert_eq!(table["plan"]["verdict"], "pass");
}

#[test]
fn the_first_line_of_a_plan_says_if_the_cluster_stays_unsafe() {
    let cluster = Cluster::new(PRE_VOTE, &format!(r#"faults: [(at: "0s", do: LoseFlush(All))], {GOAL}"#));
    let text = stdout(&cluster.fuzz_and_plan(&["--only=power-cut,leader-deaf"]));
    assert!(text.contains("Plan  the cluster stays unsafe; fixes 1 of the 2 "), "{text}");
}

#[test]
fn a_change_that_the_file_cannot_have_is_named_and_not_said_to_have_failed() {
    let text = stdout(&Cluster::case("scripted-promotion").fuzz_and_plan(&["--only=critical-node"]));
    assert!(text.contains("Could not try 3 voters instead of 2: a step in your `faults`"), "{text}");
    assert!(!text.contains("proved to help"), "{text}");
}

#[test]
#[ignore = "volume"]
fn wider_timeouts_are_tried_before_the_goal_is_questioned() {
    let table = Cluster::case("wan").planned(&[]);
    assert!(
        table["plan"]["verdict"] == "pass" && table["stable_limit"].is_null(),
        "{}",
        table["plan"]["diff"]
    );
}

#[test]
fn a_narrower_question_leaves_an_earlier_plan() {
    let cluster = Cluster::new("voters: 3, raft: (pre_vote: true)", GOAL);
    let only = "--only=leader-deaf";
    let file = cluster.planned(&[only])["plan"]["file"].as_str().unwrap().to_owned();
    let first = fs::read_to_string(&file).unwrap();

    let second = cluster.planned(&[only, "--set=rate=5"]);
    assert_ne!(second["plan"]["file"].as_str().unwrap(), file);
    cluster.fuzz(&["--seed=0"]);
    assert_eq!(fs::read_to_string(&file).unwrap(), first);
}

#[test]
fn like_steps_of_a_script_get_their_remedy_together() {
    let explanation = parsed(&squall(["explain", &Cluster::case("two-joins").file, "--json"]), 0);
    assert_eq!(explanation["help"]["helps"][0]["assessment"]["with"], "each new voter added as a learner");
}
