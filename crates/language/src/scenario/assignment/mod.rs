//! `FIELD=VALUE` from a command line, as an edit of a scenario's text.
//!
//! **The edited text is then read like any file.** So an assignment gives the run of that file, and its
//! errors.

mod field;
#[cfg(test)]
mod tests;
mod value;

use super::document::{Content, Document};
use super::edit::{Key, follow, with_value};
use super::schema::Scenario;
use field::Field;
use std::fmt;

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
            return Err(format!(
                "this is more than one value\n\
                 help: compare values with `--vary`, write a list as [{label}], or put a text in double quotes"
            ));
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

fn split<'t>(text: &'t str, example: &str) -> Result<(&'t str, &'t str), String> {
    let parts = text.split_once('=').map(|(name, value)| (name.trim(), value.trim()));
    parts.ok_or_else(|| format!("`=` is missing\nhelp: write it like {example}"))
}
