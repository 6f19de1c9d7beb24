//! How values are written, and how they are laid out in a file.

use super::vocabulary::Entry;
use squall_core::plan::Plan;

/// A value as scenarios write it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Text {
    /// As it stands.
    Plain(String),
    /// Fields, or values without a name, in brackets of this kind.
    Brackets { name: &'static str, open: char, items: Vec<(String, Text)> },
}

/// The names and the faults that others refer to.
#[derive(Clone, Copy, Debug)]
pub(super) struct Names<'p> {
    pub(super) plan: &'p Plan,
}

impl Text {
    pub(super) fn word(word: &str) -> Self {
        Self::Plain(word.to_string())
    }

    /// A text in quotes, line ends and all.
    pub(super) fn quoted(text: &str) -> Self {
        Self::Plain(format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"").replace('\r', "\\r")))
    }

    /// `name(field: value, ..)`
    pub(super) fn fields(name: &'static str, fields: Vec<(&'static str, Self)>) -> Self {
        let items = fields.into_iter().map(|(field, value)| (field.to_string(), value)).collect();
        Self::Brackets { name, open: '(', items }
    }

    /// `name(value, ..)`
    pub(super) fn items(name: &'static str, values: Vec<Self>) -> Self {
        Self::Brackets {
            name,
            open: '(',
            items: values.into_iter().map(|value| (String::new(), value)).collect(),
        }
    }

    pub(super) fn list(values: impl Iterator<Item = Self>) -> Self {
        Self::Brackets { name: "", open: '[', items: values.map(|value| (String::new(), value)).collect() }
    }

    /// On one line.
    pub(super) fn inline(&self) -> String {
        match self {
            Self::Plain(text) => text.clone(),
            Self::Brackets { name, open, items } => {
                let items: Vec<String> =
                    items.iter().map(|(key, value)| key_before(key) + &value.inline()).collect();
                format!("{name}{open}{}{}", items.join(", "), closing(*open))
            }
        }
    }

    /// On several lines: the fields of the file and those of its largest structs have their own, and so have
    /// faults and the like.
    pub(super) fn file(&self) -> String {
        let mut text = String::new();
        self.lay_out(0, &mut text);
        text + "\n"
    }

    fn lay_out(&self, depth: usize, text: &mut String) {
        let Self::Brackets { open, items, .. } = self else { return text.push_str(&self.inline()) };
        text.push(*open);
        for (key, value) in items {
            let goes_on = depth == 1 && BESIDE.contains(&key.as_str());
            text.push_str(&if goes_on { " ".to_string() } else { format!("\n{}", "    ".repeat(depth + 1)) });
            text.push_str(&key_before(key));
            if LONG.contains(&(depth, key.as_str())) {
                value.lay_out(depth + 1, text);
            } else {
                text.push_str(&value.inline());
            }
            text.push(',');
        }
        text.push_str(&format!("\n{}{}", "    ".repeat(depth), closing(*open)));
    }
}

/// The fields that take several lines, each with its depth in the file.
const LONG: [(usize, &str); 9] = [
    (0, "cluster"),
    (0, "network"),
    (1, "links"),
    (0, "clients"),
    (1, "requests"),
    (0, "faults"),
    (0, "storm"),
    (0, "assume"),
    (0, "expect"),
];

/// The fields that stand on the line of the one before.
const BESIDE: [&str; 6] = ["secret", "arrival", "mix", "value_bytes", "timeout", "most_sessions"];

fn key_before(key: &str) -> String {
    if key.is_empty() { String::new() } else { format!("{key}: ") }
}

const fn closing(open: char) -> char {
    match open {
        '[' => ']',
        '{' => '}',
        _ => ')',
    }
}

impl Entry {
    /// Adds the field with this value, unless it says nothing.
    pub(super) fn write(&self, value: Text, names: &Names<'_>, written: &mut Vec<(&'static str, Text)>) {
        let says_nothing = match &value {
            Text::Plain(text) => text == "None" || text == self.rules.off,
            Text::Brackets { items, .. } => items.is_empty() && !self.rules.off.is_empty(),
        };
        if !says_nothing || self.inherited(names.plan.cluster.system).is_some() {
            written.push((self.name, value));
        }
    }
}
