//! Checks the guide to the four failures: its scenarios, the outputs of its commands, and its workflow.

use crate::common::path;
use regex::Regex;
use std::fs;
use std::path::Path;
use std::process::{Command, Output, Stdio};

fn read(file: &str) -> String {
    fs::read_to_string(path(file)).expect(file)
}

fn shell(command: &str, folder: &Path) -> Output {
    let programs = Path::new(env!("CARGO_BIN_EXE_squall")).parent().expect("a folder");
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", command]).current_dir(folder).env_clear().env("PATH", programs).stdin(Stdio::null());
    shell.output().expect("a shell")
}

/// Asserts that a text has these lines in this order, apart from their indents.
fn assert_has_lines(text: &str, excerpt: &str) {
    let mut lines = text.lines().map(str::trim);
    for wanted in excerpt.lines().map(str::trim).filter(|line| !line.is_empty()) {
        assert!(lines.any(|line| line == wanted), "{wanted}\nis not in\n{text}");
    }
}

#[test]
#[ignore = "volume"]
fn each_command_prints_the_lines_that_follow_it() {
    let (block, folder) = (Regex::new(r"(?s)```console\n\$ (.*?)```").unwrap(), tempfile::tempdir().unwrap());
    for page in ["README.md", "docs/failures.md"].map(read) {
        assert!(block.is_match(&page));
        for session in block.captures_iter(&page) {
            for step in session[1].split("\n$ ") {
                let (command, excerpt) = step.split_once('\n').expect("an output");
                let output = shell(command, folder.path());
                let code = if excerpt.contains("verdict: expectation") { 3 } else { 0 };
                assert_eq!(output.status.code(), Some(code), "{command}: {output:?}");
                assert_has_lines(&String::from_utf8_lossy(&output.stdout), excerpt);
            }
        }
    }
}

#[test]
fn the_scenarios_are_those_that_come_with_squall() {
    let (block, guide) = (Regex::new(r"(?s)```ron\n// (\S+)\n(.*?)```").unwrap(), read("docs/failures.md"));
    assert_eq!(block.find_iter(&guide).count(), 8);
    for scenario in block.captures_iter(&guide) {
        assert_has_lines(&read(&format!("scenarios/{}.ron", &scenario[1])), &scenario[2]);
    }
}

#[test]
fn the_workflow_passes_with_a_cure_and_fails_without_it() {
    let workflow = read("examples/ci/scenarios.yml");
    let step = workflow.lines().find(|line| line.contains("squall run")).expect("a step");
    let step = step
        .replace("run: ", "PATH=/usr/bin:/bin ")
        .replace("~/.squall/bin/squall", env!("CARGO_BIN_EXE_squall"));

    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("scenarios")).unwrap();
    let cured = read("scenarios/cures/partition-cured.ron");
    let weak = cured.replace("pre_vote: true", "pre_vote: false");
    for (name, scenario, code) in [("cluster", &weak, 0), ("mine", &cured, 0), ("mine", &weak, 1)] {
        fs::write(folder.path().join(format!("scenarios/{name}.ron")), scenario).unwrap();
        let output = shell(&step.replace("0..100", "0..3"), folder.path());
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
    assert!(fs::read_dir(folder.path().join("failures")).unwrap().count() > 0);
}

#[test]
#[ignore = "volume"]
fn the_workflow_fails_only_for_a_regression_and_opens_its_summary_with_it() {
    let workflow = read("examples/ci/scenarios.yml");
    let mut steps = workflow.lines().filter_map(|line| line.trim().strip_prefix("run: ~/.squall/bin/"));
    let step = steps.find(|step| step.contains("fuzz")).expect("a step");

    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("scenarios")).unwrap();
    let write = |case: &str| {
        fs::write(
            folder.path().join("scenarios/cluster.ron"),
            read(&format!("tests/cli/failure_modes/{case}.ron")),
        )
        .unwrap();
    };
    let job = || {
        fs::write(folder.path().join("summary"), "").unwrap();
        let variables = "GITHUB_ACTIONS=true GITHUB_STEP_SUMMARY=summary GITHUB_SHA=6b1f5330";
        shell(&format!("export {variables}; {step} --seeds 0..116 --trials 0"), folder.path())
    };

    // The first job names the command that makes the baseline.
    write("accept-before");
    let refusal = String::from_utf8(job().stderr).unwrap();
    shell(refusal.lines().find(|line| line.starts_with("  squall fuzz")).expect(&refusal), folder.path());
    assert_eq!(job().status.code(), Some(0));

    write("accept-after");
    assert_eq!(job().status.code(), Some(3));
    let summary = fs::read_to_string(folder.path().join("summary")).unwrap();
    let (opening, _) = summary.split_once("## All failure modes").expect(&summary);
    assert!(opening.contains("| leader-deaf | regression |"), "{summary}");
}

#[test]
fn every_form_of_report_names_an_idle_defence() {
    let folder = tempfile::tempdir().unwrap();
    let cured = read("scenarios/cures/partition-cured.ron");
    fs::write(
        folder.path().join("a.ron"),
        cured.replace("pre_vote: true", "pre_vote: true, check_quorum: true"),
    )
    .unwrap();

    for flags in ["", "--full", "--quiet", "--seeds 0..2 --out out", "--seeds 0..2 --quiet", "cold-start"] {
        let output = shell(&format!("squall run a.ron {flags} 2>&1"), folder.path());
        let text = String::from_utf8_lossy(&output.stdout);
        let idle: Vec<&str> = text.lines().filter(|line| line.starts_with("no effect")).collect();
        assert!(matches!(idle[..], [line] if line.contains(": check-quorum: ")), "{flags}: {text}");
    }

    let json: serde_json::Value =
        serde_json::from_slice(&shell("squall run a.ron --json", folder.path()).stdout).unwrap();
    let effects = json["runs"][0]["effects"].as_array().unwrap();
    assert!(effects[0]["counts"]["messages_lost"].as_u64() > Some(0), "{effects:?}");
    assert!(effects.iter().any(|effect| effect["name"] == "check-quorum" && effect["took_effect"] == false));
}
