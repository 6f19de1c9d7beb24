//! A report can be handed on: it says what was tested, and opens with its answer.

use super::{exits, squall, squall_in, stdout, written};
use std::fs;

const CRASH: &str = r#"(format: 1, name: "crash", duration: "3s", cluster: (voters: 3),
    clients: (count: 2, arrival: OpenLoop(rate: 20), timeout: "1s", retry_after: "100ms", sessions: true),
    faults: [(id: "crash", at: "1s", do: Crash(Nodes([1, 2])))], expect: [Downtime(at_most: "1s")])"#;

fn in_one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[test]
fn each_saved_form_opens_with_its_conclusion_and_says_what_was_tested() {
    let (folder, _) = written(CRASH);
    let cases = [
        ("--seed 2", "scenario", "expectation failed", "--seed 2"),
        ("--seeds 0..3", "scenario", "3 of 3 seeds failed", "--seeds 0..3"),
        (
            "--seeds 0..3 --vary voters=3,5",
            "comparison",
            "Only voters=5 meets",
            "--set voters=5 --seeds 0..3",
        ),
    ];
    for (number, (options, name, conclusion, repeat)) in cases.into_iter().enumerate() {
        exits(&squall_in(folder.path(), format!("run scenario.ron {options} --out {number}").split(' ')), 3);

        for form in ["txt", "md", "html"] {
            let saved =
                fs::read_to_string(folder.path().join(format!("{number}/{name}.{form}"))).expect("saved");
            let saved = in_one_line(saved.split("<body>").last().expect("a text")).replace('\\', "");
            assert!(saved.find(conclusion).is_some_and(|place| place < 250), "{options}, {form}:\n{saved}");

            let settings = ["150ms to 300ms", "20 operations a second", "timeout 1s", "Crash(Nodes([1, 2]))"];
            let command = format!("squall run scenario.ron {repeat}");
            for fact in settings.into_iter().chain(["Downtime(", env!("CARGO_PKG_VERSION"), &command]) {
                assert!(saved.contains(fact), "{options}: the {form} lacks {fact}:\n{saved}");
            }
        }
    }
}

#[test]
fn if_any_run_fails_the_worst_run_is_one_that_failed() {
    let (_folder, file) = written(
        r#"(format: 1, name: "reads", duration: "5s",
        cluster: (voters: 5, raft: (read: Lease, sticky: true, check_quorum: true, election_timeout: ("500ms", "1s"))),
        network: (default: (latency: Uniform("19ms", "21ms"))),
        clients: (count: 2, start: "2s", arrival: OpenLoop(rate: 50), mix: (get: 1.0)),
        expect: [Latency(percentile: 99, at_most: "30ms")])"#,
    );
    let text = in_one_line(&stdout(&squall(["run", &file, "--seeds", "0..30"])));
    let (_, worst) = text.split_once("worst run:").expect("a worst run");
    let seed = worst.split(' ').skip_while(|word| *word != "--seed").nth(1).expect("its seed");
    exits(&squall(["run", &file, "--seed", seed]), 3);
}

#[test]
fn a_sweep_names_the_smallest_cluster_that_meets_the_goal() {
    let (_folder, file) = written(CRASH);
    let text = in_one_line(&stdout(&squall(["run", &file, "--seeds", "0..10", "--vary", "voters=7,3,5"])));
    assert!(text.contains("voters=5 is the smallest cluster that meets the goal."), "{text}");
}

#[test]
fn several_scenarios_open_with_those_that_meet_the_goal() {
    let folder = tempfile::tempdir().expect("a folder");
    for (name, voters) in [("three", "voters: 3"), ("five", "voters: 5")] {
        let text = CRASH.replace("voters: 3", voters).replace(r#"name: "crash""#, &format!("name: {name:?}"));
        fs::write(folder.path().join(format!("{name}.ron")), text).expect("written");
    }
    let text = stdout(&squall_in(folder.path(), ["run", "three.ron", "five.ron", "--seeds", "0..10"]));
    assert!(text.trim_start().starts_with("Only `five` meets the goal."), "{text}");
}

#[test]
fn a_diff_opens_as_other_comparisons_do() {
    let (folder, _) = written(CRASH);
    let run = |arguments: &str| stdout(&squall_in(folder.path(), arguments.split(' ')));
    for (name, set) in
        [("3", "voters=3"), ("5", "voters=5"), ("7", "voters=7"), ("stale", "voters=5 --set read=Local")]
    {
        run(&format!("run scenario.ron --seeds 0..10 --set {set} --out {name}"));
    }
    let whole = run("run scenario.ron --seeds 0..10 --json");
    fs::write(folder.path().join("3/whole.json"), whole).expect("written");

    for (old, new, opening) in [
        ("3/scenario", "5", "Only `new` meets the goal."),
        ("3/whole", "5", "Only `new` meets the goal."),
        ("5/scenario", "7", "`old` is the smallest cluster that meets the goal."),
        ("5/scenario", "stale", "Only `old` keeps all guarantees and meets the goal."),
    ] {
        let text = in_one_line(&run(&format!("diff {old}.json {new}/scenario.json")));
        assert!(text.find(opening).is_some_and(|place| place < 200), "{text}");
    }
}

#[test]
#[ignore = "adapters"]
fn implementations_are_compared_by_the_goal_first() {
    let (_folder, file) = written(super::OUTLIVED_LEASE);
    let text = stdout(&squall(["compare", &file, "--implementations", "RaftRs,Squall", "--seeds", "2..4"]));
    let opening = text.lines().nth(1).map(str::trim);
    assert_eq!(opening, Some("Only `Squall` is safe and meets the goal."), "{text}");
}

#[test]
fn a_remedy_that_only_puts_the_trouble_off_beyond_the_faults_is_none() {
    let (_folder, file) = written(
        r#"(format: 1, name: "slow-start", duration: "9s", cluster: (voters: 3, first_leader: 1, raft: (snapshot_every: 2000)),
        clients: (count: 2, arrival: OpenLoop(rate: 20), mix: (put: 1.0)),
        faults: [(at: "0s", do: SlowStateMachine(target: All, load: "5s")),
            (at: "2s", for: "200ms", do: Stop(target: Node(3))), (at: "3s", for: "200ms", do: Stop(target: Node(2)))],
        expect: [Downtime(of: Writes, at_most: "2s")])"#,
    );
    let text = in_one_line(&stdout(&squall(["explain", &file])));
    assert!(text.contains("not if all faults come 27s later: a snapshot every 20000 bytes."), "{text}");
    assert!(text.contains("With 5 voters") && !text.contains("With a snapshot"), "{text}");
}

#[test]
fn learners_that_outlive_all_voters_can_be_made_a_new_cluster() {
    let (_folder, file) = written(
        r#"(format: 1, name: "learners", duration: "6s", cluster: (voters: 3, learners: 2),
        clients: (count: 1, arrival: OpenLoop(rate: 10)), faults: [(at: "1s", do: Crash(Nodes([1, 2, 3])))],
        expect: [Downtime(of: Writes, at_most: "4s")])"#,
    );
    let text = in_one_line(&stdout(&squall(["explain", &file])));
    assert!(text.contains("1. With a forced new cluster of n4 n5, which had not been promoted,"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_defence_that_hurts_is_removed() {
    let (_folder, file) = written(
        r#"(format: 1, name: "defences-hurt", duration: "8s",
        cluster: (voters: 5, host: (cost_per_frame: "100us"), disk: (flush: Uniform("1ms", "3ms")),
            rpc: (breaker: (window: 10))),
        network: (default: (latency: Uniform("200us", "1ms"))),
        clients: (count: 4, arrival: OpenLoop(rate: 200), timeout: "1s", retry_after: "150ms", sessions: true,
            breaker: (window: 10), backoff: (base: "100ms", after_silence: true, budget: (ratio: 0.1))),
        faults: [(at: "2s", for: "2s", do: Flood(target: Leader, rate: 20000))],
        expect: [Downtime(of: Writes, at_most: "2s")])"#,
    );
    let text = in_one_line(&stdout(&squall(["explain", &file])));
    assert!(text.contains("With no circuit breakers"), "{text}");
}
