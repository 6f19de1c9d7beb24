//! Printed commands work in a shell, whatever the names of files. Names are never commands themselves.

use super::{digest, exits, path, stderr, stdout};
use regex::Regex;
use std::fs;
use std::path::Path;
use std::process::{Command, Output, Stdio};

const PROGRAM: &str = env!("CARGO_BIN_EXE_squall");

/// Names that a shell would split, expand or run, and one that looks like an option.
const NAMES: [&str; 3] = [
    "it's  a \"long\" name, with  blanks that a report would like to break é",
    "$(touch obeyed);`touch obeyed`&[a]*\\",
    "-x",
];

const IDLE: &str = r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 3))"#;

fn squall_in(folder: &Path, arguments: &[&str]) -> Command {
    let mut command = crate::common::command(PROGRAM);
    command.current_dir(folder).args(arguments).stdin(Stdio::null());
    command
}

fn all_of(output: &Output) -> String {
    stdout(output) + &stderr(output)
}

/// The commands in a text that have a file with this name: in backticks, or up to the end of their column.
fn commands(text: &str, name: &str) -> Vec<String> {
    let command = Regex::new(r"squall [a-z]+( ('[^']*'|\\'|[^\s'`])+)+").expect("a pattern");
    let mark = name.split('\'').next_back().expect("a part");
    let all = command.find_iter(text).map(|found| found.as_str().to_owned());
    all.filter(|command| command.contains(mark)).collect()
}

/// Runs a command as a user's shell does. The searches get little time.
fn paste(folder: &Path, command: &str) -> Output {
    let hurry = match command.split(' ').nth(1) {
        Some("explain") => " --trials 0",
        Some("shrink") => " --runs 1",
        Some("advise") => " --calm --seeds 0..10",
        _ => "",
    };
    let script = format!("squall() {{ \"$PROGRAM\" \"$@\"; }}; {command}{hurry}");
    let mut shell = crate::common::command("sh");
    shell.args(["-c", &script]).current_dir(folder).env("PROGRAM", PROGRAM).stdin(Stdio::null());
    shell.output().expect("a shell")
}

#[test]
#[ignore = "volume"]
fn printed_commands_work_when_pasted() {
    for name in NAMES {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path();
        let [broken, plain, profile, out, incident] =
            ["1.ron", "2.ron", "3.ron", "4", "5.ron"].map(|end| format!("./{name}{end}"));
        fs::copy(path("tests/fixtures/ack-before-flush.ron"), folder.join(&broken)).expect("copied");
        fs::copy(path("scenarios/profiles/canary.ron"), folder.join(&profile)).expect("copied");
        fs::write(folder.join(&plain), IDLE).expect("written");
        let metrics = path("tests/released/0.1.6/metrics.prom").display().to_string();
        let (out, incident) = (format!("--out={}", &out[2..]), format!("--out={}", &incident[2..]));

        // Each command, and the exit codes of those that it prints.
        let cases: [(&[&str], &[i32]); 9] = [
            (&["run", &broken], &[0, 1, 1]),
            (&["run", &plain, "--events", "5"], &[0, 3, 3]),
            (&["run", &broken, "--seeds", "3..5", "--quiet", "--fail-fast"], &[1, 0, 1, 1]),
            (&["run", &profile, "--seed", "3"], &[0, 1, 1]),
            (&["run", &profile, "--seeds", "0..2"], &[1]),
            (&["fuzz", &profile, "--seed", "0", &out], &[1, 0, 0]),
            (&["run", &broken, "--seeds", "3..5"], &[1, 1]),
            (&["diagnose", &metrics, "--seeds", "0..10", &incident], &[0]),
            (&[&broken], &[1]),
        ];
        for (arguments, codes) in cases {
            let text = all_of(&squall_in(folder, arguments).output().expect("the program runs"));
            let commands = commands(&text, name);
            assert_eq!(commands.len(), codes.len(), "{commands:#?} in\n{text}");
            for (command, code) in commands.iter().zip(codes) {
                println!("{command}");
                exits(&paste(folder, command), *code);
            }
        }
        assert!(!folder.join("obeyed").exists());
    }
}

/// It fails with every seed. It runs only with `--implementation`, since no file may start a program.
const NAMES_A_PROGRAM: &str = r#"(format: 1, name: "x", duration: "3s", clients: (count: 1, arrival: OpenLoop(rate: 20)),
    cluster: (voters: 3, implementation: Guest("exec:false")),
    faults: [(at: "1s", do: Crash(Leader))], expect: [Downtime(at_most: "50ms")])"#;

#[test]
fn printed_commands_give_the_same_run_whatever_the_options() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    fs::write(folder.join("own.ron"), NAMES_A_PROGRAM).expect("written");
    let limited = NAMES_A_PROGRAM.replace("format: 1,", "format: 1, events: 50,");
    fs::write(folder.join("limited.ron"), limited).expect("written");

    let cases = [
        "own.ron",
        "own.ron --until 1500ms",
        "own.ron --events 70",
        "limited.ron --events 1000000",
        "quick",
        "quick --recover-within 30s",
        "quick --learn --series 3",
    ];
    let mut seed = 1_u64;
    for case in cases {
        let first =
            stdout(&paste(folder, &format!("squall run {case} --seed {seed} --implementation Squall")));
        let replays = commands(&first, "squall run ");
        assert!(!replays.is_empty(), "{case}: {first}");
        for command in replays {
            assert_eq!(digest(&stdout(&paste(folder, &command))), digest(&first), "{command}");
        }
        for command in commands(&first, "squall explain ") {
            exits(&paste(folder, &command), 0);
        }

        // The digest draws the next seed.
        seed = u64::from_str_radix(&digest(&first)[..8], 16).expect("a number");
    }
}

#[test]
fn reports_of_many_runs_keep_the_implementation_in_their_commands() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("own.ron"), NAMES_A_PROGRAM).expect("written");

    for case in ["run own.ron", "run own.ron --form markdown", "fuzz own.ron --trials 0"] {
        let text =
            stdout(&paste(folder.path(), &format!("squall {case} --seeds 0..3 --implementation Squall")));
        let commands = commands(&text, ".ron");
        assert!(!commands.is_empty(), "{text}");
        for command in commands {
            exits(&paste(folder.path(), &command), if command.starts_with("squall explain") { 0 } else { 3 });
        }
    }
}

#[test]
fn the_pattern_for_a_folder_works_when_pasted() {
    for name in NAMES {
        let folder = tempfile::tempdir().expect("a folder");
        fs::create_dir(folder.path().join(name)).expect("made");
        fs::write(folder.path().join(name).join("a.ron"), IDLE).expect("written");

        let error = stderr(&squall_in(folder.path(), &["run", "--", name]).output().expect("it runs"));
        let pattern = error.split_once(" in it write ").and_then(|(_, it)| it.strip_suffix(", in quotes\n"));
        exits(&paste(folder.path(), &format!("squall run {}", pattern.expect(&error))), 0);
    }
}

#[test]
fn a_line_break_in_a_name_stays_in_the_comment_of_a_script() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("a\nb.ron"), IDLE).expect("written");
    for arguments in [&["resolve", "a\nb.ron", "-o", "script.ron"][..], &["check", "script.ron"]] {
        exits(&squall_in(folder.path(), arguments).output().expect("it runs"), 0);
    }
}

#[test]
fn github_obeys_no_name() {
    let folder = tempfile::tempdir().expect("a folder");
    for name in ["::error::hello", " ::error::hello", "a ##[error]hello"] {
        let file = format!("{name}.ron");
        fs::write(folder.path().join(&file), IDLE.replace("\"x\"", &format!("{name:?}"))).expect("written");
        let unknown_option = format!("--x\n{name}");

        let lines: [&[&str]; 7] = [
            &["run", &file],
            &["run", &file, "--json"],
            &["run", &file, "--seeds", "0..2"],
            &["run", &file, "cold-start"],
            &["explain", &file, "--trials", "0"],
            &["check", &file],
            &["run", &unknown_option],
        ];
        for arguments in lines {
            let output = squall_in(folder.path(), arguments).env("GITHUB_ACTIONS", "true").output();
            let output = output.expect("the program runs");
            let text = all_of(&output);
            let is_obeyed = |line: &str| line.trim_start().starts_with("::") || line.contains("##[");
            assert!(text.contains("hello") && !text.lines().any(is_obeyed), "{arguments:?}:\n{text}");

            if arguments.contains(&"--json") {
                let answer: serde_json::Value = serde_json::from_slice(&output.stdout).expect("JSON");
                assert_eq!(answer["runs"][0]["scenario"], name);
            }
        }
    }
}

#[test]
fn a_finding_of_a_mixture_names_one_profile_and_the_digest_of_its_replay() {
    let folder = tempfile::tempdir().expect("a folder");
    let run = |arguments: &[&str]| squall_in(folder.path(), arguments).output().expect("it runs");
    for seed in ["0", "1", "2", "3"] {
        exits(&run(&["fuzz", "default", "--seed", seed, "--events", "50", "-o", "."]), 3);
        let text = fs::read_to_string(folder.path().join("default-livelock.ron")).expect("a finding");

        assert_eq!(text.matches("from the profile default ").count(), 2, "{text}");
        assert!(text.contains("name: \"default\""), "{text}");
        let replayed = stdout(&run(&["run", "default-livelock.ron"]));
        assert!(text.contains(&format!("`squall run`.\n// digest: {}\n", digest(&replayed))), "{text}");
    }
}
