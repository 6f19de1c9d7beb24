//! The year of the course for which a solution was written. The lab's API and its tests differ by year.

use super::course::is_tester;
use crate::go::files::File;
use crate::go::source::Source;

/// A year of the lab, as far as its files tell. Years with the same files count as the first of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::lab) struct Year(pub(in crate::lab) u16);

impl Year {
    /// Tells the year from the files of the Raft's package, with those of the tester. `course_prefix` is what
    /// stands before `labrpc` in their imports.
    pub(super) fn of(files: &[File], course_prefix: &str) -> Self {
        let sources: Vec<Source<'_>> = files.iter().map(|file| Source::new(&file.text)).collect();
        let has_word = |word: &str| sources.iter().any(|source| source.has_word(word));
        let declares =
            |name: &str| sources.iter().flat_map(Source::functions).any(|function| function.name == name);

        // Each year has brought something new, so the latest novelty decides. In 2025 the tester became a
        // package of its own.
        let mut imports = sources.iter().flat_map(|source| &source.imports);
        if imports.any(|import| is_tester(import.path)) {
            return if has_word("NewRfsrv") { Self(2026) } else { Self(2025) };
        }

        // The persister's methods for saving became one.
        if declares("Save") && !declares("SaveStateAndSnapshot") {
            return Self(2023);
        }

        // The tester began to read saved snapshots.
        if has_word("ingestSnap") {
            return Self(2022);
        }

        // Snapshots joined the lab. Earlier students chose the same names for their own, so it also takes a
        // name that only the course would use.
        let has_snapshots = has_word("SnapshotValid") && declares("Snapshot");
        if has_snapshots && (has_word("applierSnap") || declares("CondInstallSnapshot")) {
            return Self(2021);
        }

        // In 2018 `ApplyMsg` got other fields, and in 2020 the import of labrpc got a prefix.
        if has_word("UseSnapshot") && !has_word("CommandValid") {
            return Self(2017);
        }
        if course_prefix.is_empty() { Self(2018) } else { Self(2020) }
    }

    /// Whether all solutions of the year have the same method `Snapshot`.
    pub(in crate::lab) const fn has_snapshots(self) -> bool {
        self.0 >= 2021
    }

    /// Whether its tests limit the bytes of RPCs, and demand a first term above 0.
    pub(in crate::lab) const fn limits_bytes(self) -> bool {
        self.0 >= 2020
    }

    /// Whether its tester restores the service from the persister's snapshot at a restart.
    pub(in crate::lab) const fn reads_saved_snapshots(self) -> bool {
        self.0 >= 2022
    }

    /// Whether its tester forgets at a restart what the server has applied, also without snapshots.
    pub(in crate::lab) const fn forgets_applied(self) -> bool {
        self.0 >= 2025
    }

    /// Whether its tester lets an index come again on `applyCh` when there are snapshots.
    pub(in crate::lab) const fn allows_repeats(self) -> bool {
        self.0 <= 2021
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_novelty_tells_the_year() {
        for (code, course_prefix, year) in [
            ("var UseSnapshot bool", "", 2017),
            ("var UseSnapshot, CommandValid bool", "", 2018),
            ("var SnapshotValid bool\nfunc Snapshot() {}", "../", 2020),
            ("var SnapshotValid bool\nfunc Snapshot() {}\nfunc applierSnap() {}", "6.824/", 2021),
            ("func ingestSnap() {}\nfunc Save() {}\nfunc SaveStateAndSnapshot() {}", "6.824/", 2022),
            ("func ingestSnap() {}\nfunc Save() {}", "6.5840/", 2023),
            ("import \"6.5840/tester1\"", "6.5840/", 2025),
            ("import \"6.5840/tester1\"\nfunc NewRfsrv() {}", "6.5840/", 2026),
        ] {
            let file = File { name: "raft.go".into(), text: format!("package raft\n{code}") };
            assert_eq!(Year::of(&[file], course_prefix), Year(year), "{code}");
        }
    }
}
