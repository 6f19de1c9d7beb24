//! The files that come with Squall, wherever it was installed.

use super::vocabulary::Language;
use include_dir::{Dir, File};
use squall_core::collections::SharedSort;

pub use squall_scenarios::SHIPPED;

/// The folder of bugs of the past, which are no scenarios to begin with.
const REGRESSIONS: &str = "regressions";

/// A scenario, profile or study that comes with Squall.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shipped {
    /// Its path from the folder `scenarios` on, such as `reads/by-log.ron`.
    pub path: &'static str,
    /// The file's text.
    pub text: &'static str,
    /// The kind of file.
    pub language: Language,
}

impl Shipped {
    /// Its path without the ending, which tells it from all others.
    pub fn full_name(&self) -> &'static str {
        self.path.trim_end_matches(".ron")
    }

    /// Its name, which another one in another folder may have, too.
    pub fn name(&self) -> &'static str {
        self.full_name().rsplit('/').next().unwrap_or_default()
    }
}

/// All of them by path, without the bugs of the past.
pub fn all() -> Vec<Shipped> {
    let mut all = Vec::new();
    collect(&SHIPPED, Language::Scenario, &mut all);
    all.sort_shared_by_key(|shipped| shipped.path);
    all
}

fn collect(folder: &'static Dir<'_>, language: Language, all: &mut Vec<Shipped>) {
    let shipped = |file: &'static File<'static>| {
        let path = file.path().to_str().filter(|path| path.ends_with(".ron"))?;
        Some(Shipped { path, text: file.contents_utf8()?, language })
    };
    all.extend(folder.files().filter_map(shipped));
    for inner in folder.dirs().filter(|inner| !inner.path().ends_with(REGRESSIONS)) {
        let language = match inner.path().to_str() {
            Some("profiles") => Language::Profile,
            Some("studies") => Language::Study,
            _ => language,
        };
        collect(inner, language, all);
    }
}

/// The files that a name means: `leader-crash`, `reads/by-log`, or a path as lists have it. Several if files
/// in different folders have this name.
pub fn find(name: &str) -> Vec<Shipped> {
    let all = all().into_iter();
    all.filter(|shipped| shipped.name() == name || shipped.full_name() == bare(name)).collect()
}

/// A name without the folder `scenarios` and the ending.
pub fn bare(name: &str) -> &str {
    name.trim_start_matches("./").trim_start_matches("scenarios/").trim_end_matches(".ron")
}

/// The names of the profiles among them, in order.
pub fn profiles() -> Vec<&'static str> {
    let all = all().into_iter().filter(|it| it.language == Language::Profile);
    let mut names: Vec<&str> = all.map(|profile| profile.name()).collect();
    names.sort_shared();
    names
}

/// The text of the profile of this name.
pub fn profile(name: &str) -> Option<&'static str> {
    SHIPPED.get_file(format!("profiles/{name}.ron"))?.contents_utf8()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_one_name_are_told_apart_by_their_folders() {
        let found = |name| find(name).iter().map(Shipped::full_name).collect::<Vec<_>>();
        assert_eq!(found("leader-crash"), ["leader-crash"]);
        assert_eq!(found("by-log"), ["reads/by-log", "snapshots/by-log"]);
        assert_eq!(found("reads/by-log"), ["reads/by-log"]);
        assert_eq!(found("./scenarios/reads/by-log.ron"), ["reads/by-log"]);
        assert_eq!(found("split-votes"), ["elections/split-votes", "studies/split-votes"]);
        assert_eq!(found("regressions/two-nodes-in-one-step"), [""; 0]);
        let language = |name| find(name)[0].language;
        assert_eq!(language("quick"), Language::Profile);
        assert_eq!(language("lan-crash"), Language::Study);
    }
}
