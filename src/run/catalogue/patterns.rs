//! Expands patterns such as `scenarios/**/*.ron`, over the user's files and the built-in ones.
//!
//! All errors are messages for the user.

use super::built_in;
use super::names::{ANY, called};
use squall_core::collections::SharedSort;
use squall_judges::shell_word;
use std::path::{Path, PathBuf};

/// The files that these names stand for: patterns are replaced by the wanted files that match, in order.
pub(crate) fn expand(names: &[PathBuf], is_wanted: impl Fn(&Path) -> bool) -> Result<Vec<PathBuf>, String> {
    let mut files = Vec::new();
    for name in names {
        files.extend(paths_for(name, &is_wanted)?);
    }
    Ok(files)
}

/// The files that one name or pattern stands for.
pub(crate) fn paths_for(name: &Path, is_wanted: impl Fn(&Path) -> bool) -> Result<Vec<PathBuf>, String> {
    // A folder is an error, unless it has the name of a shipped file.
    let is_folder = name.is_dir() || built_in::is_folder(name);
    if is_folder && called(name, &ANY).is_ok_and(|shipped| shipped.is_none()) {
        let pattern = Path::new(&glob::Pattern::escape(&name.to_string_lossy())).join("**").join("*.ron");
        return Err(format!(
            "{} is a folder; for all scenarios in it write {}, in quotes",
            name.display(),
            shell_word(&pattern.to_string_lossy())
        ));
    }

    match name.to_str().filter(|text| text.contains(['*', '?', '[']) && !name.exists()) {
        None => Ok(vec![name.to_owned()]),
        Some(pattern) => matching(pattern, is_wanted),
    }
}

/// The wanted files that match a pattern, in order. It is an error if there are none.
fn matching(pattern: &str, is_wanted: impl Fn(&Path) -> bool) -> Result<Vec<PathBuf>, String> {
    let paths = glob::glob(pattern).map_err(|error| format!("{pattern} is not a valid pattern: {error}"))?;

    let mut files = built_in::matching(pattern);
    files.retain(|path| is_wanted(path));
    for path in paths {
        let path = path.map_err(|error| error.to_string())?;
        if path.is_file() && is_wanted(&path) {
            files.push(path);
        }
    }
    files.sort_shared();

    if files.is_empty() {
        return Err(format!(
            "no file matches {pattern}\nhelp: * and ? match within a name, ** matches any folders"
        ));
    }
    Ok(files)
}
