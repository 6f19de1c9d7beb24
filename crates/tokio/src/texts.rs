//! A list of texts in one buffer. Every node saves and applies each command, so a `String` for each is slow.

use std::ops::Range;

/// Texts, each with a number.
#[derive(Clone, Default)]
pub(crate) struct Texts {
    joined: String,
    /// Each number, with the place of its text.
    items: Vec<(u64, Range<usize>)>,
}

impl Texts {
    pub(crate) const fn len(&self) -> usize {
        self.items.len()
    }

    /// The items from this place on.
    pub(crate) fn from(&self, place: usize) -> impl Iterator<Item = (u64, &str)> + Clone {
        let items = self.items.get(place..).unwrap_or_default();
        items.iter().map(|(number, text)| (*number, &self.joined[text.clone()]))
    }

    pub(crate) fn push(&mut self, number: u64, text: &str) {
        let start = self.joined.len();
        self.joined.push_str(text);
        self.items.push((number, start..self.joined.len()));
    }

    /// Keeps the first `keep` items.
    pub(crate) fn truncate(&mut self, keep: usize) {
        if let Some((_, text)) = self.items.get(keep) {
            self.joined.truncate(text.start);
            self.items.truncate(keep);
        }
    }
}
