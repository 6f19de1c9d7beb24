//! Reads the Go files of a folder.

use squall_core::collections::SharedSort;
use std::fs;
use std::path::Path;

/// Maximum size of a file of Go, in MiB.
const LONGEST_FILE_MIB: u64 = 16;

/// A file of text. Files are ordered by their names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct File {
    pub(crate) name: String,
    pub(crate) text: String,
}

/// The files that Go would compile in a folder, sorted.
///
/// # Errors
/// If one can't be read, or is too large.
pub(crate) fn go_files(folder: &Path) -> Result<Vec<File>, String> {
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
pub(crate) fn unreadable(path: &Path, error: &std::io::Error) -> String {
    format!("{} can't be read: {error}", path.display())
}
