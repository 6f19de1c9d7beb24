//! Which of the languages a text is written in. They look alike, so one is easily given where another is
//! needed.
//!
//! **Scenarios, profiles and studies have one reader**: only their descriptions differ.

use super::MAX_BYTES;
use super::document::{Document, Value};
use super::problem::Problem;
use super::vocabulary::Language;

/// The language of a text, by the fields that only one of them has; none if it has none of these.
pub fn language(text: &str) -> Option<Language> {
    if text.len() > MAX_BYTES {
        return None;
    }
    sign(&Document::new(text))
}

/// What is wrong with a text if it is written in another language than the wanted one.
pub(super) fn other(document: &Document<'_>, wanted: Language) -> Option<Problem> {
    let language = sign(document).filter(|language| *language != wanted)?;
    // The whole file is of another kind, not only the field that shows it.
    let start = document.root.place.start;
    let message = format!("this file is a {}, and a {} is wanted", language.name(), wanted.name());
    let help = match (language, wanted) {
        (Language::Profile, _) => {
            "`squall fuzz FILE` makes random runs of a profile, `squall resolve FILE --seed N` writes one of them down"
        }
        (Language::Scenario, Language::Study) => {
            "`squall run FILE` runs it; for a study of it write a file with `format: 1, name, seeds: (0, 100), measure: Availability, \
             scenario: \"THIS FILE\"` and a `grid` of what varies"
        }
        (Language::Scenario, _) => {
            "`squall run FILE` runs a scenario; a profile says what runs are drawn from: see `squall list quick`"
        }
        (Language::Study, _) => "`squall study FILE` runs a study",
    };
    Some(Problem::new(String::new(), Some(start..start + 1), message, help.to_string()))
}

/// The language by its fields: a profile has a time to `settle`, a `mixture` or numbers of voters with
/// weights, a scenario one number of voters, and a study has a scenario or something to measure.
fn sign(document: &Document<'_>) -> Option<Language> {
    let file = &document.root;
    let beginning = |value: &Value<'_>| -> String {
        document.text[value.place.clone()].split_whitespace().take(4).collect()
    };
    let Some(voters) = file.field("cluster").and_then(|cluster| cluster.field("voters")).map(beginning)
    else {
        let study = file.field("scenario").or(file.field("measure")).map(|_| Language::Study);
        return study.or(file.field("mixture").map(|_| Language::Profile));
    };
    let is_time = file.field("settle").is_some_and(|settle| beginning(settle).starts_with('"'));
    match voters.chars().next()? {
        '[' if is_time || voters.starts_with("[(") => Some(Language::Profile),
        '0'..='9' if !is_time => Some(Language::Scenario),
        _ => None,
    }
}
