//! Standard output and standard error.

use super::Color;
use super::annotations::Annotations;
use super::files::Files;
use crate::report::page::Page;
use anstream::{AutoStream, ColorChoice};
use anyhow::Context;
use std::fmt::Display;
use std::io::{self, ErrorKind, IsTerminal, Write};

/// Standard output and standard error, with colour as asked for.
#[derive(Debug)]
pub(super) struct Output {
    choice: ColorChoice,
    annotations: Annotations,
    files: Files,
}

/// Width of text for files and pipes.
const PIPED_WIDTH: usize = 100;

/// Minimum and maximum width of a report on a terminal: tables need the one, longer lines are hard to read.
const WIDTHS: (usize, usize) = (80, 120);

impl Output {
    pub(super) fn new(color: Color) -> Self {
        let choice = match color {
            Color::Auto => ColorChoice::Auto,
            Color::Always => ColorChoice::Always,
            Color::Never => ColorChoice::Never,
        };
        Self { choice, annotations: Annotations::new(), files: Files::new() }
    }

    /// Prints a result. A closed pipe is no error: its reader has seen enough.
    pub(super) fn print(&self, text: impl Display) -> anyhow::Result<()> {
        let mut out = AutoStream::new(io::stdout().lock(), self.choice);
        match write!(out, "{text}").and_then(|()| out.flush()) {
            Err(error) if error.kind() != ErrorKind::BrokenPipe => {
                Err(error).context("standard output can't be written")
            }
            _ => Ok(()),
        }
    }

    /// Prints a diagnostic. Errors are ignored: there is nowhere to report them.
    pub(super) fn diagnose(&self, text: &impl Display) {
        let text = text.to_string();
        let mut out = AutoStream::new(io::stderr().lock(), self.choice);
        let _ = writeln!(out, "{}", text.trim_end());
    }

    /// Prints a line without colour, for programs that read standard error.
    pub(super) fn diagnose_plainly(line: &str) {
        let _ = writeln!(io::stderr(), "{line}");
    }

    /// Annotations for GitHub Actions.
    pub(super) fn annotations(&self) -> &Annotations {
        &self.annotations
    }

    /// The files that the command reads and writes.
    pub(super) fn files(&self) -> &Files {
        &self.files
    }

    /// Whether diagnostics have colour.
    pub(super) fn colours_diagnostics(&self) -> bool {
        match self.choice {
            ColorChoice::Auto => AutoStream::choice(&io::stderr()) != ColorChoice::Never,
            choice => choice != ColorChoice::Never,
        }
    }

    /// An empty page for standard output.
    pub(super) fn page(&self) -> Page<'static> {
        Page::new(&super::run::printed(self))
    }

    /// Width of a report, in columns.
    pub(super) fn width(&self) -> usize {
        Self::columns(&io::stdout()).map_or(PIPED_WIDTH, |columns| columns.clamp(WIDTHS.0, WIDTHS.1))
    }

    /// Width of a diagnostic, in columns.
    pub(super) fn width_of_diagnostics(&self) -> usize {
        Self::columns(&io::stderr()).unwrap_or(squall_language::scenario::USUAL_WIDTH)
    }

    /// The width of a stream that is a terminal.
    fn columns(stream: &impl IsTerminal) -> Option<usize> {
        let terminal = stream.is_terminal().then(terminal_size::terminal_size).flatten();
        terminal.map(|(width, _)| usize::from(width.0))
    }
}
