//! Changes of members, transfers, lost disks and failed writes go as in each real system.
//! `tests/real/sequences.rs` compares whole sequences with real servers.

use crate::common::{plan, records, report};
use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::replica::{ChangeStep, NoChange, NoTransfer, Role, TransferStep};
use squall_core::trace::{Body, Record};
use squall_judges::RunVerdict;

/// Three voters, of which n1 leads first, and the spare n4.
fn text(system: &str, faults: &str, rest: &str) -> String {
    format!(
        r#"(format: 1, name: "test", duration: "150s", cluster: (like: {system}, voters: 3, spares: 1, first_leader: 1),
            clients: (count: 2, arrival: OpenLoop(rate: 5)), faults: [{faults}], {rest})"#
    )
}

fn like(system: &str, faults: &str) -> Plan {
    plan(&text(system, faults, ""))
}

/// How each change has ended, and in which second.
fn endings(plan: &Plan) -> Vec<(u64, ChangeStep)> {
    let ending = |record: Record| match record.body {
        Body::Change { step: ChangeStep::Begun | ChangeStep::CaughtUp { .. }, .. } => None,
        Body::Change { step, .. } => Some((record.time.nanos() / 1_000_000_000, step)),
        _ => None,
    };
    records(plan, 0).into_iter().filter_map(ending).collect()
}

fn last_ending(system: &str, faults: &str) -> ChangeStep {
    endings(&like(system, faults)).last().expect("a change").1
}

/// Whether writes never stop for longer than this. Nothing else may go wrong.
fn keeps_writing(system: &str, faults: &str, at_most: &str) -> bool {
    let goal = format!(r#"expect: [Downtime(of: Writes, at_most: "{at_most}")]"#);
    let report = report(&plan(&text(system, faults, &goal)), 0);
    assert!(matches!(report.verdict, RunVerdict::Pass | RunVerdict::Expectation), "{:?}", report.reason());
    report.verdict == RunVerdict::Pass
}

#[test]
fn etcd_promotes_a_dead_learner_and_writes_stop() {
    let faults = r#"(at: "10s", do: AddLearner(Node(4))), (at: "15s", do: Crash(Node(3))),
        (at: "20s", do: Crash(Node(4))), (at: "21s", do: Promote(Node(4)))"#;
    assert_eq!(last_ending("Etcd", faults), ChangeStep::Done);
    assert!(!keeps_writing("Etcd", faults, "60s"));
}

#[test]
fn etcd_counts_a_voter_once_it_has_been_connected_for_five_seconds() {
    let adds = |fault: &str, at: &str| {
        last_ending("Etcd", &format!(r#"(at: "10s", {fault}), (at: "{at}", do: AddLearner(Node(4)))"#))
    };
    let restart = r#"for: "6s", do: Stop(target: Node(3))"#;
    assert_eq!(adds(restart, "18s"), ChangeStep::Refused(NoChange::TooSoon));
    assert_eq!(adds(restart, "22s"), ChangeStep::Done);

    // A silent connection lasts until its read times out.
    let cut = r#"for: "9s", do: Partition(isolate: Node(3))"#;
    assert_eq!(adds(cut, "12s"), ChangeStep::Done);
    assert_eq!(adds(cut, "16s"), ChangeStep::Refused(NoChange::NoQuorum));
    assert_eq!(adds(cut, "21s"), ChangeStep::Refused(NoChange::TooSoon));

    // The member that is asked counts its own connections.
    let beside = r#"do: Partition(cut: ["2-3"])), (at: "10s", do: OperatorAt(Node(2))"#;
    assert_eq!(adds(beside, "20s"), ChangeStep::Refused(NoChange::NoQuorum));
}

#[test]
fn etcd_checks_the_addition_within_a_replacement() {
    let replace = r#"(at: "20s", do: Replace(old: Node(3), new: 4))"#;
    assert_eq!(last_ending("Etcd", replace), ChangeStep::Done);
    let of_dead = format!(r#"(at: "10s", do: Crash(Node(3))), {replace}"#);
    assert_eq!(last_ending("Etcd", &of_dead), ChangeStep::Refused(NoChange::NoQuorum));
}

#[test]
fn tikv_counts_a_dead_voter_as_healthy_for_forty_seconds() {
    let removal = |at| format!(r#"(at: "40s", do: Crash(Node(3))), (at: "{at}", do: Remove(Node(2)))"#);
    assert!(!keeps_writing("Tikv", &removal("55s"), "60s"));
    assert_eq!(last_ending("Tikv", &removal("85s")), ChangeStep::Refused(NoChange::NoQuorum));
    assert_eq!(
        last_ending("Tikv", r#"(at: "40s", do: Remove(Leader))"#),
        ChangeStep::Refused(NoChange::OwnVote)
    );
}

#[test]
fn autopilot_promotes_a_learner_only_once_it_has_been_healthy_for_ten_seconds() {
    let join = r#"(at: "15s", do: AddLearner(Node(4))), (at: "17s", do: Promote(Node(4)))"#;
    assert_eq!(endings(&like("Nomad", join)), [(15, ChangeStep::Done), (30, ChangeStep::Done)]);
    let of_dead = format!(r#"{join}, (at: "16s", do: Crash(Node(4)))"#);
    assert_eq!(endings(&like("Nomad", &of_dead)), [(15, ChangeStep::Done)]);
    let replace = r#"(at: "15s", do: Replace(old: Node(3), new: 4))"#;
    assert_eq!(endings(&like("Nomad", replace)), [(25, ChangeStep::Done)]);
}

#[test]
fn a_missing_call_is_refused_and_check_says_so() {
    for (action, systems) in [
        ("Demote(Node(3))", "Etcd Pd Consul Nomad Vault"),
        ("AddVoter(Node(4))", "Consul Nomad Vault"),
        ("StepDown(Leader)", "Etcd Nomad"),
        ("Transfer(Node(2))", "Vault"),
    ] {
        for system in ["Etcd", "Pd", "Consul", "Nomad", "Vault", "Tikv"] {
            let text = text(system, &format!(r#"(at: "20s", do: {action})"#), "").replace("150s", "25s");
            let (plan, warnings) = squall_language::scenario::read(&text).expect("a scenario");
            let is_foretold = warnings.iter().any(|warning| warning.to_string().contains("has no call"));
            let is_refused = report(&plan, 0).untested.iter().any(|part| part.why.contains("no such call"));

            let is_missing = systems.contains(system);
            assert_eq!((is_foretold, is_refused), (is_missing, is_missing), "{system}: {action}");
        }
    }
}

#[test]
fn a_leader_that_resigns_hands_over() {
    for system in ["Pd", "Consul", "Vault", "Tikv"] {
        let plan = like(system, r#"(at: "30s", do: StepDown(Leader))"#);
        let takes_over = |record: &Record| {
            matches!(record.body, Body::RoleChanged { role: Role::Leader, .. })
                && record.node != NodeId(1).into()
                && record.time.nanos() < 31_000_000_000
        };
        assert!(records(&plan, 0).iter().any(takes_over), "{system}");
    }
}

#[test]
fn only_etcd_stops_writes_for_a_transfer_to_a_dead_member() {
    let faults = r#"(at: "20s", do: Crash(Node(3))), (at: "30s", do: Transfer(Node(3)))"#;
    for (system, first) in [
        ("Etcd", TransferStep::Begun),
        ("Consul", TransferStep::Refused(NoTransfer::NotReady)),
        ("Tikv", TransferStep::Refused(NoTransfer::NotReady)),
    ] {
        let is_step = |record: &Record| matches!(record.body, Body::Transfer { step, .. } if step == first);
        assert!(records(&like(system, faults), 0).iter().any(is_step), "{system}");
    }
}

#[test]
fn a_wiped_server_of_hashicorp_rejoins_by_itself() {
    let crash_at =
        |at| format!(r#"(at: "10s", for: "10s", do: Wipe(Node(3))), (at: "{at}", do: Crash(Node(2)))"#);
    for system in ["Consul", "Nomad", "Vault"] {
        assert!(keeps_writing(system, &crash_at("100s"), "7s"), "{system}");
    }

    // Consul's server has no vote for a while. Nomad's loses it only at the next full minute.
    assert!(!keeps_writing("Consul", &crash_at("25s"), "60s"));
    assert!(!keeps_writing("Nomad", &crash_at("65s"), "60s"));
    assert!(keeps_writing("Vault", &crash_at("25s"), "7s"));
}

#[test]
fn a_wiped_member_of_etcd_or_tikv_is_back_only_once_it_is_removed_and_added_again() {
    let wipe = r#"(at: "10s", for: "5s", do: Wipe(Node(3))), (at: "90s", do: Crash(Node(2)))"#;
    let rebuild = r#"(at: "20s", do: Remove(Node(3))), (at: "30s", do: AddLearner(Node(3))), (at: "40s", do: Promote(Node(3)))"#;
    for system in ["Etcd", "Tikv"] {
        assert!(!keeps_writing(system, wipe, "30s"), "{system}");
        assert!(keeps_writing(system, &format!("{wipe}, {rebuild}"), "10s"), "{system}");
    }
}

#[test]
fn every_system_replaces_a_leader_that_can_not_write() {
    for system in ["Etcd", "Pd", "Consul", "Nomad", "Vault", "Tikv"] {
        for fault in ["WriteErrors", "DiskFull"] {
            let faults = format!(r#"(at: "30s", for: "80s", do: {fault}(Node(1)))"#);
            let limit = if (system, fault) == ("Tikv", "DiskFull") { "5s" } else { "35s" };
            assert!(keeps_writing(system, &faults, limit), "{system}: {fault}");
        }
    }
}
