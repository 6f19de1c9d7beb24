//! Inputs outside the clone: the built-in folder of scenarios, invalid files in JUnit, and missing shards.

use super::{digest, exits, squall, stderr, stdout};
use std::fs;
use std::path::Path;
use std::process::{Output, Stdio};

const MINE: &str = r#"(format: 1, name: "mine", duration: "1s", cluster: (voters: 3))"#;
const MISSPELT: &str = r#"(format: 1, name: "misspelt", duratio: "3s")"#;
const NOTE: &str = "note: no folder `scenarios` is here; using the one that comes with Squall\n";

fn squall_in(folder: &Path, command: &str) -> Output {
    let mut squall = crate::common::program();
    squall
        .current_dir(folder)
        .args(command.split(' '))
        .stdin(Stdio::null())
        .output()
        .expect("the program runs")
}

/// A folder with these files.
fn folder_with(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    for (name, text) in files {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().expect("a folder"))
            .and_then(|()| fs::write(&path, text))
            .expect("written");
    }
    folder
}

#[test]
#[ignore = "slow"]
fn paths_into_the_built_in_folder_work_as_in_the_clone() {
    let empty = folder_with(&[]);
    for command in [
        "run scenarios/leader-crash.ron --seed 7",
        "run ./scenarios/reads/by-l*.ron --quiet",
        "check scenarios/partial/**/*.ron",
        "explain scenarios/bugs/vote-not-persisted.ron",
        "resolve scenarios/profiles/quick.ron --seed 7",
    ] {
        let (outside, inside) = (squall_in(empty.path(), command), squall(command.split(' ')));
        assert_eq!(
            (outside.status.code(), stdout(&outside)),
            (inside.status.code(), stdout(&inside)),
            "{command}"
        );
        assert_ne!(outside.status.code(), Some(2), "{command}");
        assert_eq!(stderr(&outside).matches(NOTE).count(), 1, "{command}");
        assert!(!stderr(&inside).contains(NOTE), "{command}");
    }
    for (command, code, says) in [
        ("fuzz scenarios/profiles/quick.ron --seeds 0..1", 0, "profile quick"),
        ("study scenarios/studies/lan-crash.ron --seeds 0..1", 0, "written: "),
        ("list scenarios/regressions/local-read.ron", 0, ""),
        ("run scenarios/partial", 2, "write 'scenarios/partial/**/*.ron'"),
        ("run scenarios/regressions/*.ron", 2, "no file matches"),
        ("run scenarios/*.ron", 2, "no file matches"),
        ("check scenarios/**/*.ron", 2, "no file matches"),
        ("run scenarios/nothing/*.ron", 2, "no file matches"),
        ("run scenarios/lib.rs", 2, "no such file"),
    ] {
        let output = squall_in(empty.path(), command);
        exits(&output, code);
        assert!(stderr(&output).contains(says), "{command}: {}", stderr(&output));
    }
}

#[test]
fn a_folder_of_scenarios_hides_the_built_in_one() {
    let own = folder_with(&[("scenarios/cold-start.ron", MINE)]);
    let run = |command| squall_in(own.path(), command);
    assert_eq!(stdout(&run("check scenarios/**/*.ron")), "scenarios/cold-start.ron: ok\n");
    for command in ["run scenarios/cold-start.ron", "run scenarios/cold-start"] {
        assert!(stdout(&run(command)).starts_with("mine  "), "{command}");
    }
    assert!(stdout(&run("run cold-start")).starts_with("cold-start  "));
    for (command, says) in [
        ("run scenarios/leader-crash.ron", "help: `leader-crash` comes with Squall"),
        ("run scenarios/leader-crash", "no such file"),
        ("run scenarios/regressions/local-read.ron", "no such file\nhelp: "),
        ("run scenarios/regressions/*.ron", "no file matches"),
    ] {
        let output = run(command);
        exits(&output, 2);
        assert!(stderr(&output).contains(says), "{command}: {}", stderr(&output));
    }
}

#[test]
fn an_invalid_input_is_a_case_with_an_error_beside_the_others() {
    let folder = folder_with(&[("mine.ron", MINE), ("misspelt.ron", MISSPELT), ("inner/x.txt", "")]);
    let junit = folder.path().join("j.xml");
    for (command, tests, errors, says) in [
        ("run mine.ron misspelt.ron --color always", 2, 1, "duratio"),
        ("run misspelt.ron mine.ron --seeds 0..3", 2, 1, r#"name="runs" value="3""#),
        ("run misspelt.ron", 1, 1, "duratio"),
        ("run gone.ron misspelt.ron", 2, 2, "gone.ron: there is no such file"),
        ("run mine.ron *.nor inner", 3, 2, "no file matches *.nor"),
        ("run mine.ron ./mine.ron", 2, 1, "is named twice"),
        ("fuzz misspelt.ron", 1, 1, "misspelt.ron"),
        ("fuzz qiuck", 1, 1, "did you mean `quick`?"),
    ] {
        exits(&squall_in(folder.path(), &format!("{command} --junit j.xml")), 2);
        let cases = fs::read_to_string(&junit).expect(command);
        let counts = format!(r#"tests="{tests}" skipped="0" errors="{errors}" failures="0""#);
        assert!(cases.contains(&counts) && cases.contains(says), "{command}: {cases}");
        assert_eq!(cases.matches("<error ").count(), errors, "{command}: {cases}");
        assert!(!cases.contains("[0m"), "{command}: {cases}");
        fs::remove_file(&junit).expect("removed");
    }
    let run = |command| squall_in(folder.path(), command);
    let text = stdout(&run("run mine.ron misspelt.ron --junit j.xml"));
    assert!(text.contains("not run: 1\nverdict: incomplete"), "{text}");
    let json = stdout(&run("run mine.ron misspelt.ron --junit j.xml --json"));
    let json: serde_json::Value = serde_json::from_str(&json).expect("JSON");
    assert_eq!(json["invalid"][0]["file"], "misspelt.ron");
    assert_eq!(json["runs"][0]["digest"], digest(&stdout(&run("run mine.ron"))));
    for command in
        ["run mine.ron misspelt.ron --junit misspelt.ron", "fuzz misspelt.ron --junit misspelt.ron"]
    {
        exits(&run(command), 2);
        assert_eq!(fs::read_to_string(folder.path().join("misspelt.ron")).expect("kept"), MISSPELT);
    }
}

#[test]
fn an_invalid_regression_is_a_case_beside_those_of_the_hunt() {
    let folder = folder_with(&[("scenarios/regressions/misspelt.ron", MISSPELT)]);
    exits(&squall_in(folder.path(), "fuzz quick --seeds 0..2 --junit j.xml"), 2);
    let cases = fs::read_to_string(folder.path().join("j.xml")).expect("cases");
    assert!(
        cases.contains(r#"tests="2" skipped="0" errors="1""#) && cases.contains("2 of seeds 0..2"),
        "{cases}"
    );
}

#[test]
fn a_merge_names_missing_seeds_and_their_shards() {
    for (hunt, code, missing, help) in [
        ("quick --seeds 0..6 --shard 1/2", 4, "missing: 3 seeds: 1, 3, 5\n", "shard 2/2,"),
        ("quick --seeds 0..4 --shard 2/3", 4, "missing: 3 seeds: 0, 2..4\n", "shards 1/3, 3/3,"),
        ("quick --learn --seeds 998..1002 --shard 2/2", 4, "missing: 2 seeds: 998..1000\n", "shard 1/2,"),
        ("canary --seeds 0..2 --shard 1/2", 1, "missing: 1 seed: 1\n", "shard 2/2,"),
    ] {
        let folder = folder_with(&[]);
        squall_in(folder.path(), &format!("fuzz {hunt} --out r"));
        let text = squall_in(folder.path(), "merge r");
        exits(&text, code);
        assert!(stdout(&text).contains(missing) && !stdout(&text).contains("vacuous"), "{}", stdout(&text));
        assert_eq!(stdout(&text).contains("verdict: incomplete"), code == 4, "{hunt}");
        assert!(stderr(&text).contains(help), "{hunt}: {}", stderr(&text));
        let json = squall_in(folder.path(), "merge r --json");
        assert!(stderr(&json).contains(missing), "{hunt}: {}", stderr(&json));
        let json: serde_json::Value = serde_json::from_str(&stdout(&json)).expect("JSON");
        assert!(json["missing"][0].is_array() && (json["verdict"] == "vacuous") == (code == 4), "{json}");
    }
}

#[test]
fn retries_without_sessions_are_doubtful_only_if_a_client_writes() {
    for (load, writes) in [
        ("mix: (get: 1.0)", false),
        ("mix: (get: 0.5, cas: 0.5)", true),
        (r#"mix: (get: 1.0), groups: [(name: "app", count: 1, mix: (put: 1.0))]"#, true),
        (r#"groups: [(name: "app", count: 2, mix: (get: 1.0))]"#, false),
    ] {
        let (_folder, file) = super::written(format!(
            r#"(format: 1, name: "retries", duration: "5s", cluster: (voters: 3),
                clients: (count: 2, arrival: OpenLoop(rate: 10), timeout: "1s", retry_after: "100ms", {load}))"#
        ));
        let output = squall(["check", &file]);
        exits(&output, 0);
        assert_eq!(stderr(&output).contains("may take effect twice"), writes, "{load}");
    }
}

#[test]
#[ignore = "adapters"]
fn no_regression_is_skipped_for_its_implementation() {
    let failing = |cluster: &str| {
        format!(
            r#"(format: 1, name: "hasty", duration: "1s", cluster: ({cluster}),
                expect: [LeaderWithin(bound: "1ms", after: Start)])"#
        )
    };
    for (cluster, hunted, code) in [
        ("voters: 3, implementation: RaftRs", "Squall", 3),
        ("voters: 3", "RaftRs", 3),
        ("voters: 3, raft: (max_learners: 2)", "RaftRs", 2),
    ] {
        let folder = folder_with(&[("scenarios/regressions/hasty.ron", &failing(cluster))]);
        exits(&squall_in(folder.path(), &format!("fuzz quick --seeds 0..1 --implementation {hunted}")), code);
    }
}
