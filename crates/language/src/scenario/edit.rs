//! Sets or removes one field in the text of a scenario. Comments, order and layout stay as they are.

use super::document::{Content, Document, Value};
use super::parse::block_comment;
use super::schema::Scenario;

/// The fields that say which node, group, site or link an item of a list is about.
pub(super) const IDENTIFYING: [&str; 5] = ["node", "name", "sites", "from", "to"];

/// One step towards a field.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Key {
    Field(String),
    /// The item of a list that has this [`identity`]. Its position may differ from one text to another.
    Item(String),
    /// The item at this position. It is never added.
    Place(usize),
}

/// The identifying fields of an item, such as `from: 1, to: 2`; empty if it has none.
pub(super) fn identity(item: &Value<'_>, text: &str) -> String {
    let written = |name: &&str| Some(format!("{name}: {}", &text[item.field(name)?.place.clone()]));
    Vec::from_iter(IDENTIFYING.iter().filter_map(written)).join(", ")
}

/// The text with this value at a path. Structs, lists and items on the way are added where they are missing.
pub(super) fn with_value(text: &str, path: &[Key], value: &str) -> String {
    let document = Document::new(text).spelt_out::<Scenario>();
    let (reached, missing) = follow(&document, path);

    if !missing.is_empty() && matches!(reached.content, Content::Round(_) | Content::Square(_)) {
        return with_last_entry(text, reached, &entry(missing, value));
    }
    format!("{}{}{}", &text[..reached.place.start], nested(missing, value), &text[reached.place.end..])
}

/// The text without the field at a path.
pub(super) fn without_field(text: &str, path: &[Key]) -> String {
    let document = Document::new(text).spelt_out::<Scenario>();
    let (field, []) = follow(&document, path) else { return text.into() };

    let place = field.whole_place();
    let (before, after) = (&text[..place.start], &text[place.end..]);
    let (before, after) = match leading_comma(after) {
        Some(comma) => (before, format!("{}{}", &after[..comma], after[comma + 1..].trim_start_matches(' '))),
        None => (before.strip_suffix(", ").unwrap_or(before), after.into()),
    };

    // A field that had a line of its own takes that line along.
    let earlier_lines = before.trim_end_matches([' ', '\t']);
    match after.split_once('\n') {
        Some((rest, later)) if earlier_lines.ends_with('\n') && rest.trim().is_empty() => {
            format!("{earlier_lines}{later}")
        }
        _ => format!("{before}{after}"),
    }
}

/// The place of the comma with which a text begins, after any blanks and comments.
fn leading_comma(text: &str) -> Option<usize> {
    let mut rest = text.trim_start();
    while rest.starts_with('/') {
        let length = if rest.starts_with("//") { rest.find('\n') } else { block_comment(rest) };
        rest = rest[length?..].trim_start();
    }
    rest.starts_with(',').then_some(text.len() - rest.len())
}

/// The last value on a path that the text has, and the rest of the path.
pub(super) fn follow<'a, 'p>(document: &'a Document<'a>, mut path: &'p [Key]) -> (&'a Value<'a>, &'p [Key]) {
    let mut here = &document.root;
    while let [key, rest @ ..] = path {
        // The fields of `Some((..))` are those of its content.
        while let Some(inner) = here.wrapped() {
            here = inner;
        }

        let next = match key {
            Key::Field(name) => here.field(name),
            Key::Place(place) => here.items().get(*place),
            Key::Item(wanted) => here.items().iter().find(|item| identity(item, document.text) == *wanted),
        };
        let Some(next) = next else { break };
        (here, path) = (next, rest);
    }
    (here, path)
}

/// A field or an item that has nothing but this value, such as `raft: (pre_vote: true)`.
fn entry(path: &[Key], value: &str) -> String {
    match path {
        [] => value.into(),
        [Key::Field(name), rest @ ..] => format!("{name}: {}", nested(rest, value)),
        [Key::Place(_), rest @ ..] => nested(rest, value),
        [Key::Item(identity), rest @ ..] => format!("({identity}, {})", entry(rest, value)),
    }
}

/// An [`entry`] in the brackets of its struct or list.
fn nested(path: &[Key], value: &str) -> String {
    match path.first() {
        None => value.into(),
        Some(Key::Field(_)) => format!("({})", entry(path, value)),
        Some(Key::Item(_) | Key::Place(_)) => format!("[{}]", entry(path, value)),
    }
}

/// The text with one more entry in a struct or a list.
fn with_last_entry(text: &str, parent: &Value<'_>, entry: &str) -> String {
    let bracket = parent.place.end - 1;
    let Some(last) = parent.items().last() else {
        return format!("{}{entry}{}", &text[..bracket], &text[bracket..]);
    };
    let (before, after) = text.split_at(last.place.end);

    // If the closing bracket has a line of its own, so has the new entry.
    let start_of_line = |place: usize| text[..place].rfind('\n').map_or(0, |end| end + 1);
    let last_line = start_of_line(bracket);
    if !text[last_line..bracket].trim().is_empty() {
        return format!("{before}, {entry}{after}");
    }

    let line = &text[start_of_line(last.whole_place().start)..];
    let indent = &line[..line.len() - line.trim_start().len()];
    let comma = if leading_comma(after).is_some() { "" } else { "," };
    let between = &text[last.place.end..last_line];
    let line_end = if between.ends_with("\r\n") { "\r\n" } else { "\n" };
    format!("{before}{comma}{between}{indent}{entry},{line_end}{}", &text[last_line..])
}
