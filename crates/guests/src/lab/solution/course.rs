//! What the copy of a solution has in place of the course's packages and of its tester.

use crate::go::files::{File, go_files};
use crate::go::source::{Edit, HARNESS, Import, Replacement, Rewriting, Source, last_element};
use std::collections::BTreeSet;
use std::path::Path;

/// How the files of a solution are changed.
pub(super) const REWRITING: Rewriting = Rewriting { stand_in, edits, marks_entries: false };

/// A solution has no files, but may want one for its debugging output.
const FILE_FUNCTIONS: [Replacement; 7] = [
    ("os", "OpenFile", "OpenFile"),
    ("os", "Create", "Create"),
    ("os", "Mkdir", "Mkdir"),
    ("os", "MkdirAll", "Mkdir"),
    ("os", "Remove", "Remove"),
    ("os", "RemoveAll", "Remove"),
    ("os", "Getwd", "Getwd"),
];

fn edits(source: &Source<'_>) -> Vec<Edit> {
    let mut edits = source.library_edits(&FILE_FUNCTIONS);
    edits.extend(address_edits(source));
    edits
}

/// Replaces `localhost` by its address. Go gives a module a network of its own, in memory, but no names.
fn address_edits(source: &Source<'_>) -> Vec<Edit> {
    let uses_network = source.imports.iter().any(|import| matches!(import.path, "net" | "net/http"));
    if !uses_network {
        return Vec::new();
    }

    let mut edits = Vec::new();
    for literal in source.tokens.iter().filter(|token| token.text.starts_with("\"localhost:")) {
        let text = literal.text.replacen("localhost", "127.0.0.1", 1);
        edits.push(Edit { span: literal.start..literal.end(), text });
    }
    edits
}

/// The path of the package that takes the place of an imported one, if any does.
fn stand_in(import: &Import<'_>) -> Option<String> {
    // The harness has to see locks, RPCs and encoded state, so it brings its own packages for them.
    let package = last_element(import.path);
    if import.path == "sync" || package == "labrpc" || package == "labgob" {
        return Some(format!("{HARNESS}/{package}"));
    }
    if package == "go-deadlock" {
        return Some(format!("{HARNESS}/deadlock"));
    }

    // The profiler would only register pages for a server that can't listen. Any harmless package will do.
    if import.path == "net/http/pprof" && import.name == "_" {
        return Some("errors".into());
    }
    None
}

/// Whether an import path or a folder is the tester's package, which has the persister from 2025 on.
pub(super) fn is_tester(path: &str) -> bool {
    matches!(path.rsplit(['/', '\\']).next(), Some("tester" | "tester1"))
}

/// What stands before `labrpc` in the first import of it, such as `6.5840/`; `None` if no file imports it.
pub(super) fn course_prefix(files: &[File]) -> Option<&str> {
    for file in files {
        for import in Source::new(&file.text).imports {
            if last_element(import.path) == "labrpc" {
                return import.path.strip_suffix("labrpc");
            }
        }
    }
    None
}

/// The files of a package that the `importers` need. Of the tester's package that is the persister, and
/// annotations that do nothing.
pub(super) fn read_package(folder: &Path, importers: &[File]) -> Result<Vec<File>, String> {
    let mut files = go_files(folder)?;
    if !is_tester(&folder.to_string_lossy()) {
        return Ok(files);
    }
    files.retain(|file| Source::new(&file.text).declares_type("Persister"));

    let package = files.first().and_then(|file| Source::new(&file.text).package()).unwrap_or("tester");
    let mut stubs = format!("package {package}\n");
    for name in annotations(importers) {
        stubs += &format!("func {name}(...interface{{}}) int64 {{ return 0 }}\n");
    }

    files.push(File { name: "annotation.go".into(), text: stubs });
    Ok(files)
}

/// The tester's functions for annotating its timeline that these files call.
fn annotations(files: &[File]) -> BTreeSet<&str> {
    let mut names = BTreeSet::new();
    for file in files {
        let source = Source::new(&file.text);

        // The package in the folder `tester1` calls itself `tester`, so a file may use either name.
        for import in source.imports.iter().filter(|import| is_tester(import.path)) {
            let used = source.selected(import.name).chain(source.selected("tester"));
            names.extend(used.filter(|name| name.contains("Annotat")));
        }
    }
    names
}

/// Leaves out the tester's files of the Raft's package, but for helpers that the solution uses.
pub(super) fn without_tester(all: Vec<File>) -> Vec<File> {
    let (tester, mut own): (Vec<File>, Vec<File>) = all.into_iter().partition(belongs_to_tester);

    // Solutions may use the tester's constants and small functions. Its `init` is never called by name.
    let sources: Vec<Source<'_>> = own.iter().map(|file| Source::new(&file.text)).collect();
    let is_used = |name: &str| name != "init" && sources.iter().any(|source| source.has_word(name));
    let mut helpers = Vec::new();
    for file in tester {
        if let Some(text) = Source::new(&file.text).helpers(is_used) {
            helpers.push(File { name: file.name, text });
        }
    }

    own.extend(helpers);
    own
}

/// Whether a file of the Raft's package is part of the course's tester.
fn belongs_to_tester(file: &File) -> bool {
    // The file with the lab's entry point is the student's, whatever else it has.
    let source = Source::new(&file.text);
    if source.declares_make() {
        return false;
    }

    // Later years wrap the Raft in a server. A student may have a `server.go` too, but not with these names.
    let is_server_of_tester = matches!(file.name.as_str(), "server.go" | "proxy.go")
        && ["rfsrv", "Rfproxy", "TesterProxy"].iter().any(|word| source.has_word(word));
    is_server_of_tester || source.imports.iter().any(|import| import.path == "testing")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_used_helpers_of_the_tester_stay() {
        let file =
            |name: &str, text: &str| File { name: name.into(), text: format!("package raft\n{text}\n") };
        let raft = file("raft.go", "import \"testing\"\nfunc Make() { used() }");
        let own_server = file("server.go", "type server struct{}");
        let tester = file("config.go", "import \"testing\"\nfunc used() {}\nfunc unused() {}");
        let proxy = file("proxy.go", "type Rfproxy struct{}");

        let kept = without_tester(vec![tester, proxy, raft.clone(), own_server.clone()]);
        assert_eq!(kept, [raft, own_server, file("config.go", "func used() {}")]);
    }
}
