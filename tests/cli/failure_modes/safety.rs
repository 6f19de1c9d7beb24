//! What the table says of each setting that waives a safety rule in `run`.

use super::{Cluster, exits, named, parsed, squall};
use squall_failure_modes::SeedRun;
use std::fs;

const LEASES: &str = "raft: (pre_vote: true, check_quorum: true, sticky: true, read: Lease)";

#[test]
fn lost_data_is_unsafe_whatever_allows_it_and_nothing_excuses_that() {
    let without_fsync = Cluster::new("voters: 3", r#"faults: [(at: "1s", do: LoseFlush(All))]"#);
    let two_clusters = Cluster::new("voters: 3, nodes: [(node: 1, voters: [1])]", "");
    for (cluster, row, defence) in [
        (Cluster::case("no-checksum"), "corruption", "need a checksum"),
        (without_fsync, "power-cut", "turn fsync on"),
        (two_clusters, "leader-isolated", "the same `voters`"),
    ] {
        exits(&squall(["run", &cluster.file, "--set", "allow_data_loss=true"]), 0);

        let (rounds, only) = ("--seeds=0..3".to_owned(), format!("--only={row}"));
        let baseline = cluster.baseline(&[&rounds, &only]);
        let flags = [&rounds, &only, &Cluster::accepting_all(), "--baseline", &baseline];
        let table = cluster.table(&flags, 1);
        exits(&squall(["run", named(&table["failure_modes"], row)["file"].as_str().unwrap()]), 1);

        let text = cluster.printed(&[&rounds, &only]);
        assert!(text.contains(" unsafe; ") && text.contains(defence), "{text}");
    }
}

#[test]
fn the_plan_adds_the_missing_checksum() {
    let cluster = Cluster::case("no-checksum");
    let flags = ["--seeds=0..1", "--only=corruption", "--json", &Cluster::accepting_all()];
    let table = parsed(&cluster.fuzz_and_plan(&flags), 1);
    assert_eq!(table["plan"]["assessment"]["with"], "checksums on messages");
}

#[test]
fn stale_reads_stand_in_the_headline_and_fail_only_if_the_goal_forbids_them() {
    let leases = |more: &str| Cluster::new(&format!("voters: 3, {LEASES}, {more}"), "expect: []");
    let local_group = Cluster::new("voters: 3", "expect: []")
        .edited("count: 4", r#"count: 4, groups: [(name: "exact"), (name: "cache", local_reads: true)]"#);

    // In these rows a leader is replaced without knowing it.
    let only = "--only=leader-suspended,leader-slow-clock,leader-isolated,leader-pause";
    for (cluster, why) in [
        (
            Cluster::new("voters: 3, raft: (read: Local)", "expect: []")
                .edited("count: 4", "count: 4, keys: 10000"),
            "without asking",
        ),
        (local_group, "without asking"),
        (leases("").edited("count: 4", "count: 4, keys: 10000"), "stands still"),
        (leases("clock: (drift: [-300000, 0, 0])"), "clocks drift"),
        (leases(r#"nodes: [(node: 1, election_timeout: ("200ms", "300ms"))]"#), "timeouts that differ"),
    ] {
        let rounds = "--seeds=0..12".to_owned();
        let text = cluster.printed(&[&rounds, only]);
        assert!(text.contains("; reads were stale") && text.contains(why), "{text}");
        assert!(text.contains("verdict: pass"), "{text}");

        let strict = cluster.edited("expect: []", "expect: [Linearizable]");
        assert!(matches!(strict.fuzz(&[&rounds, only]).status.code(), Some(1 | 3)), "{why}");
    }
}

#[test]
fn the_reader_finds_local_reads_in_every_run_and_leases_that_ignore_drift() {
    let local = Cluster::case("local-reads");
    assert_eq!(local.row("leader-suspended", 8).failed, 8);

    let leases = local.edited("read: Local", "read: Lease");
    assert_ne!(leases.row("leader-slow-clock", 40).failed, 0);
    assert_eq!(
        leases.edited("read: Lease", "read: Lease, max_drift: 340000").row("leader-slow-clock", 40).failed,
        0
    );
}

#[test]
#[ignore = "slow"]
fn reads_that_a_quorum_confirms_are_current_and_cost_few_runs() {
    let cluster = Cluster::case("local-reads").edited("read: Local", "read: Index");
    let table = squall::Fuzzer::new(&fs::read_to_string(&cluster.file).unwrap()).unwrap().run();
    assert!(table.failure_modes.iter().all(|mode| !mode.had_stale_reads && !mode.fails_the_table));
    assert!(table.failure_modes.iter().any(|mode| mode.name == "leader-suspended" && mode.runs == 12));
}

#[test]
fn faults_that_only_a_script_has_waive_nothing_in_the_table() {
    let faults = r#"faults: [(at: "3s", for: "1s", do: Forge(to: All, rate: 100)), (at: "5s", do: Campaign(Follower(1)))]"#;
    let under_test = Cluster::new(&format!("voters: 3, {LEASES}"), faults).under_test();
    for run in (0..under_test.seeds_per_round()).map(|seed| SeedRun::full(&under_test, seed)) {
        assert_eq!(
            run.assessment.waivers.is_empty(),
            run.plan.requests().is_empty(),
            "{}",
            run.observation.row
        );
    }
}

#[test]
fn a_group_that_accepts_stale_reads_hides_none_of_the_others() {
    let cluster = Cluster::new("voters: 3, bug: LocalRead, raft: (read: Index)", "")
        .edited("count: 4", r#"count: 4, groups: [(name: "cache", local_reads: true)]"#);
    assert_eq!(cluster.row("leader-suspended", 4).verdict(), squall_judges::RunVerdict::Safety);
}
