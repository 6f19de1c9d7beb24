//! `--set`, `--vary`, the summary of a study, and the capacity.

use super::{exits, squall, stderr, stdout, written};
use serde_json::{Value, json};
use std::fs;
use std::process::Output;

const ELECTION: &str = r#"(format: 1, name: "election", duration: "5s", cluster: (voters: 5),
    faults: [(id: "kill", at: "2s", do: Crash(Leader))], expect: [LeaderWithin(bound: "2s", after: Fault("kill"))])"#;

const BUSY: &str = r#"(format: 1, name: "busy", duration: "15s", cluster: (voters: 3, host: (cost_per_frame: "4ms")),
    clients: (count: 8, start: "1s", arrival: OpenLoop(rate: 20), mix: (put: 1)))"#;

/// Runs a command, in which `FILE` stands for this file.
fn with(file: &str, command: &str) -> Output {
    squall(Vec::from_iter(command.split(' ').map(|word| word.replace("FILE", file))))
}

fn parsed(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).expect("JSON")
}

/// The output on one line, if it fits a screen.
fn screen(output: &Output) -> String {
    let text = stdout(output);
    let fits =
        |line: &str| line.chars().count() <= 80 || line.contains(": squall ") || line.contains("the page:");
    assert!(text.lines().count() <= 40 && text.lines().all(fits), "{text}");
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[test]
fn set_gives_the_run_of_the_edited_file_and_commands_and_files_carry_it() {
    let (_folder, file) = written(ELECTION);
    let (_other, edited) =
        written(ELECTION.replace("voters: 5", r#"voters: 3, raft: (election_timeout: ("1s", "1.5s"))"#));
    let set = "--set voters=3 --set election_timeout=1s..1.5s";
    let digest = |output: Output| stdout(&output).lines().last().unwrap().to_owned();
    let expected = digest(with(&edited, "run FILE"));
    assert_ne!(digest(with(&file, "run FILE")), expected);

    let output = with(&file, &format!("run FILE {set} --check-determinism"));
    assert!(stdout(&output).contains(&format!("squall explain {file} {set} --seed 0")), "{output:?}");
    assert_eq!(digest(output), expected);
    assert!(stdout(&with(&file, &format!("resolve FILE {set}"))).contains("voters: 3"));

    let table =
        parsed(&with(&file, &format!("fuzz FILE {set} --only leader-crash --trials 0 --json -o FILE.out")));
    assert!(
        fs::read_to_string(table["failure_modes"][0]["file"].as_str().unwrap()).unwrap().contains("1.5s")
    );
    assert_eq!(fs::read_to_string(&file).unwrap(), ELECTION);
}

#[test]
fn each_command_refuses_a_wrong_value() {
    for command in ["run", "explain", "fuzz", "check", "shrink", "resolve", "advise", "score", "play"] {
        let output = squall([command, "leader-crash", "--set", "heartbeat=20"]);
        exits(&output, 2);
        assert!(stderr(&output).contains("20ms"), "{command}: {output:?}");
    }
}

#[test]
fn assignments_beyond_the_limits_are_refused() {
    for (options, message) in [
        (format!("--set faults[0]{}=1", ".a".repeat(20_000)), "at most 32 parts"),
        (format!("--vary faults[0]{}=1,2", ".a".repeat(31)), "at most 32 parts"),
        (format!("--set about={}", "a".repeat(20_000)), "over 16 KiB"),
        (format!("--vary about=a,{}", "a".repeat(20_000)), "over 16 KiB"),
    ] {
        let output = with("leader-crash", &format!("run FILE {options}"));
        exits(&output, 2);
        assert!(stderr(&output).contains(message), "{message}");
    }
}

#[test]
fn a_wrong_question_gets_help() {
    for (command, help) in [
        ("run FILE --set timeout=1s", "`clients.timeout`"),
        ("run FILE --set heartbeat=20", "`--set heartbeat=20ms`"),
        ("run FILE --set voters=5,heartbeat=20ms", "`--set voters=5 --set heartbeat=20ms`"),
        ("run FILE --set voters=3,5", "`--vary voters=3,5`"),
        ("run FILE --set faults[0].at=5", "`--set 'faults[0].at=5s'`"),
        ("run FILE --vary heartbeat=20,50", "`--vary heartbeat=20ms,50ms`"),
        ("run FILE --vary voters=3..7", "`--vary voters=3,4,5,6,7`"),
        ("run FILE --vary election_timeout=1s..2s", "`--set election_timeout=1s..2s`"),
        ("run FILE --vary raft_multiplier=1,5", "`heartbeat` and `election_timeout`"),
        ("run FILE --vary voters=3", "`--set voters=3`"),
        ("run FILE --vary voters=3,0", "--set voters=0"),
        ("run FILE --vary voters=3,5 --vary cluster.voters=1,2", "replace each other"),
        ("run FILE cold-start --vary voters=3,5", "one scenario"),
        ("fuzz quick --set voters=3", "needs a scenario"),
    ] {
        let output = with("leader-crash", command);
        exits(&output, 2);
        assert!(stderr(&output).contains(help), "{command}: {output:?}");
    }
}

#[test]
fn vary_concludes_checks_expectations_and_plots() {
    let (_folder, file) = written(ELECTION);
    let command = "run FILE --vary election_timeout=150ms..300ms,150ms..151ms --page FILE.html";
    let output = with(&file, &format!("{command} --jobs 1"));
    exits(&output, 3);
    assert_eq!(output.stdout, with(&file, &format!("{command} --jobs 3")).stdout);
    assert!(screen(&output).starts_with("Only election_timeout=150ms..300ms meets the goal."), "{output:?}");
    let page = fs::read_to_string(format!("{file}.html")).unwrap();
    let parts = ["meets the goal", "<table", "failover by election_timeout", "expectation failed in"];
    assert!(parts.map(|part| page.find(part).expect(part)).is_sorted());

    let text = stdout(&output);
    exits(&with(&file, text.lines().find_map(|line| line.strip_prefix("  replay: squall ")).unwrap()), 3);
}

#[test]
fn refused_timers_get_a_warning_and_win_in_no_command() {
    let etcd = ELECTION.replace("voters: 5", "voters: 3, like: Etcd, first_leader: 1").replace("5s", "8s");
    let etcd = etcd.replace(r#"bound: "2s""#, r#"bound: "5s""#);
    let (_folder, file) = written(&etcd);
    let (_other, quick) =
        written(etcd.replace("Etcd", r#"Etcd, raft: (election_timeout: ("200ms", "400ms"))"#));
    let (_third, study) = written(format!(
        r#"(format: 1, name: "timers", seeds: (0, 10), measure: Election(after: "kill"), scenario: {etcd},
        grid: [(field: "cluster.raft.election_timeout", values: [("200ms", "400ms"), ("1s", "2s")],
            labels: ["200ms..400ms", "1s..2s"])])"#
    ));

    let vary = "--vary election_timeout=200ms..400ms,1s..2s";
    for output in [
        with(&file, &format!("run FILE {vary} --seeds 0..10")),
        with(&file, &format!("fuzz FILE {vary} --only leader-crash -o FILE.out")),
        with(&study, "study FILE -o FILE.out"),
    ] {
        let text = screen(&output);
        assert!(text.contains("Only election_timeout=1s..2s has valid timers"), "{text}");
        assert!(text.contains("etcd refuses the timers of") && text.contains("(refused)"), "{text}");
    }

    let pair = with(&file, &format!("run FILE {quick} --seeds 0..10"));
    assert!(stderr(&pair).contains("etcd refuses these timers"), "{pair:?}");
    assert!(Vec::from_iter(stdout(&pair).split_whitespace()).join(" ").contains("that etcd refuses, unlike"));
    assert!(
        stderr(&with(&file, "check FILE --set heartbeat=400ms")).contains("`--set election_timeout=2s..4s`")
    );
}

#[test]
fn the_election_that_ends_an_expected_outage_misses_no_goal() {
    let text = screen(&squall(
        "run partial/quorum-loss-pre-vote --set rate=2 --vary check_quorum=false,true --seeds 0..10"
            .split(' '),
    ));
    assert!(text.starts_with("Both values meet the goal, and check_quorum=true is best."), "{text}");
}

#[test]
fn failures_within_the_allowance_meet_the_goal() {
    let (_folder, file) = written(ELECTION.replace(r#"bound: "2s""#, r#"bound: "200ms""#));
    let meets = |flags: &str| {
        let answer = parsed(&with(&file, &format!("run FILE --vary voters=3,5 --seeds 0..20 --json{flags}")));
        answer["sweep"]["cells"][0]["meets_goal"].clone()
    };
    assert_eq!([meets(""), meets(" --allow-failures 90%")], [false, true]);
}

#[test]
fn a_lighter_load_is_worse_in_no_figure() {
    let scenario = |rate: u32| {
        written(format!(
            r#"(format: 1, name: "load", duration: "8s", cluster: (voters: 3, first_leader: 1),
            clients: (count: 2, arrival: OpenLoop(rate: {rate})), faults: [(at: "2s", for: "2s", do: Crash(All))])"#
        ))
    };
    let [(_heavy, heavy), (_light, light)] = [100, 4].map(scenario);
    let text = stdout(&with(&heavy, &format!("run FILE {light} --seeds 0..30")));
    assert!(!text.to_lowercase().contains("worse") && text.contains("All loads are served"), "{text}");
}

#[test]
fn few_seeds_make_no_far_worse_value_an_equal() {
    let (_folder, file) = written("");
    let text = screen(&with(&file, "study lan-crash --seeds 0..10 -o FILE.out"));
    assert!(text.contains("each timeouts=12-24 ms and timeouts=25-50 ms are best as far"), "{text}");
    assert!(text.contains("With timeouts=150-150 ms, each run ends without a leader"), "{text}");
}

#[test]
fn a_study_and_vary_find_the_same_cliff() {
    let (_folder, file) = written(BUSY);
    let (_other, study) = written(format!(
        r#"(format: 1, name: "cliff", seeds: (0, 10), measure: Availability, scenario: {BUSY},
        grid: [(field: "clients.arrival.rate", values: [20, 50, 100])])"#
    ));
    for output in
        [with(&file, "run FILE --vary rate=20,50,100 --seeds 0..10"), with(&study, "study FILE -o FILE.out")]
    {
        assert!(screen(&output).contains("The cluster serves rate=50, but not rate=100"), "{output:?}");
        assert!(screen(&output).contains("latency"), "{output:?}");
    }
}

#[test]
fn fuzz_gives_all_values_the_same_faults() {
    let (_folder, file) = written(ELECTION);
    let command = "fuzz FILE --vary election_timeout=150ms..300ms,3s..6s --only leader-crash -o FILE.out";
    let answer = parsed(&with(&file, &format!("{command} --json")));
    let [quick, slow] = [0, 1].map(|place| &answer["variants"][place]["table"]);
    assert_eq!(quick["long_fault_ns"], slow["long_fault_ns"]);
    assert_eq!([quick, slow].map(|table| table["failure_modes"][0]["failed"] == 0), [true, false]);

    let output = with(&file, command);
    exits(&output, 3);
    assert!(screen(&output).starts_with("Only election_timeout=150ms..300ms meets the goal."), "{output:?}");
    assert!(screen(&output).contains("election_timeout=3s..6s is worse in leader-crash"), "{output:?}");
}

#[test]
fn utilisation_and_capacity_follow_from_the_messages() {
    // The leader gets three messages for each write, and up to 40 replies to heartbeats in a second.
    let (_folder, file) = written(BUSY);
    let run = |flags: &str| parsed(&with(&file, &format!("run FILE --json{flags}")))["runs"][0].take();
    let busy = |run: &Value| run["utilisation"]["mean_ppb"].as_f64().unwrap() / 1e9;
    let calm = run("");
    assert!((0.24..0.42).contains(&busy(&calm)), "{}", busy(&calm));

    let capacity = calm["capacity_per_s"].as_f64().unwrap();
    for (share, code) in [(0.85, 0), (1.25, 3)] {
        let command = format!(
            "run FILE --set rate={} --set duration=60s --set expect=[Availability(at_least:0.9)]",
            capacity * share
        );
        exits(&with(&file, &command), code);
    }

    let slowed = run(" --set faults=[(at:1s,do:Slow(All,2))]");
    assert!((1.9..2.1).contains(&(busy(&slowed) / busy(&calm))), "{}", busy(&slowed));
    assert_eq!(slowed["capacity_per_s"], calm["capacity_per_s"]);
    assert_eq!(run(" --set cost_per_frame=0s")["utilisation"], json!(null));
}

#[test]
fn the_capacity_is_what_the_scenarios_own_clients_can_use() {
    let (_folder, file) = written(BUSY);
    let capacity = |flags: &str| {
        parsed(&with(&file, &format!("run FILE --json{flags}")))["runs"][0]["capacity_per_s"]
            .as_f64()
            .unwrap()
    };
    let (usual, retrying) = (capacity(""), capacity(" --set retry_after=100ms --set sessions=true"));
    assert!(retrying < 0.85 * usual, "{retrying} and {usual}");

    // Answers that come after the deadline are no service, however long clients wait for them.
    assert!(capacity(" --set clients.timeout=20s") < 1.25 * usual);
}

#[test]
fn a_steady_excess_is_no_retry_storm() {
    let (_folder, file) = written(BUSY);
    for (command, is_steady) in [("explain FILE --set rate=110", true), ("explain cures/overload", false)] {
        let text = stdout(&with(&file, &format!("{command} --trials 0")));
        let said = ["The steady load exceeds the capacity", "Retry storm: confirmed"]
            .map(|words| text.contains(words));
        assert_eq!(said, [is_steady, !is_steady], "{text}");
    }
}

#[test]
fn a_guessed_field_is_led_to_the_one_that_means_it() {
    for (guess, help) in [
        ("clients=(count:1,rate:5)", "OpenLoop(rate: ..)"),
        ("backoff=Exponential(max:2s)", "`cap`"),
        ("network=(rtt:70ms)", "half the round trip"),
        ("network=(jitter:5ms)", "a range"),
    ] {
        let output = squall(["check", "leader-crash", "--set", guess]);
        assert!(stderr(&output).contains(help), "{output:?}");
    }
}
