//! Finds what an import of a solution stands for: a folder of the user, a package of Go's library, or a
//! package that the harness replaces.

use super::files::File;
use super::go_mod::GoMod;
use crate::lab::source::{HARNESS, Import, Source, last_element};
use crate::lab::toolchain::Go;
use std::path::{Path, PathBuf};

/// `vendor` is looked for in this many folders: that of the Raft, `src` above it, and the repository.
const VENDOR_LEVELS: usize = 3;

/// Finds the folders of imported packages.
pub(super) struct Imports {
    /// The folders to look in, in this order.
    roots: Vec<Root>,
    /// The folder of Go's own packages.
    library: PathBuf,
}

/// A folder that holds the packages whose import paths have a prefix.
struct Root {
    prefix: String,
    folder: PathBuf,
}

impl Imports {
    /// The imports of the solution in `raft_folder`, which imports the course's packages with this prefix.
    pub(super) fn new(raft_folder: &Path, go_mod: Option<&GoMod>, course_prefix: &str, go: &Go) -> Self {
        let mut roots = Vec::new();
        if let Some(go_mod) = go_mod
            && let Some(module) = go_mod.directive("module")
        {
            roots.push(Root { prefix: format!("{module}/"), folder: go_mod.root.clone() });
        }

        // The course's packages lie beside the Raft, also if `go.mod` is missing or says otherwise.
        if let Some(parent) = raft_folder.parent() {
            roots.push(Root { prefix: course_prefix.to_owned(), folder: parent.to_owned() });
        }

        // Before modules, other people's packages were copied into `vendor` or into the `GOPATH`.
        if go_mod.is_none() {
            for folder in raft_folder.ancestors().take(VENDOR_LEVELS) {
                roots.push(Root { prefix: String::new(), folder: folder.join("vendor") });
            }
            for folder in &go.path {
                roots.push(Root { prefix: String::new(), folder: folder.join("src") });
            }
        }

        Self { roots, library: go.library.clone() }
    }

    /// The user's folder that an import path names; `None` for Go's library and for other modules.
    /// `importer` is the folder of the importing package.
    pub(super) fn folder(&self, path: &str, importer: &Path) -> Option<PathBuf> {
        if path.starts_with('.') {
            return importer.join(path).canonicalize().ok();
        }
        if self.is_in_library(path) {
            return None;
        }

        for root in &self.roots {
            if let Some(below_root) = path.strip_prefix(&root.prefix)
                && let Ok(folder) = root.folder.join(below_root).canonicalize()
                && folder.is_dir()
            {
                return Some(folder);
            }
        }
        None
    }

    /// Whether an import path names one of Go's own packages.
    pub(super) fn is_in_library(&self, path: &str) -> bool {
        self.library.join(path).is_dir()
    }
}

/// The path of the package that takes the place of an imported one, if any does.
pub(super) fn stand_in(import: &Import<'_>) -> Option<String> {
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
