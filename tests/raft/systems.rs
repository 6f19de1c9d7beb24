//! Clusters that are like a real system: what the word brings, and what overrides it. `tests/real` has the
//! measured figures.

use crate::common::{plan, records, report, some_of};
use squall::plan::{Action, Arrival, Plan};
use squall::replica::{ChangeStep, NoChange, Role};
use squall::report::RunVerdict;
use squall::scenario::write;
use squall::time::Duration;
use squall::trace::{Body, Outcome, Record};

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
    assert!(usual.cluster.blocking && usual.cluster.raft.pre_vote && usual.extras.forwards);
    let own = like(
        "Etcd",
        "raft: (pre_vote: false, max_inflight: None), disk: (blocking: false), nodes: [(node: 2, drift: 5)]",
        "",
    );
    assert!(!own.cluster.blocking && !own.cluster.raft.pre_vote && own.cluster.raft.check_quorum);
    assert_eq!(own.cluster.raft.flow.max_inflight, None);
    assert!(own.extras.nodes.is_empty(), "a node inherits from its cluster, not from the word");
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
        ("Vault", "Transfer(Node(2))", 0.06..0.15),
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
fn a_library_runs_without_the_settings_that_it_lacks() {
    let text = r#"(format: 1, name: "test", duration: "60s", cluster: (like: Tikv, voters: 3, implementation: RaftRs, raft: (max_learners: 2)))"#;
    let (plan, warnings) = squall::scenario::read(text).expect("a scenario");
    let warnings: Vec<String> = warnings.iter().map(ToString::to_string).collect();
    assert!(matches!(&warnings[..], [only] if only.contains("runs without `max_learners`")), "{warnings:?}");
    assert_eq!(squall::scenario::read(&write(&plan)), Ok((plan.clone(), Vec::new())));
    assert_eq!(report(&plan, 0).verdict, RunVerdict::Pass);
}
