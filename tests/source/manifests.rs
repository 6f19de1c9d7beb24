//! `tests/units` builds the unit tests of the crates with its own dependencies. So no build notices if a
//! crate's manifest lacks one, which `cargo test -p CRATE --lib` and editors need.

use super::layers::sources;
use crate::common::path;
use regex::Regex;
use std::fs::read_to_string;

/// The dependencies in a manifest that come from the workspace.
fn dependencies(folder: &str) -> Vec<String> {
    let manifest = read_to_string(path(folder).join("Cargo.toml")).expect("a manifest");
    let (_, tables) = manifest.split_once("dependencies]\n").expect("dependencies");
    let line = Regex::new(r"(?m)^([\w-]+)(\.| = \{ )workspace = true").expect("a pattern");
    line.captures_iter(tables).map(|found| found[1].to_owned()).collect()
}

#[test]
fn each_crate_declares_what_its_unit_tests_use() {
    let offered = dependencies("tests/units");
    let units = read_to_string(path("tests/units/Cargo.toml")).expect("a manifest");
    let folders = units.lines().filter_map(|line| line.strip_prefix("path = \"../../")?.split_once("/src/"));

    let mut uses = 0;
    for (folder, _) in folders {
        let files = sources(&path(folder).join("src"));
        let text: String = files.iter().map(|file| read_to_string(file).expect("a source")).collect();
        let code: Vec<&str> = text.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
        let declared = dependencies(folder);

        for name in offered.iter().filter(|name| is_used(name, &code)) {
            assert!(declared.contains(name), "{folder}/Cargo.toml lacks `{name}`");
            uses += 1;
        }
    }
    assert!(uses > 40, "{uses}");
}

/// Whether a path in these lines begins with the name of a crate, and no module has that name.
fn is_used(name: &str, code: &[&str]) -> bool {
    let name = name.replace('-', "_");
    let module = format!("mod {name};");
    if code.iter().any(|line| line.ends_with(&module)) {
        return false;
    }

    let beginning = name + "::";
    let goes_on = |letter: char| letter.is_alphanumeric() || "_:".contains(letter);
    code.iter().any(|line| line.match_indices(&beginning).any(|(at, _)| !line[..at].ends_with(goes_on)))
}
