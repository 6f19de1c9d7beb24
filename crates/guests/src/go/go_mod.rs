//! The `go.mod` of the user's module.

use std::fs;
use std::path::{Path, PathBuf};

/// A file `go.mod`.
pub(crate) struct GoMod {
    /// The folder that holds it, which is the root of its module.
    pub(crate) root: PathBuf,
    text: String,
}

impl GoMod {
    /// The nearest one in or above a folder. Solutions of early years have none.
    pub(crate) fn above(folder: &Path) -> Option<Self> {
        for root in folder.ancestors() {
            if let Ok(text) = fs::read_to_string(root.join("go.mod")) {
                return Some(Self { root: root.to_owned(), text });
            }
        }
        None
    }

    /// The value of a directive, such as `1.22` for `go` in the line `go 1.22`.
    pub(crate) fn directive(&self, name: &str) -> Option<&str> {
        for line in self.text.lines() {
            let mut words = line.split_whitespace();
            if words.next() == Some(name)
                && let Some(value) = words.next()
            {
                return Some(value.trim_matches('"'));
            }
        }
        None
    }

    /// The lines that name other modules, with paths that hold in any folder.
    pub(crate) fn requirements(&self) -> String {
        let mut requirements = String::new();
        for line in self.text.lines() {
            let is_about_itself =
                matches!(line.split_whitespace().next(), Some("module" | "go" | "toolchain"));
            if is_about_itself {
                continue;
            }

            // In `replace a => ../b` the path is relative to the root, which the copy does not share.
            requirements += &match line.split_once("=>") {
                Some((module, path)) if path.trim().starts_with('.') => {
                    format!("{module}=> {:?}\n", self.root.join(path.trim()))
                }
                _ => format!("{line}\n"),
            };
        }
        requirements
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requirements_hold_in_any_folder() {
        let text = "module \"6.5840\"\ngo 1.22\nrequire a v1\nreplace a => ./b\n";
        let go_mod = GoMod { root: "src".into(), text: text.into() };

        assert_eq!(go_mod.directive("module"), Some("6.5840"));
        assert_eq!(go_mod.directive("toolchain"), None);
        let replaced = Path::new("src").join("./b");
        assert_eq!(go_mod.requirements(), format!("require a v1\nreplace a => {replaced:?}\n"));
    }
}
