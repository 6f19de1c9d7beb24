//! The list of the scenarios, profiles and studies that come with Squall, as text and as JSON.

use super::names::ANY;
use super::summary::summary;
use super::topics::{TOPICS, files_in};
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::plan::Cluster;
use squall_core::time::Duration;
use squall_judges::format::wrap;
use squall_language::scenario;
use squall_language::scenario::shipped::{self, Shipped};
use squall_language::scenario::vocabulary::Language;
use squall_render::page::{FAINT, Form, Grid, Page, TITLE};
use std::num::NonZeroU32;

/// The scenarios to begin with.
const FIRST_SCENARIOS: [&str; 3] = ["leader-crash", "cold-start", "cures/partition"];

/// A file that comes with Squall.
#[derive(Serialize)]
struct Entry {
    path: String,
    name: &'static str,
    about: String,
    /// None for profiles and studies.
    #[serde(flatten)]
    size: Option<Size>,
}

/// The size of a scenario.
#[derive(Serialize)]
struct Size {
    duration: Duration,
    voters: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    learners: Option<NonZeroU32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    spares: Option<NonZeroU32>,
}

/// The list for programs.
#[derive(Serialize)]
pub(crate) struct Document {
    scenarios: Vec<Entry>,
    profiles: Vec<Entry>,
    studies: Vec<Entry>,
}

pub(crate) fn document() -> Document {
    let [scenarios, profiles, studies] = ANY.map(entries);
    Document { scenarios, profiles, studies }
}

/// Where to begin, and the folders with their topics and numbers of files, on one screen of a terminal.
pub(crate) fn overview(form: &Form<'_>) -> String {
    let mut grid = Grid::default();
    for (folders, title) in TOPICS {
        let files: usize = folders.iter().map(|folder| files_in(folder).len()).sum();
        grid.push_styled(vec![folders.join("/ ") + "/", format!("{title} ({files})")], [(0, TITLE)]);
    }

    let mut page = Page::new(form);
    let [first, second, third] = FIRST_SCENARIOS;
    page.text += &format!("Begin with `squall run {first}`. Then try {second} and {third}.\n");
    page.grid(grid);

    let (first_folders, _) = TOPICS[0];
    commands(
        &mut page,
        &[
            (&format!("list {}/", first_folders[0]), "lists the files in one folder"),
            ("list --all", &format!("lists all {} files; `| grep WORD` searches", shipped::all().len())),
            ("list --vocabulary WORD", "explains a fault or a setting"),
        ],
    );
    page.text
}

/// The files of one folder, for a terminal.
pub(crate) fn table(folder: &str, form: &Form<'_>) -> String {
    let files = files_in(folder);
    let mut page = Page::new(form);

    // Only the sentences are wrapped, so that names can be copied.
    let widest = files.iter().map(|file| file.name().len()).max().unwrap_or(0);
    let room = page.room().saturating_sub(widest + 2);
    let mut grid = Grid::default();
    for file in &files {
        grid.push_styled(vec![file.name().to_owned(), wrap(&summary(file), room)], [(0, TITLE)]);
    }
    page.grid(grid);

    if let Some(first) = files.first() {
        let command = match first.language {
            Language::Scenario => "run",
            Language::Profile => "fuzz",
            Language::Study => "study",
        };
        let name = first.full_name();
        commands(
            &mut page,
            &[(&format!("{command} {name}"), "runs one"), (&format!("list {name}"), "prints its file")],
        );
    }
    page.text
}

/// Adds the commands to try next, each with what it does.
fn commands(page: &mut Page<'_>, commands: &[(&str, &str)]) {
    let mut grid = Grid::default();
    for (command, effect) in commands {
        grid.push_styled(vec![format!("squall {command}"), (*effect).to_owned()], [(1, FAINT)]);
    }
    page.gap();
    page.grid(grid);
}

/// The files of these folders, for a pipe: a line for each, with its path and what it shows.
pub(crate) fn lines(folders: impl IntoIterator<Item = &'static str>) -> String {
    let mut text = String::new();
    for files in folders.into_iter().map(files_in) {
        let width = files.iter().map(|file| file.path.len()).max().unwrap_or(0);
        for file in &files {
            text += &format!("scenarios/{:width$}  {}\n", file.path, summary(file));
        }
    }
    text
}

/// All shipped files in this language, by path; those in no folder first.
fn entries(language: Language) -> Vec<Entry> {
    let mut all: Vec<Entry> =
        shipped::all().iter().filter(|file| file.language == language).map(entry).collect();
    all.sort_shared_by_key(|shipped| (folder(shipped).to_owned(), shipped.path.clone()));
    all
}

/// Reads a file for its description and size.
fn entry(file: &Shipped) -> Entry {
    // Each shipped study holds its scenario.
    let fetch = |path: &str| Err(format!("{path} is not here"));
    let read = match file.language {
        Language::Scenario => scenario::read(file.text).map(|(plan, _)| {
            let Cluster { voters, learners, spares, .. } = plan.cluster;
            let [learners, spares] = [learners, spares].map(NonZeroU32::new);
            (plan.about, Some(Size { duration: plan.duration, voters, learners, spares }))
        }),
        Language::Profile => scenario::read_profile(file.text).map(|(profile, _)| (profile.about, None)),
        Language::Study => scenario::read_study(file.text, &fetch).map(|(study, _)| (study.about, None)),
    };
    let (about, size) = read.unwrap_or_default();
    Entry { path: format!("scenarios/{}", file.path), name: file.name(), about, size }
}

fn folder(shipped: &Entry) -> &str {
    shipped.path.rsplit_once('/').map_or("", |(folder, _)| folder)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::catalogue::topics::{folder_named, folders};
    use squall_render::page::FILED;

    const NARROW: Form<'static> = Form { width: 80, ..FILED };

    fn fits(text: &str) -> bool {
        text.lines().all(|line| line.chars().count() <= NARROW.width)
    }

    #[test]
    fn one_screen_names_every_folder_as_it_can_be_asked_for() {
        let text = overview(&NARROW);
        // The prompt needs the last of 24 lines.
        assert!(fits(&text) && text.lines().count() < 24, "{text}");

        let named: Vec<&str> =
            text.split(' ').filter(|word| word.ends_with('/')).filter_map(folder_named).collect();
        assert!(folders().all(|folder| named.contains(&folder)), "{text}");
    }

    #[test]
    fn the_screen_begins_with_scenarios_that_exist_and_its_counts_add_up() {
        let text = overview(&NARROW);
        for name in FIRST_SCENARIOS {
            assert!(shipped::all().iter().any(|file| file.full_name() == name), "{name}");
        }

        let count = |line: &str| line.strip_suffix(')')?.rsplit_once('(')?.1.parse::<usize>().ok();
        assert_eq!(text.lines().filter_map(count).sum::<usize>(), shipped::all().len(), "{text}");
    }

    #[test]
    fn the_table_of_a_folder_fits_and_breaks_no_name() {
        for folder in folders() {
            let text = table(folder, &NARROW);
            assert!(fits(&text), "{text}");
            for file in files_in(folder) {
                assert!(text.contains(&format!("  {}  ", file.name())), "{} is not in {text}", file.path);
            }
        }
    }
}
