//! The scene of a failure in `squall explain`: the likely mistake, the nodes involved and their steps.

use super::{squall, stderr, stdout, written};
use serde_json::{Value, json};

/// Marks a scenario as a finding, in which the software owes all that is expected.
const FOUND: &str = r#"found: (version: "0.1.0", seed: 1, digest: "00000000000000000000000000000000")"#;

const CLIENTS: &str = "clients: (count: 2, arrival: OpenLoop(rate: 100), mix: (put: 1))";

fn explain(file: &str, more: &[&str]) -> String {
    let output = squall([&["explain", file, "--trials", "0"], more].concat());
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    stdout(&output)
}

fn scene(file: &str) -> Value {
    serde_json::from_str::<Value>(&explain(file, &["--json"])).expect("JSON")["scene"].take()
}

/// The answer for a scenario of these fields, on one line.
fn said(fields: &str) -> String {
    let (_folder, file) = written(format!(r#"(format: 1, name: "test", seed: 1, {fields})"#));
    one_line(&explain(&file, &[]))
}

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_in_order(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("no `{part}` at its place in: {text}")).1;
    }
}

#[test]
fn a_broken_rule_shows_the_members_and_the_snapshot_of_its_node() {
    let file = "bugs/snapshot-members-ignored";
    let parts = [
        "Broken rule members",
        "Nodes involved",
        "Its configuration is voters n1 n2 n3 (the initial members). Its snapshot names voters n1 n2 n3 n4.",
        "Their steps",
        "n3 received InstallSnapshot from n1",
        "names voters n1 n2 n3 n4",
    ];
    assert_in_order(&one_line(&explain(file, &[])), &parts);

    let node = &scene(file)["nodes"][0];
    assert_eq!(node["goes_by"]["index"], 0);
    assert_eq!(node["goes_by"]["voters"], json!([1, 2, 3]));
    assert_eq!(node["named_by_snapshot"]["voters"], json!([1, 2, 3, 4]));
    assert_eq!(node["named_by_snapshot"]["index"], node["snapshot"]);
}

#[test]
fn members_that_outlive_their_entry_are_shown_with_the_truncation() {
    let text = one_line(&explain("bugs/members-kept-after-truncation", &[]));
    assert_in_order(
        &text,
        &[
            "Nodes involved",
            "Its configuration is",
            "Their steps",
            "uses the configuration of entry",
            "truncated its log",
        ],
    );
}

#[test]
fn a_follower_that_stands_still_is_followed_to_the_step_that_its_leader_omits() {
    let scene = scene("bugs/next-index-stuck");
    let mistake = scene["mistake"].as_str().expect("a mistake");
    assert_in_order(
        mistake,
        &["refuses the entries that n1 sends", "needs the entries from", "which n1 has"],
    );

    // The refusals are one step, however many there are.
    let steps = scene["steps"].as_array().expect("steps");
    let is_refusal =
        |step: &&Value| step["what"].as_str().is_some_and(|what| what.contains("refuses the entries"));
    let most = steps.iter().filter(is_refusal).filter_map(|step| step["times"].as_u64()).max();
    assert!(steps.len() <= 12 && most > Some(100), "{scene:#}");
}

#[test]
fn steps_that_were_not_read_to_the_end_are_not_said_to_stop() {
    let lasting = |duration| {
        said(&format!(
            r#"duration: "{duration}", cluster: (voters: 3, first_leader: 1, bug: NextIndexStuck), {CLIENTS},
            faults: [(at: "100ms", for: "500ms", do: Crash(Node(3))), (at: "500ms", do: Transfer(Node(2)))],
            settle: (from: "1s"), expect: [NoLaggards(within: "1s")]"#
        ))
    };
    let (short, long) = (lasting("3s"), lasting("90s"));
    assert!(short.contains("such steps until") && !short.contains("[at least"), "{short}");
    assert!(long.contains("[at least") && !long.contains("such steps until"), "{long}");
}

#[test]
fn a_failed_transfer_names_the_request_that_never_came() {
    let text = said(&format!(
        r#"duration: "2s", cluster: (voters: 3, first_leader: 1, bug: TransferForgotten), {CLIENTS}, {FOUND},
        faults: [(when: On(event: Sent(Entries), from: "1s"), do: Transfer(EventPeer))],
        expect: [NoFailedTransfer(within: "300ms")]"#
    ));
    let parts = [
        "Likely mistake",
        "but did not ask it to campaign",
        "had last acknowledged entry",
        "Expectation failed NoFailedTransfer",
        "begins a transfer",
        "aborts the transfer",
    ];
    assert_in_order(&text, &parts);
}

#[test]
fn a_leader_that_hears_nobody_is_shown_with_its_last_contacts() {
    let text = said(&format!(
        r#"duration: "4s", {CLIENTS}, {FOUND},
        cluster: (voters: 3, first_leader: 1, raft: (check_quorum: true), bug: QuorumNeverExpires),
        faults: [(id: "deaf", at: "1s", do: Deaf(Node(1)))],
        expect: [Count(event: LeaderElected, at_least: 1, during: Fault("deaf"))]"#
    ));
    assert_in_order(&text, &["Likely mistake", "n1 still leads", "hears no quorum", "It had last heard n2"]);
}

#[test]
fn a_deaf_leader_may_stay_in_office_without_check_quorum() {
    for expectation in [
        r#"Count(event: LeaderElected, at_least: 1, during: Fault("deaf"))"#,
        r#"Availability(at_least: 0.9)"#,
        r#"Downtime(at_most: "1s")"#,
    ] {
        let text = said(&format!(
            r#"duration: "6s", {CLIENTS}, {FOUND}, cluster: (voters: 3, first_leader: 1),
            faults: [(id: "deaf", at: "1s", do: Deaf(Node(1)))], expect: [{expectation}]"#
        ));
        assert_in_order(&text, &["Allowed by Raft", "n1 still leads", "Without `check_quorum` it may stay"]);
        assert!(!text.contains("Likely mistake"), "{text}");
    }
}

#[test]
fn a_deposed_leader_is_followed_to_the_first_campaign() {
    let text = said(&format!(
        r#"duration: "4s", cluster: (voters: 3, first_leader: 1), {FOUND},
        faults: [(at: "1s", for: "1s", do: Partition(isolate: Node(3)))],
        expect: [LeaderChanges(at_most: 0, during: Run)]"#
    ));
    assert_in_order(
        &text,
        &["Allowed by Raft", "n3 campaigned at 1.", "while n1 led", "It had last heard the leader"],
    );
}

#[test]
fn a_change_that_is_given_up_shows_what_the_new_node_answered() {
    let fields = format!(
        r#"duration: "8s", cluster: (voters: 3, spares: 1, first_leader: 1), {CLIENTS},
        faults: [(at: "500ms", do: Crash(Node(4))), (at: "1s", do: Replace(old: Node(3), new: 4))],
        expect: [Members(voters: [1, 2, 4])]"#
    );
    let parts =
        ["Allowed by Raft", "n1 gave up the change to replace n3 by n4", "n4 had not answered", "n4 is down"];
    assert_in_order(&said(&format!("{fields}, {FOUND}")), &parts);

    // In a scenario that somebody wrote, the crash is the reason and the software is not accused.
    let text = said(&fields);
    assert!(text.contains("Membership change was given up"), "{text}");
    assert!(!text.contains("Likely mistake") && !text.contains("Nodes involved"), "{text}");
}

#[test]
fn a_failed_transfer_is_not_confused_with_an_earlier_one() {
    let text = said(&format!(
        r#"duration: "6s", cluster: (voters: 3, first_leader: 1, bug: TransferForgotten), {CLIENTS},
        faults: [(at: "500ms", for: "1s", do: Crash(Node(3))), (at: "600ms", do: Transfer(Node(3))),
            (when: On(event: Sent(Entries), from: "4s"), do: Transfer(Node(2)))],
        expect: [NoFailedTransfer(within: "300ms")]"#
    ));
    assert_in_order(&text, &["n1 began a transfer to n2 at 4.", "Caused by: the handover to n2"]);
}

#[test]
fn a_request_that_is_owed_sooner_than_an_election_timeout_is_followed_to_its_last_step() {
    let text = said(&format!(
        r#"duration: "3s", {FOUND},
        cluster: (voters: 3, first_leader: 1, raft: (heartbeat: "20s", election_timeout: ("60s", "120s"))),
        clients: (count: 1, arrival: Scripted, timeout: "500ms", requests: [(at: "1s", node: 1, do: Put)]),
        faults: [(at: "900ms", do: DiskStall(Nodes([2, 3])))],
        expect: [Latency(percentile: 100, at_most: "500ms")]"#
    ));
    assert_in_order(
        &text,
        &["n1 leads, and received a", "had not answered", "AppendEntriesReply to n1 waits"],
    );
}

#[test]
fn a_change_that_had_to_be_counted_shows_what_became_of_it() {
    let text = said(&format!(
        r#"duration: "8s", cluster: (voters: 3, spares: 1, first_leader: 1), {CLIENTS}, {FOUND},
        faults: [(at: "500ms", do: Crash(Node(4))), (at: "1s", do: Replace(old: Node(3), new: 4))],
        expect: [Count(event: ChangeDone, at_least: 1)]"#
    ));
    assert_in_order(&text, &["n1 gave up the change to replace n3 by n4", "Their steps"]);
}

#[test]
fn a_missing_voter_is_not_laid_to_a_later_change_of_another_node() {
    let text = said(&format!(
        r#"duration: "12s", cluster: (voters: 4, spares: 1, first_leader: 1), {CLIENTS}, {FOUND},
        faults: [(at: "500ms", do: Crash(Node(5))), (at: "1s", do: Replace(old: Node(3), new: 5)),
            (at: "10s", do: Remove(Node(4)))],
        expect: [Members(voters: [1, 2, 5])]"#
    ));
    assert!(text.contains("n1 gave up the change to replace n3 by n5"), "{text}");
}

#[test]
fn a_run_in_which_nothing_failed_has_no_scene() {
    assert_eq!(scene("leader-crash"), Value::Null);
}
