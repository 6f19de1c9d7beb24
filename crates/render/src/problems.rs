//! Errors and warnings in a text, for JSON documents.

use serde::Serialize;
use squall_language::scenario::{Errors, Problem};

/// A place in a text, as editors count it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Position {
    /// From 1.
    pub(crate) line: usize,
    /// In characters, from 1.
    pub(crate) column: usize,
}

impl Position {
    /// The position of a byte.
    pub(crate) fn new(text: &str, at: usize) -> Option<Self> {
        let before = text.get(..at)?;
        let line = 1 + before.bytes().filter(|byte| *byte == b'\n').count();
        let column = 1 + before.rsplit('\n').next().unwrap_or_default().chars().count();
        Some(Self { line, column })
    }
}

/// An error or warning.
#[derive(Debug, Serialize)]
pub struct Told {
    /// None if it is about the whole text.
    #[serde(flatten)]
    position: Option<Position>,
    /// The field that it is about; left out if there is none.
    #[serde(skip_serializing_if = "String::is_empty")]
    about: String,
    message: String,
    /// How to mend it.
    #[serde(skip_serializing_if = "String::is_empty")]
    fix: String,
    /// The remedy as a change of the text, if it is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    replacement: Option<Change>,
    /// A related place.
    #[serde(skip_serializing_if = "Option::is_none")]
    beside: Option<Beside>,
}

/// A text that takes the place of the characters from `from` up to `to`.
#[derive(Debug, Serialize)]
struct Change {
    from: Position,
    to: Position,
    text: String,
}

#[derive(Debug, Serialize)]
struct Beside {
    #[serde(flatten)]
    position: Position,
    /// How it is related.
    label: String,
}

impl Told {
    /// A problem of a text.
    pub fn new(text: &str, problem: &Problem) -> Self {
        let beside = problem.other_place().and_then(|(place, label)| {
            Some(Beside { position: Position::new(text, place.start)?, label: label.clone() })
        });
        let replacement = problem.replacement().and_then(|replacement| {
            let from = Position::new(text, replacement.place().start)?;
            let to = Position::new(text, replacement.place().end)?;
            Some(Change { from, to, text: replacement.text().to_owned() })
        });
        Self {
            position: problem.place().and_then(|place| Position::new(text, place.start)),
            about: problem.path().to_owned(),
            message: problem.message().to_owned(),
            fix: problem.help().to_owned(),
            replacement,
            beside,
        }
    }

    /// Adds a remedy.
    pub fn with_fix(self, fix: &str) -> Self {
        Self { fix: fix.to_owned(), replacement: None, ..self }
    }

    /// A problem of a file that can't be read as text, with its line if known.
    pub fn of_file(message: String, line: Option<usize>) -> Self {
        let position = line.map(|line| Position { line, column: 1 });
        Self { position, about: String::new(), message, fix: String::new(), replacement: None, beside: None }
    }

    /// The error with its place in this file, as a line of a message.
    pub fn in_one_line(&self, file: &str) -> String {
        let place = self.position.map(|Position { line, column }| format!("{file}:{line}:{column}: "));
        format!("error: {}{}", place.unwrap_or_default(), self.message)
    }

    /// The errors of a text, and the number of further ones.
    pub fn errors(text: &str, errors: &Errors) -> (Vec<Self>, usize) {
        (errors.problems().iter().map(|problem| Self::new(text, problem)).collect(), errors.more())
    }
}
