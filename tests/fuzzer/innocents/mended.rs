//! Expectations are owed only where their premises hold, so a finding passes once its bug is gone.

use crate::common::plan;
use crate::hunt::report;
use squall_judges::{Judgement, RunVerdict};
use squall_language::scenario::read;

/// A scenario in which n1 leads until it crashes, and whose expectation fails.
fn assuming(premise: &str) -> String {
    format!(
        r#"(format: 1, name: "premise", duration: "2s", cluster: (voters: 3, first_leader: 1),
            faults: [(at: "1s", do: Crash(Node(1)))], assume: [{premise}], expect: [Never(NodeCrashed)])"#
    )
}

#[test]
fn an_expectation_is_judged_only_if_its_premises_hold_for_all_nodes_and_throughout() {
    let (judged, waived) =
        ((RunVerdict::Expectation, Judgement::Failed), (RunVerdict::Pass, Judgement::Waived));
    for (premise, wanted) in [
        (r#"(nodes: [1], state: Leading, during: ("500ms", "1s"))"#, judged),
        (r#"(nodes: [2, 3], state: Voter, during: ("0s", "2s"))"#, judged),
        (r#"(nodes: [1], state: Leading, during: ("500ms", "1001ms"))"#, waived),
        (r#"(nodes: [1, 2], state: Leading, during: ("500ms", "1s"))"#, waived),
    ] {
        let report = report(&plan(&assuming(premise)));
        assert_eq!((report.verdict, report.expectations[0].verdict), wanted, "{premise}");
        assert_eq!(report.untested.iter().any(|untested| untested.why.contains("waived")), wanted == waived);
    }
}

#[test]
fn a_premise_that_can_never_hold_is_refused() {
    for (premise, field) in [
        (r#"(nodes: [4], state: Up, during: ("0s", "1s"))"#, "nodes"),
        (r#"(nodes: [], state: Up, during: ("0s", "1s"))"#, "nodes"),
        (r#"(nodes: [1], state: LedBy(4), during: ("0s", "1s"))"#, "state"),
        (r#"(nodes: [1], state: Up, during: ("1s", "1s"))"#, "during"),
        (r#"(nodes: [1], state: Up, during: ("2s", "3s"))"#, "during"),
    ] {
        let errors = read(&assuming(premise)).expect_err(premise);
        assert!(errors.problems()[0].path().starts_with(&format!("assume[0].{field}")), "{errors}");
    }
}

#[test]
fn the_survivor_of_a_lost_quorum_may_be_the_core_once_it_is_the_only_voter() {
    let forced = plan(
        r#"(format: 1, name: "forced", duration: "4s", cluster: (voters: 3), clients: (count: 1),
            faults: [(at: "1s", do: Crash(Nodes([1, 3]))), (at: "1s", for: "1ms", do: ForceVoters(Node(2)))],
            settle: (from: "2s", core: Nodes([2])), expect: [Progress(during: Settle)])"#,
    );
    assert_eq!(report(&forced).verdict, RunVerdict::Pass);
}

/// The probe of a stall relies on this: its file has to pass with software whose leaders append nothing by
/// themselves.
#[test]
fn while_clients_are_silent_a_member_may_lag_as_far_as_its_leader() {
    for (restarted, quiet, wanted) in [
        ("All", "1ms", Judgement::Waived),
        ("All", "0s", Judgement::Failed),
        ("Node(3)", "1ms", Judgement::Failed),
    ] {
        let just_restarted = plan(&format!(
            r#"(format: 1, name: "silent", duration: "2002ms", cluster: (voters: 3, first_leader: 1),
                clients: (count: 1), faults: [(at: "1s", until: "2s", do: Crash({restarted}))],
                settle: (from: "2s", quiet: "{quiet}"), expect: [NoLaggards(within: "2ms")])"#
        ));
        assert_eq!(report(&just_restarted).expectations[0].verdict, wanted, "{restarted}, {quiet}");
    }
}

/// A finding of this version in which n1 leads, and whose duty expects an event at a node.
fn finding_of(version: &str, fault: &str, (event, node): (&str, u32)) -> Judgement {
    let finding = plan(&format!(
        r#"(format: 1, name: "old", duration: "3s", clients: (count: 1),
            cluster: (voters: 3, first_leader: 1, raft: (snapshot_every: 1000000)),
            faults: [(id: "duty", at: "1s", for: "1s", do: {fault})],
            expect: [Count(event: {event}, node: {node}, at_least: 1, during: Fault("duty"))],
            found: (version: "{version}", seed: 1, digest: "00112233445566778899aabbccddeeff"))"#
    ));
    report(&finding).expectations[0].verdict
}

#[test]
fn a_finding_without_premises_expects_no_event_that_its_node_cannot_have() {
    let slow_link = r#"Delay(links: Node(3), by: "10ms")"#;
    for (fault, expected) in
        [("Transfer(Node(1))", ("LeaderElected", 1)), (slow_link, ("SnapshotInstalled", 3))]
    {
        assert_eq!(finding_of("0.1.6", fault, expected), Judgement::Waived, "{fault}");
        assert_eq!(finding_of("0.1.7", fault, expected), Judgement::Failed, "it would have said so");
    }
    assert_eq!(finding_of("0.1.6", slow_link, ("LeaderElected", 3)), Judgement::Failed);
}
