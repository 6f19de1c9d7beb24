//! What a report says of a node or an operation agrees with what happened to it.

use super::{squall, stdout, written};

/// The output of a command for a scenario with these fields, in one line.
fn said(command: &str, fields: &str) -> String {
    let (_folder, file) = written(format!(r#"(format: 1, name: "case", {fields})"#));
    let output = squall(command.split(' ').chain([&*file]));
    Vec::from_iter(stdout(&output).split_whitespace()).join(" ")
}

#[test]
fn a_transfer_keeps_its_time_when_a_stop_hands_over_to_the_same_node() {
    let text = said(
        "run",
        r#"duration: "6s", cluster: (voters: 3, first_leader: 1), faults: [
            (id: "transfer", at: "1s", do: Transfer(Node(2))),
            (at: "2s", do: Transfer(Node(1))),
            (at: "4s", for: "1s", do: Stop(target: Node(1), hand_over: true))]"#,
    );
    assert!(text.contains("transfer: handed over at 1.0"), "{text}");
}

#[test]
fn a_failover_is_not_needless_if_a_node_that_stopped_by_itself_took_the_quorum() {
    let text = said(
        "run",
        r#"duration: "30s", cluster: (like: Etcd, voters: 3, first_leader: 1),
        clients: (count: 2, arrival: OpenLoop(rate: 20)),
        faults: [(at: "2s", for: "1s", do: Wipe(Node(3))), (at: "5s", for: "15s", do: Crash(Node(2)))]"#,
    );
    assert!(text.contains("n3 stopped by itself") && text.contains("failover"), "{text}");
    assert!(!text.contains("needless"), "{text}");
}

#[test]
fn a_removal_that_was_done_is_not_called_refused_for_its_repeats() {
    let text = said(
        "explain --trials 0",
        r#"duration: "12s", cluster: (voters: 5, first_leader: 1),
        faults: [(at: "2s", for: "7s", do: Stop(target: Node(4)))],
        storm: [(on: Stays(Down, "2s"), do: Remove(EventNode))], expect: [Members(voters: [1, 2, 3, 4, 5])]"#,
    );
    assert!(text.contains("The change to remove n4 was done at 4.0") && !text.contains("refused"), "{text}");
}

#[test]
fn a_node_that_is_back_and_waits_for_a_snapshot_was_not_down() {
    let text = said(
        "run",
        r#"duration: "50s",
        cluster: (voters: 3, first_leader: 3, raft: (snapshot_every: 5000, snapshot_transfer: "25s")),
        clients: (count: 2, arrival: OpenLoop(rate: 10), mix: (put: 1.0)),
        faults: [(at: "2s", for: "18s", do: Stop(target: Node(1))), (at: "22s", do: Stop(target: Node(2)))]"#,
    );
    assert!(text.contains("n1 had yet to catch up by snapshot"), "{text}");
    assert!(!text.contains("s n1 was down"), "{text}");
}

#[test]
fn learners_that_outlive_all_voters_are_named() {
    let text = said(
        "explain --trials 0",
        r#"duration: "8s", cluster: (voters: 3, learners: 2), faults: [(at: "2s", do: Crash(Nodes([1, 2, 3])))]"#,
    );
    assert!(text.contains("n4 n5 had not been promoted"), "{text}");
}

#[test]
fn a_handover_that_nobody_asked_for_is_no_request_of_an_operator() {
    let text = said(
        "run",
        r#"duration: "8s", cluster: (like: Tikv, voters: 3, first_leader: 1),
        clients: (count: 1, arrival: OpenLoop(rate: 10)), faults: [(at: "2s", do: DiskFull(Leader))]"#,
    );
    assert!(text.contains("the leader handed over") && !text.contains("operator"), "{text}");
}
