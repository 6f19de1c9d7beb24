//! What Cargo's usual commands need from the manifests.

use crate::common::path;
use std::fs;

/// The manifests of the crates that can be published, each with its folder.
fn manifests() -> Vec<(String, String)> {
    let crates = fs::read_dir(path("crates")).expect("a folder").map(|entry| entry.expect("a crate").path());
    let folders = crates.chain([path(""), path("scenarios")]);
    let read = |folder: &std::path::Path| fs::read_to_string(folder.join("Cargo.toml")).expect("a manifest");
    folders.map(|folder| (folder.display().to_string(), read(&folder))).collect()
}

/// They use each other's hidden items, which may change in any version.
#[test]
fn sibling_crates_pin_each_others_version() {
    let pin = concat!("version = \"=", env!("CARGO_PKG_VERSION"), "\"");
    let mut siblings = 0;
    for (folder, manifest) in manifests() {
        for line in manifest.lines().filter(|line| line.contains("{ path = ")) {
            assert!(line.contains(pin), "{folder}: {line}");
            siblings += 1;
        }
    }
    assert!(siblings > 10, "{siblings}");
}

#[test]
fn no_crate_turns_its_unit_tests_off() {
    for (folder, manifest) in manifests() {
        assert!(!manifest.contains("\ntest = false"), "{folder}");
    }
}

/// The root's file also applies in the example, and would hide a mistake there.
#[test]
fn the_example_on_tokio_sets_the_flag_itself() {
    let settings = |folder: &str| {
        let text = fs::read_to_string(path(folder).join(".cargo/config.toml")).expect("a file");
        Vec::from_iter(text.lines().filter(|line| !line.starts_with('#')).map(String::from))
    };
    assert_eq!(settings("examples/tokio-raft"), settings(""));
}

/// The crates whose tests `.ci/run` starts by name, each with what it needs beyond Rust.
const TESTED_APART: [(&str, &str); 4] = [
    ("guests", "Go"),
    ("omnipaxos", "the feature of its adapter"),
    ("openraft", "squall-guests, which runs it"),
    ("raft-rs", "protoc"),
];

#[test]
fn cargo_test_runs_the_tests_of_every_crate() {
    let read = |file: &str| fs::read_to_string(path(file)).expect("a manifest");
    let (root, units) = (read("Cargo.toml"), read("tests/units/Cargo.toml"));
    let defaults = root.split("default-members = [").nth(1).and_then(|rest| rest.split(']').next());
    let defaults = defaults.expect("a list");

    for entry in fs::read_dir(path("crates")).expect("a folder") {
        let name = entry.expect("a crate").file_name().display().to_string();
        let is_apart = TESTED_APART.iter().any(|(apart, _needs)| *apart == name);
        if is_apart || defaults.contains(&format!("\"crates/{name}\"")) {
            continue;
        }

        let programs = fs::read_dir(path(&format!("crates/{name}/tests"))).into_iter().flatten();
        let programs = programs.map(|file| format!("tests/{}", file.expect("a test").file_name().display()));
        for file in programs.chain(["src/lib.rs".into()]) {
            let file = format!("crates/{name}/{file}");
            assert!(units.contains(&file), "add {file} to tests/units, or its crate to `default-members`");
        }
    }
}
