//! The fields in which one scenario differs from another.

use super::document::{Document, Value};
use squall_core::plan::Plan;
use std::collections::BTreeSet;

/// These fields say nothing about how a cluster behaves.
const IGNORED: [&str; 5] = ["name", "about", "seed", "expect", "found"];

/// A value is cut after this many characters.
const LONGEST_SHOWN: usize = 100;

/// The path of a field, and the text of its value.
type Field<'t> = (String, &'t str);

/// Each setting that `new` changes, such as `cluster.voters: 5 (was 3)`.
pub fn changes(old: &Plan, new: &Plan) -> Vec<String> {
    let [old, new] = [old, new].map(super::write::write_all);
    changes_of_text(&old, &new)
}

/// The same for the settings that two valid files state, as their authors wrote them.
pub fn changes_of_text(old: &str, new: &str) -> Vec<String> {
    let [old, new] = [old, new].map(|text| {
        let mut fields = Vec::new();
        add_fields(&Document::new(text).root, "", text, &mut fields);
        fields
    });

    let only_in = |own: &[Field<'_>], others: &[Field<'_>]| -> Vec<(String, String)> {
        let others: BTreeSet<_> = others.iter().map(unformatted).collect();
        own.iter()
            .filter(|field| !others.contains(&unformatted(field)))
            .map(|(path, value)| (path.clone(), shortened(value)))
            .collect()
    };
    let (mut removed, added) = (only_in(&old, &new), only_in(&new, &old));

    let mut changes = Vec::new();
    for (path, value) in added {
        let before = removed.iter().position(|(other, _)| *other == path).map(|index| removed.remove(index));
        changes.push(format!(
            "{path}: {value}{}",
            before.map_or(String::new(), |(_, before)| format!(" (was {before})"))
        ));
    }
    changes.extend(removed.iter().map(|(path, before)| format!("{path}: no longer {before}")));
    changes
}

/// A field without white space and trailing commas.
fn unformatted((path, value): &Field<'_>) -> String {
    format!("{path}:{}", without_layout(value))
}

pub(super) fn without_layout(value: &str) -> String {
    String::from_iter(value.split_whitespace()).replace(",)", ")").replace(",]", "]")
}

/// A value on one line, cut to its beginning.
pub(super) fn shortened(value: &str) -> String {
    let line = Vec::from_iter(value.split_whitespace()).join(" ");
    line.char_indices().nth(LONGEST_SHOWN).map_or(line.clone(), |(end, _)| format!("{}…", &line[..end]))
}

/// Adds each innermost field. A list of faults or the like gives one for each item.
fn add_fields<'t>(parent: &Value<'_>, prefix: &str, text: &'t str, fields: &mut Vec<Field<'t>>) {
    let has_fields =
        |value: &Value<'_>| value.word.is_empty() && value.items().iter().any(|item| item.key.is_some());
    for value in parent.items() {
        let path = format!("{prefix}{}", value.key.as_deref().unwrap_or_default());
        if IGNORED.contains(&path.as_str()) {
            continue;
        }
        if has_fields(value) {
            add_fields(value, &format!("{path}."), text, fields);
        } else if value.items().iter().any(has_fields) {
            fields.extend(value.items().iter().map(|item| (path.clone(), &text[item.place.clone()])));
        } else {
            fields.push((path, &text[value.place.clone()]));
        }
    }
}
