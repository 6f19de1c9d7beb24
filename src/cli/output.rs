//! Standard output and standard error.

use super::what_if::Set;
use super::{Color, Failure, Status, answer};
use anstream::{AutoStream, ColorChoice};
use anyhow::Context;
use squall_language::scenario::{Errors, USUAL_WIDTH, Warning};
use squall_render::ci::{Annotations, as_text};
use squall_render::json_document::JsonDocument;
use squall_render::page::{Form, PIPED_WIDTH, Page, kind_name};
use squall_system::files::seal::sealed;
use squall_system::files::uses::Files;
use squall_system::files::write_file;
use squall_system::progress::Progress;
use std::fmt::Display;
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::path::Path;

/// Standard output and standard error, with colour as asked for.
#[derive(Debug)]
pub(super) struct Output {
    choice: ColorChoice,
    pub(super) annotations: Annotations,
    pub(super) files: Files,
    /// The edits of each scenario that is read.
    pub(super) set: Set,
}

/// Minimum and maximum width of a report on a terminal: tables need the one, longer lines are hard to read.
const WIDTHS: (usize, usize) = (80, 120);

/// Why a command is incomplete if it made all runs, but something else failed, such as writing a file.
pub(super) const AN_ERROR: &str = "see the error";

/// A result in the form that the user has asked for.
pub(super) enum Printout {
    /// Plain text, Markdown or HTML.
    Text(String),
    Json(JsonDocument),
}

impl From<Printout> for String {
    fn from(printout: Printout) -> Self {
        match printout {
            Printout::Text(text) => text,
            Printout::Json(document) => document.to_string(),
        }
    }
}

impl Output {
    pub(super) fn new(color: Color, set: Set) -> Self {
        let choice = match color {
            Color::Auto => ColorChoice::Auto,
            Color::Always => ColorChoice::Always,
            Color::Never => ColorChoice::Never,
        };
        if choice == ColorChoice::Never {
            Progress::forbid_escape_codes();
        }
        Self { choice, annotations: Annotations::default(), files: Files::default(), set }
    }

    /// Prints a result.
    pub(super) fn print(&self, text: impl Display) -> anyhow::Result<()> {
        write_out(&as_text(&text.to_string()), self.choice)
    }

    /// Prints a result. JSON is printed when the command ends.
    pub(super) fn print_out(&self, printout: Printout) -> anyhow::Result<()> {
        match printout {
            Printout::Text(text) => return self.print(text),
            Printout::Json(document) => answer::give(document),
        }
        Ok(())
    }

    /// Writes a scenario to this file, or prints it if there is none.
    pub(super) fn print_or_write(&self, scenario: &str, file: Option<&Path>) -> anyhow::Result<()> {
        let text = sealed(scenario);
        file.map_or_else(|| self.print(&text), |path| write_file(path, &text))
    }

    /// Prints a diagnostic. Errors are ignored: there is nowhere to report them.
    pub(super) fn diagnose(&self, text: &impl Display) {
        let text = text.to_string();
        let mut out = AutoStream::new(io::stderr().lock(), self.choice);
        let _ = writeln!(out, "{}", as_text(text.trim_end()));
    }

    /// Prints an error. An answer in JSON gets it, too.
    pub(super) fn error(&self, text: &impl Display) {
        self.diagnose(text);
        answer::note_error(&text.to_string());
    }

    /// Prints and annotates a warning about the text of a file.
    pub(super) fn warn(&self, file: &str, text: &str, warning: &Warning) {
        self.diagnose(&self.set.warning(warning).render_to(
            self.width_of_diagnostics(),
            &self.edited(file),
            text,
            self.has_colour(),
        ));
        self.annotations.warning(file, text, warning);
    }

    /// Annotates the errors in the text of a file, and returns them as a diagnostic.
    pub(super) fn reject(&self, file: &str, text: &str, errors: &Errors) -> Failure {
        let errors = &self.set.errors(errors);
        self.annotations.errors(file, text, errors);
        let message = errors.problems().first().map_or("", |first| first.message()).to_owned();
        let text = errors.render_to(self.width_of_diagnostics(), &self.edited(file), text, self.has_colour());
        Failure::BadInput { message, text }
    }

    /// Prints errors that happened beside the runs. They don't hide the verdict.
    pub(super) fn settle(&self, status: Status, troubles: &[anyhow::Error]) -> Status {
        for trouble in troubles {
            self.error(&format_args!("error: {trouble:#}"));
        }
        if troubles.is_empty() { status } else { status.worst(Status::Failed) }
    }

    /// What diagnostics call a file. Their lines and columns are those after `--set`.
    fn edited(&self, file: &str) -> String {
        format!("{file}{}", self.set.options())
    }

    /// Whether diagnostics have colour.
    fn has_colour(&self) -> bool {
        match self.choice {
            ColorChoice::Auto => AutoStream::choice(&io::stderr()) != ColorChoice::Never,
            choice => choice != ColorChoice::Never,
        }
    }

    /// An empty page for standard output.
    pub(super) fn page(&self) -> Page<'static> {
        Page::new(&self.form())
    }

    /// The layout of text for standard output.
    pub(super) fn form(&self) -> Form<'static> {
        Form { width: self.width(), colour: true, kind: &kind_name }
    }

    /// Width of a report, in columns.
    pub(super) fn width(&self) -> usize {
        Self::columns(&io::stdout()).map_or(PIPED_WIDTH, |columns| columns.clamp(WIDTHS.0, WIDTHS.1))
    }

    /// Width of a diagnostic, in columns.
    pub(super) fn width_of_diagnostics(&self) -> usize {
        Self::columns(&io::stderr()).unwrap_or(USUAL_WIDTH)
    }

    /// The width of a stream that is a terminal.
    fn columns(stream: &impl IsTerminal) -> Option<usize> {
        let terminal = stream.is_terminal().then(terminal_size::terminal_size).flatten();
        terminal.map(|(width, _)| usize::from(width.0))
    }
}

/// Writes to standard output. A closed pipe is no error: its reader has seen enough.
pub(super) fn write_out(text: &str, colour: ColorChoice) -> anyhow::Result<()> {
    let mut out = AutoStream::new(io::stdout().lock(), colour);
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(error).context("standard output can't be written")
        }
        _ => Ok(()),
    }
}
