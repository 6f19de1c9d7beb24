//! The folder `scenarios` that comes with Squall.
//!
//! Its files are run by name, never by path: a command in the wrong folder must not pass with other files
//! than the user's.

use glob::{MatchOptions, Pattern};
use squall_language::scenario::shipped::{self, SHIPPED, Shipped};
use squall_language::scenario::vocabulary::Language;
use std::path::{Component, Path, PathBuf};

/// The folder's name.
const FOLDER: &str = "scenarios";

/// The rest of a path that begins with the folder.
pub(crate) fn inside(path: &Path) -> Option<PathBuf> {
    let parts: PathBuf = path.components().filter(|part| *part != Component::CurDir).collect();
    parts.strip_prefix(FOLDER).ok().map(Path::to_owned)
}

/// The built-in file at this path within the folder.
pub(crate) fn at(inner: &Path) -> Option<Shipped> {
    let file = SHIPPED.get_file(inner).filter(|_| inner.extension().is_some_and(|ending| ending == "ron"))?;
    let path = file.path().to_str()?;
    // The regressions are in no list.
    let language =
        shipped::all().iter().find(|file| file.path == path).map_or(Language::Scenario, |file| file.language);
    Some(Shipped { path, text: file.contents_utf8()?, language })
}

/// The built-in names that match a pattern such as `partial/*-plain`. It has to begin with a built-in folder.
pub(crate) fn matching(pattern: &str) -> Vec<PathBuf> {
    let is_of_names = pattern.split_once('/').is_some_and(|(folder, _)| SHIPPED.get_dir(folder).is_some());
    let Some(pattern) = Pattern::new(pattern).ok().filter(|_| is_of_names) else { return Vec::new() };

    let options = MatchOptions { require_literal_separator: true, ..MatchOptions::new() };
    let names = shipped::all().into_iter().map(|file| file.full_name());
    names.filter(|name| pattern.matches_with(name, options)).map(PathBuf::from).collect()
}
