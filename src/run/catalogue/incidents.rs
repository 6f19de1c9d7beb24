//! The incidents of real clusters, found by symptom.
//!
//! An incident is a pair of scenarios, `incidents/NAME` and `incidents/NAME-cured`. The comment at the top of
//! the first gives the cause, then the lines `Symptoms:`, `Source:` and `Address:`. The comment of the second
//! gives the cure.

use super::summary::{comment, heading};
use serde::Serialize;
use squall_core::collections::SortedSet;
use squall_judges::format::counted;
use squall_language::scenario::{self, shipped};
use squall_render::page::{FAINT, Form, Grid, Page};
use std::collections::BTreeSet;

/// Words that a search ignores.
const FILLERS: [&str; 12] = ["a", "an", "the", "is", "are", "has", "have", "my", "our", "we", "keeps", "and"];

/// What happened to a real cluster, and what cured it.
#[derive(Serialize)]
pub(crate) struct Incident {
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

/// The help for a search that finds none of these incidents: all their symptoms.
pub(crate) fn help_to_search(all: &[Incident]) -> String {
    let symptoms: SortedSet<&str> = all.iter().flat_map(|incident| incident.symptoms.clone()).collect();
    format!("help: try fewer words, or a symptom: {}", Vec::from_iter(symptoms).join(", "))
}

/// These incidents as text, with the commands that show the first one. None if there are no incidents.
pub(crate) fn text(incidents: &[&Incident], form: &Form<'_>) -> Option<String> {
    let Incident { name, cured, .. } = incidents.first()?;
    let mut page = Page::new(form);
    for incident in incidents {
        page.heading(incident.name, incident.source);
        let mut grid = Grid::default();
        grid.faint_first(vec!["symptom".into(), incident.symptoms.join(", ")]);
        grid.faint_first(vec!["cause".into(), incident.cause.clone()]);
        grid.faint_first(vec!["remedy".into(), incident.cure.clone()]);
        page.grid(grid);
    }

    page.heading(&counted(incidents.len() as u64, "incident"), "to read one, watch it, and run its remedy:");
    for command in [format!("list {name}"), format!("run {name} --page run.html"), format!("run {cured}")] {
        page.paragraph(&format!("squall {command}"), FAINT);
    }
    Some(page.text.trim_start().to_owned())
}

/// The incidents with a symptom that has all words of the query. If there are none, those that have them
/// anywhere.
pub(crate) fn search<'a>(all: &'a [Incident], query: &str) -> Vec<&'a Incident> {
    let wanted = stems(query);
    let fits = |text: &str| wanted.is_subset(&stems(text));

    // A single word such as "slow" is as likely to be a cause as a symptom.
    let has_symptom =
        |incident: &&Incident| wanted.len() > 1 && incident.symptoms.iter().any(|symptom| fits(symptom));
    let found: Vec<&Incident> = all.iter().filter(has_symptom).collect();
    if !found.is_empty() {
        return found;
    }

    let whole = |incident: &Incident| {
        [
            incident.name,
            &incident.symptoms.join(" "),
            &incident.cause,
            &incident.cure,
            incident.source,
            &incident.about,
        ]
        .join(" ")
    };
    all.iter().filter(|incident| fits(&whole(incident))).collect()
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
pub(crate) fn all() -> Vec<Incident> {
    let mut files = shipped::all();
    files.retain(|file| file.path.starts_with("incidents/"));
    let incident = |file: &shipped::Shipped| {
        let cured = files.iter().find(|other| other.name().strip_suffix("-cured") == Some(file.name()))?;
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
