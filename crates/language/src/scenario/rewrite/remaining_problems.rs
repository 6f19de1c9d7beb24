//! What is still wrong once the remedies are applied.
//!
//! A value that can't be read hides what is wrong with its meaning: `Crash(9)` may name a node that doesn't
//! exist. So the file is read once more with all remedies, and a help tells of the error that its remedy
//! leads to. Such a remedy is no replacement.

use crate::scenario::help::{Help, Replacement};
use crate::scenario::problem::{Errors, Problem};
use std::ops::Range;

/// The errors of a text, with the errors that their remedies lead to. `read` returns those of another text.
pub(in crate::scenario) fn with_consequences(
    mut errors: Errors,
    text: &str,
    read: impl Fn(&str) -> Option<Errors>,
) -> Errors {
    let (mut mended, mut copied) = (String::new(), 0);
    let mut changed: Vec<(usize, Range<usize>)> = Vec::new();
    for (number, problem) in errors.problems.iter().enumerate() {
        let Some(change) = problem.change().filter(|change| change.place.start >= copied) else { continue };
        mended.push_str(&text[copied..change.place.start]);
        changed.push((number, mended.len()..mended.len() + change.text.len()));
        mended.push_str(&change.text);
        copied = change.place.end;
    }
    if changed.is_empty() {
        return errors;
    }
    let mut later = read(&(mended + &text[copied..])).map_or(Vec::new(), |later| later.problems);
    // What is reported already needs no second mention, and what has a remedy of its own form is a mistake of
    // its own.
    later.retain(|later| {
        later.change().is_none() && errors.problems.iter().all(|it| it.message() != later.message())
    });
    for (number, new) in changed {
        let is_here =
            |later: &&Problem| later.place().is_some_and(|it| it.start < new.end && new.start < it.end);
        let Some(later) = later.iter().find(is_here) else { continue };
        let problem = &mut errors.problems[number];
        let help = problem.help();
        let stop = if help.ends_with('?') { "" } else { "." };
        let words = format!("{help}{stop} Then fix this as well: {}; {}", later.message(), later.help());
        let replacement = problem.change().map(|change| Replacement { is_certain: false, ..change.clone() });
        problem.set_help(Help { words, replacement });
    }
    errors
}
