//! Neither the length of a run nor a later campaign loses a finding.

use super::{digest, exits, squall, stdout, without_regressions, written};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Output;

/// A profile with a planted bug, whose runs settle after one of `lengths` and end after the other.
fn profile(bug: &str, (settle, duration): (&str, &str), rate: u32, more: &str) -> String {
    format!(
        r#"(format: 1, name: "mine", duration: "{duration}", settle: "{settle}",
            cluster: (voters: [(3, 1)], flush: ("5ms", "20ms"), bug: {bug}),
            clients: (count: (2, 2), rate: ({rate}, {rate})), {more})"#
    )
}

fn fuzz(profile: &str, options: &[&str], folder: &Path) -> Output {
    let (_folder, file) = written(profile);
    let output =
        without_regressions([&["fuzz", &file, "--out", folder.to_str().expect("plain")], options].concat());
    exits(&output, 1);
    output
}

/// The scenarios in a folder without their comments, by their names.
fn scenarios(folder: &Path) -> BTreeMap<String, String> {
    let files = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
    let named = |file: std::path::PathBuf| {
        let text = fs::read_to_string(&file).expect("a scenario");
        let name = file.file_stem().expect("a name").to_string_lossy().into_owned();
        (name, text.lines().filter(|line| !line.starts_with("//")).collect())
    };
    files.filter(|file| file.extension().is_some_and(|it| it == "ron")).map(named).collect()
}

#[test]
fn a_long_run_ends_soon_after_its_first_violation() {
    // The second profile may waive safety, but has not by the time of the violation.
    let waiving = r#"storm: [(likely: 1, every: ("60m", "70m"), for: ("1s", "1s"), do: LoseFlush(Random))]"#;
    for more in ["", waiving] {
        let folder = tempfile::tempdir().expect("a folder");
        fuzz(&profile("AckBeforeFlush", ("110m", "2h"), 300, more), &["--seed", "0"], folder.path());

        let file = folder.path().join("mine-durable-commit.ron");
        let text = fs::read_to_string(&file).expect("a finding");
        let (plan, _) = squall_language::scenario::read(&text).expect("a scenario");
        assert!(plan.duration < squall_core::time::Duration::from_secs(5), "{text}");

        let again = squall(["run", file.to_str().expect("plain")]);
        exits(&again, 1);
        assert!(text.contains(&format!("// digest: {}\n", digest(&stdout(&again)))), "{text}");
    }
}

#[test]
fn a_finding_gives_way_only_to_a_smaller_one_of_the_same_profile() {
    let folder = tempfile::tempdir().expect("a folder");
    let hunt = |rate, seeds| {
        fuzz(&profile("AckBeforeFlush", ("1s", "2s"), rate, ""), &["--seeds", seeds], folder.path());
        scenarios(folder.path())
    };

    let larger = hunt(10, "0..1");
    let first = hunt(10, "0..8");
    assert_eq!(first.len(), 1);
    assert_ne!(first, larger);
    assert_eq!(hunt(10, "0..8"), first, "the larger runs on the way leave no file");

    let both = hunt(11, "0..8");
    assert_eq!(Vec::from_iter(both.keys()), ["mine-durable-commit", "mine-durable-commit-2"]);
    assert_eq!(both["mine-durable-commit"], first["mine-durable-commit"]);
    assert_eq!(hunt(11, "0..8"), both);
}
