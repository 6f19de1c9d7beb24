//! Mistakes in the text of a history: where they are, what was expected, and how to mend them.

use std::fmt;

/// A place in a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    /// The line on which it begins, from 1.
    pub line: u64,
    /// Its beginning, as a byte offset in the text.
    pub start: usize,
    /// Its end, as a byte offset.
    pub end: usize,
}

/// A mistake in the text of a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// Where it is.
    pub place: Place,
    /// What is wrong.
    pub message: String,
    /// How to mend it.
    pub help: String,
    /// A related place, with a label.
    pub beside: Option<(Place, &'static str)>,
    /// Whether it may be only a consequence of an earlier line that could not be read.
    pub(super) may_follow: bool,
}

impl Mistake {
    /// `expected` was expected, but `found` was found.
    pub(super) fn new(place: Place, expected: impl fmt::Display, found: impl AsRef<str>) -> Self {
        const LONGEST: usize = 60;
        let found = found.as_ref();
        let cut = found.char_indices().nth(LONGEST).map(|(end, _)| format!("{}..", &found[..end]));
        Self::with_message(place, format!("expected {expected}, found {}", cut.as_deref().unwrap_or(found)))
    }

    pub(super) fn with_message(place: Place, message: String) -> Self {
        Self { place, message, help: String::new(), beside: None, may_follow: false }
    }

    /// Adds how to mend it.
    pub(super) fn help(self, help: impl Into<String>) -> Self {
        Self { help: help.into(), ..self }
    }

    /// Adds a related place.
    pub(super) fn beside(self, place: Place, label: &'static str) -> Self {
        Self { beside: Some((place, label)), ..self }
    }
}

/// All mistakes in a text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mistakes {
    /// The first ones, in the order of the text.
    pub first: Vec<Mistake>,
    /// The number of further ones.
    pub more: usize,
}

impl Mistakes {
    /// The maximum number shown individually.
    pub(super) const MOST: usize = 20;

    pub(super) fn note(&mut self, mistake: Mistake) {
        if self.first.contains(&mistake) {
            return;
        }
        if self.first.len() >= Self::MOST {
            self.more += 1;
        } else {
            self.first.push(mistake);
        }
    }
}

impl fmt::Display for Mistakes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, mistake) in self.first.iter().enumerate() {
            let separator = if number == 0 { "" } else { "\n" };
            write!(f, "{separator}line {}: {}", mistake.place.line, mistake.message)?;
        }
        if self.more > 0 {
            write!(f, "\nand {} more errors", self.more)?;
        }
        Ok(())
    }
}

impl std::error::Error for Mistakes {}
