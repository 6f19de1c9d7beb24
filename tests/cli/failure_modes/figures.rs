//! The figures of the table, as clients would see them.

use super::{Cluster, named};
use serde_json::Value;

/// The table of a case with these seeds, and its page.
fn table(case: &str, seeds: &str) -> (Value, String) {
    let cluster = Cluster::case(case);
    let table = cluster.table(&["--seeds", seeds, &Cluster::accepting_all()], 0);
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
    let (table, page) = table("plain", "0..29");
    assert_eq!(impact(&table, "follower-deaf")["course"], "degraded");
    assert_eq!(impact(&table, "follower-deaf")["repeats_elections"], true);
    assert_eq!(impact(&table, "leader-crash")["course"], "by_itself");
    assert!(page.contains("of them degraded"));
}

#[test]
fn a_member_that_swallows_its_requests_degrades_etcd_and_stops_a_sequential_caller() {
    let (table, _) = table("etcd-defaults", "0..11");
    let isolated = impact(&table, "follower-isolated");
    assert_eq!(isolated["course"], "degraded");
    assert!((0.6..0.75).contains(&number(&isolated["served"])), "{isolated}");
    assert!(number(&isolated["sequential_share"]) < 0.15, "{isolated}");
    assert!(number(&impact(&table, "follower-crash")["sequential_share"]) > 0.9);
}

#[test]
fn the_worst_group_counts_even_if_the_goal_does_not_name_it() {
    let (table, page) = table("pinned-group", "0..200");
    let crash = impact(&table, "follower-crash");
    assert_eq!([&crash["worst_group"], &crash["course"]], ["app", "down"]);
    assert!(number(&crash["worst_outage_ns"]) > 13e9, "{crash}");
    assert!(page.contains("Group app has no service"));
}

#[test]
fn a_goal_of_availability_gets_its_budget_and_each_row_its_cost() {
    let (table, page) = table("slo", "0..11");
    assert!(page.contains("allows 30.0ms of outage in a run of 30.0s, and 43.2 minutes in 30 days"));

    let crash = impact(&table, "leader-crash");
    let cost = number(&crash["cost_ns"]);
    assert!((cost / number(&crash["worst_outage_ns"]) - 1.0).abs() < 0.01, "{crash}");
    assert_eq!(number(&crash["allowed_in_30_days"]), (2_592e9 / cost).floor());
}

#[test]
fn a_fault_is_not_charged_with_the_loss_that_misses_the_goal_anyway() {
    // Two operations in a hundred fail all the time.
    let rest = r#"network: (clients: (loss: 0.01)), expect: [Availability(at_least: 0.99)]"#;
    let cluster = Cluster::new("voters: 3, raft: (pre_vote: true)", rest).edited("20s", "5m");
    let table = cluster.table(&["--only=no-fault,link-cut", &cluster.rounds(8)], 3);
    let [calm, cut] = ["no-fault", "link-cut"].map(|row| named(&table["failure_modes"], row));

    assert_eq!([&calm["missed"][0]["runs"], &calm["missed"][1]["runs"]], [8, 8]);
    assert_eq!(cut["standing"], "fails_without_fault");
    assert!(number(&cut["impact"]["cost_ns"]) < 1e9, "{cut}");
}

#[test]
fn a_slow_cold_start_is_named_and_hides_no_row() {
    let (table, page) = table("cold", "0..11");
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
        let [one, other] = [&short, &usual].map(|cluster| cluster.subject().draw(cluster.seed_of(row)).plan);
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
fn slow_disks_and_links_miss_a_goal_of_availability_only_by_a_long_outage() {
    for row in ["all-slow-disks", "slow-links"] {
        assert_eq!(Cluster::case("three-nines").row(row, 8).failed, 0);
    }
    let hasty = Cluster::case("timers-short")
        .edited(r#"Downtime(of: Writes, at_most: "10s")"#, "Availability(at_least: 0.9)");
    assert_ne!(hasty.row("all-slow-disks", 4).failed, 0);
}
