//! A cluster has recovered only once its members catch up.

use super::{Cluster, GOAL, exits, named, squall, stdout};
use squall::Run;
use squall_failure_modes::SeedRun;
use squall_judges::RunVerdict;

#[test]
fn a_member_that_never_gets_its_snapshot_fails_and_so_does_the_saved_run() {
    let cluster = Cluster::case("catch-up-after");
    let table = cluster.table(&[&cluster.rounds(1)], 3);
    let row = named(&table["failure_modes"], "follower-snapshot");
    assert_eq!([&row["missed"][0]["demand"], &row["impact"]["course"]], ["catch_up", "never"]);
    exits(&squall(["run", row["file"].as_str().unwrap()]), 3);
}

#[test]
fn a_slow_return_is_no_failure_but_one_snapshot_after_the_other_is() {
    let settings = r#"snapshot_every: 8000, snapshot_transfer: "3s", snapshot_timeout: "2s""#;
    for (snapshots, failed) in [
        (r#"snapshot_every: 8000, snapshot_transfer: "3s", snapshot_timeout: "10s""#, 0),
        (r#"snapshot_every: 1000000, snapshot_transfer: "60s""#, 0),
        (r#"snapshot_every: 1000000, snapshot_transfer: "60s", snapshot_timeout: "30s""#, 4),
        (r#"snapshot_every: 2000, snapshot_transfer: "5s", compact_during_transfers: true"#, 4),
    ] {
        let cluster = Cluster::case("catch-up-after").edited(settings, snapshots);
        assert_eq!(cluster.row("follower-snapshot", 4).failed, failed, "{snapshots}");
    }
}

#[test]
fn a_member_that_gains_slowly_is_on_its_way() {
    // Each call carries one entry, so a follower gets 25 a second while clients write 18.
    let cluster = Cluster::of(
        r#"cluster: (voters: 3, raft: (pre_vote: true, max_inflight: 1, max_batch_bytes: 1), disk: (flush: "0s")),
        network: (default: (latency: "20ms")), clients: (count: 2, arrival: OpenLoop(rate: 18), mix: (put: 1.0))"#,
    );
    let under_test = cluster.under_test();
    let run = SeedRun::full(&under_test, cluster.seed_of("follower-crash"));
    let laggards = Run::new(&run.plan).judge().report().laggards;
    assert!(!laggards.is_empty() && !run.observation.failed(), "{:?}", run.observation);
}

#[test]
fn a_power_cut_is_judged_on_recovery_and_not_on_its_outage() {
    assert_eq!(Cluster::new("voters: 3", GOAL).row("power-cut", 8).failed, 0);

    let brittle =
        Cluster::new(r#"voters: 3, disk: (flush: "30ms", torn: 1.0, refuse_torn_tail: true)"#, GOAL);
    assert_ne!(brittle.row("power-cut", 20).failed, 0);
}

#[test]
fn explain_names_the_member_whose_snapshot_reads_waited_for() {
    let text = stdout(&squall(["explain", &Cluster::case("catch-up").file, "--trials", "0"]));
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    assert!(text.contains("reads waited for n3 to catch up by snapshot"), "{text}");
    assert!(!text.contains("nothing was in the way"), "{text}");
}

#[test]
fn a_member_whose_retransmissions_are_lost_gets_time_for_the_next() {
    let cluster =
        Cluster::new("voters: 5, raft: (pre_vote: true)", "network: (transport: Tcp, default: (loss: 0.02))");
    assert_eq!(cluster.row("link-cut", 80).failed, 0);
}

#[test]
fn clients_that_hardly_write_do_not_keep_a_cluster_from_recovering() {
    for mix in ["(get: 0.99, put: 0.01)", "(get: 1)"] {
        let cluster = Cluster::new("voters: 3", "").edited("count: 4", &format!("count: 4, mix: {mix}"));
        assert_eq!(["power-cut", "leader-suspended"].map(|row| cluster.row(row, 30).failed), [0, 0], "{mix}");
    }
}

#[test]
fn the_time_to_recover_from_a_power_cut_begins_when_power_is_back() {
    let cluster = Cluster::new(r#"voters: 3, raft: (election_timeout: ("5s", "6s"))"#, "");
    exits(&cluster.fuzz(&["--seed", &cluster.seed_of("power-cut").to_string(), "--recover-within", "1s"]), 3);
}

#[test]
fn a_client_that_waits_for_a_lost_message_is_no_cluster_that_stays_down() {
    let cluster = Cluster::of(
        r#"cluster: (voters: 3), network: (clients: (loss: 0.002)),
        clients: (count: 1, arrival: ClosedLoop(think: "100ms"), timeout: "2s")"#,
    );
    assert_eq!(cluster.row("no-fault", 80).failed, 0);
}

#[test]
fn a_cluster_that_recovers_too_late_fails_but_is_not_said_to_stay_down() {
    let cluster = Cluster::new(r#"voters: 3, raft: (election_timeout: ("15s", "16s"))"#, "");
    let flags = ["--seed", &cluster.seed_of("power-cut").to_string(), "--recover-within", "1s"];
    let row = &cluster.table(&flags, 3)["failure_modes"][0];
    assert_eq!([&row["missed"][0]["demand"], &row["impact"]["course"]], ["recovery", "down"]);
    assert!(cluster.printed(&flags).contains("The cluster recovers, but up to"));
}

#[test]
fn a_run_that_ends_early_counts_the_operations_that_were_open_at_the_end_of_its_schedule() {
    // With this seed, service stops within the clients' timeout of that end.
    let run = SeedRun::full(&Cluster::case("late-collapse").under_test(), 45_847);
    let whole = Run::new(&run.plan).judge().assess();

    assert_eq!(whole.verdict, RunVerdict::Expectation);
    assert!(run.assessment.cut && run.observation.failed(), "{:?}", run.observation);
}
