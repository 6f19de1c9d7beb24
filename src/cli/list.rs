//! `squall list`: the scenarios, profiles and studies that come with Squall.

use super::inputs::{ANY, Unread};
use super::{Failure, Output, Status, built_in};
use crate::render::page::{FAINT, Form, Grid, Page, TITLE};
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::plan::Cluster;
use squall_core::time::Duration;
use squall_judges::report::format::wrap;
use squall_language::scenario::shipped::{self, Shipped};
use squall_language::scenario::vocabulary::{self, Language};
use squall_language::scenario::{self, nearest};
use std::num::NonZeroU32;

/// Arguments of `squall list`.
#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    /// Print this scenario, profile or study: a path, or a name such as leader-crash.
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// Print the list as one JSON document.
    #[arg(long, conflicts_with = "name")]
    json: bool,
    /// Print the reference of the scenario language instead: every field and variant, with an example.
    #[arg(long, conflicts_with_all = ["name", "json"])]
    vocabulary: bool,
    /// List the incidents of real clusters instead, or those with these words: a symptom such as "leader
    /// flaps", a cause, or a system.
    #[arg(long, value_name = "WORD", num_args = 0.., conflicts_with_all = ["name", "vocabulary"])]
    incidents: Option<Vec<String>>,
}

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

pub(super) fn list(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    if let Some(words) = &arguments.incidents {
        super::incidents::list(words, arguments.json, output)?;
    } else if arguments.vocabulary {
        output.print(ANY.map(|language| vocabulary::text(language, output.width())).join("\n\n"))?;
    } else if let Some(name) = &arguments.name {
        output.print(find(name)?.text)?;
    } else if arguments.json {
        #[derive(Serialize)]
        struct Document {
            scenarios: Vec<Entry>,
            profiles: Vec<Entry>,
            studies: Vec<Entry>,
        }
        let [scenarios, profiles, studies] = ANY.map(entries);
        output.print_json(&Document { scenarios, profiles, studies })?;
    } else {
        output.print(table(&all(), &output.form()))?;
    }
    Ok(Status::Held)
}

/// All shipped files: scenarios, then profiles, then studies.
fn all() -> Vec<Entry> {
    ANY.into_iter().flat_map(entries).collect()
}

/// All shipped files in this language, by path; those in no folder first.
fn entries(language: Language) -> Vec<Entry> {
    let mut all: Vec<Entry> = shipped::all().iter().filter(|it| it.language == language).map(entry).collect();
    all.sort_shared_by_key(|shipped| (folder(shipped).to_owned(), shipped.path.clone()));
    all
}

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

/// The shipped file of this name.
fn find(name: &str) -> Result<Shipped, Failure> {
    if let Some(file) = built_in::inside(name.as_ref()).and_then(|inner| built_in::at(&inner)) {
        return Ok(file);
    }
    match shipped::find(name)[..] {
        [one] => Ok(one),
        [] => Err(Failure::bad_input(format!(
            "no scenario named {name} comes with Squall\nhelp: {}",
            meant(name, &ANY).map_or("`squall list` shows all".into(), |it| format!("did you mean `{it}`?"))
        ))),
        ref some => Err(Failure::bad_input(ambiguous(name, some))),
    }
}

/// The shipped name in one of these languages that is most similar to a misspelt one.
pub(super) fn meant(name: &str, wanted: &[Language]) -> Option<&'static str> {
    let all = shipped::all();
    let all = all.iter().filter(|it| wanted.contains(&it.language));
    let names: Vec<&str> = all.flat_map(|it| [it.name(), it.full_name()]).collect();
    nearest(shipped::bare(name), &names)
}

/// The error for a name that several shipped files have.
pub(super) fn ambiguous(name: &str, all: &[Shipped]) -> Unread {
    let names: Vec<&str> = all.iter().map(Shipped::full_name).collect();
    let kind = if all.iter().all(|it| it.language == Language::Scenario) { "scenarios" } else { "files" };
    let (count, names) = (all.len(), names.join(" or "));
    let message = format!("{count} {kind} that come with Squall are named {name}");
    Unread { message, help: Some(format!("write {names}")) }
}

fn table(all: &[Entry], form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    let widest = |name: fn(&Entry) -> &str| all.iter().map(|it| name(it).chars().count()).max().unwrap_or(0);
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

    #[test]
    fn two_scenarios_of_one_name_are_told_apart_by_their_paths() {
        assert!(find("by-log").is_err_and(|error| error.to_string().contains("write reads/by-log or ")));
        assert!(find("scenarios/reads/by-log.ron").is_ok_and(|found| found.path == "reads/by-log.ron"));
    }
}
