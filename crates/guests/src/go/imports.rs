//! Finds what an import stands for: a folder of the user, a package of Go's library, or another module.

use super::go_mod::GoMod;
use crate::go::toolchain::Go;
use std::path::{Path, PathBuf};

/// `vendor` is looked for in this many folders: that of the Raft, `src` above it, and the repository.
const VENDOR_LEVELS: usize = 3;

/// Finds the folders of imported packages.
pub(crate) struct Imports {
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
    /// The imports of the package in `raft_folder`, which imports the folders beside it with this prefix.
    pub(crate) fn new(raft_folder: &Path, go_mod: Option<&GoMod>, sibling_prefix: &str, go: &Go) -> Self {
        let mut roots = Vec::new();
        if let Some(go_mod) = go_mod
            && let Some(module) = go_mod.directive("module")
        {
            roots.push(Root { prefix: format!("{module}/"), folder: go_mod.root.clone() });
        }

        // In the lab, the course's packages lie beside the Raft, also if `go.mod` is missing or says
        // otherwise.
        if let Some(parent) = raft_folder.parent() {
            roots.push(Root { prefix: sibling_prefix.to_owned(), folder: parent.to_owned() });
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
    pub(crate) fn folder(&self, path: &str, importer: &Path) -> Option<PathBuf> {
        if path.starts_with('.') {
            return importer.join(path).canonicalize().ok();
        }
        if self.is_in_library(path) {
            return None;
        }

        // The package at the root of a module has that module's path.
        let path = format!("{path}/");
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
    pub(crate) fn is_in_library(&self, path: &str) -> bool {
        self.library.join(path).is_dir()
    }
}
