//! Tells the names of shipped files from the paths of a user's files, and says what a wrong name may mean.
//!
//! A file of the user always wins over a shipped file of the same name.

use super::{built_in, topics};
use squall_language::scenario::nearest;
use squall_language::scenario::shipped::{self, Shipped};
use squall_language::scenario::vocabulary::Language;
use squall_runner::is_standard_input;
use std::path::{Path, PathBuf};

/// Every language.
pub(crate) const ANY: [Language; 3] = [Language::Scenario, Language::Profile, Language::Study];

/// Whether a word is a file's name, not the name of something that comes with Squall.
pub(crate) fn is_file(name: &str) -> bool {
    let path = Path::new(name);
    let is_there = is_standard_input(path) || path.exists() && !path.is_dir();
    is_there || name.ends_with(".ron") || name.contains(['/', '\\']) && shipped::find(name).is_empty()
}

/// Why a name gives no text, and what to do about it.
pub(crate) struct Unread {
    pub(crate) message: String,
    pub(crate) help: Option<String>,
}

impl std::fmt::Display for Unread {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)?;
        self.help.iter().try_for_each(|help| write!(f, "\nhelp: {help}"))
    }
}

/// The shipped file of this name, unless a file of the user has it. Prefers those in one of these languages.
pub(crate) fn called(name: &Path, wanted: &[Language]) -> Result<Option<Shipped>, Unread> {
    if built_in::inside(name).is_some() {
        return Ok(built_in::file(&with_ending(name)));
    }
    let Some(name) = name.to_str().filter(|name| !is_file(name)) else { return Ok(None) };

    let mut all = shipped::find(name);
    let is_wanted = |file: &Shipped| wanted.contains(&file.language);
    if all.iter().any(is_wanted) {
        all.retain(is_wanted);
    }
    match preferring_profiles(all)[..] {
        [] => Ok(None),
        [one] => Ok(Some(one)),
        ref some => Err(ambiguous(name, some)),
    }
}

/// Of files with one name only the profile, if there is one. Scripts call profiles by their bare names, which
/// a new scenario must not make ambiguous.
fn preferring_profiles(files: Vec<Shipped>) -> Vec<Shipped> {
    let profile = files.iter().copied().find(|file| file.language == Language::Profile);
    profile.map_or(files, |profile| vec![profile])
}

/// Adds `.ron` to a path into the folder `scenarios` that is a built-in name without it, unless such a file
/// exists.
pub(crate) fn with_ending(path: &Path) -> PathBuf {
    let is_shipped = |name: &str| !is_file(name) && !shipped::find(name).is_empty();
    let is_name = built_in::inside(path).is_some() && path.to_str().is_some_and(is_shipped);
    if is_name { path.with_added_extension("ron") } else { path.to_owned() }
}

/// The error for a name that is neither a file nor a shipped file in one of these languages, with a
/// suggestion.
pub(crate) fn unknown(path: &Path, wanted: &[Language]) -> Unread {
    let name = path.display().to_string();
    let missing = format!("{name}: there is no such file");
    let similar = meant(&name, wanted);
    if is_file(&name) {
        return Unread { message: missing, help: help_for_file(path, similar) };
    }

    let others = match wanted {
        [only] => format!("no {}", only.name()),
        _ => "nothing".into(),
    };
    let help = match similar {
        Some(similar) => format!("did you mean `{similar}`?"),
        // There are few enough profiles to name them all.
        None if wanted == [Language::Profile] => format!("there are {}", shipped::profiles().join(", ")),
        None => "`squall list` shows all names; for a file, write its path".into(),
    };
    Unread { message: format!("{missing}, and {others} of this name comes with Squall"), help: Some(help) }
}

/// The help for a missing file. The `similar` shipped file is suggested only if it has the very same name.
fn help_for_file(path: &Path, similar: Option<&str>) -> Option<String> {
    let is_same =
        |name: &&str| path.file_stem().is_some_and(|stem| Some(stem) == Path::new(name).file_name());
    if let Some(same) = similar.filter(is_same) {
        return Some(format!("`{same}` comes with Squall"));
    }

    let is_hidden = built_in::inside(path).and_then(|inner| built_in::at(&inner)).is_some();
    is_hidden.then(|| "your folder `scenarios` hides the one that comes with Squall".into())
}

/// The shipped file of this name, whichever files the user has.
pub(crate) fn find(name: &str) -> Result<Shipped, Unread> {
    if let Some(file) = built_in::inside(name.as_ref()).and_then(|inner| built_in::at(&inner)) {
        return Ok(file);
    }
    match preferring_profiles(shipped::find(name))[..] {
        [one] => Ok(one),
        [] => {
            let folders: Vec<&str> = topics::folders().collect();
            let folder = nearest(shipped::bare(name).trim_end_matches('/'), &folders);
            let folder = folder.map(|folder| format!("{folder}/"));
            let help = match folder.as_deref().or(meant(name, &ANY)) {
                Some(similar) => format!("did you mean `{similar}`?"),
                None => "`squall list` shows all".into(),
            };
            Err(Unread { message: format!("no scenario named {name} comes with Squall"), help: Some(help) })
        }
        ref some => Err(ambiguous(name, some)),
    }
}

/// The shipped name in one of these languages that is most similar to a misspelt one.
fn meant(name: &str, wanted: &[Language]) -> Option<&'static str> {
    let all = shipped::all();
    let all = all.iter().filter(|file| wanted.contains(&file.language));
    let names: Vec<&str> = all.flat_map(|file| [file.name(), file.full_name()]).collect();
    nearest(shipped::bare(name), &names)
}

/// The error for a name that several shipped files have.
fn ambiguous(name: &str, all: &[Shipped]) -> Unread {
    let names: Vec<&str> = all.iter().map(Shipped::full_name).collect();
    let kind = if all.iter().all(|file| file.language == Language::Scenario) { "scenarios" } else { "files" };
    let message = format!("{} {kind} that come with Squall are named {name}", all.len());
    Unread { message, help: Some(format!("write {}", names.join(" or "))) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bare_name_of_a_profile_means_the_profile() {
        for name in shipped::profiles() {
            let text = shipped::profile(name);
            assert_eq!(find(name).ok().map(|file| file.text), text, "{name}");
            assert_eq!(called(name.as_ref(), &ANY).ok().flatten().map(|file| file.text), text, "{name}");
        }
    }

    #[test]
    fn two_scenarios_of_one_name_are_told_apart_by_their_paths() {
        assert!(find("by-log").is_err_and(|error| error.to_string().contains("write reads/by-log or ")));
        assert!(find("scenarios/reads/by-log.ron").is_ok_and(|found| found.path == "reads/by-log.ron"));
    }
}
