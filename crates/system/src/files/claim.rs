//! Keeps two commands from writing the same files at once.
//!
//! A command lists its outputs in a hidden file in their folder, and holds a lock on that list until it ends.
//! The system releases the lock of a killed process, so a list without a lock counts for nothing. Commands
//! with different outputs can share a folder, and a command needs one open file per folder, not one per
//! output.

use super::{TEMPORARY, Unfinished, files_in, new_file_in};
use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// The extension of a list.
const EXTENSION: &str = "lock";

/// The right to write some files of a folder, until it is dropped.
#[derive(Debug)]
pub(super) struct Claim {
    list: Unfinished,
    _locked: File,
}

impl Claim {
    /// Claims the files with these names. Returns `None` if the folder takes no list, as on a full disk or a
    /// file system without locks. That is no reason to refuse the work.
    ///
    /// # Errors
    /// The path of a file that another command has claimed.
    pub(super) fn new(folder: &Path, names: &BTreeSet<String>) -> Result<Option<Self>, PathBuf> {
        // Each command publishes its list before it reads the others, so two can't both miss each other.
        let claim = Self::publish(folder, names).ok();
        let is_own =
            |list: &Path| claim.as_ref().is_some_and(|claim| claim.list.0.file_name() == list.file_name());

        for list in files_in(folder, EXTENSION).unwrap_or_default() {
            let is_list = list.file_name().is_some_and(|name| name.to_string_lossy().starts_with(TEMPORARY));
            if is_list && list.is_file() && !is_own(&list) {
                let claimed = read_if_locked(&list).unwrap_or_default();
                if let Some(name) = claimed.lines().find(|name| names.contains(*name)) {
                    return Err(folder.join(name));
                }
            }
        }
        Ok(claim)
    }

    /// Writes a list. It gets its name only when it is complete and locked.
    fn publish(folder: &Path, names: &BTreeSet<String>) -> io::Result<Self> {
        let mut file = new_file_in(folder)?;
        file.write_all(Vec::from_iter(names.iter().map(String::as_str)).join("\n").as_bytes())?;

        // On Windows an exclusive lock would keep others from reading the list.
        file.as_file().try_lock_shared()?;
        let path = file.path().with_added_extension(EXTENSION);
        Ok(Self { list: Unfinished::new(&path), _locked: file.persist(&path)? })
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.list.0);
    }
}

/// The text of a list whose command is still running. Removes the list of a command that was killed.
fn read_if_locked(list: &Path) -> io::Result<String> {
    // NFS grants an exclusive lock only on a file that is open for writing.
    let file = File::options().read(true).write(true).open(list).or_else(|_| File::open(list))?;
    match file.try_lock() {
        Ok(()) => fs::remove_file(list).map(|()| String::new()),
        Err(TryLockError::WouldBlock) => io::read_to_string(file),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claim(folder: &Path, names: &[&str]) -> Result<Option<Claim>, PathBuf> {
        Claim::new(folder, &names.iter().map(ToString::to_string).collect())
    }

    #[test]
    fn a_file_has_one_writer_at_a_time_and_a_folder_many() {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path();

        let first = claim(folder, &["a.json", "a.txt"]).expect("free");
        let other = claim(folder, &["b.json"]).expect("another file");
        assert_eq!(claim(folder, &["a.txt", "c.txt"]).expect_err("taken"), folder.join("a.txt"));

        drop((first, other));
        assert_eq!(fs::read_dir(folder).expect("a folder").count(), 0, "nothing is left behind");
    }

    #[test]
    fn the_list_of_a_killed_command_is_removed_but_no_file_of_the_user() {
        let folder = tempfile::tempdir().expect("a folder");
        let [list, users] = [".squall-killed.lock", "Cargo.lock"].map(|name| folder.path().join(name));
        fs::write(&list, "a.json").expect("written");
        fs::write(&users, "a.json").expect("written");

        claim(folder.path(), &["a.json"]).expect("free");
        assert!(!list.exists() && users.exists());
    }
}
