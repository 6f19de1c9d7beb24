//! Finds and reads the log files of a real cluster.

use squall_core::collections::SharedSort;
use squall_judges::format::counted;
use squall_logs::{Logs, Unreadable, printable};
use squall_runner::is_standard_input;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Maximum number of files and folders below a folder.
const MOST_FILES: usize = 10_000;

/// Adds a file, or standard input, to these logs under this name.
pub fn read(logs: &mut Logs, path: &Path, name: &str) -> Result<(), Unreadable> {
    if is_standard_input(path) {
        logs.read(name, io::stdin().lock())
    } else {
        logs.read(name, fs::File::open(path)?)
    }
}

/// The ordinary files in a folder and below, sorted. Links to files count, as in `/var/log/containers`; links
/// to folders don't, since they may form a loop. An error is a message for the user.
pub fn files_below(top: &Path) -> Result<Vec<PathBuf>, String> {
    let mut folders = vec![top.to_owned()];
    let mut files = Vec::new();
    let mut seen = 0;

    while let Some(folder) = folders.pop() {
        let name = printable(&folder.to_string_lossy());
        let unreadable = |error| format!("{name} can't be read: {error}");
        for entry in fs::read_dir(&folder).map_err(unreadable)? {
            let entry = entry.map_err(unreadable)?;
            seen += 1;
            if seen > MOST_FILES {
                let most = counted(MOST_FILES as u64, "file");
                return Err(format!("{} has more than {most}\nhelp: name the logs in it", top.display()));
            }

            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                folders.push(entry.path());
            } else if entry.path().is_file() {
                files.push(entry.path());
            }
        }
    }

    files.sort_shared();
    Ok(files)
}
