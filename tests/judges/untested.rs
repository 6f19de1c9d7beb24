//! A scenario has no verdict if its runs leave a part of it untested.

use crate::common::plan;
use squall::Run;
use squall_core::trace::FaultSource;
use squall_judges::{Part, RunVerdict};
use squall_report::Report;

const NEVER: &str = r#"(when: Committed(100000), for: "1s", do: Crash(Node(2)))"#;
const CRASH: &str = r#"(at: "1s", for: "500ms", do: Crash(Node(2)))"#;
const FALSE_PREMISE: &str = r#"assume: [(nodes: [2], state: Leading, during: ("500ms", "600ms"))]"#;

fn judged(raft: &str, fields: &str) -> Report {
    let text = format!(
        r#"(format: 1, name: "test", duration: "3s", clients: (count: 1, arrival: OpenLoop(rate: 20)),
            cluster: (voters: 3, spares: 1, first_leader: 1, raft: ({raft})), {fields})"#
    );
    Run::new(&plan(&text)).judge().report()
}

/// The parts that a run left untested. It passes only if there are none.
fn untested(raft: &str, fields: &str) -> Vec<Part> {
    let report = judged(raft, fields);
    let wanted = if report.untested.is_empty() { RunVerdict::Pass } else { RunVerdict::Vacuous };
    assert_eq!(report.verdict, wanted, "{fields}: {:?}", report.reason());
    report.untested.iter().map(|untested| untested.part).collect()
}

#[test]
fn one_fault_has_to_begin() {
    let storm = r#"storm: [(every: Constant("1s"), for: Constant("100ms"), do: Crash(Node(3)))]"#;
    assert_eq!(untested("", &format!("faults: [{NEVER}]")), [Part::Faults]);
    assert_eq!(untested("", &format!("faults: [{NEVER}], {storm}")), [Part::Faults]);

    assert_eq!(untested("", ""), []);
    assert_eq!(untested("", storm), []);
    assert_eq!(untested("", &format!("faults: [{CRASH}, {}]", NEVER.replace("Node(2)", "Node(3)"))), []);
    assert_eq!(untested("", &format!("faults: [{NEVER}], expect: [Sometimes(FaultSkipped)]")), []);
}

#[test]
fn one_expectation_has_to_be_judged() {
    let idle = r#"NoFailedTransfer(within: "1s")"#;
    assert_eq!(untested("", &format!("{FALSE_PREMISE}, expect: [TermAtMost(9)]")), [Part::Expectations]);
    assert_eq!(untested("", &format!("expect: [{idle}]")), [Part::Expectations]);
    assert_eq!(untested("", &format!("expect: [{idle}, TermAtMost(9)]")), []);
}

#[test]
fn an_operation_has_to_be_accepted_unless_its_refusal_is_meant() {
    let learner = |mark| format!(r#"faults: [{CRASH}, (at: "2s", do: AddLearner(Node(4)), {mark})]"#);
    let operation = [Part::Operation(FaultSource::Fault(1))];

    assert_eq!(untested("", &learner("")), []);
    assert_eq!(untested("max_learners: 0", &learner("")), operation);
    assert_eq!(untested("max_learners: 0", &learner("refused: true")), []);
    assert_eq!(untested("max_learners: 0", &(learner("") + ", expect: [Sometimes(ChangeRefused)]")), []);
    assert_eq!(untested("", &learner("refused: true")), operation);

    let to_the_leader = r#"faults: [(at: "1s", do: Transfer(Node(1)))]"#;
    assert_eq!(untested("", to_the_leader), [Part::Operation(FaultSource::Fault(0))]);
}

#[test]
fn a_refusal_that_protects_the_quorum_is_a_test() {
    let faults = r#"faults: [(at: "500ms", do: Crash(Node(3))), (at: "2s", do: Remove(Node(2)))]"#;
    let report = judged("", faults);
    assert!(
        report.faults[1].outcome.as_ref().is_some_and(|outcome| outcome.starts_with("refused")),
        "{:?}",
        report.faults
    );
    assert_eq!(report.verdict, RunVerdict::Pass);
}

#[test]
fn a_finding_passes_once_its_premise_no_longer_holds() {
    let found = format!(r#"found: (version: "0.1.22", seed: 0, digest: "{:032}")"#, 0);
    assert_eq!(untested("", &format!("{FALSE_PREMISE}, expect: [TermAtMost(9)], {found}")), []);
}
