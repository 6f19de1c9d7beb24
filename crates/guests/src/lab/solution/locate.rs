//! Finds the folder of a solution from the path that the user has given, which may be that of a repository.

use super::course::course_prefix;
use crate::go::files::{go_files, unreadable};
use crate::go::source::Source;
use squall_core::collections::SharedSort;
use std::fs;
use std::path::{Path, PathBuf};

/// How many levels below the given folder a solution is looked for, and in how many folders of each level.
const DEEPEST: usize = 4;
const MOST_FOLDERS: usize = 5_000;

/// Maximum number of solutions that a message lists.
const MOST_LISTED: usize = 8;

const HELP: &str = "help: name the folder of your raft.go, such as src/raft1";

/// The folder of the solution at or below a path.
///
/// # Errors
/// If there is none, or several.
pub(in crate::lab) fn locate(path: &Path) -> Result<PathBuf, String> {
    let metadata = fs::metadata(path).map_err(|error| format!("{}\n{HELP}", unreadable(path, &error)))?;
    let start = if metadata.is_file() { folder_of(path) } else { path };
    if is_solution(start)? {
        return Ok(start.to_owned());
    }

    match &solutions_below(start)[..] {
        // Reports show the folder, and read better without `./`.
        [only] => Ok(only.strip_prefix(".").unwrap_or(only).to_owned()),
        [] => Err(format!(
            "{} holds no solution of the Raft lab: no package there imports labrpc and has a function \
             Make\n{HELP}",
            start.display()
        )),
        several => {
            let names: Vec<String> =
                several.iter().take(MOST_LISTED).map(|folder| folder.display().to_string()).collect();
            Err(format!(
                "{} holds several solutions\nhelp: name one of them: {}",
                start.display(),
                names.join(", ")
            ))
        }
    }
}

/// The folder that holds a file; `.` for a bare name.
fn folder_of(file: &Path) -> &Path {
    match file.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    }
}

/// Whether the package in a folder imports labrpc and has a function `Make`.
fn is_solution(folder: &Path) -> Result<bool, String> {
    let files = go_files(folder)?;
    let imports_labrpc = course_prefix(&files).is_some();
    Ok(imports_labrpc && files.iter().any(|file| Source::new(&file.text).declares_make()))
}

/// The folders of all solutions below a folder, nearest first. Folders that can't be read are skipped.
fn solutions_below(start: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut level = vec![start.to_owned()];
    for _ in 0..DEEPEST {
        level = subfolders(&level);
        level.sort_shared();

        for folder in &level {
            if may_be_raft(folder) && is_solution(folder) == Ok(true) {
                found.push(folder.clone());
            }
        }
    }
    found
}

/// Up to [`MOST_FOLDERS`] folders directly in these ones, but for hidden ones such as `.git`.
fn subfolders(parents: &[PathBuf]) -> Vec<PathBuf> {
    let mut folders = Vec::new();
    for parent in parents {
        let Ok(entries) = fs::read_dir(parent) else { continue };
        for entry in entries.flatten() {
            let is_hidden = entry.file_name().to_string_lossy().starts_with('.');
            if !is_hidden && entry.path().is_dir() {
                folders.push(entry.path());
            }
            if folders.len() == MOST_FOLDERS {
                return folders;
            }
        }
    }
    folders
}

/// Whether the names in a folder suggest a Raft. That spares reading all Go files of a repository.
fn may_be_raft(folder: &Path) -> bool {
    let is_named_raft = folder.file_name().is_some_and(|name| name.to_string_lossy().starts_with("raft"));
    is_named_raft || folder.join("raft.go").is_file()
}
