//! Reads the Go files of a folder, and tells a student's files from those of the course's tester.

use crate::lab::source::Source;
use squall_core::collections::SharedSort;
use std::fs;
use std::path::Path;

/// Maximum size of a file of Go, in MiB.
const LONGEST_FILE_MIB: u64 = 16;

/// A file of text. Files are ordered by their names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::lab) struct File {
    pub(in crate::lab) name: String,
    pub(in crate::lab) text: String,
}

/// The files that Go would compile in a folder, sorted.
///
/// # Errors
/// If one can't be read, or is too large.
pub(super) fn go_files(folder: &Path) -> Result<Vec<File>, String> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).map_err(|error| unreadable(folder, &error))? {
        let path = entry.map_err(|error| unreadable(folder, &error))?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if is_compiled(&name) && path.is_file() {
            files.push(File { name, text: read_text(&path)? });
        }
    }

    files.sort_shared();
    Ok(files)
}

/// Whether `go build` takes a file of this name.
fn is_compiled(name: &str) -> bool {
    name.ends_with(".go") && !name.ends_with("_test.go") && !name.starts_with(['.', '_'])
}

/// The text of a file, in which bytes that are not UTF-8 are replaced.
fn read_text(path: &Path) -> Result<String, String> {
    if fs::metadata(path).is_ok_and(|metadata| metadata.len() > LONGEST_FILE_MIB << 20) {
        return Err(format!("{} is larger than the limit of {LONGEST_FILE_MIB} MiB", path.display()));
    }

    let bytes = fs::read(path).map_err(|error| unreadable(path, &error))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// The message about a file or folder that can't be read.
pub(super) fn unreadable(path: &Path, error: &std::io::Error) -> String {
    format!("{} can't be read: {error}", path.display())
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
