//! `FIELD=VALUE` from a command line, as an edit of a scenario's text.
//!
//! **The edited text is then read like any file.** So an assignment gives the run of that file, and its
//! errors. But where the reader is certain what a value means, as with `1%` or `etcd`, the edit takes that.

mod field;
mod options;
#[cfg(test)]
mod tests;
mod value;

use super::document::{Content, Document};
use super::edit::{Key, follow, with_value};
use super::help::Replacement;
use super::meaning_of;
use super::problem::Problem;
use super::schema::Scenario;
use super::vocabulary::Language;
use field::Field;
use std::fmt;
use std::ops::Range;

/// How often the reader's corrections are applied to a value. One correction may uncover another.
const MOST_CORRECTIONS: usize = 8;

/// A value for one field.
#[derive(Clone, Debug)]
pub struct Assignment {
    /// The field as the user has written it.
    pub name: String,
    /// The value, likewise.
    pub label: String,
    field: Field,
    ron: String,
}

impl Assignment {
    /// Reads `FIELD=VALUE`.
    ///
    /// # Errors
    /// What is wrong with it, and a line of help.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (name, label) = split(text, "voters=3")?;
        if value::items(label).len() > 1 {
            return Err(
                "this is more than one value\nhelp: write a list in [], or a text in double quotes".into()
            );
        }
        Self::new(name, label)
    }

    /// Reads `FIELD=A,B,C`, as one assignment for each value.
    ///
    /// # Errors
    /// As of [`parse`](Self::parse).
    pub fn parse_each(text: &str) -> Result<Vec<Self>, String> {
        let (name, labels) = split(text, "voters=3,5,7")?;
        value::items(labels).into_iter().map(|label| Self::new(name, label)).collect()
    }

    /// The parts of a text that gives several fields, such as `voters=3,5` and `heartbeat=20ms`.
    pub fn split_fields(text: &str) -> Vec<String> {
        let mut parts = Vec::<String>::new();
        for item in value::items(text) {
            let names_field = item.split_once('=').is_some_and(|(name, _)| Field::named(name.trim()).is_ok());
            match parts.last_mut() {
                Some(last) if !names_field => *last += &format!(",{item}"),
                _ => parts.push(item.into()),
            }
        }
        parts
    }

    /// The ends of a range such as `3..7`, unless that range is one value of its field.
    pub fn ends(&self) -> Option<(&str, &str)> {
        self.label.split_once("..").filter(|_| !self.field.is_pair && !self.label.contains(['(', '[', '"']))
    }

    fn new(name: &str, label: &str) -> Result<Self, String> {
        let field = Field::named(name)?;
        let ron = value::as_ron(label, field.is_text)?;
        Ok(Self { name: name.into(), label: label.into(), field, ron })
    }

    /// Whether both are for the same field, or one is for a part of the other's.
    pub fn overlaps(&self, other: &Self) -> bool {
        self.field.path.iter().zip(&other.field.path).all(|(own, other)| own == other)
    }

    /// The text with this value. One whose syntax is broken stays as it is, for its reader to report.
    ///
    /// # Errors
    /// If the field is in an item of a list that the text lacks.
    pub fn applied_to(&self, text: &str) -> Result<String, String> {
        Ok(self.corrected(self.written_into(text)?, only_changes_form))
    }

    /// The value as one would type it, with the reader's best guess for what it lacks in this text.
    pub fn probable_label(&self, text: &str) -> String {
        let Ok(written) = self.written_into(text) else { return self.label.clone() };
        let corrected = self.corrected(written.clone(), |problem, _| problem.change());
        match self.place_in(&corrected).filter(|_| corrected != written) {
            Some(place) => value::as_typed(&corrected[place]),
            None => self.label.clone(),
        }
    }

    /// A text that has this value, with those of the reader's corrections within it that `choose` returns.
    fn corrected(
        &self,
        mut text: String,
        choose: for<'p> fn(&'p Problem, &str) -> Option<&'p Replacement>,
    ) -> String {
        for _ in 0..MOST_CORRECTIONS {
            let Err(errors) = meaning_of(&text, Language::Scenario, |_: Scenario, _| ()) else { break };
            let Some(own) = self.place_in(&text) else { break };
            let mut changes = errors.problems().iter().filter_map(|problem| choose(problem, &text));
            let change =
                changes.find(|change| own.start <= change.place.start && change.place.end <= own.end);
            let Some(changed) = change.and_then(|change| change.apply(&text)) else { break };
            text = changed;
        }
        text
    }

    fn place_in(&self, text: &str) -> Option<Range<usize>> {
        let document = Document::new(text).spelt_out::<Scenario>();
        let (value, missing) = follow(&document, &self.field.path);
        missing.is_empty().then(|| value.place.clone())
    }

    fn written_into(&self, text: &str) -> Result<String, String> {
        let document = Document::new(text).spelt_out::<Scenario>();
        if document.mistake.is_some() || !matches!(document.root.content, Content::Round(_)) {
            return Ok(text.into());
        }

        let Field { path, variants, .. } = &self.field;
        let (reached, missing) = follow(&document, path);
        if missing.iter().any(|key| matches!(key, Key::Place(_))) {
            return Err(format!(
                "the scenario has no `{}`\nhelp: name an item that it has, counting from [0], or set the whole list",
                self.name
            ));
        }

        // A rate needs an open loop, whatever the clients have now.
        if let ([variant, ..], [.., Key::Field(name)]) = (&variants[..], missing)
            && !variants.contains(&reached.word)
        {
            return Ok(with_value(
                text,
                &path[..path.len() - 1],
                &format!("{variant}({name}: {})", self.ron),
            ));
        }
        Ok(with_value(text, path, &self.ron))
    }
}

impl fmt::Display for Assignment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.name, self.label)
    }
}

/// The correction of a problem, if it is certain. A misspelt name is still refused, and no number becomes
/// another: a loss of 5 can't be 5 % where one of 1 is 100 %.
fn only_changes_form<'p>(problem: &'p Problem, text: &str) -> Option<&'p Replacement> {
    let change = problem.replacement()?;
    let [old, new] = [&text[change.place()], change.text()];

    let letters = |text: &str| text.to_lowercase().replace(|letter: char| !letter.is_alphanumeric(), "");
    let changes_name = problem.message().starts_with("unknown") && letters(old) != letters(new);
    let numbers = old.parse::<f64>().ok().zip(new.parse::<f64>().ok());
    let changes_number = numbers.is_some_and(|(old, new)| old.total_cmp(&new).is_ne());
    (!changes_name && !changes_number).then_some(change)
}

fn split<'t>(text: &'t str, example: &str) -> Result<(&'t str, &'t str), String> {
    let parts = text.split_once('=').map(|(name, value)| (name.trim(), value.trim()));
    parts.ok_or_else(|| format!("`=` is missing\nhelp: write it like {example}"))
}
