//! The figures of the table, as clients would see them.

use super::{Cluster, named};
use serde_json::Value;

/// The table of a case with these flags, and its page.
fn table(case: &str, flags: &[&str]) -> (Value, String) {
    let cluster = Cluster::case(case);
    let table = cluster.table(&[flags, &[&Cluster::accepting_all()]].concat(), 0);
    (table, std::fs::read_to_string(cluster.path("out/scenario/table.html")).unwrap())
}

fn impact<'a>(table: &'a Value, row: &str) -> &'a Value {
    &named(&table["failure_modes"], row)["impact"]
}

fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}

#[test]
fn elections_that_go_on_are_no_recovery() {
    let (table, page) = table("plain", &["--seeds=0..2", "--only=follower-deaf,leader-crash"]);
    assert_eq!(impact(&table, "follower-deaf")["course"], "degraded");
    assert_eq!(impact(&table, "follower-deaf")["repeats_elections"], true);
    assert_eq!(impact(&table, "leader-crash")["course"], "by_itself");
    assert!(page.contains("of them degraded"));
}

#[test]
fn a_member_that_swallows_its_requests_degrades_etcd_and_stops_a_sequential_caller() {
    let (table, _) = table("etcd-defaults", &["--seeds=0..2", "--only=follower-isolated,follower-crash"]);
    let isolated = impact(&table, "follower-isolated");
    assert_eq!(isolated["course"], "degraded");
    assert!((0.6..0.75).contains(&number(&isolated["served"])), "{isolated}");
    assert!(number(&isolated["sequential_share"]) < 0.15, "{isolated}");
    assert!(number(&impact(&table, "follower-crash")["sequential_share"]) > 0.9);
}

#[test]
fn the_worst_group_counts_even_if_the_goal_does_not_name_it() {
    let (table, page) = table("pinned-group", &["--seeds=0..6", "--only=follower-crash"]);
    let crash = impact(&table, "follower-crash");
    assert_eq!([&crash["worst_group"], &crash["course"]], ["app", "down"]);
    assert!(number(&crash["worst_outage_ns"]) > 13e9, "{crash}");
    assert!(page.contains("Group app has no service") && page.contains("To limit that"));
}

#[test]
fn no_expectation_is_advised_for_clients_that_are_isolated_with_their_site() {
    let (_, page) = table("regions", &["--seeds=0..6", "--only=site-isolated", "--set=rate=10"]);
    assert!(page.contains("(site-isolated) while others are served") && !page.contains("To limit that"));
}

#[test]
fn a_goal_of_availability_gets_its_budget_and_each_row_its_cost() {
    let (table, page) = table("slo", &["--seeds=0..1", "--only=leader-crash"]);
    assert!(page.contains("allows 30.0ms of outage in a run of 30.0s, and 43.2 minutes in 30 days"));

    let crash = impact(&table, "leader-crash");
    let cost = number(&crash["cost_ns"]);
    assert!((cost / number(&crash["worst_outage_ns"]) - 1.0).abs() < 0.01, "{crash}");
    assert_eq!(number(&crash["allowed_in_30_days"]), (2_592e9 / cost).floor());
}

/// Three voters with 20 s to show a share, and with election timeouts from this many seconds on.
fn cluster_with_timers(seconds: u64, client_timeout: &str, goal: &str) -> Cluster {
    Cluster::of(&format!(
        r#"cluster: (voters: 3, raft: (heartbeat: "100ms", election_timeout: ("{seconds}s", "{}s"))),
        clients: (count: 2, arrival: OpenLoop(rate: 10), timeout: "{client_timeout}"), expect: [{goal}]"#,
        2 * seconds
    ))
}

#[test]
fn no_timer_raises_the_loss_that_an_availability_allows() {
    for (seconds, client_timeout) in [(1, "1s"), (1, "12s"), (5, "1s"), (30, "40s")] {
        let under_test =
            cluster_with_timers(seconds, client_timeout, "Availability(at_least: 0.8)").under_test();
        assert_eq!(under_test.goal.error_budget(under_test.schedule).unwrap().per_run_ns, 4_000_000_000);
    }
}

#[test]
fn slow_timers_miss_a_share_although_their_runs_are_longer() {
    // A failover takes 5 s and more, which is a quarter of the scenario and a twentieth of a drawn run.
    for goal in ["Availability(at_least: 0.8)", r#"Latency(percentile: 80, at_most: "200ms")"#] {
        let [quick, slow] = [1, 5].map(|seconds| cluster_with_timers(seconds, "1s", goal));
        assert_eq!(
            [quick.row("leader-crash", 1).failed, slow.row("leader-crash", 1).failed],
            [0, 1],
            "{goal}"
        );
        assert_eq!([quick.row("no-fault", 4).failed, slow.row("no-fault", 4).failed], [0, 4], "{goal}");
        assert_eq!(slow.row("follower-crash", 8).failed, 0, "{goal}");
    }
}

#[test]
fn a_loss_at_the_end_of_a_long_fault_counts_against_the_scenarios_own_length() {
    // Without pre-vote, a follower that returns deposes the leader.
    let cluster = cluster_with_timers(5, "1s", "Availability(at_least: 0.8)");
    assert!(cluster.row("follower-isolated", 8).failed > 0);
    assert_eq!(cluster.edited("raft: (", "raft: (pre_vote: true, ").row("follower-isolated", 8).failed, 0);
}

#[test]
fn a_share_of_a_fault_is_judged_over_the_scenarios_own_fault_with_any_timers() {
    // Clients lose 3 s by their timeout, or more by a failover.
    for (length, fails) in [("10s", true), ("40s", false)] {
        for timers in [r#""150ms", "300ms""#, r#""1s", "2s""#, r#""3s", "6s""#] {
            let cluster = Cluster::of(&format!(
                r#"cluster: (voters: 3, raft: (election_timeout: ({timers}))),
                clients: (count: 4, arrival: ClosedLoop(think: "100ms"), timeout: "3s", start: "10s"),
                faults: [(id: "crash", at: "15s", for: "{length}", do: Crash(Leader))],
                expect: [Availability(at_least: 0.75, during: Fault("crash"))]"#
            ));
            assert_eq!(
                cluster.edited("20s", "60s").row("leader-crash", 1).failed == 1,
                fails,
                "{length}, {timers}"
            );
        }
    }
}

#[test]
fn a_fault_is_not_charged_with_the_loss_that_misses_the_goal_anyway() {
    // Two operations in a hundred fail all the time.
    let rest = r#"network: (clients: (loss: 0.01)), expect: [Availability(at_least: 0.99)]"#;
    let cluster = Cluster::new("voters: 3, raft: (pre_vote: true)", rest).edited("20s", "5m");
    let table = cluster.table(&["--only=no-fault,link-cut", "--seeds=0..16"], 3);
    let [calm, cut] = ["no-fault", "link-cut"].map(|row| named(&table["failure_modes"], row));

    assert_eq!([&calm["missed"][0]["runs"], &calm["missed"][1]["runs"]], [8, 8]);
    assert_eq!(cut["standing"], "fails_without_fault");
    assert!(number(&cut["impact"]["cost_ns"]) < 1e9, "{cut}");
}

#[test]
fn a_slow_cold_start_is_named_and_hides_no_row() {
    let (table, page) = table("cold", &["--seeds=0..3", "--only=no-fault,leader-crash,follower-crash"]);
    assert!(page.contains("its cold start misses the goal"));
    let failed = ["no-fault", "leader-crash", "follower-crash"]
        .map(|row| &named(&table["failure_modes"], row)["failed"]);
    assert_eq!(failed, [1, 1, 0]);
}

#[test]
fn disks_and_links_are_as_slow_with_any_timers() {
    let short = Cluster::case("timers-short");
    let usual = Cluster::case("timers-short").edited(
        r#""20ms", election_timeout: ("100ms", "200ms")"#,
        r#""200ms", election_timeout: ("1s", "2s")"#,
    );
    for row in ["leader-slow-disk", "leader-busy-disk", "follower-slow-disk", "all-slow-disks", "slow-links"]
    {
        let [one, other] =
            [&short, &usual].map(|cluster| cluster.under_test().draw(cluster.seed_of(row)).plan);
        assert_eq!(one.faults[0].action, other.faults[0].action);
    }

    let [short, usual] = [short, usual].map(|cluster| cluster.row("all-slow-disks", 4));
    assert_eq!([short.fails_the_table(), usual.fails_the_table()], [true, false]);
    assert_eq!(short.size.unwrap(), "flushes of 125ms to 250ms, for 20s");
}

#[test]
fn a_fault_that_stops_service_fits_into_the_budget_for_the_same_time_whatever_its_length() {
    for goal in ["expect: [", r#"expect: [Downtime(at_most: "30s"), "#] {
        let cluster = Cluster::case("three-nines")
            .edited("check_quorum: true, ", "")
            .edited("transport: Tcp", "")
            .edited("expect: [", goal);
        let minutes = cluster.row("leader-deaf", 4).impact.allowed_in_30_days_ns.unwrap() as f64 / 60e9;
        assert!((43.0..44.0).contains(&minutes), "{minutes}");
    }
}

#[test]
fn a_goal_that_no_failover_meets_is_named_with_one_that_failovers_do_meet() {
    let cluster = Cluster::case("three-nines");
    let text = cluster.printed(&["--seeds", "0..12"]);
    let (_, advice) = text.split_once("No failover meets this goal in so short a run").expect(&text);

    let advised = cluster.edited("Availability(at_least: 0.999)", advice.split('`').nth(1).unwrap());
    assert_eq!(advised.row("leader-crash", 20).failed, 0);
}

#[test]
fn the_goal_is_not_blamed_for_clients_that_wait_too_long() {
    let cluster = Cluster::of(
        r#"cluster: (voters: 3), clients: (count: 4, arrival: ClosedLoop(think: "100ms"), timeout: "5s"),
        expect: [Availability(at_least: 0.9)]"#,
    );
    let text = cluster.printed(&["--only=leader-crash"]);
    assert!(text.contains("Fails leader-crash") && !text.contains("No failover meets"), "{text}");
}

#[test]
fn slow_disks_and_links_miss_a_goal_of_availability_only_by_a_long_outage() {
    for row in ["all-slow-disks", "slow-links"] {
        assert_eq!(Cluster::case("three-nines").row(row, 8).failed, 0);
    }
    let hasty = Cluster::case("timers-short")
        .edited(r#"Downtime(of: Writes, at_most: "10s")"#, "Availability(at_least: 0.9)");
    assert_ne!(hasty.row("all-slow-disks", 4).failed, 0);
}
