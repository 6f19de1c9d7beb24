//! Copies a solution, and the user's packages that it needs, into one Go module in memory.
//!
//! Packages are numbered in the order in which they are found, the Raft first. Package `n` becomes the
//! folder `n` of the module, and imports are changed to match. So the copy builds wherever the user's
//! folders are, and whether or not they form a module.

use super::MODULE;
use super::files::{File, go_files};
use super::go_mod::GoMod;
use super::imports::{Imports, is_tester, stand_in};
use crate::lab::source::{Import, Source};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The copy of a solution.
#[derive(Default)]
pub(super) struct ModuleCopy {
    /// Its files, named by their paths within the module.
    pub(super) files: Vec<File>,
    /// The user's folder of each package, by the package's number.
    pub(super) packages: Vec<PathBuf>,
    /// The environment variables that its code reads.
    pub(super) variables: BTreeSet<String>,
    /// Whether it imports a package that is neither the user's nor in Go's library.
    needs_other_modules: bool,
    /// The tester's functions for annotating its timeline that the code calls.
    annotations: BTreeSet<String>,
    /// The number of loops that have been given a number for the harness.
    loops: usize,
}

impl ModuleCopy {
    /// Copies these files of the Raft's package, and all of the user's packages that they need.
    ///
    /// # Errors
    /// If a package can't be read.
    pub(super) fn of(raft_folder: PathBuf, raft_files: &[File], imports: &Imports) -> Result<Self, String> {
        let mut copy = Self { packages: vec![raft_folder], ..Self::default() };
        copy.add_package(0, raft_files, imports);

        // The list of packages grows meanwhile, since each may import further ones.
        let mut number = 1;
        while let Some(folder) = copy.packages.get(number) {
            let mut files = go_files(folder)?;
            if is_tester(&folder.to_string_lossy()) {
                files = copy.reduced_tester(files);
            }
            copy.add_package(number, &files, imports);
            number += 1;
        }
        Ok(copy)
    }

    /// Adds the module's `go.mod`. It takes over the user's requirements only if the code needs any.
    pub(super) fn add_go_mod(&mut self, go_version: &str, original: Option<&GoMod>) {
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

    /// Copies the files of the package with this number.
    fn add_package(&mut self, number: usize, files: &[File], imports: &Imports) {
        let folder = self.packages[number].clone();
        for file in files {
            let source = Source::new(&file.text);
            self.variables.extend(source.variables().map(str::to_owned));
            self.note_imports(&source, &folder, imports);

            let redirect = |import: &Import<'_>| new_path(import, &folder, imports, &self.packages);
            let text = source.copy(redirect, &mut self.loops);
            self.files.push(File { name: format!("{number}/{}", file.name), text });
        }
    }

    /// Notes what a file in this folder needs: further packages, other modules, and the tester's annotations.
    fn note_imports(&mut self, source: &Source<'_>, folder: &Path, imports: &Imports) {
        for import in &source.imports {
            if stand_in(import).is_some() {
                continue;
            }

            if let Some(imported) = imports.folder(import.path, folder) {
                if !self.packages.contains(&imported) {
                    self.packages.push(imported);
                }
            } else if !imports.is_in_library(import.path) {
                self.needs_other_modules = true;
            }

            // The package in the folder `tester1` calls itself `tester`, so the file may use either name.
            if is_tester(import.path) {
                let used = source.selected(import.name).chain(source.selected("tester"));
                self.annotations.extend(used.filter(|name| name.contains("Annotat")).map(str::to_owned));
            }
        }
    }

    /// All that a solution needs of the tester's package: the persister, and annotations that do nothing.
    fn reduced_tester(&self, mut files: Vec<File>) -> Vec<File> {
        files.retain(|file| Source::new(&file.text).declares_type("Persister"));

        let package = files.first().and_then(|file| Source::new(&file.text).package()).unwrap_or("tester");
        let mut stubs = format!("package {package}\n");
        for name in &self.annotations {
            stubs += &format!("func {name}(...interface{{}}) int64 {{ return 0 }}\n");
        }

        files.push(File { name: "annotation.go".into(), text: stubs });
        files
    }
}

/// The path that an import of a file in the folder `importer` has in the copy; `None` if it stays as it is.
fn new_path(import: &Import<'_>, importer: &Path, imports: &Imports, packages: &[PathBuf]) -> Option<String> {
    if let Some(path) = stand_in(import) {
        return Some(path);
    }

    let imported = imports.folder(import.path, importer)?;
    let number = packages.iter().position(|package| *package == imported)?;
    Some(format!("{MODULE}/{number}"))
}

#[cfg(test)]
mod tests {
    use super::super::{Solution, locate};
    use crate::lab::toolchain::Go;
    use std::fs;

    #[test]
    fn a_copy_has_the_imported_packages_and_only_the_persister_of_the_tester() {
        let root = tempfile::tempdir().unwrap();
        let raft = "package raft\nimport (\n\"m/labrpc\"\n\"m/tester1\"\n)\n\
                    func Make() { tester.Annotate(\"a\", \"b\") }";
        for (name, text) in [
            ("go.mod", "module m\ngo 1.22\nrequire unused v1\n"),
            ("raft1/raft.go", raft),
            ("tester1/config.go", "package tester\nimport \"testing\""),
            ("tester1/persister.go", "package tester\nimport \"../util\"\ntype Persister struct{}"),
            ("util/util.go", "package util"),
        ] {
            let path = root.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }

        let go = Go { library: root.path().join("no library"), path: Vec::new() };
        let files = Solution::read(locate(root.path()).unwrap(), &go).unwrap().files;

        let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
        assert_eq!(names, ["0/raft.go", "1/persister.go", "1/annotation.go", "2/util.go", "go.mod"]);
        assert!(files[0].text.contains("go/lab/labrpc\"\n\"solution/1\""));
        assert!(files[1].text.contains("\"solution/2\""));
        assert!(files[2].text.contains("func Annotate("));
        assert_eq!(files[4].text, "module solution\ngo 1.22\n");
    }
}
