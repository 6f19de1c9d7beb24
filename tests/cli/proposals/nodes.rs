//! Nodes with damaged data, a hung disk or a new address.

use super::{explained, helps, is_reason, was_tried};

#[test]
#[ignore = "slow"]
fn faults_that_lose_entries_get_the_same_remedy() {
    for fault in [
        r#"Restore(target: Node(3), copy_at: "500ms")"#,
        "TruncateLog(target: Node(3), entries: 20)",
        "CopyDisk(from: 4, to: Node(3))",
        "Amnesia(Node(3))",
    ] {
        let fields = format!(
            r#"duration: "6s", cluster: (voters: 3, first_leader: 1, spares: 1),
            clients: (count: 2, arrival: OpenLoop(rate: 20), mix: (put: 1.0), timeout: "1s"),
            faults: [(at: "2s", for: "500ms", do: {fault})],
            expect: [Lag(at_most: 20, during: Between("5s", "6s"))]"#
        );
        let answer = explained(&fields, 10);
        assert!(helps(&answer, "n3 killed, removed, emptied and added again"), "{fault}: {answer:#}");
    }
}

#[test]
fn a_process_with_a_hung_disk_is_killed_and_gets_no_other_disk() {
    let fields = r#"duration: "14s", cluster: (like: Nomad, voters: 3, first_leader: 1),
        clients: (count: 4, arrival: OpenLoop(rate: 10), timeout: "1s"),
        faults: [(at: "2s", for: "10s", do: DiskStall(Leader))], expect: [Downtime(at_most: "7s")]"#;
    let answer = explained(fields, 10);
    assert!(helps(&answer, "the process of n1 killed"), "{answer:#}");
    assert!(!was_tried(&answer, "sound disk"), "{answer:#}");
}

#[test]
fn a_new_address_is_blamed_for_the_election_that_it_prevents() {
    let fields = r#"duration: "150s", cluster: (first_leader: 1, like: Consul, voters: 3,
            raft: (heartbeat: "500ms", election_timeout: ("5s", "10s"), pre_vote: false)),
        clients: (count: 4, arrival: OpenLoop(rate: 10), timeout: "5s"),
        faults: [(at: "20s", for: "30s", do: Stop(1)), (at: "49s", do: NewAddress(1)),
            (at: "52s", for: "60s", do: Stop(Leader))],
        expect: [Downtime(of: Writes, at_most: "35s")]"#;
    let answer = explained(fields, 0);
    assert!(is_reason(&answer, "unknown address"), "{answer:#}");
    for story in answer["stories"].as_array().expect("a list") {
        assert!(!story["also_needed"].to_string().contains("faults[1]"), "{story:#}");
    }
}
