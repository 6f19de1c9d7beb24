//! A solution on the user's disk, read into memory. Nothing is written there.
//!
//! `locate` finds its folder, and `files` reads the files that belong to it. From these, `year` tells which
//! edition of the course it is for, and `places` notes the lines that reports name. `copy` makes the Go
//! module that is built in its stead, with the packages that `imports` finds.

mod copy;
mod files;
mod go_mod;
mod imports;
mod locate;
mod places;
mod year;

pub(super) use files::File;
pub(super) use locate::locate;
pub(super) use places::Method;
pub(super) use year::Year;

use super::source::Source;
use super::toolchain::Go;
use copy::ModuleCopy;
use go_mod::GoMod;
use imports::Imports;
use places::Places;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The name of the Go module that holds the copy. The harness knows the solution's code by it.
pub(super) const MODULE: &str = "solution";

/// The language version of a solution without `go.mod`: the last one before loop variables changed.
const GOPATH_VERSION: &str = "1.21";

/// A solution, ready to be built.
pub(super) struct Solution {
    /// The folder of `raft.go`.
    pub(super) folder: PathBuf,
    pub(super) year: Year,
    /// The files of the copy, named by their paths within its module.
    pub(super) files: Vec<File>,
    /// The user's folder of each package. Package `n` is the folder `n` of the copy; the first is the Raft.
    pub(super) packages: Vec<PathBuf>,
    /// The language version of its code.
    pub(super) go_version: String,
    pub(super) places: Places,
    /// Whether it has code for the part `persistence`, be it ever called or not.
    pub(super) has_persistence: bool,
    /// The environment variables that it reads.
    pub(super) variables: BTreeSet<String>,
}

impl Solution {
    /// Reads the solution in a folder.
    ///
    /// # Errors
    /// What is wrong, and what helps.
    pub(super) fn read(folder: PathBuf, go: &Go) -> Result<Self, String> {
        let all_files = files::go_files(&folder)?;
        let absolute = folder.canonicalize().map_err(|error| files::unreadable(&folder, &error))?;

        // The way in which it imports the course's labrpc tells where its other packages are.
        let go_mod = GoMod::above(&absolute);
        let course_prefix = imports::course_prefix(&all_files).unwrap_or_default();
        let imports = Imports::new(&absolute, go_mod.as_ref(), course_prefix, go);

        // The course's tester tells the year. After that it is not needed, as the harness takes its place.
        let year = Year::of(&all_files, course_prefix);
        let own_files = files::without_tester(all_files);
        let places = Places::of(&own_files);
        let has_persistence = own_files.iter().any(|file| Source::new(&file.text).has_persistence());

        let go_version = go_mod.as_ref().and_then(|go_mod| go_mod.directive("go")).unwrap_or(GOPATH_VERSION);
        let mut copy = ModuleCopy::of(absolute, &own_files, &imports)?;
        copy.add_go_mod(go_version, go_mod.as_ref());

        Ok(Self {
            folder,
            year,
            files: copy.files,
            packages: copy.packages,
            go_version: go_version.to_owned(),
            places,
            has_persistence,
            variables: copy.variables,
        })
    }
}
