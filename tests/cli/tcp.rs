//! TCP in the commands: imported scenarios, explanations, and random runs with their findings.

use super::{squall, stdout, without_regressions, written};
use crate::common::plan;
use squall_core::plan::Transport;

/// A shipped profile whose runs use TCP.
fn over_tcp(profile: &str) -> String {
    let text = squall_language::scenario::shipped::profile(profile).expect("a profile");
    match text.contains("network: (") {
        true => text.replacen("network: (", "network: (transport: Tcp, ", 1),
        false => text.replacen("cluster: (", "network: (transport: Tcp), cluster: (", 1),
    }
}

#[test]
fn an_imported_scenario_uses_tcp() {
    for recipe in [
        &[][..],
        &["--recipe", "three-sites"],
        &["--recipe", "replace-dead-member"],
        &["--recipe", "rolling-upgrade"],
    ] {
        let text = stdout(&squall(["from", "--system", "etcd"].iter().chain(recipe)));
        assert_eq!(plan(&text).network.transport, Transport::Tcp, "{text}");
    }
}

#[test]
fn an_outage_that_outlasts_its_cut_names_the_connection() {
    let (_folder, file) = written(
        r#"(format: 1, name: "cut", duration: "12s", cluster: (voters: 2, first_leader: 1),
            network: (transport: Tcp), clients: (count: 2),
            faults: [(at: "1s", for: "4s", do: Partition(cut: ["1-2"]))])"#,
    );
    let in_a_line =
        |arguments: [&str; 4]| Vec::from_iter(stdout(&squall(arguments)).split_whitespace()).join(" ");

    let text = in_a_line(["explain", &file, "--trials", "0"]);
    assert!(text.contains("cut, so the TCP connection"), "{text}");
    assert!(in_a_line(["run", &file, "--at", "6s"]).contains("TCP backing off n1-n2"));
    assert!(in_a_line(["run", &file, "--at", "9s"]).contains("TCP backing off none"));
}

#[test]
fn random_runs_over_tcp_accuse_no_correct_raft() {
    let (folder, file) = written(over_tcp("default"));
    let out = folder.path().to_str().expect("text");
    let output = without_regressions(["fuzz", &file, "--learn", "--seeds", "0..100", "--out", out]);
    assert_eq!(output.status.code(), Some(0), "{}", stdout(&output));
}

#[test]
fn a_finding_keeps_the_transport_of_its_profile() {
    let (folder, file) = written(over_tcp("canary"));
    let out = folder.path().join("findings");
    without_regressions(["fuzz", &file, "--seeds", "0..4", "--out", out.to_str().expect("text")]);

    let mut saved = std::fs::read_dir(out).expect("a folder").map(|entry| entry.expect("a file").path());
    let finding = saved.find(|path| path.extension().is_some_and(|it| it == "ron")).expect("a finding");
    let text = std::fs::read_to_string(&finding).expect("text");
    assert_eq!(plan(&text).network.transport, Transport::Tcp);
    assert_eq!(squall(["run", finding.to_str().expect("text")]).status.code(), Some(1));
}

/// What `squall run` says about three servers of Nomad with these further fields, on one line.
fn report_of_nomad(fields: &str) -> String {
    let (_folder, file) = written(format!(
        r#"(format: 1, name: "nomad", duration: "25s", cluster: (like: Nomad, voters: 3, first_leader: 1),
            clients: (count: 3, arrival: OpenLoop(rate: 30), timeout: "2s"), {fields})"#
    ));
    Vec::from_iter(stdout(&squall(["run", &file])).split_whitespace()).join(" ")
}

#[test]
fn a_stuck_connection_does_not_hide_that_a_new_leader_waits_for_its_members() {
    let text = report_of_nomad(
        r#"network: (transport: Tcp),
        faults: [(at: "10s", for: "7s", do: Partition(isolate: Node(2))), (at: "17.5s", do: Crash(3))]"#,
    );
    assert!(text.contains("1.00s n1 waited for all members to answer"), "{text}");
}

#[test]
fn a_reason_names_the_loss_of_the_network_once() {
    let text = report_of_nomad("network: (transport: Tcp, default: (loss: 0.5))");
    assert!(text.contains("50 % of the packets get lost, so"), "{text}");
    assert!(!text.contains(", and 50 % of the packets"), "{text}");
}

#[test]
fn the_wait_of_a_patient_client_is_blamed_on_the_pause_of_its_server() {
    for end in [r#"for: "14s","#, ""] {
        let (_folder, file) = written(format!(
            r#"(format: 1, name: "patient", duration: "25s", cluster: (like: Etcd, voters: 3, first_leader: 1),
                clients: (count: 1, arrival: ClosedLoop(think: "200ms"), mix: (put: 1), timeout: "60s"),
                faults: [(at: "6s", {end} do: Pause(Node(2)))])"#
        ));
        let text = stdout(&squall(["run", &file]));
        assert!(text.contains("n2 was paused; clients still waited for n2"), "{text}");
    }
}

#[test]
fn a_stall_of_one_retransmission_is_blamed_on_the_loss() {
    let (_folder, file) = written(
        r#"(format: 1, name: "calm", duration: "30s", cluster: (like: Etcd, voters: 3, first_leader: 1),
            network: (transport: Tcp, default: (loss: 0.02)),
            clients: (count: 1, arrival: ClosedLoop(think: "20ms"), timeout: "30s"))"#,
    );
    let text = Vec::from_iter(stdout(&squall(["run", &file])).split_whitespace()).join(" ");
    assert!(text.contains("2 % of the packets get lost") && !text.contains("time to find"), "{text}");
}
