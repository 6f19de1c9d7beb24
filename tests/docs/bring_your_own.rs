//! Checks docs/bring-your-own.md and docs/tokio.md: their code and output are those of the tested examples.

#[path = "../../examples/primary-with-backups.rs"]
#[allow(dead_code, reason = "its program is not run here")]
mod example;

use std::fs;

const GUIDE: &str = "docs/bring-your-own.md";

/// The blocks of the guide of this kind.
fn blocks(kind: &str) -> Vec<String> {
    blocks_of(GUIDE, kind)
}

fn blocks_of(guide: &str, kind: &str) -> Vec<String> {
    let guide = fs::read_to_string(guide).expect("the guide");
    let mut blocks = Vec::new();
    let mut block: Option<Vec<&str>> = None;
    for line in guide.lines() {
        match (&mut block, line.trim_start().strip_prefix("```")) {
            (None, Some(info)) if info == kind => block = Some(Vec::new()),
            (Some(lines), Some("")) => {
                blocks.push(lines.join("\n"));
                block = None;
            }
            (Some(lines), _) => lines.push(line),
            (None, _) => {}
        }
    }
    assert!(!blocks.is_empty(), "there is none of {kind}");
    blocks
}

#[test]
fn its_code_is_that_of_the_example() {
    let source = fs::read_to_string("examples/primary-with-backups.rs").expect("the example");
    for block in blocks("rust") {
        assert!(source.contains(&block), "not in the example:\n{block}");
    }
    let scenario = fs::read_to_string("examples/primary-with-backups/primary-crash.ron").expect("a scenario");
    for block in blocks("ron") {
        assert!(scenario.contains(&block), "not in the scenario:\n{block}");
    }
}

#[test]
fn a_test_runs_commands_and_repeats_itself_in_their_hints() {
    let test = "docs::bring_your_own::example::squall";
    let folder = tempfile::tempdir().expect("a folder");
    let run = |scenario: &str| {
        let mut command = crate::common::command(std::env::current_exe().expect("this program"));
        command.args(["--exact", test, "--", "run", scenario, "--page"]).arg(folder.path().join("run.html"));
        let output = command.output().expect("it runs");
        (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
    };

    let (has_passed, text) = run("examples/primary-with-backups/primary-crash.ron");
    assert!(has_passed && text.contains(&format!("--exact {test} -- ")), "{text}");
    assert!(folder.path().join("run.html").exists());
    assert!(!run("no-such-file.ron").0);
}

#[test]
fn the_guide_to_tokio_shows_its_example() {
    let read = |file: &str| fs::read_to_string(format!("examples/tokio-raft/{file}")).expect(file);
    let manifest = read("Cargo.toml").replace("../..", "../squall");
    let sources = [read("src/simulate.rs"), read(".cargo/config.toml"), manifest].concat();
    for block in ["rust", "toml"].into_iter().flat_map(|kind| blocks_of("docs/tokio.md", kind)) {
        assert!(sources.contains(&block), "not in the example:\n{block}");
    }
}

/// Cargo ignores our profiles in a user's build, so the guide and the workflow have to repeat them.
#[test]
fn it_leaves_the_same_crates_unoptimised_as_our_own_build() {
    let read = |file| fs::read_to_string(file).expect(file);
    let (manifest, workflow) = (read("Cargo.toml"), read("examples/ci/rust.yml"));
    let blocks = blocks("toml");

    let lines_of = |text: &str, profile: &str| {
        let (_, table) = text.split_once(&format!("[profile.{profile}.package]\n"))?;
        let lines = table.lines().take_while(|line| !line.is_empty());
        let is_ours = |line: &&str| line.starts_with("squall") && !line.contains("-tests.");
        Some(Vec::from_iter(
            lines.filter(is_ours).filter(|line| line.ends_with("opt-level = 0")).map(String::from),
        ))
    };
    let in_guide = |profile| blocks.iter().find_map(|block| lines_of(block, profile)).expect(profile);

    let mut ours = lines_of(&manifest, "release").expect("a profile");
    assert_eq!(in_guide("release"), ours);
    for line in &ours {
        let flag = format!("--config profile.release.package.{}\n", line.replace(' ', ""));
        assert!(workflow.contains(&flag), "{flag}");
    }

    // Cargo warns of a crate that is not in the build, and tests do without the program.
    let (program, _) =
        manifest.split_once("program = [").and_then(|(_, rest)| rest.split_once(']')).expect("a list");
    ours.retain(|line| !program.contains(&format!("\"dep:{}\"", line.trim_end_matches(".opt-level = 0"))));
    assert_eq!(in_guide("test"), ours);
}

/// With `UPDATE` set in the environment the guide is written anew; its difference needs a review like code.
#[test]
#[ignore = "slow"]
fn what_it_shows_is_what_the_example_finds() {
    let found = example::STORM.hunt("partitions", 0..1000).expect("a run that fails").to_string();
    let (head, _) = found.split_once("//\n// Chain of causes").expect("a chain of causes");
    let shown = blocks("text").pop().expect("one");
    if std::env::var_os("UPDATE").is_some() {
        let guide = fs::read_to_string(GUIDE).expect("the guide");
        let new = format!("```text\n{}\n```", head.trim_end());
        let old = if shown.is_empty() { "```text\n```".to_owned() } else { format!("```text\n{shown}\n```") };
        assert!(guide.contains(&old));
        fs::write(GUIDE, guide.replace(&old, &new)).expect("a file that can be written");
    } else {
        assert_eq!(shown, head.trim_end());
    }
}
