//! The help of a problem: words for people and, where the remedy is a change of the text, that change as
//! data.

use super::document::Value;
use std::ops::Range;

/// The most characters of a new text that a help quotes in full.
const LONGEST_SHOWN: usize = 160;

/// How many characters of a longer one are quoted on both sides of a change.
const AROUND_CHANGE: usize = 24;

/// A change of a file that removes a problem: what the user wrote, in the form that is read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replacement {
    pub(super) place: Range<usize>,
    pub(super) text: String,
    /// False if a part of it is a guess or an example. Such a change is only shown, as an example.
    pub(super) is_certain: bool,
}

impl Replacement {
    /// The bytes of the file that are replaced; empty if the text is inserted.
    pub fn place(&self) -> Range<usize> {
        self.place.clone()
    }

    /// The text that takes their place.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The file with this change. None if it has no such place, and so is not the file in which the problem
    /// was found.
    pub fn apply(&self, file: &str) -> Option<String> {
        Some([file.get(..self.place.start)?, &self.text, file.get(self.place.end..)?].concat())
    }
}

/// How to correct a problem.
#[derive(Clone, Debug)]
pub(super) struct Help {
    pub(super) words: String,
    pub(super) replacement: Option<Replacement>,
}

impl Help {
    /// These words, which mean that `text` takes this place.
    pub(super) fn replace(words: impl Into<String>, place: Range<usize>, text: impl Into<String>) -> Self {
        let replacement = Replacement { place, text: text.into(), is_certain: true };
        Self { words: words.into(), replacement: Some(replacement) }
    }

    /// Says to write `text` for a value of this file.
    pub(super) fn write(file: &str, value: &Value<'_>, text: String, is_certain: bool) -> Self {
        let key = &file[value.key_place.clone()];
        let key = if value.key.is_none() || key.is_empty() { String::new() } else { format!("{key}: ") };
        let verb = if is_certain { "write" } else { "write, for example," };
        let words = format!("{verb} `{key}{}`", abridged(&file[value.place.clone()], &text));
        Self { words, replacement: Some(Replacement { place: value.place.clone(), text, is_certain }) }
    }

    /// Says to exchange the two values in the brackets of this one.
    pub(super) fn exchange(file: &str, value: &Value<'_>) -> Self {
        let [first, second] = value.items() else { return "write the lower end first".into() };
        let (whole, first, second) = (&value.place, first.place.clone(), second.place.clone());
        let parts =
            [whole.start..first.start, second.clone(), first.end..second.start, first, second.end..whole.end];
        Self::write(file, value, parts.map(|part| &file[part]).concat(), true)
    }

    /// Says to add a field, of which only an example can be given, to the struct `around`.
    pub(super) fn add(words: impl Into<String>, around: &Value<'_>, field: &str) -> Self {
        let (at, text) = match around.items().last() {
            Some(last) => (last.place.end, format!(", {field}")),
            None => (around.place.end - 1, field.to_string()),
        };
        Self {
            words: words.into(),
            replacement: Some(Replacement { place: at..at, text, is_certain: false }),
        }
    }

    /// The same change in other words.
    pub(super) fn reworded(self, words: impl FnOnce(&str) -> String) -> Self {
        Self { words: words(&self.words), ..self }
    }
}

impl From<String> for Help {
    fn from(words: String) -> Self {
        Self { words, replacement: None }
    }
}

impl From<&str> for Help {
    fn from(words: &str) -> Self {
        words.to_string().into()
    }
}

/// A new text on one line. Of a long one only the surroundings of its first and last change, with `..` for
/// the rest.
fn abridged(old: &str, new: &str) -> String {
    let [old, new]: [Vec<char>; 2] = [old, new].map(|text| on_one_line(text).chars().collect());
    if new.len() <= LONGEST_SHOWN {
        return new.into_iter().collect();
    }
    let first = old.iter().zip(&new).take_while(|(old, new)| old == new).count();
    let last = new.len() - old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
    let is_kept = |at: usize| at.abs_diff(first).min(at.abs_diff(last)) <= AROUND_CHANGE;
    let mut shown = String::new();
    for (at, letter) in new.into_iter().enumerate() {
        if is_kept(at) {
            shown.push(letter);
        } else if at == 0 || is_kept(at - 1) {
            shown.push_str(" .. ");
        }
    }
    shown.trim().to_string()
}

/// A part of a file on one line, without its comments.
pub(super) fn on_one_line(text: &str) -> String {
    let lines = text.lines().map(|line| without_comment(line).trim()).filter(|line| !line.is_empty());
    lines.collect::<Vec<_>>().join(" ")
}

/// A line without the comment at its end.
fn without_comment(line: &str) -> &str {
    let is_comment = |(at, _): &(usize, &str)| line[..*at].matches('"').count().is_multiple_of(2);
    line.match_indices("//").take(8).find(is_comment).map_or(line, |(at, _)| &line[..at])
}
