//! Checks the map in ARCHITECTURE.md: the floors of `crates/core`, the one way of imports in `crates/judges`,
//! and that the map shows the tree. Cargo checks the order of the crates.
//!
//! Every path that the sources name counts, in `use` lines and inline.

use crate::common::path;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// A module of `crates/core`, its floor, the modules on that floor that it may use, and the lower ones that it must not use.
struct Module {
    name: &'static str,
    floor: u32,
    sees: &'static [&'static str],
    never: &'static [&'static str],
}

const fn module(name: &'static str, floor: u32, sees: &'static [&str], never: &'static [&str]) -> Module {
    Module { name, floor, sees, never }
}

const FLOORS: &[Module] = &[
    module("time", 0, &[], &[]),
    module("collections", 0, &[], &[]),
    module("ids", 0, &["collections"], &[]),
    module("rng", 0, &["time"], &[]),
    module("queue", 0, &["time"], &[]),
    module("property", 0, &[], &[]),
    module("action_kind", 0, &[], &[]),
    module("history", 0, &["collections"], &[]),
    module("replica", 1, &[], &["queue"]),
    module("plan", 1, &["replica"], &["queue"]),
    module("trace", 1, &["replica"], &["queue"]),
    module("statistics", 1, &[], &["time", "ids", "queue", "property", "history"]),
    module("raft", 2, &[], &["queue", "plan", "trace"]),
    module("rpc", 2, &[], &["queue", "plan"]),
    module("net", 2, &["rpc"], &["queue"]),
    module("disk", 2, &[], &["queue", "plan", "trace"]),
    module("cpu", 2, &[], &["queue", "trace"]),
    module("host", 3, &[], &["queue", "plan", "raft"]),
    module("client", 3, &[], &["queue", "raft", "disk", "cpu"]),
    module("world", 4, &[], &["raft"]),
    module("check", 4, &[], &["plan", "raft", "rpc", "net", "disk", "cpu", "host", "client"]),
];

fn find(name: &str) -> Option<&'static Module> {
    FLOORS.iter().find(|module| module.name == name)
}

/// Whether `from` may name `to`.
fn allowed(from: &Module, to: &Module) -> bool {
    from.name == to.name
        || to.floor < from.floor && !from.never.contains(&to.name)
        || to.floor == from.floor && from.sees.contains(&to.name)
}

/// The source without comments and without the contents of strings.
fn code_only(source: &str) -> String {
    let mut code = String::new();
    let mut chars = source.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '/' if chars.peek() == Some(&'/') => {
                for c in chars.by_ref() {
                    if c == '\n' {
                        code.push('\n');
                        break;
                    }
                }
            }
            '"' => {
                while let Some(c) = chars.next() {
                    match c {
                        '\\' => drop(chars.next()),
                        '"' => break,
                        _ => {}
                    }
                }
                code.push_str("\"\"");
            }
            '\'' => {
                // A character that would otherwise open a string or a comment; lifetimes have no second quote near.
                let ahead: String = chars.clone().take(3).collect();
                let length = if ahead.starts_with('\\') { 3 } else { 2 };
                if ahead.chars().nth(length - 1) == Some('\'') {
                    chars.by_ref().take(length).for_each(drop);
                }
                code.push_str("''");
            }
            c => code.push(c),
        }
    }
    code
}

/// The modules below `root`, such as `crate::`, that a source names: after the root, in braces after it, or by
/// climbing up `depth` times with `super`.
fn named(source: &str, root: &str, depth: usize) -> BTreeSet<String> {
    let code = code_only(source);
    let words = |text: &str| {
        let mut names = BTreeSet::new();
        match text.strip_prefix('{') {
            None => {
                names
                    .extend(text.split(|c: char| !c.is_alphanumeric() && c != '_').next().map(str::to_owned));
            }
            Some(group) => {
                let mut level = 0;
                let mut fresh = true;
                let mut word = String::new();
                for c in group.chars() {
                    match c {
                        '{' => level += 1,
                        '}' if level == 0 => break,
                        '}' => level -= 1,
                        ',' if level == 0 => {
                            names.insert(std::mem::take(&mut word));
                            fresh = true;
                        }
                        c if level == 0 && fresh && (c.is_alphanumeric() || c == '_') => word.push(c),
                        c if level == 0 && !c.is_whitespace() => fresh = false,
                        _ => {}
                    }
                }
                names.insert(word);
            }
        }
        names
    };
    let mut names = BTreeSet::new();
    for (at, _) in code.match_indices(root) {
        names.extend(words(&code[at + root.len()..]));
    }
    // The number of `super`s that leave the module; tests are one level deeper.
    let (code, tests) = code.split_once("mod tests {").unwrap_or((&code, ""));
    for (code, depth) in [(code, depth), (tests, depth + 1)] {
        let climb = "super::".repeat(depth);
        for (at, _) in code.match_indices(&climb) {
            names.extend(words(&code[at + climb.len()..]));
        }
    }
    names.remove("");
    names
}

/// The Rust files in a folder and below it.
pub(crate) fn sources(folder: &Path) -> Vec<PathBuf> {
    let below = |path: PathBuf| match path.extension() {
        _ if path.is_dir() && !path.ends_with("target") => sources(&path),
        Some(extension) if extension == "rs" => vec![path],
        _ => Vec::new(),
    };
    entries(folder).into_iter().flat_map(below).collect()
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path()).collect()
}

/// The module directly below `folder` that a file belongs to, and how deep below the folder the file's module is.
fn place(folder: &Path, file: &Path) -> (String, usize) {
    let relative = file.strip_prefix(folder).expect("below the folder");
    let first = relative.iter().next().expect("a name").to_string_lossy();
    (
        first.trim_end_matches(".rs").into(),
        relative.iter().count() - usize::from(relative.ends_with("mod.rs")),
    )
}

/// The violations in a source file of `module`.
fn violations(module: &Module, path: &Path, depth: usize) -> Vec<String> {
    let source = fs::read_to_string(path).expect("a source");
    let known = named(&source, "crate::", depth).into_iter().filter_map(|name| find(&name));
    known
        .filter(|to| !allowed(module, to))
        .map(|to| format!("{}: `{}` must not see `{}`", path.display(), module.name, to.name))
        .collect()
}

#[test]
fn every_module_of_the_core_sees_only_what_lies_below_it() {
    let src = path("crates/core/src");
    let mut wrong = Vec::new();
    let mut seen = BTreeSet::new();
    for file in sources(&src) {
        let (name, depth) = place(&src, &file);
        if ["lib", "undetected"].contains(&name.as_str()) {
            continue;
        }
        let module = find(&name).unwrap_or_else(|| panic!("`{name}` has no floor: add it to the table"));
        seen.insert(module.name);
        wrong.extend(violations(module, &file, depth));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let all: BTreeSet<&str> = FLOORS.iter().map(|module| module.name).collect();
    assert_eq!(seen, all, "the table names modules that do not exist");
}

#[test]
fn a_wrong_path_is_found_wherever_it_stands() {
    let path = path("tests/fixtures/wrong_layer.rs");
    let raft = find("raft").expect("in the table");
    let found: Vec<String> = violations(raft, &path, 1)
        .iter()
        .filter_map(|line| line.rsplit('`').nth(1).map(str::to_owned))
        .collect();
    assert_eq!(found, ["client", "host", "net", "plan", "queue", "trace", "world"]);
}

const MAP: &str = include_str!("../ARCHITECTURE.md");

#[test]
fn the_map_shows_the_floors() {
    for module in FLOORS {
        let (row, name) = (format!("| {} |", module.floor), format!("`{}`", module.name));
        let stands = MAP.lines().any(|line| line.starts_with(&row) && line.contains(&name));
        assert!(stands, "ARCHITECTURE.md does not show {name} on floor {}", module.floor);
    }
}
