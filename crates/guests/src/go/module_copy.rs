//! Copies a package, and the user's packages that it needs, into one Go module in memory.
//!
//! Packages are numbered in the order in which they are found, the Raft first. Package `n` becomes the
//! folder `n` of the module, and imports are changed to match. So the copy builds wherever the user's
//! folders are, and whether or not they form a module.

use super::MODULE;
use super::files::File;
use super::go_mod::GoMod;
use super::imports::Imports;
use super::source::{Import, Rewriting, Source};
use super::toolchain::minor;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The language version of code with an older `go.mod`, or with none. It is the last one before loop
/// variables changed, so the code means the same, and may call generic functions of the harness.
const LEAST_VERSION: &str = "1.21";

/// Returns the files to copy of a further package. It gets its folder, and the originals up to there.
pub(crate) type ReadPackage = fn(&Path, &[File]) -> Result<Vec<File>, String>;

/// The copy of a package, with those that it needs.
#[derive(Default)]
pub(crate) struct ModuleCopy {
    /// Its files, named by their paths within the module.
    pub(crate) files: Vec<File>,
    /// The Go files as the user has them, named in the same way.
    pub(crate) originals: Vec<File>,
    /// The language version of its code.
    pub(crate) go_version: String,
    /// The user's folder of each package, by the package's number.
    pub(crate) packages: Vec<PathBuf>,
    /// The environment variables that its code reads.
    pub(crate) variables: BTreeSet<String>,
    /// Whether it imports a package that is neither the user's nor in Go's library.
    needs_other_modules: bool,
    /// The number of loops that have been given a number for the harness.
    loops: usize,
}

impl ModuleCopy {
    /// Copies these files of the Raft's package, and all of the user's packages that they need.
    ///
    /// # Errors
    /// If a package can't be read.
    pub(crate) fn of(
        raft_folder: PathBuf,
        raft_files: &[File],
        imports: &Imports,
        rewriting: &Rewriting,
        read_package: ReadPackage,
    ) -> Result<Self, String> {
        let mut copy = Self { packages: vec![raft_folder], ..Self::default() };
        copy.add_package(0, raft_files, imports, rewriting);

        // The list of packages grows meanwhile, since each may import further ones.
        let mut number = 1;
        while let Some(folder) = copy.packages.get(number) {
            let files = read_package(folder, &copy.originals)?;
            copy.add_package(number, &files, imports, rewriting);
            number += 1;
        }
        Ok(copy)
    }

    /// Adds the module's `go.mod`. It takes over the user's requirements only if the code needs any.
    pub(crate) fn add_go_mod(&mut self, original: Option<&GoMod>) {
        let go_version = original.and_then(|go_mod| go_mod.directive("go"));
        let go_version = go_version.filter(|own| minor(own) >= minor(LEAST_VERSION)).unwrap_or(LEAST_VERSION);
        self.go_version = go_version.to_owned();

        let mut text = format!("module {MODULE}\ngo {go_version}\n");
        if self.needs_other_modules
            && let Some(original) = original
        {
            text += &original.requirements();
            if let Ok(checksums) = fs::read_to_string(original.root.join("go.sum")) {
                self.files.push(File { name: "go.sum".into(), text: checksums });
            }
        }
        self.files.push(File { name: "go.mod".into(), text });
    }

    /// A text with the user's folders in place of those of the copy.
    pub(crate) fn in_own_paths(&self, mut text: String, raft_folder: &Path) -> String {
        // Package `n` is `solution/n` in the copy. Higher numbers go first, as `solution/10` begins like
        // `solution/1`. The Raft, which is package 0, is shown as the user has named it.
        let here = std::env::current_dir().and_then(|folder| folder.canonicalize()).unwrap_or_default();
        for (number, folder) in self.packages.iter().enumerate().rev() {
            let shown = if number == 0 { raft_folder } else { folder.strip_prefix(&here).unwrap_or(folder) };
            for separator in ['/', '\\'] {
                text = text.replace(&format!("{MODULE}{separator}{number}"), &shown.to_string_lossy());
            }
        }
        text
    }

    /// Copies the files of the package with this number.
    fn add_package(&mut self, number: usize, files: &[File], imports: &Imports, rewriting: &Rewriting) {
        let folder = self.packages[number].clone();
        for file in files {
            let source = Source::new(&file.text);
            self.variables.extend(source.variables().map(str::to_owned));
            self.note_imports(&source, &folder, imports, rewriting);

            let redirect = |import: &Import<'_>| {
                (rewriting.stand_in)(import).or_else(|| new_path(import, &folder, imports, &self.packages))
            };
            let text = source.copy(rewriting, redirect, &mut self.loops);
            let name = format!("{number}/{}", file.name);
            self.originals.push(File { name: name.clone(), text: file.text.clone() });
            self.files.push(File { name, text });
        }
    }

    /// Notes what a file in this folder needs: further packages, and other modules.
    fn note_imports(&mut self, source: &Source<'_>, folder: &Path, imports: &Imports, rewriting: &Rewriting) {
        for import in &source.imports {
            if (rewriting.stand_in)(import).is_some() {
                continue;
            }

            if let Some(imported) = imports.folder(import.path, folder) {
                if !self.packages.contains(&imported) {
                    self.packages.push(imported);
                }
            } else if !imports.is_in_library(import.path) {
                self.needs_other_modules = true;
            }
        }
    }
}

/// The path that an import of a file in the folder `importer` has in the copy; `None` if it stays as it is.
fn new_path(import: &Import<'_>, importer: &Path, imports: &Imports, packages: &[PathBuf]) -> Option<String> {
    let imported = imports.folder(import.path, importer)?;
    let number = packages.iter().position(|package| *package == imported)?;
    Some(format!("{MODULE}/{number}"))
}
