//! Follows the README, the tutorial and the guides of its reading order as a reader would, and runs the
//! workflow for scenarios.

use crate::common::path;
use regex::Regex;
use std::fs;
use std::path::Path;
use std::process::{Output, Stdio};

fn read(file: &str) -> String {
    fs::read_to_string(path(file)).expect(file)
}

fn shell(command: &str, folder: &Path) -> Output {
    let programs = Path::new(env!("CARGO_BIN_EXE_squall")).parent().expect("a folder");
    let programs = format!("{}:/usr/bin:/bin", programs.display());
    let mut shell = crate::common::command("/bin/sh");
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

/// The pages that [`follow`] is given: the README, and then the guides.
pub(super) const FOLLOWED: [&str; 4] =
    ["README.md", "docs/failures.md", "docs/reports.md", "docs/failure-modes.md"];

/// Does what a page says in an empty folder, block by block, and returns the commands that it ran.
///
/// A scenario after "Save this as" is saved, and a `diff` edits it. Each line of an `sh` block is run, and so
/// is each command after a `$`, which must print the lines below it.
fn follow(page: &str) -> Vec<String> {
    let block = Regex::new(r"(?s)(?:Save this as `([\w.]+)`:\n\n)?```(\w+)\n(.*?)```").unwrap();
    let folder = tempfile::tempdir().unwrap();
    let (mut saved, mut commands) = (None, Vec::new());

    let mut run = |command: &str, excerpt: &str| {
        let output = shell(command, folder.path());
        let fails = excerpt.contains("verdict: expectation") || command.contains("exits with 3");
        assert_eq!(output.status.code(), Some(if fails { 3 } else { 0 }), "{page}: {command}: {output:?}");
        assert_has_lines(&String::from_utf8_lossy(&output.stdout), excerpt);
        commands.push(command.to_owned());
    };

    for found in block.captures_iter(&read(page)) {
        let text = &found[3];
        match (found.get(1), &found[2]) {
            (Some(name), _) => {
                let file = saved.insert(folder.path().join(name.as_str()));
                fs::write(file, text).unwrap();
            }
            (None, "diff") => edit(saved.as_ref().expect("a saved file"), text),
            (None, "sh") => text.lines().for_each(|command| run(command, "")),
            (None, "console") => {
                for step in format!("\n{text}").split("\n$ ").skip(1) {
                    let (command, excerpt) = step.split_once('\n').expect("an output");
                    run(command, excerpt);
                }
            }
            _ => {}
        }
    }
    commands
}

/// Applies a diff that replaces one line.
fn edit(file: &Path, diff: &str) {
    let line = |sign: char| diff.lines().find_map(|line| line.strip_prefix(sign)).expect(diff);
    let text = fs::read_to_string(file).unwrap();
    assert!(text.contains(line('-')), "{diff}");
    fs::write(file, text.replace(line('-'), line('+'))).unwrap();
}

#[test]
#[ignore = "slow"]
fn the_readme_leads_from_its_scenario_to_a_green_gate() {
    let commands = follow(FOLLOWED[0]);
    assert!(commands.iter().any(|command| command.contains(" --baseline ")), "{commands:?}");
}

#[test]
#[ignore = "volume"]
fn the_first_guides_work_step_by_step() {
    for page in &FOLLOWED[1..] {
        assert!(!follow(page).is_empty(), "{page} has no command");
    }
}

#[test]
fn the_scenarios_are_those_that_come_with_squall() {
    let (block, guide) = (Regex::new(r"(?s)```ron\n// (\S+)\n(.*?)```").unwrap(), read("docs/failures.md"));
    assert!(block.find_iter(&guide).count() >= 6);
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
