//! A solution on the user's disk, read into memory. Nothing is written there.
//!
//! `locate` finds its folder. From its files, `year` tells which edition of the course it is for, and
//! `places` notes the lines that reports name. A copy is built in its stead, without the `course`'s code.

mod course;
mod locate;
mod places;
mod year;

pub(super) use locate::locate;
pub(super) use year::Year;

use crate::go::go_mod::GoMod;
use crate::go::imports::Imports;
use crate::go::module_copy::ModuleCopy;
use crate::go::source::{HARNESS, Source};
use crate::go::toolchain::{Build, Go};
use crate::go::{MODULE, files};
use places::{Method, Places};
use squall_system::lab::Trouble;
use std::path::PathBuf;

/// A solution, ready to be built.
pub(super) struct Solution {
    /// The folder of `raft.go`.
    pub(super) folder: PathBuf,
    pub(super) year: Year,
    /// Its first package is the Raft.
    pub(super) copy: ModuleCopy,
    pub(super) places: Places,
    /// Whether it has code for the part `persistence`, be it ever called or not.
    pub(super) has_persistence: bool,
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
        let course_prefix = course::course_prefix(&all_files).unwrap_or_default();
        let imports = Imports::new(&absolute, go_mod.as_ref(), course_prefix, go);

        // The course's tester tells the year. After that it is not needed, as the harness takes its place.
        let year = Year::of(&all_files, course_prefix);
        let own_files = course::without_tester(all_files);
        let places = Places::of(&own_files);
        let has_persistence = own_files.iter().any(|file| Source::new(&file.text).has_persistence());

        let mut copy =
            ModuleCopy::of(absolute, &own_files, &imports, &course::REWRITING, course::read_package)?;
        copy.add_go_mod(go_mod.as_ref());
        Ok(Self { folder, year, copy, places, has_persistence })
    }

    /// The bytes of its module.
    ///
    /// # Errors
    /// With the compiler's messages.
    pub(super) fn build(&self, go: &Go) -> Result<Vec<u8>, Trouble> {
        let main = main_package(&self.places.methods);
        go.build(&Build { folder: &self.folder, copy: &self.copy, main, tags: &[], guide: "docs/lab.md" })
    }
}

/// The module's package `main`, which hands the solution's `Make` and these methods to the harness.
fn main_package(methods: &[Method]) -> String {
    // Each method is looked up by a constant name, so that Go's linker keeps only methods of these names.
    let mut list = String::new();
    for Method { name, file_and_line } in methods {
        let place = file_and_line.replace('`', "'");
        let lookup = format!("func(it reflect.Value) reflect.Value {{ return it.MethodByName(\"{name}\") }}");
        list += &format!("{{Name: \"{name}\", Place: `{place}`, Of: {lookup}}},\n");
    }

    // The variable uses the import of `reflect` if there is no method.
    format!(
        "package main\n\
         import (\n\"reflect\"\n\"{HARNESS}\"\nraft \"{MODULE}/0\"\n)\n\
         var _ reflect.Value\n\
         func init() {{\n\
         lab.Serve(lab.Solution{{Make: raft.Make, Methods: []lab.Method{{\n{list}}}}})\n\
         }}\n\
         func main() {{}}\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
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
        let files = Solution::read(locate(root.path()).unwrap(), &go).unwrap().copy.files;

        let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
        assert_eq!(names, ["0/raft.go", "1/persister.go", "1/annotation.go", "2/util.go", "go.mod"]);
        assert!(files[0].text.contains("go/lab/labrpc\"\n\"solution/1\""));
        assert!(files[1].text.contains("\"solution/2\""));
        assert!(files[2].text.contains("func Annotate("));
        assert_eq!(files[4].text, "module solution\ngo 1.22\n");
    }
}
