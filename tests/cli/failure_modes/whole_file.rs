//! Nothing in the user's file is dropped silently. Clients that no Raft could serve do not fail a row.

use super::{CHECK_QUORUM, Cluster, GOAL, PRE_VOTE, exits, named};
use squall_judges::RunVerdict;
use std::collections::BTreeSet;

const DEAF: &str = "--only=leader-deaf";

#[test]
fn a_fault_that_lasts_for_the_whole_run_is_in_every_row() {
    let with = |time: &str| {
        let fault =
            format!("faults: [({time}, do: Configure(target: All, raft: (check_quorum: false)))], {GOAL}");
        Cluster::new(CHECK_QUORUM, &fault)
    };
    assert_eq!(with(r#"at: "0s""#).row("leader-deaf", 1).verdict(), RunVerdict::Expectation);

    let brief = with(r#"at: "0s", for: "5s""#);
    assert_eq!(brief.row("leader-deaf", 1).verdict(), RunVerdict::Pass);
}

#[test]
fn a_voter_that_is_always_down_weakens_the_layout_and_owes_nothing() {
    let cluster = Cluster::new(CHECK_QUORUM, &format!(r#"faults: [(at: "0s", do: Crash(5))], {GOAL}"#));
    assert_eq!(
        cluster.under_test().layout.words(),
        "5 voters (n5 always away); it tolerates the loss of any 1 voter."
    );
    for (time, is_standing) in [("1ms", true), ("149ms", true), ("150ms", false)] {
        let later = Cluster::new(CHECK_QUORUM, &format!(r#"faults: [(at: "{time}", do: Crash(5))]"#));
        assert_eq!(later.under_test().layout == cluster.under_test().layout, is_standing, "{time}");
    }
    for row in ["no-fault", "leader-crash", "rolling-restart"] {
        assert_eq!(cluster.row(row, 2).verdict(), RunVerdict::Pass, "{row}");
    }
}

#[test]
fn a_further_fault_does_not_take_the_goal_away_and_no_goal_left_gives_no_pass() {
    let goal = r#"expect: [Downtime(of: Writes, at_most: "2s", during: Between("5s", "20s"))]"#;
    let with = |faults: &str| Cluster::new(PRE_VOTE, &format!("faults: [{faults}], {goal}"));
    let (pause, crash) =
        (r#"(at: "3s", for: "1s", do: Pause(Follower(1)))"#, r#"(at: "10s", for: "5s", do: Crash(Leader))"#);

    exits(&with(&format!("{pause}, {crash}")).fuzz(&[DEAF]), 3);
    exits(&with(pause).fuzz(&[DEAF]), 4);
    assert!(with(pause).printed(&[DEAF, "--quiet"]).contains("none of its goal can be tested"));
}

#[test]
fn scripted_requests_get_a_table_at_once_and_no_pass() {
    let clients = r#"clients: (count: 1, arrival: Scripted, requests: [(at: "2s", node: 1, do: Put)])"#;
    let cluster = Cluster::of(&format!("cluster: (voters: 3), {clients}, {GOAL}"));
    assert!(cluster.under_test().plan.duration.as_secs_f64() < 60.0);
    exits(&cluster.fuzz(&[DEAF]), 4);
}

#[test]
fn a_loss_without_faults_excuses_no_fault_that_would_miss_the_goal_alone() {
    let lossy = r#"network: (clients: (loss: 0.03)), expect: [Availability(at_least: 0.99)]"#;
    let table = Cluster::new(PRE_VOTE, lossy).table(&["--only=no-fault,leader-deaf,follower-slow-disk"], 3);

    let standing = |row| &named(&table["failure_modes"], row)["standing"];
    assert_eq!([standing("leader-deaf"), standing("follower-slow-disk")], ["fails", "fails_without_fault"]);
}

#[test]
fn clients_that_are_cut_off_with_their_node_or_site_miss_no_goal() {
    let beside = Cluster::case("beside");
    for row in ["leader-isolated", "follower-isolated"] {
        assert_eq!(beside.row(row, 8).failed, 0, "{row}");
    }

    let sites = r#"[(name: "a", nodes: [1], clients: 2), (name: "b", nodes: [2], clients: 2), (name: "c", nodes: [3])]"#;
    let rest = format!("network: (sites: {sites}), expect: [Availability(at_least: 0.85)]");
    let cluster = Cluster::new("voters: 3, raft: (pre_vote: true, check_quorum: true)", &rest);
    assert_eq!(cluster.row("site-isolated", 4).failed, 0);
}

#[test]
fn a_learner_is_named_as_not_tested() {
    assert!(
        Cluster::new("voters: 3, learners: 1", "").printed(&["--seed=1"]).contains("return of a learner")
    );
}

#[test]
fn the_rolling_restart_takes_the_nodes_in_any_order() {
    let cluster = Cluster::new("voters: 3", "");
    let (under_test, first) = (cluster.under_test(), cluster.seed_of("rolling-restart"));
    let order = |round| {
        let faults = under_test.draw(first + round * under_test.seeds_per_round()).plan.faults;
        format!("{:?}", Vec::from_iter(faults.iter().map(|fault| &fault.action)))
    };
    assert_eq!(BTreeSet::from_iter((0..60).map(order)).len(), 6);
}

#[test]
fn a_weakness_states_the_length_of_a_short_fault_as_it_was() {
    let cluster = Cluster::new("voters: 3", r#"expect: [Downtime(at_most: "1ms")]"#);
    let seed = cluster.seed_of("leader-crash") + cluster.under_test().seeds_per_round() * 5;
    let fault = cluster.under_test().draw(seed).plan.faults.remove(0);
    let (squall_core::plan::Start::At(start), squall_core::plan::End::Until(end)) = (fault.start, fault.end)
    else {
        panic!("{fault:?}")
    };

    let text = cluster.printed(&[&format!("--seed={seed}")]);
    assert!(end.since(start).as_secs_f64() < 1.0);
    assert!(text.contains(&format!("(leader-crash, for {}).", end.since(start))), "{text}");
}

#[test]
fn the_first_leader_is_any_of_its_equals_and_the_groups_come_in_any_order() {
    let drawn = |cluster: &str, groups: &str| {
        let cluster = Cluster::new(cluster, "").edited("count: 4", &format!("count: 4, groups: [{groups}]"));
        let (under_test, first) = (cluster.under_test(), cluster.seed_of("leader-suspended"));
        Vec::from_iter(
            (0..40).map(|round| under_test.draw(first + round * under_test.seeds_per_round()).plan),
        )
    };
    let leaders = |cluster, groups| {
        BTreeSet::from_iter(drawn(cluster, groups).iter().map(|plan| plan.cluster.first_leader.unwrap().0))
    };

    let plain = "voters: 3, first_leader: 1";
    assert_eq!(leaders(plain, ""), [1, 2, 3].into());
    assert_eq!(leaders(plain, r#"(name: "a", beside: 3)"#), [1, 2].into());
    assert_eq!(
        leaders(r#"voters: 3, first_leader: 1, nodes: [(node: 1, disk: (flush: "9ms"))]"#, ""),
        [1].into()
    );

    let runs = drawn(plain, r#"(name: "a", count: 1), (name: "b", count: 1)"#);
    assert_eq!(
        BTreeSet::from_iter(runs.iter().map(|plan| plan.groups()[0].name.as_str())),
        ["a", "b"].into()
    );
}
