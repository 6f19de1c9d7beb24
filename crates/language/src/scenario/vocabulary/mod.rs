//! The vocabulary of scenarios, profiles and studies: every struct with its fields, every enum with its
//! variants.
//!
//! It is collected from the descriptions in `schema`. From it come the pages in `docs/reference`,
//! what `squall list --vocabulary` prints, and the hints and examples in errors.

mod entry;
mod look_up;
mod render;
#[cfg(test)]
mod tests;

pub(in crate::scenario) use entry::Rules;
pub use entry::{Default, Entry, Kind, Range, Section};
pub use look_up::look_up;
pub use render::{markdown, text};

use super::described::Shape;
use super::schema::{Profile, Scenario, Study};
use std::sync::LazyLock;

/// The sections, in the order in which a scenario has them.
pub fn vocabulary() -> impl Iterator<Item = &'static Section> {
    Language::Scenario.sections()
}

/// What kind of file a text is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Language {
    /// It describes a run.
    Scenario,
    /// It says what runs are drawn from.
    Profile,
    /// It says over which parameters and seeds a scenario is run.
    Study,
}

impl Language {
    /// What such a file is called.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Scenario => "scenario",
            Self::Profile => "profile",
            Self::Study => "study",
        }
    }

    /// The sections that only this language has.
    pub(crate) fn own_sections(self) -> impl Iterator<Item = &'static Section> {
        let is_own = move |section: &&Section| {
            self == Self::Scenario || !Self::Scenario.sections().any(|other| other.entries == section.entries)
        };
        self.sections().filter(is_own)
    }

    /// All its sections.
    pub(in crate::scenario) fn sections(self) -> impl Iterator<Item = &'static Section> {
        static SECTIONS: [LazyLock<Vec<Section>>; 3] = [
            LazyLock::new(|| collect(Scenario::SECTION)),
            LazyLock::new(|| collect(Profile::SECTION)),
            LazyLock::new(|| collect(Study::SECTION)),
        ];
        SECTIONS[self as usize].iter()
    }
}

/// A struct that stands in more places than this is described without them.
const MOST_PLACES: usize = 5;

/// A section with the places where it stands, and the names of others with the same fields.
struct Found {
    section: &'static Section,
    /// None where it stands in a variant.
    places: Vec<Option<String>>,
    alike: Vec<&'static str>,
}

/// The section of a file and all that are in it.
fn collect(file: Option<&'static Section>) -> Vec<Section> {
    let mut all: Vec<Found> = Vec::new();
    let mut open = vec![(file.expect("a file is a struct"), Some(String::new()))];
    while let Some((section, place)) = open.pop() {
        if let Some(found) = all.iter_mut().find(|found| found.section.entries == section.entries) {
            found.places.push(place);
            if found.section.name != section.name && !found.alike.contains(&section.name) {
                found.alike.push(section.name);
            }
            continue;
        }
        for entry in section.entries.iter().rev() {
            let inner = place.as_ref().filter(|_| section.kind == Kind::Struct).map(|place| {
                let dot = if place.is_empty() { "" } else { "." };
                let item = if entry.form.starts_with("list") { "[..]" } else { "" };
                format!("{place}{dot}{}{item}", entry.name)
            });
            open.extend(entry.rules.inner.map(|section| (section, inner)));
        }
        all.push(Found { section, places: vec![place], alike: Vec::new() });
    }
    all.into_iter().map(Found::described).collect()
}

impl Found {
    fn described(self) -> Section {
        // A struct keeps its places if a variant also holds it.
        let counts = |place: &Option<String>| place.is_some() || self.section.kind == Kind::Enum;
        let places: Option<Vec<String>> = self.places.into_iter().filter(counts).collect();
        let places = places.filter(|places| places.len() <= MOST_PLACES).unwrap_or_default();
        let places: Vec<&'static str> = places.into_iter().map(|place| &*place.leak()).collect();
        let about = match &self.alike[..] {
            [] => self.section.about,
            others => {
                let (verb, others) = (if others.len() == 1 { "has" } else { "have" }, others.join("`, `"));
                format!("{} `{others}` {verb} the same fields.", self.section.about).leak()
            }
        };
        Section { places: places.leak(), about, ..*self.section }
    }
}

/// Where a field of this name belongs, for people.
pub(in crate::scenario) fn homes(language: Language, field: &str) -> Vec<String> {
    let has = |section: &&Section| {
        section.kind == Kind::Struct && section.entries.iter().any(|entry| entry.name == field)
    };
    let home = |section: &Section| match section.places {
        [] => vec![format!("in `{}(..)`", section.name)],
        [""] => vec!["at the top, beside `cluster`".to_string()],
        places => places.iter().map(|place| format!("in `{place}`")).collect(),
    };
    language.sections().filter(has).flat_map(home).collect()
}

/// The name of an enum in a sentence: in small letters, its words apart.
pub(in crate::scenario) fn in_words(name: &str) -> String {
    let mut words = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push(' ');
        }
        words.extend(letter.to_lowercase());
    }
    words
}
