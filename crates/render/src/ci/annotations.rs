//! Annotations and job summaries for GitHub Actions.

use crate::markdown::page_of;
use crate::page::Block;
use crate::problems::Position;
use anyhow::Context;
use squall_experiment::batch::Figures;
use squall_judges::with_other;
use squall_language::scenario::{Errors, Problem, Warning};
use std::borrow::Cow;
use std::cell::Cell;
use std::fs::File;
use std::io::Write;
use std::path::Path;

/// Number of failures with an annotation of their own. GitHub shows ten errors of a step; the tenth says how
/// many more there are.
const SHOWN: u64 = 9;

/// GitHub drops the summary of a step that has more than 1 MiB.
const SUMMARY_BYTES: usize = (1 << 20) - 1;

/// Prints annotations if the program runs in GitHub Actions.
#[derive(Debug)]
pub struct Annotations {
    pub wanted: bool,
    failed: Cell<u64>,
}

impl Default for Annotations {
    fn default() -> Self {
        Self { wanted: is_in_actions(), failed: Cell::new(0) }
    }
}

impl Annotations {
    /// Annotates a file that can't be read as a scenario.
    pub fn bad_file(&self, file: &str, message: &str) {
        self.print("error", &[("file", file)], message);
    }

    /// Annotates the errors of a scenario, or of another text.
    pub fn errors(&self, file: &str, text: &str, errors: &Errors) {
        for problem in errors.problems().iter().take(SHOWN as usize) {
            self.problem("error", file, text, problem);
        }
        if let Some(more) = errors.problems().len().checked_sub(SHOWN as usize).filter(|more| *more > 0) {
            self.print("error", &[("file", file)], &format!("and {more} more errors"));
        }
    }

    /// Annotates a warning.
    pub fn warning(&self, file: &str, text: &str, warning: &Warning) {
        self.problem("warning", file, text, warning.problem());
    }

    fn problem(&self, level: &str, file: &str, text: &str, problem: &Problem) {
        let message = format!("{problem}\nhelp: {}", problem.help());
        let position = problem.place().and_then(|place| Position::new(text, place.start));
        let Some(Position { line, column }) = position else {
            return self.print(level, &[("file", file)], &message);
        };
        let (line, column) = (line.to_string(), column.to_string());
        self.print(level, &[("file", file), ("line", &line), ("col", &column)], &message);
    }

    /// Annotates a failure with its reason and the command that reproduces it. Scenarios that come with
    /// Squall have no file.
    pub fn failed(&self, file: &str, title: &str, reason: Option<&str>, replay: Option<&str>) {
        self.failed.set(self.failed.get() + 1);
        if self.failed.get() <= SHOWN {
            let replay = replay.map(|replay| format!("replay: {replay}"));
            let message: Vec<&str> = [reason, replay.as_deref()].into_iter().flatten().collect();
            let file = Path::new(file).is_file().then_some(("file", file));
            let properties: Vec<_> = file.into_iter().chain([("title", title)]).collect();
            self.print("error", &properties, &message.join("\n"));
        }
    }

    /// Annotates a run that failed.
    pub fn failed_run(&self, file: &str, run: &Figures) {
        let title =
            format!("{}, seed {}{}: {}", run.scenario, run.seed, with_other(run.implementation), run.verdict);
        self.failed(file, &title, run.reason.as_deref(), run.replay.as_deref());
    }

    /// Appends to the job's summary, if there is one. `markdown` gets the number of bytes left in it.
    pub(crate) fn summary(&self, markdown: impl FnOnce(usize) -> String) -> anyhow::Result<()> {
        let file = std::env::var_os("GITHUB_STEP_SUMMARY").filter(|file| self.wanted && !file.is_empty());
        let Some(file) = file else { return Ok(()) };
        let unwritable = || format!("the summary of the job, {}, can't be written", file.to_string_lossy());
        let mut out = File::options().append(true).create(true).open(&file).with_context(unwritable)?;
        let written = out.metadata().with_context(unwritable)?.len();
        let room = SUMMARY_BYTES.saturating_sub(usize::try_from(written).unwrap_or(usize::MAX));
        out.write_all(markdown(room).as_bytes()).with_context(unwritable)
    }

    /// Adds a page to the job's summary, if there is room for it.
    pub fn page(&self, (title, blocks): &(String, Vec<Block>)) -> anyhow::Result<()> {
        self.summary(|room| {
            Some(page_of(title, blocks) + "\n").filter(|page| page.len() <= room).unwrap_or_default()
        })
    }

    /// Says how many failures have no annotation. To be called after the last run.
    pub fn end(&self) {
        if let Some(more) = self.failed.get().checked_sub(SHOWN).filter(|more| *more > 0) {
            self.print("error", &[("title", "squall")], &format!("and {more} more failed"));
        }
    }

    fn print(&self, level: &str, properties: &[(&str, &str)], message: &str) {
        if self.wanted {
            let _ = writeln!(std::io::stderr(), "{}", command(level, properties, message));
        }
    }
}

fn is_in_actions() -> bool {
    std::env::var_os("GITHUB_ACTIONS").is_some_and(|value| !value.is_empty())
}

/// Output that GitHub shows and does not obey, whatever names and texts of users are in it. Elsewhere it is
/// unchanged.
pub fn as_text(output: &str) -> Cow<'_, str> {
    if is_in_actions() {
        output.split_inclusive(['\n', '\r']).map(line_as_text).collect::<String>().into()
    } else {
        output.into()
    }
}

/// GitHub's runner takes a line for a command if it begins with `::` after any blanks, or contains `##[`.
fn line_as_text(line: &str) -> Cow<'_, str> {
    // Colours are removed on the way to a pipe, so they hide nothing.
    let plain = anstream::adapter::strip_str(line).to_string();
    let begins_command = plain.trim_start().starts_with("::");
    if !begins_command && !plain.contains("##[") {
        return line.into();
    }

    let plain = if begins_command { plain.replacen("::", r"\::", 1) } else { plain };
    plain.replace("##[", r"##\[").into()
}

/// A workflow command, on one line.
fn command(level: &str, properties: &[(&str, &str)], message: &str) -> String {
    let escape = |text: &str| text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A");
    let properties: Vec<String> = properties
        .iter()
        .map(|(name, value)| format!("{name}={}", escape(value).replace(':', "%3A").replace(',', "%2C")))
        .collect();
    format!("::{level} {}::{}", properties.join(","), escape(message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_would_end_a_command_or_a_property_is_escaped() {
        let line = command("error", &[("file", "a,b:c.ron"), ("title", "100 %")], "one: two\r\nthree, 5 %");
        assert_eq!(line, "::error file=a%2Cb%3Ac.ron,title=100 %25::one: two%0D%0Athree, 5 %25");
    }
}
