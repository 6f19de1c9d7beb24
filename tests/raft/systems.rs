//! Clusters that are like a real system: what the word brings, and what overrides it. `tests/real` has the
//! measured figures.

use crate::common::{plan, records, report, some_of};
use squall_core::plan::{Action, Arrival, Plan};
use squall_core::replica::{ChangeStep, NoChange, Role};
use squall_core::time::Duration;
use squall_core::trace::{Body, Outcome, Record};
use squall_judges::RunVerdict;
use squall_language::scenario::write;

const SYSTEMS: [&str; 6] = ["Etcd", "Pd", "Consul", "Nomad", "Vault", "Tikv"];

/// A scenario of three voters, of which n1 leads first. It has to read back from its own text.
fn like(system: &str, cluster: &str, rest: &str) -> Plan {
    let read = plan(&format!(
        r#"(format: 1, name: "test", duration: "60s", cluster: (like: {system}, voters: 3, first_leader: 1, {cluster}),
            clients: (count: 2, arrival: OpenLoop(rate: 5), timeout: "2s"), {rest})"#
    ));
    assert_eq!(plan(&write(&read)), read);
    read
}

/// For each of these seeds the seconds after 20 s at which a node first changes to this role, if one does.
fn changes(plan: &Plan, wanted: Role, seeds: u64) -> Vec<Option<f64>> {
    let first = |seed| {
        let all = records(plan, seed).into_iter();
        let changed = all.filter(|it| matches!(it.body, Body::RoleChanged { role, .. } if role == wanted));
        changed.map(|it| it.time.nanos() as f64 / 1e9 - 20.0).find(|time| *time >= 0.0)
    };
    (0..seeds).map(first).collect()
}

#[test]
fn single_settings_override_the_word() {
    let stops = r#"faults: [(at: "1s", for: "1s", do: Stop(target: Leader)), (at: "5s", do: Stop(target: Leader, hand_over: false))]"#;
    let usual = like("Etcd", "", stops);
    let hands_over =
        |place: usize| matches!(usual.faults[place].action, Action::Stop { hand_over: true, .. });
    assert!(hands_over(0) && !hands_over(1));
    assert!(usual.cluster.disk.blocking && usual.cluster.raft.pre_vote && usual.cluster.rpc.forward);
    let own = like(
        "Etcd",
        "raft: (pre_vote: false, max_inflight: None), disk: (blocking: false), nodes: [(node: 2, drift: 5)]",
        "",
    );
    assert!(!own.cluster.disk.blocking && !own.cluster.raft.pre_vote && own.cluster.raft.check_quorum);
    assert_eq!(own.cluster.raft.flow.max_inflight, None);
    assert!(own.cluster.overrides.is_empty(), "a node inherits from its cluster, not from the word");
    like("Consul", "", r#"faults: [(at: "1s", do: Configure(target: All, raft: (pre_vote: false)))]"#);
}

#[test]
fn a_hung_disk_deposes_only_a_leader_that_syncs_in_its_loop() {
    for system in SYSTEMS {
        let plan = like(system, "", r#"faults: [(at: "20s", do: DiskStall(Node(1)))]"#);
        assert_eq!(
            changes(&plan, Role::Leader, 1)[0].is_some(),
            ["Etcd", "Pd"].contains(&system),
            "{system}"
        );
    }
}

#[test]
fn a_leader_without_a_quorum_steps_down_when_its_library_would() {
    for (system, seconds) in [("Consul", 2.0..2.6), ("Etcd", 0.9..2.1), ("Tikv", 8.0..20.1)] {
        let plan = like(system, "", r#"faults: [(at: "20s", do: Crash(Nodes([2, 3])))]"#);
        let times = changes(&plan, Role::Follower, 5);
        assert!(times.iter().all(|time| time.is_some_and(|it| seconds.contains(&it))), "{system}: {times:?}");
    }
}

/// hashicorp/raft 1.8.0 with Consul's timers and a transport in memory took 10.1 s in the median of 100
/// trials.
#[test]
fn the_slower_survivor_decides_when_consul_has_a_leader() {
    let plan = like("Consul", "", r#"faults: [(at: "20s", do: Crash(Leader))]"#);
    let mut times: Vec<f64> =
        changes(&plan, Role::Leader, 101).into_iter().map(|it| it.expect("a leader")).collect();
    times.sort_by(f64::total_cmp);
    assert!((times[50] / 10.1 - 1.0).abs() < 0.1, "{}", times[50]);
}

/// The seconds after 20 s at which operations are done, and at which the next election is won.
fn service(system: &str, fault: &str) -> (Vec<f64>, f64) {
    let mut plan = like(system, "", &format!(r#"faults: [(at: "20s", do: {fault})]"#));
    plan.clients.as_mut().expect("clients").arrival = Arrival::OpenLoop { mean: Duration::from_millis(10) };

    let is_done = |it: &Record| matches!(it.body, Body::Returned { outcome: Outcome::Done { .. }, .. });
    let done = records(&plan, 0).into_iter().filter(is_done).map(|it| it.time.nanos() as f64 / 1e9 - 20.0);
    (done.collect(), changes(&plan, Role::Leader, 1)[0].expect("a new leader"))
}

#[test]
fn a_new_leader_serves_when_its_system_would() {
    for (system, fault, seconds) in [
        ("Nomad", "Crash(Leader)", 1.0..1.1),
        ("Nomad", "Transfer(Node(2))", 0.0..0.1),
        ("Vault", "StepDown(Leader)", 0.06..0.15),
        ("Consul", "Crash(Leader)", 0.0..0.06),
    ] {
        let (done, elected) = service(system, fault);
        let wait = done.iter().find(|time| **time > elected).expect("an operation") - elected;
        assert!(seconds.contains(&wait), "{system}, {fault}: {wait}");
    }
}

#[test]
fn the_report_names_the_wait_of_a_new_leader_of_nomad() {
    let plan = like("Nomad", "", r#"faults: [(at: "20s", do: Crash(Leader))]"#);
    let outages = (0..5).flat_map(|seed| report(&plan, seed).outages);
    let reasons: Vec<String> =
        outages.filter(|it| it.leader.is_some() && it.length.as_secs_f64() > 1.0).map(|it| it.why).collect();

    let is_named = |why: &String| why.ends_with("waited for all members to answer before it served");
    assert!(!reasons.is_empty() && reasons.iter().all(is_named), "{reasons:?}");
}

#[test]
fn followers_that_forward_are_not_blamed_for_that_wait() {
    let plan = plan(
        r#"(format: 1, name: "test", duration: "30s", cluster: (like: Nomad, voters: 3), network: (transport: Tcp),
            clients: (count: 4, arrival: OpenLoop(rate: 20), timeout: "10s", groups: [(name: "a", nodes: [1])]),
            faults: [(at: "6s", for: "15s", do: Crash(Leader))])"#,
    );
    let reasons = Vec::from_iter(report(&plan, 0).outages.into_iter().map(|outage| outage.why));
    assert!(reasons.iter().any(|why| why.contains("waited for all members")), "{reasons:?}");
    assert!(reasons.iter().all(|why| !why.contains("clients still waited")), "{reasons:?}");
}

#[test]
fn a_leader_of_vault_serves_nobody_for_half_a_second_before_it_hands_over() {
    let (done, elected) = service("Vault", "Stop(target: Leader)");
    assert!((0.5..0.6).contains(&elected), "{elected}");
    assert!(!done.iter().any(|time| (0.05..elected).contains(time)));

    assert!(service("Etcd", "Stop(target: Leader)").1 < 0.1);
}

/// Consul's issue 8118: the leader is gone before the learner is promoted.
#[test]
fn two_consul_voters_stay_down_after_one_has_failed() {
    let plan = plan(
        r#"(format: 1, name: "test", duration: "60s", cluster: (like: Consul, voters: 2, learners: 1, first_leader: 1),
            faults: [(at: "20s", do: Crash(Node(2))), (at: "26s", do: Promote(Node(3)))])"#,
    );
    assert!(changes(&plan, Role::Follower, 1)[0].is_some_and(|time| time < 6.0));
    assert_eq!(changes(&plan, Role::Leader, 3), [None; 3]);
}

/// etcd answers "unhealthy cluster", which is why its guide says to remove the dead member first.
#[test]
fn etcd_adds_no_member_beside_a_dead_one_of_three() {
    let adds = |cluster: &str, change: &str| {
        let plan = plan(&format!(
            r#"(format: 1, name: "test", duration: "30s", cluster: ({cluster}, spares: 1, first_leader: 1),
                faults: [(at: "10s", do: Crash(Node(2))), (at: "20s", do: {change})])"#
        ));
        let refusal = ChangeStep::Refused(NoChange::NoQuorum);
        !records(&plan, 0).iter().any(|it| matches!(it.body, Body::Change { step, .. } if step == refusal))
    };

    assert!(!adds("like: Etcd, voters: 3", "AddLearner(Node(4))"));
    assert!(!adds("like: Etcd, voters: 3", "AddVoter(Node(4))"));
    assert!(adds("like: Etcd, voters: 5", "AddLearner(Node(6))"));
    assert!(adds("like: Etcd, voters: 3, raft: (unchecked_changes: true)", "AddLearner(Node(4))"));
    assert!(adds("like: Tikv, voters: 3", "AddLearner(Node(4))"));
}

#[test]
fn every_system_is_safe_in_a_storm_and_recovers() {
    for system in SYSTEMS {
        let plan = plan(&format!(
            r#"(format: 1, name: "test", duration: "12s",
                cluster: (like: {system}, voters: 5, raft: (heartbeat: "20ms", election_timeout: ("100ms", "200ms"))),
                clients: (count: 3, arrival: OpenLoop(rate: 60)),
                storm: [
                    (every: Exponential(mean: "700ms"), for: Uniform("10ms", "600ms"), do: Partition(isolate: Leader)),
                    (every: Exponential(mean: "900ms"), for: Uniform("10ms", "400ms"), do: Crash(Random)),
                    (every: Exponential(mean: "900ms"), for: Uniform("10ms", "400ms"), do: Pause(Random)),
                    (every: Exponential(mean: "2s"), for: Uniform("10ms", "400ms"), do: Stop(target: Leader)),
                ],
                settle: (from: "9s"),
                expect: [Linearizable, Availability(at_least: 0.99, during: Between("11s", "11500ms"))])"#
        ));
        for seed in some_of(0..20) {
            let report = report(&plan, seed);
            assert_eq!(report.verdict, RunVerdict::Pass, "{system}, seed {seed}: {:?}", report.reason());
        }
    }
}

#[test]
#[ignore = "adapters"]
fn a_library_runs_without_the_settings_that_it_lacks() {
    let text = r#"(format: 1, name: "test", duration: "60s", cluster: (like: Tikv, voters: 3, implementation: RaftRs, raft: (max_learners: 2)))"#;
    let (plan, warnings) = squall_language::scenario::read(text).expect("a scenario");
    let warnings: Vec<String> = warnings.iter().map(ToString::to_string).collect();
    assert!(matches!(&warnings[..], [only] if only.contains("runs without `max_learners`")), "{warnings:?}");
    assert_eq!(squall_language::scenario::read(&write(&plan)), Ok((plan.clone(), Vec::new())));
    assert_eq!(report(&plan, 0).verdict, RunVerdict::Pass);
}

/// The operations that end without a result in the runs with these seeds.
fn failed_operations(plan: &Plan, seeds: u64) -> usize {
    let has_failed = |record: &Record| match record.body {
        Body::Returned { outcome, .. } => !matches!(outcome, Outcome::Done { .. }),
        _ => false,
    };
    (0..seeds).flat_map(|seed| records(plan, seed)).filter(has_failed).count()
}

#[test]
fn an_etcd_member_takes_part_while_it_can_dial_the_leader() {
    let keeps_up = |system: &str, cluster: &str, faults: &str| {
        let rest = format!(r#"faults: [{faults}], expect: [NoLaggards(within: "10s")]"#);
        report(&like(system, cluster, &rest), 1).verdict == RunVerdict::Pass
    };
    let moves = r#"(at: "4s", do: NewAddress(Node(3))),"#;
    for system in SYSTEMS {
        assert_eq!(keeps_up(system, "", moves), matches!(system, "Etcd" | "Pd"), "{system}");
    }

    let stale = |of, caller| format!(r#"(at: "4s", do: StaleAddress(of: Node({of}), callers: [{caller}])),"#);
    assert!(keeps_up("Etcd", "", &(stale(3, 1) + &stale(2, 3))));
    assert!(!keeps_up("Etcd", "", &(stale(3, 1) + &stale(1, 3))), "neither can dial the other");

    let (compacts, absence) =
        ("raft: (snapshot_every: 2000)", r#"(at: "5s", for: "20s", do: Crash(Node(3))),"#);
    assert!(keeps_up("Etcd", compacts, absence));
    assert!(
        !keeps_up("Etcd", compacts, &format!("{moves}{absence}")),
        "only the leader dials for a snapshot"
    );
}

#[test]
fn an_etcd_member_at_a_new_address_counts_for_the_quorum() {
    let rest = r#"faults: [(at: "4s", do: NewAddress(Node(3))), (at: "9s", do: Crash(Node(2)))],
        expect: [LeaderWithin(bound: "100ms", after: At("10s")), Availability(at_least: 0.9, during: Between("10s", "60s"))]"#;
    assert_eq!(report(&like("Etcd", "", rest), 1).verdict, RunVerdict::Pass);
}

/// Clients that ask only n3, and wait for long, while the leader's process is killed for this time.
fn forwarding_to_a_dead_leader(system: &str, rpc: &str, transport: &str, down_for: &str) -> Plan {
    plan(&format!(
        r#"(format: 1, name: "test", duration: "30s", network: (transport: {transport}),
            cluster: (like: {system}, voters: 3, first_leader: 1, rpc: ({rpc})),
            clients: (start: "3s", count: 2, groups: [(name: "app", nodes: [3])], mix: (put: 1),
                      arrival: OpenLoop(rate: 16), timeout: "10s"),
            faults: [(at: "5s", for: "{down_for}", do: Crash(Node(1)))])"#
    ))
}

#[test]
fn a_follower_tells_its_client_that_the_process_of_its_leader_has_ended() {
    let failed = |system, rpc, transport, down_for| {
        failed_operations(&forwarding_to_a_dead_leader(system, rpc, transport, down_for), 5)
    };

    // Only a request that the old process has taken remains in doubt.
    for transport in ["Tcp", "Datagrams"] {
        assert!(failed("Nomad", "", transport, "8s") <= 3, "{transport}");
        assert!(failed("Nomad", "", transport, "100ms") <= 3, "a quick restart with {transport}");
    }
    assert!(failed("Nomad", "refuse_when_down: false", "Tcp", "8s") > 50, "a power cut");
    assert!(failed("Etcd", "", "Tcp", "8s") > 50, "etcd drops a proposal silently");
}

#[test]
fn no_client_repeats_a_write_because_a_copy_of_it_was_refused() {
    let plan = plan(
        r#"(format: 1, name: "test", duration: "20s",
            cluster: (voters: 3, rpc: (forward: true, refuse_when_down: true)),
            network: (default: (latency: Uniform("1ms", "20ms"), duplicate: 0.5)),
            clients: (count: 4, keys: 1, groups: [(name: "app", nodes: [3])], arrival: OpenLoop(rate: 100), timeout: "1s"),
            storm: [(every: Uniform("500ms", "1s"), for: Uniform("1ms", "300ms"), do: Crash(Leader))],
            expect: [Linearizable])"#,
    );
    for seed in some_of(0..20) {
        assert_eq!(report(&plan, seed).verdict, RunVerdict::Pass, "seed {seed}");
    }
}
