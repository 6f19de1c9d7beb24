//! Rewrites a value that can't be read, so that the remedy is the user's own value in the right form.
//!
//! **A rewriting is proposed, then tried**: the reader of the expected type reads it, and only what that
//! accepts is offered. Mistakes within a proposal are mended by their own remedies, so small steps compose:
//! `Crash(["n1", "n3"])` becomes `Crash(Nodes([1, 3]))`.
//!
//! A rewriting that adds something, such as the unit of a time, or that is one of several, is a guess. It is
//! shown as an example.

mod brackets;
mod failures;
mod fields;
mod naming;
mod numbers;
mod remaining_problems;
#[cfg(test)]
mod tests;
mod variants;

pub(super) use numbers::{Number, share_of_percent};
pub(super) use remaining_problems::with_consequences;

use super::document::{Content, Document, Value};
use super::help::Help;
use super::parse::rejected_by_ron;
use super::problem::Problem;
use super::reader::Reader;
use super::vocabulary::Entry;
use squall_core::collections::SharedSort;
use std::ops::Range;

/// The most tries for a file, so that one with a thousand mistakes is refused at once.
const MOST_TRIES: usize = 8_000;

/// The most tries for one mistake.
const MOST_TRIES_EACH: usize = 1_000;

/// A long text counts as one more try for each this many bytes.
const BYTES_PER_TRY: usize = 200;

/// How deep the tries for the mistakes in a try go.
const DEEPEST: usize = 5;

/// How often the remedies of a proposal's mistakes are applied.
const MOST_ROUNDS: usize = 5;

/// The wrappers that say no more than the value in them.
const PLAIN_WRAPPERS: [&str; 10] =
    ["", "Some", "Node", "Nodes", "Constant", "At", "Fault", "Named", "Duration", "Time"];

/// A value in another form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Rewrite {
    text: String,
    /// Whether it can only mean what the user wrote.
    is_certain: bool,
}

impl Rewrite {
    pub(super) fn certain(text: impl Into<String>) -> Self {
        Self { text: text.into(), is_certain: true }
    }

    pub(super) fn guess(text: impl Into<String>) -> Self {
        Self { text: text.into(), is_certain: false }
    }
}

/// What the value that is being read has to be.
#[derive(Clone, Copy, Debug)]
pub(super) struct Expected {
    /// Reads a value of its type. Returns whether there was one.
    pub(super) read: fn(&Value<'_>, &mut Reader<'_>) -> bool,
    /// The field or variant that holds it.
    pub(super) entry: &'static Entry,
}

/// What a reader may still spend on tries.
#[derive(Clone, Copy, Debug)]
pub(super) struct Allowance {
    tries: usize,
    depth: usize,
}

impl Allowance {
    /// That of a file.
    pub(super) const WHOLE: Self = Self { tries: MOST_TRIES, depth: DEEPEST };
}

impl<'t> Reader<'t> {
    /// The help that says to write the rewriting for this value; without one, an example.
    pub(super) fn help(&self, value: &Value<'_>, rewrite: Option<Rewrite>) -> Help {
        match rewrite {
            Some(Rewrite { text, is_certain }) => {
                // A misspelt name is not repeated.
                let is_right = &self.document.text[value.key_place.clone()] == self.expected.entry.name;
                let nameless = Value { place: value.place.clone(), ..Value::default() };
                Help::write(self.document.text, if is_right { value } else { &nameless }, text, is_certain)
            }
            None => self.example().into(),
        }
    }

    /// Notes a value of the wrong form. The remedy is the best of the proposals.
    pub(super) fn misfit(&mut self, value: &Value<'_>, message: impl Into<String>, proposals: Vec<Rewrite>) {
        let rewrite = self.best(value, proposals);
        self.mistake(value.place.clone(), message, self.help(value, rewrite));
    }

    /// The first proposal that is read as it is; else the first that can be mended. A certain one goes before
    /// a guess.
    pub(super) fn best(&mut self, value: &Value<'_>, proposals: Vec<Rewrite>) -> Option<Rewrite> {
        let mut fitting = Vec::new();
        for proposal in proposals {
            let Some(mended) = self.mended(value, proposal.clone()) else { continue };
            if mended.is_certain && mended == proposal {
                return Some(mended);
            }
            fitting.push(mended);
        }
        fitting.into_iter().min_by_key(|rewrite| !rewrite.is_certain)
    }

    /// The only one of these texts that is read as it is; else the only one of the first `mendable` that can
    /// be mended. Of several, the first is a guess.
    fn only(&mut self, value: &Value<'_>, texts: &[String], mendable: usize) -> Option<Rewrite> {
        let fits = |text: &&String| self.try_out(text, 0).is_some_and(|problems| problems.is_empty());
        let mut fitting: Vec<Rewrite> = texts.iter().filter(fits).take(2).map(Rewrite::certain).collect();
        if fitting.is_empty() {
            let texts = texts.iter().take(mendable);
            fitting = texts.filter_map(|text| self.mended(value, Rewrite::certain(text))).collect();
            if fitting.iter().any(|rewrite| rewrite.is_certain) {
                fitting.retain(|rewrite| rewrite.is_certain);
            }
            fitting.dedup();
        }
        let is_alone = fitting.len() == 1;
        fitting.into_iter().next().map(|first| Rewrite { is_certain: first.is_certain && is_alone, ..first })
    }

    /// A proposal for this value with the remedies for its own mistakes applied. None if one of them has
    /// none.
    fn mended(&mut self, value: &Value<'_>, mut proposal: Rewrite) -> Option<Rewrite> {
        for _ in 0..MOST_ROUNDS {
            if proposal.text == self.text(value) {
                return None;
            }
            let problems = self.try_out(&proposal.text, self.allowance.depth.saturating_sub(1))?;
            if problems.is_empty() {
                return Some(proposal);
            }
            let changes: Option<Vec<_>> = problems.iter().map(Problem::change).collect();
            let mut changes = changes?;
            changes.sort_shared_by_key(|change| std::cmp::Reverse(change.place.start));
            // A change that touches another one waits for the next round.
            let mut untouched = usize::MAX;
            for change in changes {
                if change.place.end < untouched {
                    proposal.text = change.apply(&proposal.text)?;
                    proposal.is_certain &= change.is_certain;
                    untouched = change.place.start;
                }
            }
        }
        None
    }

    /// Whether anything is tried. Where nothing is, no proposals need to be made.
    fn may_try(&self) -> bool {
        self.allowance.depth > 0 && self.allowance.tries > 0
    }

    /// The errors of a text in the place of the value that is being read. None if it is no single value, or
    /// no tries are left.
    fn try_out(&mut self, text: &str, depth: usize) -> Option<Vec<Problem>> {
        if !self.may_try() {
            return None;
        }
        let left = self.allowance.tries.saturating_sub(1 + text.len() / BYTES_PER_TRY);
        self.allowance.tries = left;
        let document = Document::new(text);
        if document.mistake.is_some() || text.is_empty() || document.root.place != (0..text.len()) {
            return None;
        }
        let tries = left.min(MOST_TRIES_EACH);
        let mut reader = self.for_part(&document, Allowance { tries, depth });
        let is_read = (self.expected.read)(&document.root, &mut reader);
        let (spent, errors) = (tries - reader.allowance.tries, reader.notes.finish().err());
        self.allowance.tries -= spent;
        match errors {
            Some(errors) => Some(errors.problems),
            None => (is_read && rejected_by_ron(text).is_none()).then(Vec::new),
        }
    }

    /// The value without its quotes, or without a wrapper or a list around it.
    pub(super) fn peeled(&self, value: &Value<'_>) -> Vec<Rewrite> {
        let inner = match value.items() {
            [only] if only.key.is_none() && PLAIN_WRAPPERS.contains(&value.word) => Some(self.text(only)),
            _ => bare(value).filter(|bare| *bare != value.word),
        };
        inner.map(Rewrite::certain).into_iter().collect()
    }

    /// Proposals for a text in quotes.
    pub(super) fn as_text(&self, value: &Value<'_>) -> Vec<Rewrite> {
        match bare(value) {
            Some(bare) => vec![Rewrite::certain(quoted(bare))],
            None => self.peeled(value),
        }
    }

    /// Proposals for `true` or `false`.
    pub(super) fn as_switch(&self, value: &Value<'_>) -> Vec<Rewrite> {
        match bare(value).and_then(switch) {
            Some(is_on) => vec![Rewrite::certain(is_on.to_string())],
            None => self.peeled(value),
        }
    }

    /// The text of a value with some places in it replaced. The places are in order.
    fn edited(&self, value: &Value<'_>, edits: &[(Range<usize>, String)]) -> String {
        let (mut text, mut from) = (String::new(), value.place.start);
        for (place, new) in edits {
            text.push_str(&self.document.text[from..place.start]);
            text.push_str(new);
            from = place.end;
        }
        text + &self.document.text[from..value.place.end]
    }
}

/// What a word or a text says, without quotes of any kind. None for a value with brackets.
pub(super) fn bare<'v>(value: &'v Value<'_>) -> Option<&'v str> {
    match &value.content {
        Content::Text(text) => Some(text.trim()),
        Content::Word => Some(value.word.trim_matches(['\'', '`', '“', '”', '„', '‘', '’'])),
        _ => None,
    }
}

pub(super) fn quoted(text: &str) -> String {
    super::text::Text::quoted(text).inline()
}

/// Whether a word means on or off.
fn switch(word: &str) -> Option<bool> {
    match word.to_lowercase().as_str() {
        "true" | "yes" | "on" | "enabled" | "1" | "1.0" => Some(true),
        "false" | "no" | "off" | "disabled" | "0" | "0.0" => Some(false),
        _ => None,
    }
}
