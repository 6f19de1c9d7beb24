//! Errors and warnings about a file.
//!
//! **Warnings are reported beside errors**, unless they are about what is wrong: they may follow from that.
//! Likewise an error that touches a value for which a stand-in was read.

use super::document::Document;
use super::help::Help;
use super::path::{Path, display};
use super::problem::{Errors, Problem, Warning};
use squall_core::collections::SharedSort;
use std::ops::Range;

/// How many problems of a kind are kept; of the others only the number.
const MOST_KEPT: usize = 1_000;

/// The lists whose items can be right while another item can't be read.
const LISTS: [&str; 3] = ["faults[", "storm[", "expect["];

/// The fields on which nothing else depends.
const ALONE: [&str; 4] = ["name", "about", "seed", "cluster.bug"];

/// The problems found in a file.
#[derive(Debug)]
pub(super) struct Notes<'t> {
    pub(super) document: &'t Document<'t>,
    errors: Vec<Problem>,
    warnings: Vec<Problem>,
    /// How many errors there are beside those that are kept.
    more: usize,
    /// The places of values for which stand-ins were read; of an item of a list the whole item.
    unread: Vec<Range<usize>>,
    /// Whether anything may depend on one of them.
    is_unread_elsewhere: bool,
}

/// A place related to a problem, with its label.
type Beside<'p> = Option<(&'p Path<'p>, &'p str)>;

impl<'t> Notes<'t> {
    pub(super) fn new(document: &'t Document<'t>) -> Self {
        Self {
            document,
            errors: Vec::new(),
            warnings: Vec::new(),
            more: 0,
            unread: Vec::new(),
            is_unread_elsewhere: false,
        }
    }

    /// Whether a place lies before the first mistake of syntax. What goes on beyond it can't be judged.
    pub(super) fn is_complete(&self, place: &Range<usize>) -> bool {
        self.document.mistake.as_ref().is_none_or(|mistake| place.end < mistake.place.start)
    }

    /// Notes a value that can't be read, and in whose place another one was taken.
    pub(super) fn mistake(&mut self, place: Range<usize>, message: String, help: Help) {
        if !self.is_complete(&place) {
            return;
        }
        if self.is_full() {
            (self.more, self.is_unread_elsewhere) = (self.more + 1, true);
            return;
        }
        let path = self.document.path(&place);
        let in_list = LISTS.iter().any(|list| path.starts_with(list)) && !path.ends_with(".id");
        self.is_unread_elsewhere |= !in_list && !ALONE.contains(&path.as_str());
        self.unread.push(self.document.item_around(&place).unwrap_or(place.clone()));
        self.errors.push(Problem::new(path, Some(place), message, help));
    }

    /// Whether the rest can't be judged, since some values are stand-ins.
    pub(super) fn is_unread_elsewhere(&self) -> bool {
        self.is_unread_elsewhere
    }

    /// Whether some item of a list is a stand-in, so that nothing can be said of them all.
    pub(super) fn are_in_part(&self) -> bool {
        !self.unread.is_empty()
    }

    /// Whether the value at `path`, or a part of it, is a stand-in.
    pub(super) fn is_unread(&self, path: &Path<'_>) -> bool {
        self.place(path).is_some_and(|place| self.touches_unread(&place))
    }

    fn touches_unread(&self, place: &Range<usize>) -> bool {
        self.unread.iter().any(|unread| overlap(unread, place))
    }

    /// None yet, about the same text: for a try that may fail.
    pub(super) fn scratch(&self) -> Self {
        Self::new(self.document)
    }

    /// Whether the text has a value at `path`, not a default.
    pub(super) fn is_written(&self, path: &Path<'_>) -> bool {
        self.document.value(&path.steps()).is_some()
    }

    /// The first of these paths at which the text has a value; else the last.
    pub(super) fn first_written<'p, const N: usize>(&self, paths: [&'p Path<'p>; N]) -> &'p Path<'p> {
        paths.into_iter().find(|path| self.is_written(path)).unwrap_or(paths[N - 1])
    }

    /// The help that says to exchange the two values in the brackets at `path`.
    pub(super) fn exchange(&self, path: &Path<'_>) -> Help {
        match self.document.value(&path.steps()) {
            Some(value) => Help::exchange(self.document.text, value),
            None => "write the lower end first".into(),
        }
    }

    /// The help that offers a near name for the text in quotes at `path`.
    pub(super) fn respell(&self, path: &Path<'_>, name: &str) -> Help {
        let name = super::rewrite::quoted(name);
        let words = format!("did you mean {name}?");
        match self.place(path) {
            Some(place) => Help::replace(words, place, name),
            None => words.into(),
        }
    }

    /// Notes an error in the value at `path`.
    pub(super) fn error(&mut self, path: &Path<'_>, message: impl Into<String>, help: impl Into<Help>) {
        self.note(false, path, (message.into(), help.into()), None);
    }

    /// Notes an error in the value at `path`, which has to do with that at another.
    pub(super) fn error_beside(
        &mut self,
        path: &Path<'_>,
        message: impl Into<String>,
        help: impl Into<Help>,
        beside: (&Path<'_>, &str),
    ) {
        self.note(false, path, (message.into(), help.into()), Some(beside));
    }

    /// Notes that the value at `path` is doubtful.
    pub(super) fn warn(&mut self, path: &Path<'_>, message: impl Into<String>, help: impl Into<Help>) {
        self.note(true, path, (message.into(), help.into()), None);
    }

    /// Notes that the value at `path` is doubtful, beside that at another.
    pub(super) fn warn_beside(
        &mut self,
        path: &Path<'_>,
        message: impl Into<String>,
        help: impl Into<Help>,
        beside: (&Path<'_>, &str),
    ) {
        self.note(true, path, (message.into(), help.into()), Some(beside));
    }

    fn note(
        &mut self,
        is_warning: bool,
        path: &Path<'_>,
        (message, help): (String, Help),
        beside: Beside<'_>,
    ) {
        let kept = if is_warning { self.warnings.len() } else { self.errors.len() };
        if kept >= MOST_KEPT {
            self.more += usize::from(!is_warning);
            return;
        }
        let beside = beside.and_then(|(path, label)| Some((self.place(path)?, label.to_string())));
        // A default has no place, so the problem is shown at the struct that leaves it out.
        let steps = path.steps();
        let written = &steps[..self.document.written_steps(&steps)];
        let place =
            if written.is_empty() { Some(self.document.root.head()) } else { self.document.place(written) };
        let problem = Problem::new(display(written), place, message, help).beside(beside);
        let touches = |place| self.touches_unread(place);
        if self.are_in_part() && (written.len() < steps.len() || problem.places().any(touches)) {
            return;
        }
        if is_warning { self.warnings.push(problem) } else { self.errors.push(problem) }
    }

    /// Notes an error at a place.
    pub(super) fn error_at(
        &mut self,
        place: Range<usize>,
        message: impl Into<String>,
        help: impl Into<Help>,
    ) {
        if self.is_complete(&place) {
            self.push(Problem::new(self.document.path(&place), Some(place), message.into(), help));
        }
    }

    /// Notes that what stands at a place is doubtful.
    pub(super) fn warn_at(&mut self, place: Range<usize>, message: impl Into<String>, help: impl Into<Help>) {
        self.doubt(Problem::new(self.document.path(&place), Some(place), message.into(), help));
    }

    /// Notes an error that was found elsewhere.
    pub(super) fn push(&mut self, problem: Problem) {
        if self.errors.len() < MOST_KEPT {
            self.errors.push(problem);
        } else {
            self.more += 1;
        }
    }

    /// Notes what is doubtful and was found elsewhere.
    pub(super) fn doubt(&mut self, problem: Problem) {
        if self.warnings.len() < MOST_KEPT {
            self.warnings.push(problem);
        }
    }

    /// Where the value at `path` stands.
    pub(super) fn place(&self, path: &Path<'_>) -> Option<Range<usize>> {
        self.document.place(&path.steps())
    }

    /// How many errors were noted.
    pub(super) fn count(&self) -> usize {
        self.errors.len() + self.more
    }

    /// Whether no error was noted.
    pub(super) fn is_clean(&self) -> bool {
        self.count() == 0
    }

    /// Whether further errors are only counted.
    pub(super) fn is_full(&self) -> bool {
        self.errors.len() >= MOST_KEPT
    }

    /// The warnings, or if there are errors all of both; in the order of the text.
    pub(super) fn finish(self) -> Result<Vec<Warning>, Errors> {
        let (problems, more) = (in_order(self.errors), self.more);
        let mut warnings: Vec<Warning> = in_order(self.warnings).into_iter().map(Warning).collect();
        if problems.is_empty() && more == 0 {
            return Ok(warnings);
        }
        let is_wrong =
            |place: &Range<usize>| problems.iter().flat_map(Problem::places).any(|it| overlap(it, place));
        warnings.retain(|Warning(doubt)| !doubt.places().any(is_wrong));
        Err(Errors { problems, more, warnings })
    }
}

/// Problems in the order of the text, without repetitions.
fn in_order(mut problems: Vec<Problem>) -> Vec<Problem> {
    problems.sort_shared_by_key(|problem| problem.place().map_or(0, |place| place.start));
    problems.dedup();
    problems
}

fn overlap(one: &Range<usize>, other: &Range<usize>) -> bool {
    one.start < other.end && other.start < one.end
}
