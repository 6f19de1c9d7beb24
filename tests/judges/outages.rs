//! Outages and the fault behind each, and who lags at the end: the right answers for situations with a known
//! cause.

use crate::common::{plan, report};
use squall_core::ids::NodeId;
use squall_core::time::Duration;
use squall_judges::{Cause, Judgement};
use squall_report::Report;

const SEEDS: std::ops::Range<u64> = 0..20;

/// The run of three voters of which n1 leads first, with this in its cluster, these faults and expectations.
/// Faults that end are over after three seconds, which leaves time for an election and for retries.
fn run(cluster: &str, faults: &str, expect: &str, seed: u64) -> Report {
    run_for("4500ms", cluster, faults, expect, seed)
}

fn run_for(duration: &str, cluster: &str, faults: &str, expect: &str, seed: u64) -> Report {
    let text = format!(
        r#"(format: 1, name: "test", duration: "{duration}", cluster: (voters: 3, first_leader: 1, {cluster}),
            clients: (count: 4), faults: [{faults}], expect: [{expect}])"#
    );
    report(&plan(&text), seed)
}

/// The longest outage, with or without a leader, has this cause and this fault, with all but one seed in
/// twenty.
fn assert_cause(has_leader: bool, (cluster, faults): (&str, &str), why: &str, fault: &str) {
    let mut wrong = Vec::new();
    for seed in SEEDS {
        let report = run(cluster, faults, "", seed);
        let outages = report.outages.iter().filter(|outage| outage.leader.is_some() == has_leader);
        let longest = outages.max_by_key(|outage| outage.length).expect("an outage");
        if !longest.why.contains(why) || longest.blame.main_fault() != Some(fault) {
            wrong.push((seed, longest.clone()));
        }
    }
    assert!(wrong.len() <= 1, "{faults}: {} of {SEEDS:?}: {wrong:#?}", wrong.len());
}

#[test]
fn the_fault_behind_an_outage_is_named() {
    for (cluster, faults, why, fault) in [
        ("", r#"(id: "f", at: "1s", for: "2s", do: Crash(Leader))"#, "n1 crashed", "f"),
        ("", r#"(id: "f", at: "1s", for: "2s", do: Pause(Leader))"#, "n1 was paused", "f"),
        ("", r#"(id: "f", at: "1s", for: "2s", do: Partition(isolate: Leader))"#, "n1 was cut off", "f"),
        // A healthy leader is deposed by a server that could not hear it.
        (
            "",
            r#"(id: "f", at: "1s", for: "400ms", do: Partition(cut: ["1>3"]))"#,
            "n3 deposed n1: the link n1>n3 was cut",
            "f",
        ),
        (
            "disk: (blocking: true)",
            r#"(id: "f", at: "1s", for: "400ms", do: DiskStall(Node(3)))"#,
            "n3 deposed n1: n3 waited for its stalled disk",
            "f",
        ),
        (
            "disk: (blocking: true)",
            r#"(id: "f", at: "1s", for: "2s", do: DiskStall(Leader))"#,
            "n1 was frozen by its disk",
            "f",
        ),
        // An innocent fault at the same time.
        (
            "",
            r#"(id: "other", at: "900ms", for: "2100ms", do: Delay(links: Node(2), by: Constant("1ms"))),
               (id: "f", at: "1s", for: "400ms", do: Partition(cut: ["1>3"]))"#,
            "n3 deposed n1: the link n1>n3 was cut",
            "f",
        ),
        ("", r#"(id: "f", at: "1s", for: "2s", do: Crash(Nodes([2, 3])))"#, "too few voters", "f"),
    ] {
        assert_cause(false, (cluster, faults), why, fault);
    }
}

#[test]
fn a_leader_under_which_nothing_is_done_has_a_cause_too() {
    let faults = r#"(id: "f", at: "1s", for: "2s", do: Starve(kind: Requests, to: Leader))"#;
    assert_cause(true, ("", faults), "n1 received no requests", "f");
    let report = run("", faults, "", 1);
    let longest = report.outages.iter().max_by_key(|outage| outage.length).expect("an outage");
    assert_eq!(longest.leader, Some(NodeId(1)));
    assert!(longest.length > Duration::from_millis(1_900), "{longest:?}");
}

#[test]
fn a_change_that_a_crash_has_lost_adds_no_member() {
    let lost = plan(
        r#"(format: 1, name: "lost", duration: "5s", cluster: (voters: 3, spares: 1, first_leader: 1),
            clients: (count: 1),
            faults: [
                (at: "1s", until: "2s", do: DiskStall(All)),
                (at: "1010ms", do: AddLearner(Node(4))),
                (at: "1050ms", until: "2s", do: Crash(All)),
            ],
            expect: [NoLaggards(within: "1s"), Members(voters: [1, 2, 3])])"#,
    );
    for expected in report(&lost, 1).expectations {
        assert_eq!(expected.verdict, Judgement::Held, "{}", expected.why);
    }
}

#[test]
fn a_lag_at_the_end_is_reported_and_can_be_forbidden() {
    let lost =
        r#"(at: "1s", until: "5s", do: LoseFlush(Node(3))), (at: "4s", for: "1s", do: Crash(Node(3)))"#;
    let expect = r#"NoLaggards(within: "2s")"#;
    let sound = run_for("10s", "", "", expect, 1);
    assert!(sound.laggards.is_empty(), "{:?}", sound.laggards);
    assert_eq!(sound.expectations[0].verdict, Judgement::Held);
    for faults in [lost, r#"(at: "4s", do: Crash(Node(3)))"#] {
        let report = run_for("10s", "", faults, expect, 1);
        let [laggard] = &report.laggards[..] else { panic!("{:?}", report.laggards) };
        assert!(laggard.node == NodeId(3) && laggard.entries > 100, "{laggard:?}");
        let Judgement::Failed = report.expectations[0].verdict else { panic!("{:?}", report.expectations) };
        assert!(report.expectations[0].why.starts_with("n3 lags: entry "), "{}", report.expectations[0].why);
    }
}

#[test]
fn a_lag_that_ends_is_reported_with_its_snapshots() {
    // The faults end after five seconds, and catching up takes a fraction of the sixth.
    let run = |cluster, faults, seed| run_for("6s", cluster, faults, "", seed);
    for seed in SEEDS {
        assert_eq!(run("", "", seed).lags, []);
        let all_pause = r#"(at: "2s", for: "3s", do: Pause(All))"#;
        assert_eq!(run("", all_pause, seed).lags, [], "nobody lags while nothing is committed");
        let report =
            run("raft: (snapshot_every: 2000)", r#"(at: "2s", for: "3s", do: Crash(Node(3)))"#, seed);
        let [lag] = &report.lags[..] else { panic!("{:?}", report.lags) };
        let [from, to] = [lag.from, lag.to.expect("it catches up")].map(|time| time.nanos() / 1_000_000);
        assert!((1_950..2_200).contains(&from) && (5_000..5_200).contains(&to), "{lag:?}");
        assert!(lag.node == NodeId(3) && lag.entries > 100 && lag.snapshots > 0, "{lag:?}");
        assert!(lag.snapshots <= report.counters.snapshots_installed, "{lag:?}");
        assert_eq!(report.laggards, []);
    }
}

#[test]
fn after_effects_are_put_down_to_their_fault() {
    for action in [
        "Crash(Node(1))",
        "Pause(Node(1))",
        "Mute(All)",
        "Deaf(Nodes([1, 2]))",
        "Starve(kind: Entries, to: All)",
    ] {
        for seed in SEEDS {
            let report = run("", &format!(r#"(id: "f", at: "1s", for: "2s", do: {action})"#), "", seed);
            let later = &report.outages[1..];
            assert!(
                !later.is_empty() && later.iter().all(|it| it.blame.main_fault().is_some()),
                "{action}, {seed}: {later:#?}"
            );
        }
    }
}

#[test]
fn a_refused_candidacy_ends_with_its_last_answer() {
    let report = run("", r#"(at: "1s", for: "400ms", do: Partition(isolate: Node(3)))"#, "", 1);
    let why = &report.elections[1].why;
    let refused = why.shares.iter().filter(|(cause, _)| *cause == Cause::LogsBehind);
    assert!(refused.map(|(_, time)| *time).all(|time| time < Duration::from_millis(30)), "{why:?}");
    assert!(why.candidacies.iter().any(|it| it.hindrance == Some(Cause::LogsBehind)), "{why:?}");
    assert_eq!(why.cause, Cause::LeaderDeposed);
    // Here the voters that refuse can't win themselves, so the candidate's log stays the obstacle.
    let causes = crate::common::report(&crate::common::shipped("partial/constrained-plain"), 1).causes();
    assert!(causes.iter().any(|it| it.0 == Cause::LogsBehind && it.1 > Duration::from_secs(4)), "{causes:?}");
}

/// Without load n3's log is complete, so it wins while n1 still leads.
#[test]
fn a_leader_that_follows_without_a_gap_is_reported() {
    let text = r#"(format: 1, name: "test", duration: "2s", cluster: (voters: 3, first_leader: 1),
        faults: [(at: "1s", do: Partition(cut: ["1-3"]))])"#;
    let led = report(&plan(text), 1).leaderships;
    assert_eq!((led[0].leader, led[1].leader, led[0].to), (NodeId(1), NodeId(3), led[1].from), "{led:?}");
}

#[test]
fn both_faults_that_cost_the_quorum_are_described() {
    let faults = r#"(at: "500ms", until: "3s", do: Crash(Node(3))), (id: "f", at: "1500ms", do: Partition(isolate: Node(2)))"#;
    assert_cause(false, ("", faults), "n3 was down, and n2 was cut off", "f");
}

#[test]
fn a_missing_quorum_counts_only_while_it_is_missing() {
    let faults = r#"(at: "2s", for: "50ms", do: Partition(cut: ["2-3"])), (at: "2s", do: Partition(isolate: Node(1)))"#;
    let shares = &run("", faults, "", 1).elections[1].why.shares;
    assert!(shares.contains(&(Cause::NoConnectedQuorum, Duration::from_millis(50))), "{shares:?}");
}

#[test]
fn a_quorum_that_needs_a_lagging_voter_is_explained() {
    let text = r#"(format: 1, name: "test", duration: "10s", cluster: (voters: 3, first_leader: 1), clients: (count: 4),
        network: (links: [(from: 1, to: 3, bandwidth: 30000)]),
        faults: [(at: "1s", until: "6s", do: Crash(Node(3))), (id: "second", at: "6.1s", do: Crash(Node(2)))])"#;
    let outages = report(&plan(text), 0).outages;
    let first = outages.iter().find(|outage| outage.leader.is_some()).expect("an outage under n1");
    assert!(first.why.contains("n2 crashed") && first.why.contains("a slow link"), "{}", first.why);
    assert_eq!(first.blame.main_fault(), Some("second"));
}
