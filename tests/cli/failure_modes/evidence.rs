//! What a verdict of the table rests on.

use super::{CHECK_QUORUM, Cluster, GOAL, items, named};
use serde_json::json;
use squall_failure_modes::{SeedRun, Table};
use std::collections::BTreeSet;
use std::fs;

#[test]
fn runs_go_where_the_verdict_is_in_doubt_for_any_jobs_and_in_the_library() {
    let cluster = Cluster::new("voters: 3, raft: (pre_vote: true)", GOAL);
    let table = cluster.table(&["--jobs", "1", &Cluster::accepting_all()], 0);
    let rows = &table["failure_modes"];
    assert_eq!(["leader-deaf", "follower-isolated"].map(|row| &named(rows, row)["runs"]), [20, 12]);
    assert!(named(rows, "two-faults")["may_still_fail"].as_f64().unwrap() < 0.1);

    let found = squall::Fuzzer::new(&fs::read_to_string(&cluster.file).unwrap()).unwrap().with_jobs(3).run();
    assert_eq!(found.failure_modes.len(), items(rows).len());
    for (mode, row) in found.failure_modes.iter().zip(items(rows)) {
        assert_eq!(
            json!([mode.name, mode.runs, mode.failed, mode.cost.nanos()]),
            json!([row["name"], row["runs"], row["failed"], row["impact"]["cost_ns"]])
        );
    }

    let drawn = found.failure_modes.iter().filter(|mode| mode.name != "as-written");
    let seeds: BTreeSet<u64> = drawn.clone().map(|mode| mode.worst_run.seed).collect();
    assert_eq!(seeds.len(), drawn.count(), "no two rows share a seed");
}

#[test]
fn the_default_finds_a_weakness_that_four_runs_miss() {
    // About one pair of faults in 50 makes it miss its goal.
    let table = Cluster::case("lucky-pass").table(&["--only=two-faults", "--accept=two-faults"], 0);
    assert!(items(&table["failure_modes"]).iter().any(|row| row["failed"] != 0 && row["assumed"] == false));
}

#[test]
fn what_is_not_tested_shows_in_quiet_output_and_junit() {
    let cluster = Cluster::new(CHECK_QUORUM, GOAL);
    let junit = cluster.path("junit.xml");
    let text = cluster.printed(&["--seeds", "0..30", "--quiet", "--junit", &junit]);
    assert!(
        text.contains("Not tested: site-isolated") && text.contains("other failure modes (need more seeds)"),
        "{text}"
    );
    assert!(text.contains("too few runs to trust their pass"), "{text}");
    assert!(
        fs::read_to_string(junit).unwrap().contains(r#"<skipped message="not tested: needs more seeds">"#)
    );
}

#[test]
#[ignore = "slow"]
fn an_overload_decides_the_verdict_only_with_a_stated_capacity() {
    // The stated capacity is the one that is assumed for this load.
    for (host, code) in [("", 0), (r#"host: (cost_per_frame: "1ms")"#, 3)] {
        let cluster = Cluster::new(&format!("{CHECK_QUORUM}, {host}"), "").edited("voters: 5", "voters: 3");

        // Clients that keep repeating their requests sustain the overload.
        let retries = r#"rate: 20), timeout: "5s", retry_after: "50ms", sessions: true,
            backoff: (base: "1ms", cap: "1ms")"#;
        fs::write(&cluster.file, fs::read_to_string(&cluster.file).unwrap().replace("rate: 10)", retries))
            .unwrap();
        let table = cluster.table(&["--seeds=0..2", "--only=leader-flood,follower-crash"], code);
        assert_ne!(named(&table["failure_modes"], "leader-flood")["failed"], 0);
    }
}

#[test]
fn a_slow_processor_gets_figures_only_with_a_stated_capacity() {
    let table = |host| {
        let cluster = Cluster::new(&format!("{CHECK_QUORUM}, {host}"), GOAL);
        cluster.table(&[&cluster.rounds(1), &Cluster::accepting_all()], 0)
    };
    let (assumed, stated) = (table(""), table(r#"host: (cost_per_frame: "20us")"#));
    assert_eq!(named(&assumed["not_tested"], "leader-slow-cpu")["needs"], "`cluster.host.cost_per_frame`");
    assert!(items(&assumed["failure_modes"]).iter().all(|row| row["name"] != "leader-slow-cpu"));
    assert_eq!(named(&stated["failure_modes"], "leader-slow-cpu")["assumed"], false);
}

#[test]
fn no_row_fails_by_an_expectation_that_its_own_fault_rules_out() {
    let cluster = Cluster::new(
        CHECK_QUORUM,
        r#"network: (sites: [(name: "a", nodes: [1], clients: 2)]),
        expect: [NoLaggards(within: "5s"), Downtime(clients: "a", at_most: "4s")]"#,
    );
    let rows = &cluster.table(&[&cluster.rounds(1), &Cluster::accepting_all()], 0)["failure_modes"];
    assert_eq!(["site-isolated", "follower-bad-disk"].map(|row| &named(rows, row)["failed"]), [0, 0]);
    assert_eq!(named(rows, "site-isolated")["impact"]["course"], "down");
}

#[test]
fn a_time_that_ends_before_each_mode_was_tested_gives_no_pass() {
    let table = Cluster::new(CHECK_QUORUM, GOAL).table(&["--seeds", "1..99", "--for", "1us"], 4);
    assert_eq!(table["incomplete"], "the time did not last for each mode");
}

#[test]
fn each_run_has_its_fault_even_if_clients_only_read() {
    let cluster = Cluster::case("served-before").edited("rate: 100", "rate: 10");
    let table = cluster.table(&[&cluster.rounds(4)], 0);
    assert_eq!(named(&table["failure_modes"], "follower-crash")["runs"], 4);
}

#[test]
fn runs_that_fail_without_their_fault_stay_in_their_own_rows() {
    let table = Cluster::case("background-loss").table(&["--only=no-fault,follower-isolated"], 3);
    let calm = named(&table["failure_modes"], "no-fault");
    assert_eq!(calm["runs"], 20);
    assert!((2..=12).contains(&calm["failed"].as_u64().unwrap()), "`run` fails a third of its seeds: {calm}");
    assert_eq!(named(&table["failure_modes"], "follower-isolated")["standing"], "fails_without_fault");
}

#[test]
fn an_expectation_that_no_run_can_test_is_named() {
    let text = Cluster::new("voters: 3", "expect: [ExactlyOnce]").printed(&["--seeds", "0..3"]);
    assert!(text.contains("No verdict in 3 failure modes") && text.contains("ExactlyOnce"), "{text}");
}

#[test]
fn a_few_harmless_runs_settle_no_row_if_clients_are_tied_to_a_node() {
    for (groups, is_in_doubt) in [("", false), (r#"groups: [(name: "app", nodes: [1, 2, 3])],"#, true)] {
        let cluster = Cluster::new("voters: 3", GOAL).edited("count: 4,", &format!("count: 4, {groups}"));
        let under_test = cluster.under_test();
        let seed = |round| cluster.seed_of("follower-slow-disk") + round * under_test.seeds_per_round();
        let runs: Vec<_> =
            (0..12).map(seed).map(|seed| (seed, SeedRun::full(&under_test, seed).observation)).collect();
        let next = Table { runs, ..Table::default() }.next_runs(&under_test, 0);
        assert_eq!(next.iter().any(|request| request.seed == seed(12)), is_in_doubt);
    }
}
