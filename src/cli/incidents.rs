//! `squall list --incidents`: the incidents of real clusters, found by symptom.
//!
//! An incident is a pair of scenarios, `incidents/NAME` and `incidents/NAME-cured`. The comment at the top of
//! the first gives the cause, then the lines `Symptoms:`, `Source:` and `Address:`. The comment of the second
//! gives the cure.

use super::{Failure, Output};
use crate::render::page::{FAINT, Grid};
use serde::Serialize;
use squall_core::collections::SortedSet;
use squall_judges::report::format::{counted, wrap};
use squall_language::scenario::{self, shipped};
use std::collections::BTreeSet;

/// Words that a search ignores.
const FILLERS: [&str; 12] = ["a", "an", "the", "is", "are", "has", "have", "my", "our", "we", "keeps", "and"];

#[derive(Serialize)]
struct Incident {
    /// The name to run it by.
    name: &'static str,
    symptoms: Vec<&'static str>,
    cause: String,
    cure: String,
    /// The name to run the cure by.
    cured: &'static str,
    source: &'static str,
    address: &'static str,
    about: String,
}

/// Prints the incidents that have all these words.
pub(super) fn list(words: &[String], json: bool, output: &Output) -> Result<(), Failure> {
    #[derive(Serialize)]
    struct Document<'a> {
        incidents: Vec<&'a Incident>,
    }
    let (all, query) = (all(), words.join(" "));
    let incidents = search(&all, &query);
    if json {
        return Ok(output.print_json(&Document { incidents })?);
    }
    let Some(first) = incidents.first() else {
        let symptoms: SortedSet<&str> = all.iter().flat_map(|it| it.symptoms.clone()).collect();
        let help = format!("help: try fewer words, or a symptom: {}", Vec::from_iter(symptoms).join(", "));
        let help = wrap(&help, output.width_of_diagnostics());
        return Err(Failure::bad_input(format!("no incident has the words {query:?}\n{help}")));
    };
    let mut page = output.page();
    for it in &incidents {
        page.heading(it.name, it.source);
        let rows = [("symptom", &it.symptoms.join(", ")), ("cause", &it.cause), ("cure", &it.cure)];
        let mut grid = Grid::default();
        for (label, text) in rows {
            grid.faint_first(vec![label.into(), text.clone()]);
        }
        page.grid(grid);
    }
    page.heading(&counted(incidents.len() as u64, "incident"), "to read one, watch it, and run its cure:");
    let Incident { name, cured, .. } = first;
    for command in [format!("list {name}"), format!("run {name} --page run.html"), format!("run {cured}")] {
        page.paragraph(&format!("squall {command}"), FAINT);
    }
    Ok(output.print(page.text.trim_start())?)
}

/// The incidents with a symptom that has all words of the query. If there are none, those that have them
/// anywhere.
fn search<'a>(all: &'a [Incident], query: &str) -> Vec<&'a Incident> {
    let wanted = stems(query);
    let fits = |text: &str| wanted.is_subset(&stems(text));
    // A single word such as "slow" is as likely to be a cause as a symptom.
    let has_symptom = |it: &&Incident| wanted.len() > 1 && it.symptoms.iter().any(|symptom| fits(symptom));
    let found: Vec<&Incident> = all.iter().filter(has_symptom).collect();
    if !found.is_empty() {
        return found;
    }
    let whole = |it: &Incident| {
        [it.name, &it.symptoms.join(" "), &it.cause, &it.cure, it.source, &it.about].join(" ")
    };
    all.iter().filter(|it| fits(&whole(it))).collect()
}

/// The words of a text without their endings, so that "flapping" finds "flaps".
fn stems(text: &str) -> BTreeSet<String> {
    let stem = |word: &str| {
        let cut = |ending: &&str| word.strip_suffix(ending).filter(|rest| rest.len() > 2);
        let stem = ["ing", "ed", "es", "e", "s"].iter().find_map(cut).unwrap_or(word);
        // "Stall" keeps both letters, or it would be "stale".
        let is_doubled = ["pp", "gg", "tt", "ss"].iter().any(|pair| stem.ends_with(pair));
        stem[..stem.len() - usize::from(is_doubled)].to_owned()
    };
    let text = text.to_lowercase();
    text.split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty() && !FILLERS.contains(word))
        .map(stem)
        .collect()
}

/// The incidents that come with Squall, by name.
fn all() -> Vec<Incident> {
    let mut files = shipped::all();
    files.retain(|file| file.path.starts_with("incidents/"));
    let incident = |file: &shipped::Shipped| {
        let cured = files.iter().find(|it| it.name().strip_suffix("-cured") == Some(file.name()))?;
        let line = |label: &str| comment(file.text).find_map(|line| line.strip_prefix(label));
        Some(Incident {
            name: file.full_name(),
            symptoms: line("Symptoms: ")?.split(", ").collect(),
            cause: heading(file.text),
            cure: heading(cured.text),
            cured: cured.full_name(),
            source: line("Source: ")?,
            address: line("Address: ")?,
            about: scenario::read(file.text).ok()?.0.about,
        })
    };
    files.iter().filter_map(incident).collect()
}

/// The lines of the comment at the top of a file.
fn comment(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map_while(|line| line.strip_prefix("//")).map(str::trim)
}

/// The first paragraph of that comment.
fn heading(text: &str) -> String {
    comment(text).take_while(|line| !line.is_empty()).collect::<Vec<_>>().join(" ")
}
