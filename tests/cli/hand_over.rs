//! `squall` hands a command over to `squall-guests`, or says how to get that program.
#![cfg(unix)]

use super::{exits, path, stderr, stdout};
use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::process::Output;
use tempfile::TempDir;

const SCENARIO: &str =
    r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 3, implementation: Guest("node.wasm")))"#;

const COMMANDS: [&str; 6] = [
    "lab raft --part 3B",
    "run leader-crash --implementation node.wasm",
    "fuzz --implementation OpenRaft",
    "compare leader-crash --implementations Squall,node.wasm",
    "explain module.ron",
    "check leader-crash module.ron",
];

/// A folder with `squall` and a scenario that names a module.
fn installed() -> TempDir {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).expect("a folder");
    fs::hard_link(env!("CARGO_BIN_EXE_squall"), folder.path().join("squall")).expect("a link");
    fs::write(folder.path().join("module.ron"), SCENARIO).expect("written");
    folder
}

fn run(folder: &TempDir, arguments: &str) -> Output {
    let input = File::open(folder.path().join("module.ron")).expect("a scenario");
    let mut command = crate::common::command(folder.path().join("squall"));
    command.args(arguments.split(' ')).current_dir(folder.path()).env("PATH", "").stdin(input);
    command.output().expect("it runs")
}

#[test]
fn the_other_program_gets_the_arguments_and_all_of_the_output() {
    let folder = installed();
    symlink("/bin/echo", folder.path().join("squall-guests")).expect("a link");
    for command in COMMANDS {
        assert_eq!(stdout(&run(&folder, command)), format!("{command}\n"));
    }
    assert_eq!(stdout(&run(&folder, "check leader-crash")), "leader-crash: ok\n");
    let piped = run(&folder, "run -");
    exits(&piped, 2);
    assert!(stderr(&piped).contains("name it with `--implementation`"), "{}", stderr(&piped));
}

#[test]
fn a_missing_program_or_a_copy_of_squall_in_its_place_is_an_error() {
    let folder = installed();
    for _ in 0..2 {
        for command in COMMANDS {
            let output = run(&folder, command);
            exits(&output, 2);
            let words = stderr(&output).split_whitespace().collect::<Vec<_>>().join(" ");
            assert!(words.contains("cargo install --locked --path crates/guests"), "{command}: {words}");
        }
        let _ = fs::hard_link(folder.path().join("squall"), folder.path().join("squall-guests"));
    }
}

#[test]
fn the_remedy_is_the_line_of_the_readme() {
    let readme = fs::read_to_string(path("README.md")).expect("the README");
    let line = readme.lines().find(|line| line.contains("--path crates/guests")).expect("the line");

    let folder = installed();
    let has_line = |command, line: &str| stderr(&run(&folder, command)).lines().any(|shown| shown == line);
    assert!(has_line("lab", line));
    assert!(has_line("fuzz --implementation OpenRaft", &format!("{line} --features openraft")));
}
