//! This crate does not ask for the adapters of raft-rs and OmniPaxos.

#[test]
fn a_missing_adapter_is_reported_with_its_feature() {
    let text = r#"(format: 1, name: "other", duration: "1s", cluster: (voters: 3, implementation: RaftRs))"#;
    let errors = squall::scenario::read(text).expect_err("the adapter is missing");

    let message = errors.render("other.ron", text, false);
    assert!(message.contains("--features raft-rs"), "{message}");
}
