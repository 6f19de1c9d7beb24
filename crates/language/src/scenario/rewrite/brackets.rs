//! Proposals for lists, pairs, maps and links.

use super::numbers::node_number;
use super::{Rewrite, bare, quoted};
use crate::scenario::document::{Content, Value};
use crate::scenario::nearest::nearest;
use crate::scenario::reader::Reader;
use crate::scenario::vocabulary::{Language, Range};
use squall_core::time::Duration;

/// Names that people give to the lower and the upper end of a range.
const LOWER: [&str; 10] =
    ["min", "minimum", "least", "at_least", "shortest", "low", "lower", "from", "start", "first"];
const UPPER: [&str; 12] = [
    "max", "maximum", "most", "at_most", "greatest", "longest", "high", "upper", "to", "until", "end", "last",
];

impl<'t> Reader<'t> {
    /// The text between the brackets of a value.
    pub(super) fn inside(&self, value: &Value<'_>) -> Option<&'t str> {
        let text = self.text(value);
        let open = text.find(['(', '[', '{']).filter(|_| bare(value).is_none())?;
        text.get(open + 1..text.len().checked_sub(1)?).filter(|_| self.notes.is_complete(&value.place))
    }

    /// Proposals for a list.
    pub(in crate::scenario) fn as_list(&self, value: &Value<'_>) -> Vec<Rewrite> {
        let text = self.text(value);
        let has_keys = value.items().iter().any(|item| item.key.is_some());
        let mut proposals = Vec::new();
        if let Some(inside) = self.inside(value) {
            match (value.word, has_keys) {
                ("", true) => return vec![Rewrite::certain(format!("[({inside})]"))],
                ("", false) => proposals.push(Rewrite::certain(format!("[{inside}]"))),
                _ => {}
            }
        }
        if matches!(self.entry.range, Range::Words(words) if words.starts_with("one for each node")) {
            let for_each = |number: i64| vec![number.to_string(); self.references.nodes].join(", ");
            let number = bare(value).and_then(|number| number.parse().ok());
            proposals.extend(number.map(|number| Rewrite::guess(format!("[{}]", for_each(number)))));
            return proposals;
        }
        proposals.push(Rewrite::certain(format!("[{text}]")));
        proposals.extend(self.peeled(value));
        proposals.extend(
            bare(value).filter(|text| text.contains(',')).map(|text| Rewrite::certain(format!("[{text}]"))),
        );
        proposals
    }

    /// Proposals for a map of names.
    pub(in crate::scenario) fn as_map(&self, value: &Value<'_>) -> Vec<Rewrite> {
        let Some(inside) = self.inside(value) else { return Vec::new() };
        let entry = |item: &Value<'_>| match item.items() {
            [name, target] if name.key.is_none() => {
                Some(format!("{}: {}", self.text(name), self.text(target)))
            }
            _ => None,
        };
        let pairs: Option<Vec<String>> = value.items().iter().map(entry).collect();
        let mut proposals = vec![Rewrite::certain(format!("{{{inside}}}"))];
        proposals.extend(pairs.map(|pairs| Rewrite::certain(format!("{{{}}}", pairs.join(", ")))));
        proposals.extend(self.peeled(value));
        proposals
    }

    /// Proposals for `count` values without names in round brackets.
    pub(in crate::scenario) fn as_items(&self, value: &Value<'_>, count: usize) -> Vec<Rewrite> {
        let name = if self.entry.name == value.word { value.word } else { "" };
        let around = |inside: &str| format!("{name}({inside})");
        let items = value.items();
        let inside = self.inside(value).unwrap_or_default();
        let values = match (items, &value.content) {
            (_, Content::Word | Content::Text(_)) => self.two_of_one(value),
            _ if items.iter().any(|item| item.key.is_some()) => self.unnamed(items).into_iter().collect(),
            _ if items.len() == count => vec![Rewrite::certain(inside)],
            ([_, _, ..], _) if count == 1 => vec![Rewrite::certain(format!("[{inside}]"))],
            ([only], _) => match self.inside(only) {
                Some(inside) if only.word.is_empty() => vec![Rewrite::certain(inside)],
                _ if matches!(value.word, "" | "Constant") || value.word == name => self.two_of_one(only),
                _ => Vec::new(),
            },
            _ => Vec::new(),
        };
        values.into_iter().map(|values| Rewrite { text: around(&values.text), ..values }).collect()
    }

    /// Values without their names, in the order that the names give.
    fn unnamed(&self, items: &[Value<'_>]) -> Option<Rewrite> {
        let is = |item: &Value<'_>, ends: &[&str]| item.key.as_deref().is_none_or(|key| ends.contains(&key));
        let both = |first, second| format!("{}, {}", self.text(first), self.text(second));
        let is_text = |item: &Value<'_>| matches!(item.content, Content::Text(_));
        match items {
            [only] => Some(Rewrite::certain(self.text(only))),
            [first, second] if is(first, &LOWER) && is(second, &UPPER) => {
                Some(Rewrite::certain(both(first, second)))
            }
            [first, second] if is(first, &UPPER) && is(second, &LOWER) => {
                Some(Rewrite::certain(both(second, first)))
            }
            // Values of different kinds can't be mixed up.
            [first, second] if is_text(first) != is_text(second) => {
                Some(Rewrite::certain(both(first, second)))
            }
            _ => None,
        }
    }

    /// Proposals for the two values that a single one stands for.
    fn two_of_one(&self, value: &Value<'_>) -> Vec<Rewrite> {
        if let Some(ends) = bare(value).and_then(ends) {
            return vec![Rewrite::certain(ends)];
        }
        let (text, entry) = (self.text(value), self.entry);
        let is_drawn = self.language == Language::Profile && !entry.rules.is_variant;
        let time = bare(value).and_then(|time| time.parse::<Duration>().ok());
        vec![match (entry.name, time) {
            ("voters", _) => Rewrite::certain(format!("{text}, 1")),
            ("seeds", _) => Rewrite::certain(format!("0, {text}")),
            (name, _) if is_drawn || name == "BitFlip" => Rewrite::certain(format!("{text}, {text}")),
            (_, Some(time)) => Rewrite::guess(format!("{text}, \"{}\"", time.saturating_mul(2))),
            (_, None) => match value.word.parse::<u32>() {
                Ok(number) => Rewrite::guess(format!("{number}, {}", 2 * u64::from(number))),
                Err(_) => return Vec::new(),
            },
        }]
    }

    /// Proposals for a link. `known` are the words that an end can be.
    pub(in crate::scenario) fn as_link(&self, value: &Value<'_>, known: &[&str]) -> Vec<Rewrite> {
        let end = |text: &str| {
            let text = text.trim().trim_matches('"');
            let joined = text.replace(['(', ')', ' '], "").to_lowercase();
            let is_follower = joined.strip_prefix("follower").is_some_and(|k| k.parse::<u32>().is_ok());
            match node_number(&joined) {
                _ if known.contains(&text) => text.to_string(),
                Some(number) => number.to_string(),
                None if is_follower => joined,
                None => nearest(text, known).unwrap_or(text).to_string(),
            }
        };
        let link = |from, arrow, to| quoted(&format!("{}{arrow}{}", end(from), end(to)));
        if let [from, to] = value.items() {
            return vec![Rewrite::guess(link(self.text(from), '-', self.text(to)))];
        }
        let Some(text) = bare(value) else { return self.peeled(value) };
        let arrows = ["<->", "<>", "↔", "->", "=>", "→", ">", "<-", "<", "--", "-", "–"];
        let Some((arrow, (from, to))) =
            arrows.iter().find_map(|arrow| Some((*arrow, text.split_once(arrow)?)))
        else {
            return Vec::new();
        };
        vec![Rewrite::certain(match arrow {
            "->" | "=>" | "→" | ">" => link(from, '>', to),
            "<-" | "<" => link(to, '>', from),
            _ => link(from, '-', to),
        })]
    }
}

/// The two ends of a range such as `1..8` or `150-300ms`, with a comma between them.
pub(super) fn ends(text: &str) -> Option<String> {
    let (least, most) = ["..", " to ", "–", "-", ","].iter().find_map(|between| text.split_once(between))?;
    let [least, most] = [least, most].map(|end| end.trim_matches([' ', '"']));
    let is_number = |text: &str| text.starts_with(|c: char| c.is_ascii_digit());
    let unit = most.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    let shared = if least.ends_with(|c: char| c.is_ascii_digit()) { unit } else { "" };
    // The dash of `1e-3` is none of a range.
    (is_number(least) && is_number(most) && !least.ends_with(['e', 'E']))
        .then(|| format!("{least}{shared}, {most}"))
}
