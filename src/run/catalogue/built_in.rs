//! The folder `scenarios` that comes with Squall. Paths into it work wherever the working directory has no
//! such folder.
//!
//! A real folder hides the built-in one completely, so that the two never mix.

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

/// Whether this folder has something of the built-in folder's name. A broken link counts.
pub(crate) fn is_hidden_in(folder: &Path) -> bool {
    folder.join(FOLDER).symlink_metadata().is_ok()
}

/// The rest of a path that leads into the built-in folder, and not into a real one.
fn reached(path: &Path) -> Option<PathBuf> {
    inside(path).filter(|_| !is_hidden_in(Path::new("")))
}

/// The built-in file at this path, such as `scenarios/leader-crash.ron`.
pub(crate) fn file(path: &Path) -> Option<Shipped> {
    at(&reached(path)?)
}

/// The built-in file at this path within the folder.
pub(crate) fn at(inner: &Path) -> Option<Shipped> {
    let file = SHIPPED.get_file(inner).filter(|_| is_ron(inner))?;
    let path = file.path().to_str()?;
    // The regressions are in no list.
    let language =
        shipped::all().iter().find(|file| file.path == path).map_or(Language::Scenario, |file| file.language);
    Some(Shipped { path, text: file.contents_utf8()?, language })
}

/// Whether this path is a built-in topic, or a folder in one.
pub(crate) fn is_folder(path: &Path) -> bool {
    reached(path).is_some_and(|inner| is_in_topic(&inner) && SHIPPED.get_dir(inner).is_some())
}

/// The paths of the built-in files that match a pattern within one topic, in no order. Wider patterns, and
/// those for regressions, are how users name their own files. In the wrong folder they must not pass with
/// ours.
pub(crate) fn matching(pattern: &str) -> Vec<PathBuf> {
    let inner = reached(Path::new(pattern)).filter(|inner| is_in_topic(inner));
    let pattern = inner.and_then(|inner| Pattern::new(inner.to_str()?).ok());
    let Some(pattern) = pattern else { return Vec::new() };
    let options = MatchOptions { require_literal_separator: true, ..MatchOptions::new() };

    let mut folders = vec![&SHIPPED];
    let mut paths = Vec::new();
    while let Some(folder) = folders.pop() {
        folders.extend(folder.dirs());
        let files = folder.files().map(|file| file.path());
        let files = files.filter(|path| is_ron(path) && pattern.matches_path_with(path, options));
        paths.extend(files.map(|path| Path::new(FOLDER).join(path)));
    }
    paths
}

fn is_in_topic(inner: &Path) -> bool {
    inner.iter().next().is_some_and(|topic| topic != "regressions" && SHIPPED.get_dir(topic).is_some())
}

fn is_ron(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "ron")
}
