//! The manual says what the reader accepts.

use super::*;
use crate::scenario::document::Document;
use crate::scenario::reader::Reader;

const LANGUAGES: [Language; 3] = [Language::Scenario, Language::Profile, Language::Study];

/// Reads a file in which this stands where an entry does: its own struct, in those that hold it.
fn mistakes(language: Language, text: &str) -> Vec<String> {
    let document = Document::new(text);
    let mut reader = Reader::new(&document, language);
    match language {
        Language::Scenario => drop(Scenario::read(&document.root, &mut reader)),
        Language::Profile => drop(Profile::read(&document.root, &mut reader)),
        Language::Study => drop(Study::read(&document.root, &mut reader)),
    }
    let errors = reader.notes.finish().err();
    errors.map_or(Vec::new(), |errors| errors.problems().iter().map(ToString::to_string).collect())
}

/// Calls a function with every entry of a file, each written with its example, and with what stands around
/// it.
fn each_example(
    section: &'static Section,
    around: &str,
    seen: &mut Vec<&'static Section>,
    check: &mut impl FnMut(&str, &Entry),
) {
    if seen.contains(&section) {
        return;
    }
    seen.push(section);
    for entry in section.entries {
        let is_required = |other: &&Entry| other.default == Default::Required && other.name != entry.name;
        let others: Vec<String> = match section.kind {
            Kind::Struct => section.entries.iter().filter(is_required).map(Entry::written).collect(),
            Kind::Enum => Vec::new(),
        };
        let with = |text: &str| around.replace('@', &[&others[..], &[text.to_string()]].concat().join(", "));
        check(&with(&entry.written()), entry);
        let Some(inner) = entry.rules.inner else { continue };
        let holds = match (section.kind, inner.kind) {
            (Kind::Struct, Kind::Struct) => format!("{}: (@)", entry.name),
            (Kind::Struct, Kind::Enum) => format!("{}: @", entry.name),
            (Kind::Enum, _) => format!("{}(@)", entry.name),
        };
        let holds = if entry.form.starts_with("list of") { holds.replace(": ", ": [") + "]" } else { holds };
        if !entry.form.contains("lists") && !entry.form.starts_with("map") {
            each_example(inner, &with(&holds), seen, check);
        }
    }
}

#[test]
fn every_example_is_read() {
    let mut count = 0;
    for language in LANGUAGES {
        let file = match language {
            Language::Scenario => Scenario::SECTION,
            Language::Profile => Profile::SECTION,
            Language::Study => Study::SECTION,
        };
        each_example(file.expect("a struct"), "(@)", &mut Vec::new(), &mut |text, entry| {
            let refers = [
                "split",
                "slowpoke",
                "`at` or by",
                "no beginning",
                "`after` counts",
                "which links",
                "where the clock",
            ];
            let found = mistakes(language, text);
            let is_alone = |mistake: &String| refers.iter().any(|reference| mistake.contains(reference));
            assert!(found.iter().all(is_alone), "{}: {found:?} in {text}", entry.name);
            count += 1;
        });
    }
    assert!(count > 350, "{count}");
}

#[test]
fn each_enum_that_is_named_has_its_own_table() {
    for language in LANGUAGES {
        for entry in language.sections().flat_map(|section| section.entries) {
            let words = entry.form.split(|c: char| !c.is_alphanumeric());
            for word in words.filter(|word| word.starts_with(char::is_uppercase) && *word != entry.name) {
                assert!(language.sections().any(|section| section.name == word), "{}: {word}", entry.name);
            }
        }
    }
}

#[test]
fn structs_have_the_places_where_they_stand() {
    let places = |name: &str| {
        let section = vocabulary().find(|section| section.name == name).expect("a section");
        section.places
    };
    assert_eq!(places("scenario"), [""]);
    assert_eq!(places("breaker"), ["cluster.rpc.breaker", "clients.breaker"]);
    assert_eq!(places("storm"), ["storm[..]"]);
    assert!(places("Target").is_empty());
}

#[test]
fn the_text_keeps_its_width() {
    let shown = text(Language::Scenario, 80);
    let start = "cluster: fields\n  The nodes.\n  voters: whole number, required; 1 to 255\n";
    assert!(shown.contains(start), "{shown}");
    for width in [0, 60, 100] {
        for line in LANGUAGES.map(|language| text(language, width)).concat().lines() {
            let fits = line.chars().count() <= width.max(40) || line.trim_start().split(' ').count() <= 2;
            assert!(fits, "{width}: {line}");
        }
    }
}
