//! Checks the map in ARCHITECTURE.md: the floors of `crates/core`, the one way of imports in the other
//! crates, the order of the crates, and that the map shows the tree.
//!
//! Every path that the sources name counts, in `use` lines and inline.

use crate::common::path;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// A module of `crates/core`, its floor, the modules on that floor that it may use, and the lower ones that
/// it must not use.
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
    module("text", 0, &[], &[]),
    module("encoding", 0, &[], &[]),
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
    module("view", 2, &[], &["queue"]),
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
                // A character that would otherwise open a string or a comment; lifetimes have no second quote
                // near.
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

/// The modules below `root`, such as `crate::`, that a source names: after the root, in braces after it, or
/// by climbing up `depth` times with `super`.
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

/// The module directly below `folder` that a file belongs to, and how deep below the folder the file's module
/// is.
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
    let path = path("tests/source/fixtures/wrong_layer.rs");
    let raft = find("raft").expect("in the table");
    let found: Vec<String> = violations(raft, &path, 1)
        .iter()
        .filter_map(|line| line.rsplit('`').nth(1).map(str::to_owned))
        .collect();
    assert_eq!(found, ["client", "host", "net", "plan", "queue", "trace", "world"]);
}

/// The modules directly below `folder` that import each other in a circle, and those that import these. Tests
/// don't count. An item that is imported from the folder's own `mod.rs` counts as an import of all its
/// modules.
fn in_circles(folder: &Path, root: &str) -> Vec<String> {
    let mut imports: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let is_test =
        |file: &Path| file.strip_prefix(folder).is_ok_and(|it| it.to_string_lossy().contains("tests"));
    for file in sources(folder).into_iter().filter(|file| !is_test(file)) {
        let (name, depth) = place(folder, &file);
        if !["lib", "mod"].contains(&name.as_str()) {
            let source = fs::read_to_string(&file).expect("a source");
            let code = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            let others = named(code, root, depth).into_iter().filter(|other| *other != name);
            imports.entry(name.clone()).or_default().extend(others);
        }
    }
    let mut free = BTreeSet::new();
    while let Some((name, _)) =
        imports.iter().find(|(name, used)| !free.contains(*name) && used.is_subset(&free))
    {
        free.insert(name.clone());
    }
    imports.into_keys().filter(|name| !free.contains(name)).collect()
}

#[test]
fn the_imports_of_the_judges_run_one_way() {
    let src = path("crates/judges/src");
    assert_eq!(in_circles(&src, "crate::"), [""; 0]);
    for group in ["words", "measure", "expect", "assess"] {
        assert_eq!(in_circles(&src.join(group), &format!("crate::{group}::")), [""; 0], "in {group}");
    }
}

#[test]
fn the_contracts_share_no_code_with_the_defences() {
    for file in sources(&path("crates/judges/src/contracts")) {
        let used = named(&fs::read_to_string(&file).expect("a source"), "squall_core::", 2);
        for defence in ["client", "cpu", "host", "net", "rpc"] {
            assert!(!used.contains(defence), "{} uses `{defence}`", file.display());
        }
    }
}

/// Returns the imports below `folder` that break the order of its `layers`. Each layer may use only those
/// before it. The modules of `folder` have the path `root`.
fn upward_imports(folder: &Path, root: &str, layers: &[&str]) -> Vec<String> {
    let mut wrong = Vec::new();
    for file in sources(folder) {
        let (name, depth) = place(folder, &file);
        if ["lib", "main", "mod", "adapters"].contains(&name.as_str()) {
            continue;
        }

        let layer = layers.iter().position(|layer| *layer == name);
        let layer = layer.unwrap_or_else(|| panic!("{} belongs to none of {layers:?}", file.display()));
        let imports = named(&fs::read_to_string(&file).expect("a source"), root, depth);
        let higher = layers[layer + 1..].iter().filter(|higher| imports.contains(**higher));
        wrong.extend(higher.map(|higher| format!("{} imports `{higher}`", file.display())));
    }
    wrong
}

const PROGRAM: [&str; 4] = ["run", "fuzz", "compare", "cli"];

#[test]
fn a_folder_of_the_program_imports_only_those_before_it() {
    assert_eq!(upward_imports(&path("src"), "crate::", &PROGRAM), [""; 0]);
}

#[test]
fn the_map_lists_the_folders_of_the_program_in_that_order() {
    let below_src = MAP.split("\nsrc ").nth(1).expect("the program").lines().skip(2);
    let folders: Vec<&str> =
        below_src.map_while(|line| Some(line.strip_prefix("  ")?.split_once("/ ")?.0)).collect();
    assert_eq!(folders, PROGRAM);
}

#[test]
fn remedies_import_no_command() {
    let layers = ["remedy", "scene", "advise", "incident", "explanation"];
    assert_eq!(upward_imports(&path("crates/explain/src"), "crate::", &layers), [""; 0]);
}

const FUZZER: [&str; 13] = [
    "common_values",
    "timers",
    "demands",
    "script",
    "liveness_bounds",
    "claims",
    "draw",
    "conditions",
    "run_cost",
    "learn",
    "cut_short",
    "duties",
    "hunt",
];

#[test]
fn a_module_of_the_fuzzer_imports_only_those_before_it() {
    assert_eq!(upward_imports(&path("crates/fuzzer/src"), "crate::", &FUZZER), [""; 0]);
}

#[test]
fn the_imports_of_runs_and_hunts_run_one_way() {
    assert_eq!(in_circles(&path("crates/runner/src"), "crate::"), [""; 0]);
    assert_eq!(in_circles(&path("crates/fuzzer/src/hunt"), "crate::hunt::"), [""; 0]);
}

#[test]
fn the_map_lists_the_modules_of_the_fuzzer_in_that_order() {
    let below_fuzzer = MAP.split("\ncrates/fuzzer ").nth(1).expect("the fuzzer").lines().skip(1);
    let lines = below_fuzzer.map_while(|line| line.strip_prefix("  ")?.split("  ").next());
    let names = lines.flat_map(str::split_whitespace);
    let modules: Vec<&str> = names.map(|name| name.trim_end_matches('/').trim_end_matches(".rs")).collect();
    assert_eq!(modules, FUZZER);
}

#[test]
fn a_module_of_the_findings_imports_only_those_before_it() {
    let layers = ["shrink", "replay", "cause", "testing"];
    assert_eq!(upward_imports(&path("crates/findings/src"), "crate::", &layers), [""; 0]);
}

const TABLE: [&str; 7] = ["modes", "cluster", "draw", "run", "table", "format", "library"];

#[test]
fn a_folder_of_the_table_of_failure_modes_imports_only_those_before_it() {
    let folder = path("crates/failure-modes/src");
    assert_eq!(upward_imports(&folder, "crate::", &TABLE), [""; 0]);
}

/// A method needs no import, so an earlier folder could call it unseen.
#[test]
fn no_folder_of_that_table_exports_a_method_of_an_imported_type() {
    for file in sources(&path("crates/failure-modes/src")) {
        let code = code_only(&fs::read_to_string(&file).expect("a source"));
        let imports = code.split("use crate::").skip(1).filter_map(|rest| rest.split(';').next());
        let imported =
            BTreeSet::from_iter(imports.flat_map(|names| names.split(|c: char| !c.is_alphanumeric())));

        for block in code.split("\nimpl ").skip(1).filter_map(|rest| rest.split("\n}").next()) {
            let name = block.split([' ', '<']).next().expect("a name");
            let exports = block.contains("pub ") || block.contains("pub(crate) ");
            assert!(!(exports && imported.contains(name)), "{} adds to `{name}`", file.display());
        }
    }
}

#[test]
fn an_upward_import_is_found() {
    let folder = tempfile::tempdir().expect("a folder");
    for (file, source) in [("low.rs", "use super::high::High;"), ("high.rs", "use crate::low::Low;")] {
        fs::write(folder.path().join(file), source).expect("written");
    }
    let found = upward_imports(folder.path(), "crate::", &["low", "high"]);
    assert!(matches!(&found[..], [only] if only.ends_with("low.rs imports `high`")), "{found:?}");
}

#[test]
fn a_circle_of_imports_is_found() {
    let folder = tempfile::tempdir().expect("a folder");
    for (file, source) in
        [("a", "use super::b::B;"), ("b", "use crate::{a, c};"), ("c", ""), ("d", "use super::D;")]
    {
        fs::write(folder.path().join(file).with_extension("rs"), source).expect("written");
    }
    assert_eq!(in_circles(folder.path(), "crate::"), ["a", "b", "d"]);
}

#[test]
fn only_the_released_paths_merge_crates_and_do_so_by_name() {
    for file in sources(&path("src")) {
        let code = code_only(&fs::read_to_string(&file).expect("a source"));
        let mut exports = code.split("pub use ").skip(1).filter_map(|rest| rest.split(';').next());
        let is_root = file == path("src/lib.rs");
        let wrong = exports.find(|it| it.contains('*') || it.starts_with("squall_") && !is_root);
        assert_eq!(wrong, None, "{}", file.display());
    }
}

const MAP: &str = include_str!("../../ARCHITECTURE.md");

#[test]
fn the_map_shows_the_floors() {
    for module in FLOORS {
        let (row, name) = (format!("| {} |", module.floor), format!("`{}`", module.name));
        let stands = MAP.lines().any(|line| line.starts_with(&row) && line.contains(&name));
        assert!(stands, "ARCHITECTURE.md does not show {name} on floor {}", module.floor);
    }
}

#[test]
fn the_map_shows_the_tree() {
    let tree = MAP.split("## The map").nth(1).and_then(|it| it.split("```").nth(1)).expect("the tree");
    // A crate begins a line. Its folders and files are indented, and two spaces end the names.
    let mut shown = BTreeSet::new();
    let mut parent = PathBuf::new();
    for line in tree.lines().skip(1) {
        for name in line.trim_start().split("  ").next().unwrap_or_default().split_whitespace() {
            if line.starts_with(' ') {
                shown.insert(parent.join(name));
            } else {
                shown.insert(path(name));
                parent = if name == "src" { path(name) } else { path(name).join("src") };
            }
        }
    }
    let gone: Vec<_> = shown.iter().filter(|it| !it.exists()).collect();
    assert!(gone.is_empty(), "the map in ARCHITECTURE.md shows what does not exist: {gone:?}");
    let folders = [
        "crates",
        "src",
        "crates/judges/src",
        "crates/fuzzer/src",
        "crates/findings/src",
        "crates/language/src",
    ];
    let all = folders.into_iter().flat_map(|folder| entries(&path(folder)));
    let missing: Vec<_> = all.filter(|it| it.is_dir() && !shown.contains(it)).collect();
    assert!(missing.is_empty(), "the map in ARCHITECTURE.md lacks {missing:?}");
}

#[test]
fn the_modules_that_the_map_points_to_exist() {
    let cells = ["| Rule |", "| Subject |"].into_iter().flat_map(|head| {
        let rows =
            MAP.lines().skip_while(move |line| !line.starts_with(head)).take_while(|line| !line.is_empty());
        rows.filter_map(|row| row.rsplit('|').nth(1))
    });
    let names: Vec<&str> = cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect();
    assert!(!names.is_empty(), "the tables name no module");

    for name in names {
        let (first, rest) = name.split_once('/').unwrap_or((name, ""));
        let exists = |it: PathBuf| it.exists() || it.with_extension("rs").exists();
        let is_there = exists(path(name)) || exists(path(&format!("crates/{first}/src/{rest}")));
        assert!(is_there, "ARCHITECTURE.md points to `{name}`");
    }
}

/// The folders that begin the lines of the map, in their order.
fn crates_of_the_map() -> Vec<&'static str> {
    let tree = MAP.split("## The map").nth(1).and_then(|it| it.split("```").nth(1)).expect("the tree");
    let names = tree.lines().flat_map(|line| line.split("  ").next().unwrap_or_default().split_whitespace());
    names.filter(|name| name.starts_with("crates/") || ["scenarios", "src"].contains(name)).collect()
}

fn manifest_of(folder: &str) -> String {
    let folder = if folder == "src" { "" } else { folder };
    fs::read_to_string(path(folder).join("Cargo.toml")).expect("a manifest")
}

fn package_in(manifest: &str) -> &str {
    manifest.lines().find_map(|line| line.strip_prefix("name = ")).expect("a name").trim_matches('"')
}

#[test]
fn a_crate_depends_only_on_those_above_it_in_the_map() {
    let mut above = Vec::new();
    for folder in crates_of_the_map() {
        let manifest = manifest_of(folder);
        let (_, own) = manifest.split_once("[package]").expect("a package");
        let (own, _) = own.split_once("\n[lints").expect("lints");

        let used = own.lines().filter(|line| line.starts_with("squall"));
        for name in used.filter_map(|line| line.split(['.', ' ']).next()) {
            assert!(above.iter().any(|other| other == name), "{folder} uses {name}, which is not above it");
        }
        above.push(package_in(&manifest).to_owned());
    }
    assert!(above.len() > 20, "{above:?}");
}

#[test]
fn only_the_crates_that_the_map_names_are_optimised() {
    let section = MAP.split("### What is optimised").nth(1).and_then(|rest| rest.split("\n\n").nth(1));
    let (section, profiles) = (section.expect("a paragraph"), manifest_of("src"));
    let release =
        profiles.split("[profile.release.package]").nth(1).and_then(|rest| rest.split("\n\n").next());
    let release = release.expect("a profile");

    // These hold data, macros and features.
    let exempt = ["scenarios", "crates/language-macros", "crates/workspace-hack"];
    for folder in crates_of_the_map().into_iter().filter(|folder| !exempt.contains(folder)) {
        let is_named = section.contains(&format!("`{}`", folder.trim_start_matches("crates/")));
        let is_plain = release.contains(&format!("\n{}.opt-level = 0\n", package_in(&manifest_of(folder))));
        assert_ne!(is_named, is_plain, "{folder}");
    }
}
