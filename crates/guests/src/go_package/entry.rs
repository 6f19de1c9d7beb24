//! How a package lets Squall in, and the package `main` that makes use of it.

use crate::go::files::File;
use crate::go::source::Source;
use crate::go::{MODULE, SQUALL};
use std::path::Path;

/// The function that starts a node.
const START: &str = "SquallStart";

/// The fields of `lab.PackageOptions`. The user sets each by a variable such as `SquallFields`.
const OPTIONS: [&str; 2] = ["Fields", "SetAside"];

/// The way into a package.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Entry {
    /// It declares [`START`] at this file and line, and these options.
    Start { place: String, options: Vec<&'static str> },
    /// It calls `squall.Serve`.
    Serve,
}

impl Entry {
    /// The entry of the package with these files.
    ///
    /// # Errors
    /// If it has none.
    pub(super) fn of(folder: &Path, files: &[File]) -> Result<Self, String> {
        let sources: Vec<Source<'_>> = files.iter().map(|file| Source::new(&file.text)).collect();
        let is_declared =
            |option: &&str| sources.iter().any(|source| source.has_word(&format!("Squall{option}")));
        for (file, source) in files.iter().zip(&sources) {
            if let Some(start) =
                source.functions().find(|function| function.name == START && !function.is_method)
            {
                let place = format!("{}:{}", file.name, start.line);
                return Ok(Self::Start { place, options: OPTIONS.into_iter().filter(is_declared).collect() });
            }
        }

        if sources.iter().flat_map(|source| &source.imports).any(|import| import.path == SQUALL) {
            return Ok(Self::Serve);
        }
        Err(format!(
            "no Go file in `{}` declares the function {START}\nhelp: add a file that starts one node, as \
             docs/net-rpc.md shows:\n  func {START}(me int, addresses []string, apply func(string)) (\n      \
             raft any, submit func(string))",
            folder.display()
        ))
    }

    /// The text of the module's package `main`.
    pub(super) fn main_package(&self) -> String {
        let Self::Start { place, options } = self else {
            return format!("package main\nimport _ \"{MODULE}/0\"\nfunc main() {{}}\n");
        };

        // With the directive `line`, the compiler reports a wrong type at the user's own function.
        let options: String = options.iter().map(|name| format!("{name}: raft.Squall{name}, ")).collect();
        format!(
            "package main\n\
             import (\n\"{SQUALL}/lab\"\n\"{SQUALL}/netrpc\"\nraft \"{MODULE}/0\"\n)\n\
             func main() {{}}\n\
             //line ../../{MODULE}/0/{place}\n\
             func init() {{ netrpc.Serve(raft.{START}, lab.PackageOptions{{{options}}}) }}\n"
        )
    }
}
