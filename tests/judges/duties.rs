//! Transfers that have to succeed, leaders that have to step down, and clients that leave a busy one.

use crate::common::{plan, records, report};
use crate::hunt::{sample, shipped};
use squall_core::plan::Implementation;
use squall_core::replica::Refusal;
use squall_core::trace::Body;
use squall_judges::Judgement::{self, Failed, Held};

fn judged(raft: &str, faults: &str, expectation: &str) -> (Judgement, String) {
    let text = format!(
        r#"(format: 1, name: "duty", duration: "4s", cluster: (voters: 3, first_leader: 1, raft: ({raft})),
            faults: [{faults}], expect: [{expectation}])"#
    );
    let expected = report(&plan(&text), 1).expectations.remove(0);
    (expected.verdict, expected.why)
}

#[test]
fn only_an_undisturbed_transfer_has_to_succeed() {
    let transfer = |other: &str, within: &str| {
        judged(
            "",
            &format!(r#"(at: "2s", do: Transfer(Node(2))), {other}"#),
            &format!(r#"NoFailedTransfer(within: "{within}")"#),
        )
    };
    assert_eq!(transfer("", "100ms"), (Held, "each undisturbed transfer succeeded: once".into()));
    assert_eq!(transfer("", "1ms").0, Failed);
    for other in [r#"(at: "2.001s", do: Crash(Node(2)))"#, r#"(at: "1s", for: "1ms", do: Wipe(Node(2)))"#] {
        assert_eq!(
            transfer(other, "100ms"),
            (squall_judges::Judgement::Waived, "not tested: there was no undisturbed transfer".into())
        );
    }
}

#[test]
fn only_a_running_leader_without_a_quorum_has_to_step_down() {
    for (raft, action, verdict) in [
        ("", "Deaf(Leader)", Failed),
        ("check_quorum: true", "Deaf(Leader)", Held),
        ("", "Pause(All)", Held),
        ("", "Crash(Node(3))", Held),
    ] {
        let fault = format!(r#"(at: "1s", for: "2s", do: {action})"#);
        assert_eq!(
            judged(raft, &fault, r#"NoLeaderWithoutQuorum(within: "400ms")"#).0,
            verdict,
            "{raft} {action}"
        );
    }
}

#[test]
fn clients_leave_a_busy_leader_only_if_the_scenario_says_so() {
    for leaves in [false, true] {
        let text = format!(
            r#"(format: 1, name: "busy", duration: "2s", cluster: (voters: 3, first_leader: 1), clients: (count: 2, leave_busy: {leaves}),
                faults: [(at: "1s", do: Starve(kind: Handovers, to: All)), (at: "1s", do: Transfer(Node(2)))])"#
        );
        let mut later = records(&plan(&text), 1).into_iter().filter(|it| it.time.nanos() > 1_000_000_000);
        assert_eq!(
            later.any(|it| matches!(it.body, Body::Refused { reason: Refusal::NotLeader { .. }, .. })),
            leaves
        );
    }
}

#[test]
fn correct_raft_passes_the_profiles_whose_storms_wait_for_events() {
    for name in ["candidacies", "late-answers", "handovers", "compaction", "new-voters"] {
        let profile = shipped(name);
        (0..20).for_each(|seed| assert!(!sample(&profile, seed).failed(), "{name} {seed}"));
    }
}

#[test]
fn software_owes_no_duty_that_it_has_not_promised() {
    let mut profile = shipped("handovers");
    for (implementation, owes) in [(Implementation::Squall, true), (Implementation::OmniPaxos, false)] {
        profile.implementation = implementation;
        let owed: String =
            (0..20).map(|seed| format!("{:?}", squall_fuzzer::draw(&profile, seed).expectations)).collect();
        for duty in ["NoFailedTransfer", "NoLeaderWithoutQuorum", "NoLaggards"] {
            assert_eq!(owed.contains(duty), owes, "{duty}");
        }
    }
}
