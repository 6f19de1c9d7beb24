//! What is wrong with a file, shown as compilers do: the place, the line with a caret, and a remedy.

use super::help::{Help, Replacement};
use annotate_snippets::{AnnotationKind, Level, Origin, Renderer, Snippet, normalize_untrusted_str};
use std::fmt;
use std::ops::Range;

/// A longer source line is not shown: it would hide the message, and take long to lay out.
const LONGEST_LINE: usize = 1_000;

/// The most characters of a path or a message that are kept.
const LONGEST_TEXT: usize = 400;

/// The most characters of a help that are kept. It may list several choices.
const LONGEST_HELP: usize = 1_000;

/// The most characters of a name that a message quotes.
const LONGEST_EXCERPT: usize = 40;

/// The most bytes between two places that are shown in one excerpt.
const LONGEST_BETWEEN: usize = 20_000;

/// How many characters fit on a line if nobody says.
pub const USUAL_WIDTH: usize = 140;

/// The width of the margin before a problem's help, in characters.
const BAR: usize = 14;

/// The narrowest help; in less nobody could read it.
const NARROWEST: usize = 40;

/// How many problems are shown in full.
const MOST_SHOWN: usize = 100;

/// One thing that is wrong, or doubtful.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    path: String,
    message: String,
    help: String,
    place: Option<Range<usize>>,
    /// Another place that it has to do with, and how.
    beside: Option<(Range<usize>, String)>,
    /// The change of the text that the help asks for.
    change: Option<Replacement>,
}

impl Problem {
    /// A problem with what stands in this place of the text, and the path to it.
    pub(super) fn new(
        path: String,
        place: Option<Range<usize>>,
        message: String,
        help: impl Into<Help>,
    ) -> Self {
        let Help { words, replacement } = help.into();
        let [path, message] = [path, message].map(|text| shortened(&text, LONGEST_TEXT));
        let help = shortened(&words, LONGEST_HELP);
        Self { path, message, help, place, beside: None, change: replacement }
    }

    /// A problem with a text of another kind: its place, and another place that it has to do with, and how.
    pub fn of_text(
        place: Option<Range<usize>>,
        message: String,
        help: String,
        beside: Option<(Range<usize>, String)>,
    ) -> Self {
        Self::new(String::new(), place, message, help).beside(beside)
    }

    /// Which field it is about, such as `cluster.raft.election_timeout`; empty for the scenario as a whole.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// What is wrong.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// How to correct it.
    pub fn help(&self) -> &str {
        &self.help
    }

    /// The change of the text that the help asks for. None if the remedy takes a decision, or if the help
    /// only shows an example.
    pub fn replacement(&self) -> Option<&Replacement> {
        self.change().filter(|change| change.is_certain)
    }

    /// The change of the text that the help asks for, or shows as an example.
    pub(super) fn change(&self) -> Option<&Replacement> {
        self.change.as_ref()
    }

    /// Replaces the help.
    pub(super) fn set_help(&mut self, help: Help) {
        (self.help, self.change) = (shortened(&help.words, LONGEST_HELP), help.replacement);
    }

    /// The same problem in other words.
    pub(super) fn reworded(&self, message: String, help: String) -> Self {
        Self { message, help, ..self.clone() }
    }

    /// Where it is, in bytes of the text.
    pub fn place(&self) -> Option<Range<usize>> {
        self.place.clone()
    }

    /// The same problem, with another place that it has to do with, and how.
    pub(super) fn beside(self, beside: Option<(Range<usize>, String)>) -> Self {
        Self { beside, ..self }
    }

    /// All places that it has to do with.
    pub(super) fn places(&self) -> impl Iterator<Item = &Range<usize>> {
        self.place.iter().chain(self.beside.iter().map(|(place, _)| place))
    }

    /// Another place that it has to do with, in bytes of the text, and how.
    pub fn other_place(&self) -> Option<&(Range<usize>, String)> {
        self.beside.as_ref()
    }

    fn render(&self, level: Level<'_>, file: &str, text: &str, colour: bool, width: usize) -> String {
        let renderer = if colour { Renderer::styled() } else { Renderer::plain() };
        let renderer = renderer.term_width(width);
        let title = level.primary_title(self.message.as_str());
        let help = folded(&normalize_untrusted_str(&self.help), width);
        let help = Level::HELP.message(help);
        let about =
            (!self.path.is_empty()).then(|| Level::NOTE.message(format!("this is about `{}`", self.path)));
        let Some(place) = self.place.as_ref().filter(|place| text.is_char_boundary(place.start)) else {
            return renderer.render(&[title.element(Origin::path(file)).elements(about).element(help)]);
        };
        let line = line_around(text, place.start);
        let number = |at: usize| 1 + text.as_bytes()[..at].iter().filter(|byte| **byte == b'\n').count();
        if line.len() > LONGEST_LINE {
            let column = 1 + text[line.start..place.start].chars().count();
            let origin = Origin::path(file).line(number(line.start)).char_column(column);
            return renderer.render(&[title.element(origin).elements(about).element(help)]);
        }
        let mut shown = line.clone();
        let beside = self.beside.as_ref().filter(|(place, _)| {
            let other = line_around(text, place.start);
            let both = line.start.min(other.start)..line.end.max(other.end);
            let fits = other.len() <= LONGEST_LINE && both.len() <= LONGEST_BETWEEN;
            if fits {
                shown = both;
            }
            fits
        });
        let within = |place: &Range<usize>, line: &Range<usize>| {
            let from = place.start.clamp(shown.start, line.end);
            from - shown.start..place.end.clamp(from, line.end) - shown.start
        };
        let mut mark = AnnotationKind::Primary.span(within(place, &line));
        if !self.path.is_empty() {
            mark = mark.label(self.path.as_str());
        }
        let other = beside.map(|(place, label)| {
            let line = line_around(text, place.start);
            AnnotationKind::Context.span(within(place, &line)).label(label.as_str())
        });
        let source = &text[shown.clone()];
        let snippet = Snippet::source(source).line_start(number(shown.start)).path(file);
        let snippet = snippet.annotation(mark).annotations(other);
        renderer.render(&[title.element(snippet).element(help)])
    }
}

/// The line around a place, without its end.
fn line_around(text: &str, at: usize) -> Range<usize> {
    let start = text[..at].rfind('\n').map_or(0, |at| at + 1);
    let end = text[at..].find('\n').map_or(text.len(), |end| at + end);
    start..start + text[start..end].trim_end_matches('\r').len()
}

/// A text broken between words, so that it fits behind the bar of a problem. Its lines keep their indents.
fn folded(text: &str, width: usize) -> String {
    let most = width.saturating_sub(BAR).max(NARROWEST);
    let mut lines = Vec::new();
    for line in text.lines() {
        let content = line.trim_start_matches(' ');
        let indent = line.len() - content.len();

        // Text in backquotes is not split.
        let mut quoted = false;
        let mut words = content.split(|c: char| {
            quoted ^= c == '`';
            c == ' ' && !quoted
        });
        lines.extend(squall_core::text::wrap(&mut words, most, (indent, indent)));
    }
    lines.join("\n")
}

/// The first part of a text that is quoted from a scenario.
pub(super) fn excerpt(text: &str) -> String {
    shortened(text.lines().next().unwrap_or_default(), LONGEST_EXCERPT)
}

/// At most `most` characters of a text, and `..` if it has more.
pub(super) fn shortened(text: &str, most: usize) -> String {
    text.char_indices().nth(most).map_or_else(|| text.to_string(), |(end, _)| format!("{}..", &text[..end]))
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.path.is_empty() {
            f.write_str(&self.message)
        } else {
            write!(f, "{}: {}", self.path, self.message)
        }
    }
}

/// Everything that is wrong with a text; at least one problem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Errors {
    pub(super) problems: Vec<Problem>,
    /// How many there are beside them.
    pub(super) more: usize,
    /// The warnings found besides.
    pub(super) warnings: Vec<Warning>,
}

impl Errors {
    /// The problems of a text of another kind, in its order, and how many others there are. None if there are
    /// none.
    pub fn of_text(problems: Vec<Problem>, more: usize) -> Option<Self> {
        (!problems.is_empty()).then_some(Self { problems, more, warnings: Vec::new() })
    }

    /// The warnings found besides, in the order of the text.
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }

    /// How many problems there are beside those that are kept.
    pub fn more(&self) -> usize {
        self.more
    }

    /// The problems, in the order of the text; of thousands the first thousand that were found.
    pub fn problems(&self) -> &[Problem] {
        &self.problems
    }

    /// All of them as a compiler shows them, for the text they were found in, on lines of 140 characters.
    /// After the first hundred only the number of the rest is given.
    pub fn render(&self, file: &str, text: &str, colour: bool) -> String {
        self.render_to(USUAL_WIDTH, file, text, colour)
    }

    /// As [`Self::render`], with excerpts and help fitted to this width of a terminal, in characters.
    pub fn render_to(&self, width: usize, file: &str, text: &str, colour: bool) -> String {
        let shown = self.problems.iter().take(MOST_SHOWN);
        let mut parts: Vec<String> =
            shown.map(|problem| problem.render(Level::ERROR, file, text, colour, width)).collect();
        let more = self.more + self.problems.len().saturating_sub(MOST_SHOWN);
        if more > 0 {
            parts.push(format!("error: and {more} more errors"));
        }
        let warnings = self.warnings.iter().take(MOST_SHOWN);
        parts.extend(warnings.map(|warning| warning.0.render(Level::WARNING, file, text, colour, width)));
        parts.join("\n\n")
    }
}

impl fmt::Display for Errors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, problem) in self.problems.iter().enumerate() {
            let separator = if i == 0 { "" } else { "\n" };
            write!(f, "{separator}{problem}")?;
        }
        if self.more > 0 {
            write!(f, "\nand {} more errors", self.more)?;
        }
        Ok(())
    }
}

impl std::error::Error for Errors {}

/// Something that is allowed but probably not intended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning(pub(super) Problem);

impl Warning {
    /// A warning of what is doubtful in a text.
    pub fn of(problem: Problem) -> Self {
        Self(problem)
    }

    /// The problem that it warns of.
    pub fn problem(&self) -> &Problem {
        &self.0
    }

    /// As a compiler shows it, for the text it was found in, on lines of 140 characters.
    pub fn render(&self, file: &str, text: &str, colour: bool) -> String {
        self.render_to(USUAL_WIDTH, file, text, colour)
    }

    /// As [`Self::render`], with the excerpt and the help fitted to this width of a terminal.
    pub fn render_to(&self, width: usize, file: &str, text: &str, colour: bool) -> String {
        self.0.render(Level::WARNING, file, text, colour, width)
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
