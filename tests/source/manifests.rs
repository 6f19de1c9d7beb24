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
