//! The table as text for a terminal, and as Markdown for the reference.

use super::Language;
use super::entry::{Default, Entry, Kind, Range, Section};
use squall_core::collections::SharedSort;

/// The narrowest text that is laid out; in less nobody could read it.
const NARROWEST: usize = 40;

/// From this number of fields in common on, the reference links to the earlier section instead of repeating
/// them.
const FEWEST_SHARED: usize = 5;

/// The vocabulary of a language as plain text whose lines have at most `width` characters, where words allow
/// it; of a width below 40 as for 40.
pub fn text(language: Language, width: usize) -> String {
    let sections = language.own_sections().map(|section| section_as_text(section, width));
    sections.collect::<Vec<_>>().join("\n")
}

/// One section, as [`text`] has it.
pub(super) fn section_as_text(section: &Section, width: usize) -> String {
    let width = width.max(NARROWEST);
    let mut lines = paragraph(&title(section), 0, width);
    lines.extend(paragraph(section.about, 2, width));
    for entry in section.entries {
        lines.extend(paragraph(&head(section, entry), 2, width));
        lines.extend(paragraph(entry.about, 6, width));
        if entry.example != entry.name {
            lines.extend(paragraph(&format!("example: {}", entry.written()), 6, width));
        }
    }
    lines.join("\n") + "\n"
}

/// A section's name, places and kind.
fn title(section: &Section) -> String {
    let elsewhere = |place: &&&str| !place.is_empty() && **place != section.name;
    let places: Vec<&str> = section.places.iter().filter(elsewhere).copied().collect();
    let at = if places.is_empty() { String::new() } else { format!(" at {}", places.join(" and ")) };
    let kind = match section.kind {
        Kind::Struct => "fields",
        Kind::Enum => "one of",
    };
    format!("{}{at}: {kind}", section.name)
}

/// The first line about an entry.
fn head(section: &Section, entry: &Entry) -> String {
    let mut head = match section.kind {
        Kind::Struct => format!("{}: {}", entry.name, entry.form),
        Kind::Enum => entry.form.to_string(),
    };
    match entry.default {
        Default::Required => head.push_str(", required"),
        Default::Value(value) | Default::Words(value) => head.push_str(&format!(", else {value}")),
        Default::Absent => {}
    }
    if let Some(range) = range(entry) {
        head.push_str(&format!("; {range}"));
    }
    head
}

/// Which values an entry may have, in words.
fn range(entry: &Entry) -> Option<String> {
    match entry.range {
        Range::Any | Range::Whole(0, u64::MAX) => None,
        Range::Whole(least, u64::MAX) => Some(format!("at least {least}")),
        Range::Whole(least, most) if least == most => Some(format!("only {least}")),
        Range::Whole(least, most) => Some(format!("{least} to {most}")),
        Range::Words(words) => Some(words.to_string()),
    }
}

/// The lines of a text, of which all but the first are indented a little more.
fn paragraph(text: &str, indent: usize, width: usize) -> Vec<String> {
    squall_core::text::wrap(&mut text.split(' '), width, (indent, indent + 2))
}

/// The vocabulary of a language as Markdown: a table of contents, then a heading and a table for each
/// section, sorted by name.
pub fn markdown(language: Language) -> String {
    let mut sections: Vec<&Section> = language.own_sections().collect();
    sections.sort_shared_by_key(|section| heading(section, language).to_lowercase());
    let contents = |kind: fn(&&&Section) -> bool| {
        let link =
            |section: &&Section| format!("[{}](#{})", heading(section, language), anchor(section, language));
        sections.iter().filter(kind).map(link).collect::<Vec<_>>().join(", ")
    };
    let groups = [
        ("Groups of fields", contents(|section| section.name.starts_with(char::is_lowercase))),
        ("Choices and their fields", contents(|section| section.name.starts_with(char::is_uppercase))),
    ];
    let mut text = String::from("## Contents\n\n");
    for (title, links) in groups.iter().filter(|(_, links)| !links.is_empty()) {
        text.push_str(&format!("- **{title}:** {links}\n"));
    }
    for section in &sections {
        text.push('\n');
        text.push_str(&section_as_markdown(section, language));
    }
    text
}

/// A section's name. Where two have the same, the enum that holds each follows it.
fn heading(section: &Section, language: Language) -> String {
    let holds = |other: &&Section| {
        let is_it = |inner: &Section| inner.entries == section.entries;
        other.entries.iter().any(|entry| entry.rules.inner.is_some_and(is_it))
    };
    let is_shared =
        language.own_sections().filter(|it| it.name.eq_ignore_ascii_case(section.name)).count() > 1;
    match is_shared.then(|| language.sections().find(holds)).flatten() {
        Some(holder) => format!("`{}` in `{}`", section.name, holder.name),
        None => format!("`{}`", section.name),
    }
}

/// The fragment of an address that leads to a section's heading.
fn anchor(section: &Section, language: Language) -> String {
    heading(section, language).to_lowercase().replace('`', "").replace(' ', "-")
}

fn section_as_markdown(section: &Section, language: Language) -> String {
    let places: Vec<String> =
        section.places.iter().filter(|place| !place.is_empty()).map(|place| format!("`{place}`")).collect();
    let at = if places.is_empty() { String::new() } else { format!(" Location: {}.", places.join(" and ")) };
    let heads: &[&str] = match section.kind {
        Kind::Struct => &["field", "value", "default", "meaning"],
        Kind::Enum => &["variant", "meaning"],
    };
    let mut text = format!("## {}\n\n{}{at}\n\n", heading(section, language), section.about);
    text.push_str(&format!("| {} |\n|{}\n", heads.join(" | "), "---|".repeat(heads.len())));
    let mut entries: Vec<&Entry> = section.entries.iter().collect();
    entries.sort_shared_by_key(|entry| entry.name);
    let mut earlier = language.own_sections().take_while(|other| other.entries != section.entries);
    let model = earlier.find(|other| entries.iter().filter(|it| has(other, it)).count() >= FEWEST_SHARED);
    let (shared, own): (Vec<&Entry>, Vec<&Entry>) =
        entries.iter().partition(|entry| model.is_some_and(|model| has(model, entry)));
    for entry in own {
        text.push_str(&format!("| {} |\n", row(section, entry, language).join(" | ")));
    }
    if let Some(model) = model {
        let names: Vec<String> = shared.iter().map(|entry| format!("`{}`", entry.name)).collect();
        let (title, anchor) = (heading(model, language), anchor(model, language));
        text.push_str(&format!("\nAs in [{title}](#{anchor}): {}.\n", names.join(", ")));
    }
    text
}

/// Whether a section has a field with this name, default and meaning.
fn has(section: &Section, entry: &Entry) -> bool {
    section
        .entries
        .iter()
        .any(|it| (it.name, it.default, it.about) == (entry.name, entry.default, entry.about))
}

fn row(section: &Section, entry: &Entry, language: Language) -> Vec<String> {
    let meaning = match range(entry) {
        Some(range) => format!("{} ({range})", entry.about),
        None => entry.about.to_string(),
    };
    let default = match entry.default {
        Default::Required => "required".to_string(),
        Default::Value(value) => format!("`{value}`"),
        Default::Words(words) => words.to_string(),
        Default::Absent => String::new(),
    };
    // Only brackets need an example, and a default is one.
    let is_obvious = !entry.example.contains(['(', '[', '{']) || entry.form.ends_with("(Target)");
    let is_shown = is_obvious || matches!(entry.default, Default::Value(_));
    let meaning = if is_shown { meaning } else { format!("{meaning}: `{}`", entry.example) };
    match section.kind {
        Kind::Struct => vec![format!("`{}`", entry.name), linked(entry, language), default, meaning],
        Kind::Enum => vec![linked(entry, language), meaning],
    }
}

/// An entry's form, as a link to the table of its fields or variants if it has one.
fn linked(entry: &Entry, language: Language) -> String {
    let is_variant = entry.name.starts_with(char::is_uppercase);
    let form = if is_variant { format!("`{}`", entry.form) } else { entry.form.into() };
    let link = |(language, page): (Language, &str)| {
        let inner = entry.rules.inner?;
        let section = language.own_sections().find(|section| section.entries == inner.entries)?;
        Some(format!("[{form}]({page}#{})", anchor(section, language)))
    };
    [(language, ""), (Language::Scenario, "scenario.md")].into_iter().find_map(link).unwrap_or(form)
}
