//! The state of a check's model in `squall explain`, and the defences in `squall run --at`.

use super::{squall, stdout, written};
use serde_json::Value;

/// A follower is paused, and the leader's open breaker wrongly withholds heartbeats.
const BREAKER: &str = r#"(
    format: 1, name: "breaker", seed: 1, duration: "3s", strict: (defences: true),
    cluster: (
        voters: 3, first_leader: 1, bug: BreakerShedsHeartbeats,
        rpc: (breaker: (window: 4, open_at: 0.5, cool_down: "700ms", probes: 2)),
    ),
    faults: [(at: "1s", until: "2s", do: Pause(Node(3)))],
)"#;

fn first_violation(file: &str) -> Value {
    let text = stdout(&squall(["explain", file, "--trials", "0", "--json"]));
    serde_json::from_str::<Value>(&text).expect("JSON")["violations"][0].take()
}

fn field<'a>(fields: &'a Value, name: &str) -> &'a Value {
    let found = fields.as_array().expect("fields").iter().find(|field| field["name"] == name);
    found.unwrap_or_else(|| panic!("no `{name}` in {fields}"))
}

/// The records of the events in a model's history that have these words.
fn records(model: &Value, words: &str) -> Vec<u64> {
    let events = model["history"].as_array().expect("events").iter();
    let found = events.filter(|event| event["what"].as_str().expect("words").contains(words));
    found.map(|event| event["record"].as_u64().expect("a record")).collect()
}

#[test]
fn a_breaker_shows_its_state_its_failed_calls_and_their_fault() {
    let (_folder, file) = written(BREAKER);
    let violation = first_violation(&file);
    assert_eq!(violation["linked"], true, "the chain begins with the pause");

    let model = &violation["evidence"][0];
    assert_eq!(model["subject"], "breaker of n1 for n3");
    assert_eq!(field(&model["settings"], "window")["number"], 4);
    assert_eq!(field(&model["state"], "state")["text"], "open");

    let (failures, openings) = (records(model, "failed (result"), records(model, "open its breaker"));
    assert_eq!((failures.len(), openings.len()), (2, 1), "{model}");
    assert!(failures[1] < openings[0], "{model}");
}

#[test]
fn a_lease_shows_the_round_and_the_replies_that_it_rests_on() {
    let model = &first_violation("bugs/lease-ignores-drift")["evidence"][0];
    assert_eq!(field(&model["state"], "clock of n1")["text"], "20 % slow");

    // The round is from before the partition, which is 461 ms old.
    let age = field(&model["state"], "age of the last round that n2 answered")["length_ns"].as_u64();
    assert!(age > Some(461_000_000), "{model}");

    let rounds = records(model, "sent Contact");
    let replies = rounds.iter().flat_map(|round| records(model, &format!("in response to #{round}")));
    assert_eq!(replies.count(), 2, "{model}");
}

#[test]
fn each_part_of_the_model_of_raft_is_handed_over() {
    for (bug, subject, name) in [
        ("stale-vote-counted", "votes of n3", "votes of this term received from"),
        ("stale-ack-counted", "log of n1", "acknowledged by n2 in this term"),
        ("two-nodes-in-one-step", "members and transfers of n1", "configuration"),
    ] {
        let model = &first_violation(&format!("bugs/{bug}"))["evidence"][0];
        assert_eq!(model["subject"], subject, "{bug}");
        field(&model["state"], name);
        assert!(!records(model, "").is_empty(), "{bug}");
    }
}

#[test]
fn a_look_shows_the_defences_and_judges_them_only_in_a_strict_run() {
    for (is_strict, code) in [("true", 1), ("false", 0)] {
        let (_folder, file) = written(BREAKER.replace("true", is_strict));
        let output = squall(["run", &file, "--at", "1500ms"]);
        assert_eq!(output.status.code(), Some(code));
        assert!(stdout(&output).contains("breaker of n1 for n3  state open"), "{}", stdout(&output));
        assert!(!stdout(&squall(["run", &file, "--at", "900ms"])).contains("Defences"));
    }
}
