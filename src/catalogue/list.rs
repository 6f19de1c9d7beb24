//! The list of the scenarios, profiles and studies that come with Squall, as text and as JSON.

use super::names::ANY;
use crate::render::page::{FAINT, Form, Grid, Page, TITLE};
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::plan::Cluster;
use squall_core::time::Duration;
use squall_judges::report::format::wrap;
use squall_language::scenario;
use squall_language::scenario::shipped::{self, Shipped};
use squall_language::scenario::vocabulary::Language;
use std::num::NonZeroU32;

/// Minimum width of the descriptions, in characters.
const LEAST_ABOUT: usize = 40;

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

/// The list for people: a table for each folder.
pub(crate) fn text(form: &Form<'_>) -> String {
    table(&all(), form)
}

/// All shipped files: scenarios, then profiles, then studies.
fn all() -> Vec<Entry> {
    ANY.into_iter().flat_map(entries).collect()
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

fn file(shipped: &Entry) -> &str {
    shipped.path.rsplit_once('/').map_or(&shipped.path, |(_, file)| file)
}

fn table(all: &[Entry], form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    let widest =
        |name: fn(&Entry) -> &str| all.iter().map(|entry| name(entry).chars().count()).max().unwrap_or(0);
    // In a narrow terminal only the heading shows the folder.
    let is_narrow = page.room() < widest(|shipped| &shipped.path) + 2 + LEAST_ABOUT;
    let name: fn(&Entry) -> &str = if is_narrow { file } else { |shipped| &shipped.path };

    // The descriptions of all folders are aligned.
    let width = widest(name);
    let room = page.room().min(120).saturating_sub(width + 2).max(LEAST_ABOUT);

    for group in all.chunk_by(|a, b| folder(a) == folder(b)) {
        if !page.text.is_empty() {
            page.gap();
        }
        page.text += &format!("{}\n", page.styled(TITLE, folder(&group[0])));
        let mut grid = Grid::default();
        for shipped in group {
            grid.rows
                .push(vec![format!("{:width$}", name(shipped)), wrap(first_sentence(&shipped.about), room)]);
        }
        page.grid(grid);
    }

    page.gap();
    page.paragraph("`squall list NAME` prints one, `squall run FILE` runs a scenario, `squall fuzz NAME` runs of a profile, `squall study FILE` a study.", FAINT);
    page.text
}

/// The first sentence of a text. Dots in numbers and abbreviations don't end it.
fn first_sentence(text: &str) -> &str {
    let ends = |(at, mark): (usize, char)| {
        let rest = &text[at + mark.len_utf8()..];
        let next = rest.trim_start();
        (".!?".contains(mark) && rest.len() > next.len() && next.starts_with(|c: char| !c.is_lowercase()))
            .then_some(at + mark.len_utf8())
    };
    &text[..text.char_indices().find_map(ends).unwrap_or(text.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sentence_ends_where_another_begins() {
        for (text, sentence) in [
            ("The leader is gone. The rest wait.", "The leader is gone."),
            ("It takes 1.5 s, e.g. with a slow disk. Then", "It takes 1.5 s, e.g. with a slow disk."),
            ("Who leads? Nobody.", "Who leads?"),
            ("No end", "No end"),
            ("", ""),
        ] {
            assert_eq!(first_sentence(text), sentence);
        }
    }

    #[test]
    fn the_list_fits_into_its_width_and_names_each() {
        let all = all();
        for width in [80, 100, 120] {
            let form = Form { width, colour: false, kind: &|_| String::new() };
            let text = table(&all, &form);
            for line in text.lines() {
                assert!(line.chars().count() <= width, "longer than {width}: {line}");
            }
            for it in &all {
                assert!(text.contains(file(it)), "{} is not in the list", it.path);
            }
        }
    }
}
