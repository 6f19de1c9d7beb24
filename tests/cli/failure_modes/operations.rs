//! The rows of an operator's routine work, and automation that belongs to the cluster.

use super::super::{exits, squall, stderr};
use super::{Cluster, GOAL, items, named, parsed};
use squall_failure_modes::{Demand, Family, RowId, RowStatus};
use squall_language::scenario;

const CLEANUP: &str = r#"(on: Stays(Down, "3s"), while: Voter, do: Remove(EventNode), automation: true)"#;

const READMISSION: &str = r#"
    (on: Stays(NoMember, "1s"), while: Up, do: AddLearner(EventNode), automation: true),
    (on: Stays(Learner, "5s"), while: Serving, do: Promote(EventNode), automation: true)"#;

/// Enough rounds to hit both the leader and a follower.
const ROUNDS: u64 = 3;

fn operations() -> impl Iterator<Item = RowId> {
    RowId::all().filter(|row| row.description().family == Family::Operations)
}

/// A light load, for systems with long timers.
fn like(cluster: &str, rest: &str) -> Cluster {
    Cluster::of(&format!(
        r#"cluster: ({cluster}), clients: (count: 2, arrival: OpenLoop(rate: 1), timeout: "1s"), {rest}"#
    ))
}

fn missed(cluster: &Cluster, row: &str) -> Vec<Demand> {
    Vec::from_iter(cluster.row(row, ROUNDS).failures.missed.into_iter().map(|missed| missed.demand))
}

#[test]
fn a_sound_cluster_of_each_system_completes_each_operation() {
    for system in
        ["", "like: Etcd,", "like: Pd,", "like: Consul,", "like: Nomad,", "like: Vault,", "like: Tikv,"]
    {
        let cluster = like(&format!("{system} voters: 3, raft: (snapshot_every: 100000)"), "");
        for row in operations() {
            let row = cluster.row(row.name(), ROUNDS);
            assert_eq!(row.standing, RowStatus::Passes, "{system} {}: {:?}", row.id, row.reason);
        }
    }
}

#[test]
fn the_run_of_each_operation_can_be_saved_as_a_scenario() {
    let cluster = Cluster::of(&format!(
        r#"cluster: (like: Tikv, voters: 3, priorities: [2, 1, 1], raft: (snapshot_every: 100000)),
        network: (sites: [(name: "a", nodes: [1, 2], clients: 1), (name: "b", nodes: [3])],
            between: [(sites: ("a", "b"), latency: "9ms")]),
        clients: (count: 3, groups: [(name: "app", nodes: [1, 3])]), storm: [{CLEANUP}]"#
    ));
    let under_test = cluster.under_test();
    for row in operations() {
        for round in 0..ROUNDS {
            let plan =
                under_test.draw(under_test.tests_of(row)[0] + round * under_test.seeds_per_round()).plan;
            let text = scenario::write(&plan);
            let (read, _) = scenario::read(&text).unwrap_or_else(|errors| panic!("{errors}\n{text}"));
            assert_eq!(scenario::write(&read), text);
        }
    }
}

#[test]
fn a_cluster_that_ignores_transfers_or_takes_no_learner_fails_that_operation() {
    let sticky =
        "voters: 5, raft: (pre_vote: true, check_quorum: true, sticky: true, sticky_against_transfers: true)";
    assert_eq!(missed(&like(sticky, ""), "leader-handover"), [Demand::Operation]);

    let without_learners = like("voters: 3, raft: (max_learners: 0)", "");
    assert_eq!(missed(&without_learners, "member-replaced"), [Demand::Operation]);
    let reason = without_learners.row("member-rebuilt", 1).reason.expect("a reason");
    assert!(reason.contains("too many learners"), "{reason}");
}

#[test]
fn the_operator_heeds_witnesses_and_learners() {
    for (cluster, row) in [
        ("voters: 3, nodes: [(node: 3, witness: true)]", "leader-handover"),
        ("like: Tikv, voters: 3, nodes: [(node: 2, witness: true)]", "member-replaced"),
        ("like: Etcd, voters: 3, learners: 1", "member-rebuilt"),
    ] {
        assert_eq!(like(cluster, "").row(row, 8).standing, RowStatus::Passes, "{cluster}");
    }
}

#[test]
fn a_refusal_that_protects_the_quorum_passes_and_the_plan_restores_the_check() {
    let goal = r#"expect: [Downtime(of: Writes, at_most: "7s")]"#;
    assert_eq!(missed(&like("like: Etcd, voters: 3", goal), "dead-member-replaced"), []);

    let unchecked = like("like: Etcd, voters: 3, raft: (unchecked_changes: true)", goal);
    let table = unchecked.planned(&["--only=dead-member-replaced"]);
    assert_eq!(table["plan"]["cured"][0], "dead-member-replaced");
    assert!(table["plan"]["diff"].as_str().unwrap().contains("unchecked_changes"), "{}", table["plan"]);
}

#[test]
fn a_newcomer_that_needs_one_snapshot_after_the_other_fails() {
    let with_trail = |bytes: u32| {
        let raft = format!(
            r#"snapshot_every: 500, trailing_bytes: {bytes}, snapshot_transfer: "5s", compact_during_transfers: true"#
        );
        Cluster::of(&format!(
            "cluster: (voters: 3, raft: ({raft})), clients: (count: 1, arrival: OpenLoop(rate: 10), mix: (put: 1.0))"
        ))
    };
    assert!(missed(&with_trail(250), "member-replaced").contains(&Demand::Operation));
    assert_eq!(missed(&with_trail(40_000), "member-replaced"), []);
}

#[test]
fn a_rolling_restart_waits_for_each_member_and_says_for_how_long() {
    let cluster = Cluster::new(r#"voters: 3, raft: (snapshot_every: 100000, snapshot_transfer: "6s")"#, GOAL);
    let text = cluster.printed(&["--only=rolling-catch-up", "--seeds=0..4"]);
    assert!(text.contains("needs up to 6.") && text.contains("verdict: pass"), "{text}");
}

#[test]
fn automation_that_removes_a_voter_fails_unless_it_gives_the_vote_back() {
    let with = |rules: &str| like("voters: 3, raft: (pre_vote: true)", &format!("storm: [{rules}]"));
    assert_eq!(missed(&with(CLEANUP), "follower-crash"), [Demand::Voters]);
    assert_eq!(missed(&with(&format!("{CLEANUP}, {READMISSION}")), "follower-crash"), []);

    // The crash lasts for long enough, unless the rule is for nodes that are gone.
    assert_eq!(missed(&with(&CLEANUP.replace("3s", "30s")), "follower-crash"), [Demand::Voters]);
    let text = with(&CLEANUP.replace("3s", "1h")).printed(&["--only=follower-crash"]);
    assert!(text.contains("No failure mode set off your automation storm[0]"), "{text}");

    // A storm of the test is in no row, and a node that stays down is rightly removed.
    assert_eq!(missed(&with(&CLEANUP.replace("true", "false")), "follower-crash"), []);
    assert_eq!(missed(&with(CLEANUP), "follower-bad-disk"), []);
}

#[test]
fn the_plan_gives_automation_a_longer_grace_period() {
    let storms =
        format!(r#"storm: [(every: Constant("9s"), for: Constant("1s"), do: Pause(Node(1))), {CLEANUP}]"#);
    let table = like("voters: 3, raft: (pre_vote: true, check_quorum: true)", &storms)
        .planned(&["--only=follower-crash"]);
    assert_eq!(items(&table["plan"]["cured"]).len(), 1);
    assert!(table["plan"]["diff"].as_str().unwrap().contains(r#"Stays(Down, "300s")"#), "{}", table["plan"]);
}

#[test]
fn a_probe_fails_only_if_it_is_too_impatient_for_a_start() {
    let probing = |patience: &str| {
        let rest = format!(
            r#"faults: [(at: "0s", do: SlowStateMachine(target: All, load: "20s"))],
            storm: [(on: Stays(Starting, "{patience}"), for: Constant("1s"), do: Crash(EventNode), automation: true)]"#
        );
        like("voters: 3, raft: (pre_vote: true, snapshot_every: 100)", &rest)
    };
    for row in ["power-cut", "rolling-restart"] {
        assert!(missed(&probing("10s"), row).contains(&Demand::Recovery), "{row}");
        assert_eq!(missed(&probing("60s"), row), [], "{row}");
    }
}

#[test]
fn the_plan_relaxes_all_rules_of_a_probe_and_calls_no_member_slower_that_never_caught_up() {
    let rule = |state| {
        format!(r#"(on: Stays({state}, "3s"), for: Constant("1s"), do: Crash(EventNode), automation: true)"#)
    };
    let rest = format!(
        r#"faults: [(at: "0s", do: SlowStateMachine(target: All, load: "9s"))], storm: [{}, {}]"#,
        rule("Starting"),
        rule("NoProgress")
    );
    let cluster =
        like("voters: 3, raft: (pre_vote: true, snapshot_every: 100, trailing_bytes: 90000)", &rest);
    let plan = &cluster.planned(&["--only=follower-crash"])["plan"];

    assert_eq!(plan["cured"][0], "follower-crash", "{plan}");
    assert_eq!(plan["diff"].as_str().unwrap().matches("300s").count(), 2, "{plan}");
    assert!(items(&plan["worse"]).is_empty(), "{plan}");
}

#[test]
fn a_single_voter_has_rows_for_its_disk_but_none_for_operations() {
    let under_test = like("voters: 1", "").under_test();
    assert!(under_test.can_test(RowId::named("leader-slow-disk").unwrap()));
    assert!(!operations().any(|row| under_test.can_test(row)));
}

#[test]
#[ignore = "adapters"]
fn an_operation_that_the_implementation_lacks_is_not_tested() {
    let cluster = like("voters: 3, implementation: OmniPaxos", "");
    let table = parsed(&cluster.fuzz(&["--only=leader-crash", "--seeds=0..1", "--json"]), 0);
    let needs = named(&table["not_tested"], "member-replaced")["needs"].to_string();
    assert!(needs.contains("an implementation with"), "{needs}");
}

#[test]
fn automation_needs_an_event_and_nothing_of_the_test() {
    let of_test = r#"(id: "a", every: Constant("1s"), do: StepDown(Leader))"#;
    for (storms, message) in [
        (of_test.replace("id:", "automation: true, id:"), "has no `on`"),
        (CLEANUP.replace("while:", r#"during: ("1s", "2s"), while:"#), "for the whole run"),
        (
            format!(r#"{of_test}, (on: Storm("a"), do: StepDown(Leader), automation: true)"#),
            "part of the test",
        ),
    ] {
        let output = squall(["check", &like("voters: 3", &format!("storm: [{storms}]")).file]);
        exits(&output, 2);
        assert!(stderr(&output).contains(message), "{}", stderr(&output));
    }
}
