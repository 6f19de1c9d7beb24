use super::*;
use serde_json::{Value, json};
use squall_core::rng::{Stream, below};
use squall_core::trace::Record;
use squall_runner::Run;

const MILLISECOND: u64 = 1_000_000;

fn ask(question: &Value) -> Value {
    let answer = Engine::default().answer(&question.to_string());
    serde_json::from_str(&answer).expect("JSON")
}

/// The answer after some edits, written as `MILLISECOND ACTION NUMBER` between commas. The number is a node,
/// or a fault to end.
fn play(lesson: Option<usize>, edits: &str) -> Value {
    let mut answer = ask(&json!({ "lesson": lesson }));
    for edit in edits.split_terminator(", ") {
        let [at, action, number] = edit.split(' ').collect::<Vec<_>>()[..] else { panic!("{edit}") };
        let [at, number] = [at, number].map(|it| it.parse::<u64>().expect("a number"));
        let edit = json!({
            "at": at * MILLISECOND, "do": action, "node": number, "from": 1, "to": number,
            "faults": [number], "on": true,
        });
        answer = ask(&json!({ "lesson": lesson, "scenario": answer["scenario"], "edit": edit }));
        assert_eq!(answer["error"], Value::Null, "{edit}");
    }
    answer
}

fn plan_of(answer: &Value) -> Plan {
    scenario::read(answer["file"].as_str().expect("a file")).expect("a scenario").0
}

fn records(answer: &Value) -> Vec<Record> {
    let (plan, mut records) = (plan_of(answer), Vec::new());
    Run::new(&plan).watch(&mut records).expect("no panic");
    records
}

#[test]
fn each_task_is_solved_by_its_solution_and_not_by_a_near_miss() {
    let attempts = [
        ("100 time_out 3", "100 time_out 2"),
        ("100 crash 1", "100 crash 2, 200 time_out 3"),
        ("100 put 2", "100 get 1"),
        ("100 crash 4, 100 crash 5, 200 put 1", "100 crash 3, 100 crash 4, 100 crash 5, 200 put 1"),
        ("1 time_out 1, 1 time_out 2, 1 time_out 3", "1 time_out 1, 1 time_out 2"),
        ("100 isolate 1, 110 put 1, 900 end 0", "100 put 1, 200 isolate 1, 900 end 0"),
        ("1 time_out 3, 900 time_out 3", "1 time_out 3"),
        ("62 crash 1, 62 crash 2, 63 end 0", "200 crash 1, 200 crash 2, 201 end 0"),
        ("100 isolate 1, 900 put 2, 1200 get 1", "100 isolate 1, 900 get 1, 1200 put 2"),
        ("50 pre_vote 0, 100 isolate 2, 900 end 1", "100 isolate 2, 900 end 0"),
        ("100 add 4, 400 hand_over 4", "100 add 4"),
        ("100 crash 3, 200 put 1, 210 put 1, 220 put 1, 230 put 1, 900 end 0", "100 crash 3, 900 end 0"),
        ("0 breaker 0, 100 pause 3, 300 put 1, 500 end 0", "100 pause 3, 300 put 1, 500 end 0"),
        ("0 priority 0, 100 flood 3", "100 flood 3"),
        ("0 checksums 0, 100 corrupt 3, 100 put 1, 150 end 0", "100 corrupt 3, 100 put 1, 150 end 0"),
        ("0 backoff 0, 1500 flood 1", "1500 flood 1"),
    ];
    assert_eq!(attempts.len(), LESSONS.len());
    for (number, (solution, miss)) in (1..).zip(attempts) {
        let solved = ["", miss, solution].map(|edits| play(Some(number), edits)["solved"].is_u64());
        assert_eq!(solved, [false, false, true], "lesson {number}");
    }
}

#[test]
fn a_leader_that_gets_past_the_point_of_a_lesson_does_not_solve_it() {
    for (lesson, edits) in
        [(1, "900 hand_over 3"), (7, "900 time_out 3"), (7, "1 time_out 3, 900 hand_over 3")]
    {
        let answer = play(Some(lesson), edits);
        let report = Run::new(&plan_of(&answer)).one_of_many().judge().report();
        assert!(report.leaderships.iter().any(|reign| reign.leader.0 == 3), "{edits}");
        assert_eq!(answer["solved"], Value::Null, "{edits}");
    }
}

#[test]
fn each_bug_is_described() {
    let meanings = bug_meanings();
    for bug in Bug::ALL {
        assert!(meanings[format!("{bug:?}").as_str()].contains(' '), "{bug:?}");
    }
}

#[test]
fn an_edit_changes_nothing_before_its_moment() {
    let before = |answer: &Value| {
        Vec::from_iter(records(answer).into_iter().take_while(|it| it.time.nanos() < 500 * MILLISECOND))
    };
    let past = before(&play(Some(11), "100 put 2"));
    for action in [
        "crash",
        "pause",
        "isolate",
        "stall_disk",
        "time_out",
        "put",
        "get",
        "hand_over",
        "remove",
        "pre_vote",
    ] {
        let answer = play(Some(11), &format!("100 put 2, 500 {action} 2"));
        assert_eq!(before(&answer), past, "{action}");
    }

    assert_eq!(before(&play(None, "500 corrupt 2")), before(&play(None, "")));

    // Only the first flood changes the past, since it gives all messages a cost.
    assert_eq!(before(&play(None, "900 flood 3, 500 flood 2")), before(&play(None, "900 flood 3")));
}

#[test]
#[ignore = "slow"]
fn random_edits_give_an_error_or_a_file_with_the_digest_of_the_page() {
    let actions = "crash pause isolate stall_disk time_out cut end drop delay put get hand_over add add_new remove pre_vote plant \
                   forget_fault forget_request flood corrupt breaker priority checksums read_index backoff";
    let actions: Vec<&str> = actions.split(' ').collect();
    let mut made = std::collections::BTreeSet::new();
    for seed in 0..8 {
        let mut stream = Stream::new(seed, "edits", 0, 0);
        let mut draw = |bound: usize| below(stream.word(), bound as u64) as usize;
        let mut scenario =
            json!(r#"(format: 1, name: "test", duration: "2s", cluster: (voters: 3, spares: 1))"#);
        for _ in 0..40 {
            let action = actions[draw(actions.len())];
            let edit = json!({
                "at": draw(2_100) as u64 * MILLISECOND, "do": action, "node": draw(6), "from": draw(5), "to": draw(5),
                "one_way": draw(2) == 0, "on": draw(2) == 0, "by": ([0, MILLISECOND, u64::MAX][draw(3)]), "faults": [draw(4)],
                "place": draw(4), "bug": format!("{:?}", Bug::ALL[draw(Bug::ALL.len())]),
            });
            let answer = ask(&json!({ "scenario": scenario, "edit": edit }));
            if answer["error"].is_null() {
                assert_eq!(
                    answer["digest"],
                    Run::new(&plan_of(&answer)).judge().assess().digest.to_string(),
                    "{edit}"
                );
                scenario = answer["scenario"].clone();
                made.insert(action);
            }
        }
    }
    assert_eq!(made.len(), actions.len(), "{made:?}");
}

#[test]
fn forgetting_a_fault_keeps_what_others_wait_for() {
    let scenario = r#"(format: 1, name: "test", duration: "2s", cluster: (voters: 3), faults: [(at: "1s", do: Pause(Node(1))),
        (id: "first", at: "1s", do: Crash(Node(2))), (when: Fault("first"), do: Crash(Node(3)))])"#;
    let forget = |place| {
        ask(&json!({ "scenario": scenario, "edit": { "at": 0, "do": "forget_fault", "place": place } }))
    };
    assert!(forget(0)["file"].as_str().is_some_and(|file| file.contains(r#"when: Fault("first")"#)));
    assert!(forget(1)["error"].as_str().is_some_and(|error| error.contains("waits for this one")));
}

#[test]
fn what_is_beyond_the_limits_is_refused() {
    for (fields, error) in [
        (r#"duration: "2h", cluster: (voters: 3)"#, "7200 seconds"),
        (r#"duration: "1s", cluster: (voters: 65)"#, "65 nodes"),
        (r#"duration: "1s", cluster: (voters: 3), clients: (count: 101)"#, "101 clients"),
        (
            r#"duration: "1s", cluster: (voters: 3), clients: (count: 1, value_bytes: 5000)"#,
            "5000 bytes in a value",
        ),
        (r#"duration: "1s", cluster: (voters: 3), clients: (count: 1, keys: 100000)"#, "bytes in all keys"),
        (r#"duration: "1h", cluster: (voters: 9)"#, "more than 450000 events"),
        (&format!("{} duration", " ".repeat(limits::SCENARIO_BYTES)), "bytes of text"),
    ] {
        let answer = ask(&json!({ "scenario": format!(r#"(format: 1, name: "test", {fields})"#) }));
        assert!(
            answer["error"].as_str().is_some_and(|it| it.contains(error)),
            "{error}: {}",
            answer["error"]
        );
    }
    assert_eq!(ask(&json!({ "lesson": 0 }))["error"], "there is no lesson 0");
}
