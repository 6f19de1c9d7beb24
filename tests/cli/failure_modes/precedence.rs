//! Safe changes come first, in plans and in the remedies of `explain`.

use super::super::{exits, squall, stdout};
use super::{CHECK_QUORUM, Cluster, GOAL, parsed};

#[test]
fn a_change_since_the_baseline_is_undone_before_anything_else_is_tried() {
    let cluster = Cluster::new(CHECK_QUORUM, GOAL).edited("count: 4,", r#"count: 4, timeout: "400ms","#);
    let baseline = cluster.path("baseline.json");
    exits(&cluster.fuzz(&["--seeds=0..50", "--save-baseline", &baseline]), 0);

    let changed = cluster.edited("400ms", "5s").edited("voters: 5", "voters: 5, first_leader: 2");
    let plan = &changed.planned(&["--baseline", &baseline, "--only=leader-pause"])["plan"];
    assert_eq!(plan["assessment"]["with"], "`clients.timeout` as in the baseline");
    assert!(plan["diff"].as_str().unwrap().contains("400ms"), "{}", plan["diff"]);
}

#[test]
#[ignore = "slow"]
fn a_lost_guarantee_and_a_worse_figure_are_undone_although_no_row_fails() {
    let cluster = Cluster::new(CHECK_QUORUM, GOAL);
    let baseline = cluster.path("baseline.json");
    exits(&cluster.fuzz(&["--seeds=0..50", "--save-baseline", &baseline]), 0);

    let changed =
        cluster.edited("raft: (", r#"first_leader: 2, disk: (flush: "20ms"), raft: (read: Local, "#);
    let flags = ["--baseline", &baseline, "--only=no-fault,follower-crash"];
    let plan = &changed.planned(&flags)["plan"];
    assert_eq!(plan["assessment"]["with"], "`cluster.disk`, `cluster.raft.read` as in the baseline");

    std::fs::copy(plan["file"].as_str().unwrap(), &changed.file).unwrap();
    exits(&changed.fuzz(&flags), 0);
}

#[test]
fn a_planted_bug_is_removed_rather_than_hidden() {
    let cluster = Cluster::new("voters: 3, bug: LocalRead, raft: (read: Index)", "");
    let plan = &parsed(&cluster.fuzz_and_plan(&["--only=leader-suspended", "--json"]), 1)["plan"];
    assert_eq!(plan["assessment"]["with"], "the planted bug removed");
    assert_eq!(plan["cured"], serde_json::json!(["leader-suspended"]));
}

#[test]
#[ignore = "slow"]
fn a_far_leader_gets_priorities_and_no_timers() {
    let table = Cluster::case("far-leader").planned(&["--only=leader-crash,leader-deaf,two-faults"]);
    assert_eq!(table["plan"]["assessment"]["with"], "the priorities [2, 1, 0], which prefer near leaders");
}

#[test]
#[ignore = "slow"]
fn degraded_rows_get_the_defences_and_the_first_line_has_the_trade() {
    let only = "--only=leader-deaf,follower-deaf,follower-flapping,link-cut";
    let output = Cluster::case("paper-design").fuzz_and_plan(&[only]);
    exits(&output, 0);

    let text = stdout(&output);
    assert!(
        text.lines().any(|line| line.starts_with("Plan") && line.ends_with("link-cut gets worse")),
        "{text}"
    );
    assert!(text.contains("With pre-vote + check-quorum:"), "{text}");
}

#[test]
fn a_breaker_is_repaired_rather_than_removed() {
    let cluster = Cluster::new(r#"voters: 3, rpc: (breaker: (window: 4, cool_down: "15s"))"#, GOAL);
    let diff = cluster
        .edited("rpc:", "raft: (pre_vote: true, check_quorum: true), rpc:")
        .planned(&["--only=rolling-restart"])["plan"]["diff"]
        .to_string();
    assert_eq!([diff.matches("breaker").count(), diff.matches("15s").count()], [2, 1], "{diff}");
}

#[test]
#[ignore = "slow"]
fn clients_of_a_system_without_sessions_stop_repeating_their_writes() {
    let cluster = Cluster::new("like: Etcd, voters: 3", "network: (clients: (loss: 0.05))")
        .edited("count: 4,", r#"count: 4, timeout: "1s", retry_after: "500ms","#);
    let table = parsed(&cluster.fuzz_and_plan(&["--only=no-fault", "--json"]), 1);
    assert_eq!(table["plan"]["assessment"]["with"], "clients that repeat no unanswered request");
}

#[test]
#[ignore = "slow"]
fn explain_ranks_the_safe_remedy_first() {
    for (case, safe) in [("mixed-multipliers", "the timers of the others for n3"), ("rejoin", "pre-vote")] {
        let explanation = parsed(&squall(["explain", &Cluster::case(case).file, "--json"]), 0);
        let first = &explanation["help"]["helps"][0]["assessment"];
        assert_eq!(first["with"], safe);
    }
}
