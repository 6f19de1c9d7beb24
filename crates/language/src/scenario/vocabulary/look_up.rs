//! The part of the vocabulary that is about one word.

use super::render::section_as_text;
use super::{Language, Section};
use crate::scenario::everyday_words::{Defence, Failure};
use crate::scenario::suggest::meant;

const LANGUAGES: [Language; 3] = [Language::Scenario, Language::Profile, Language::Study];

/// The fields, variants and sections of this name, as plain text of this width. Case doesn't matter.
///
/// # Errors
/// If no language has the word: a help that says what may be meant.
pub fn look_up(word: &str, width: usize) -> Result<String, String> {
    let mut parts = Vec::new();
    for language in LANGUAGES {
        let excerpts: Vec<Section> =
            language.own_sections().filter_map(|section| excerpt(section, word)).collect();
        if !excerpts.is_empty() && language != Language::Scenario {
            parts.push(format!("In a {}:\n", language.name()));
        }
        parts.extend(excerpts.iter().map(|excerpt| section_as_text(excerpt, width)));
    }
    if parts.is_empty() { Err(help(word)) } else { Ok(parts.join("\n")) }
}

/// The whole section if it has this name, or else the section with only the entry of this name.
fn excerpt(section: &Section, word: &str) -> Option<Section> {
    // Variants with the same fields share one section, which has the name of the first.
    let entries = LANGUAGES.into_iter().flat_map(Language::sections).flat_map(|holder| holder.entries);
    let mut held = entries.filter_map(|entry| entry.rules.inner);
    let is_twin = |other: &Section| other.name.eq_ignore_ascii_case(word) && other.entries == section.entries;
    if is_twin(section) || held.any(is_twin) {
        return Some(*section);
    }

    let entry = section.entries.iter().find(|entry| entry.name.eq_ignore_ascii_case(word))?;
    Some(Section { entries: std::slice::from_ref(entry), ..*section })
}

/// The help for a word that no language has.
fn help(word: &str) -> String {
    let mut known = Vec::new();
    for section in LANGUAGES.into_iter().flat_map(Language::sections) {
        known.push(section.name);
        known.extend(section.entries.iter().map(|entry| entry.name));
    }

    let similar = match (Failure::named(word), Defence::named(word)) {
        (Some(failure), _) => failure.faults.iter().map(|fault| fault.name).collect(),
        (_, Some(defence)) => vec![defence.field],
        _ => meant(word, &known, false).into_iter().take(1).collect(),
    };
    if similar.is_empty() {
        return "`squall list --vocabulary scenario` prints the fields at the top of a file".to_string();
    }
    format!("did you mean `{}`?", similar.join("` or `"))
}
