//! Writes a run's records to a file, as a trace or as a history of the clients' operations.

use super::NewFile;
use super::kinds::ends_with_numbered_print;
use super::seal::Syntax;
use anyhow::Context;
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::trace::{Excerpt, Focus, Focused, Observer, Record, Stretch};
use squall_judges::Judges;
use squall_judges::format::count;
use squall_language::adapters;
use squall_report::Report;
use squall_runner::{FileError, Run};
use squall_traces::{ChromeTrace, HistoryLines, JsonLines, ShiViz, TextLines, TraceWriter};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::mpsc::Receiver;

/// The format of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// One JSON object a line, for other programs.
    Jsonl,
    /// One line for each record, as in reports.
    Text,
    /// Trace events in JSON, for ui.perfetto.dev or chrome://tracing.
    Chrome,
    /// A log with vector clocks, for bestchai.bitbucket.io/shiviz.
    Shiviz,
    /// What the nodes of a WebAssembly module print, such as the events for etcd's TLA+ model.
    Printed,
}

impl Format {
    /// The format for a file's name.
    fn new(path: &Path) -> Self {
        match path.extension().and_then(|extension| extension.to_str()) {
            Some("txt") => Self::Text,
            Some("json") => Self::Chrome,
            Some("log") => Self::Shiviz,
            _ => Self::Jsonl,
        }
    }

    /// The writer of this format.
    fn make(self) -> Box<dyn squall_traces::Format> {
        match self {
            Self::Jsonl => Box::new(JsonLines::new(squall_runner::kind_name)),
            Self::Text | Self::Printed => Box::new(TextLines::new(squall_runner::kind_name)),
            Self::Chrome => Box::new(ChromeTrace::new(squall_runner::kind_name)),
            Self::Shiviz => Box::new(ShiViz::new(squall_runner::kind_name)),
        }
    }
}

/// ShiViz draws all events of a log at once. This many take it a few seconds.
const DRAWN: usize = 3_000;

/// Why a trace can't be begun.
pub enum NoTrace {
    /// It is to hold what the nodes print, but the implementation is no WebAssembly module.
    NothingPrints,
    Unwritable(FileError),
}

/// A trace being written.
pub struct TraceFile {
    path: PathBuf,
    writer: TraceWriter<NewFile>,
    content: Content,
}

/// What a trace contains.
enum Content {
    Records,
    /// Some of the records, written after the run.
    Excerpt,
    /// What the servers print, while they run.
    Printing(Receiver<Vec<u8>>),
    /// The lines that they have printed.
    Printed(String),
}

impl TraceFile {
    /// Begins a trace. Fails before the run if the file can't be written.
    pub fn begin(path: &Path, format: Option<Format>, plan: &Plan) -> Result<Self, NoTrace> {
        let format = format.unwrap_or_else(|| Format::new(path));
        let content = match format {
            Format::Shiviz => Content::Excerpt,
            Format::Printed => {
                let printed = adapters::of(plan.cluster.implementation).capture_output();
                Content::Printing(printed.ok_or(NoTrace::NothingPrints)?)
            }
            _ => Content::Records,
        };
        Ok(Self { content, ..Self::new(path, format.make()).map_err(NoTrace::Unwritable)? })
    }

    /// Takes what the servers have printed, before the run is repeated. Lines that are JSON objects get
    /// `seed` and `sequence`. The sequence comes second and has a fixed width, because etcd's `validate.sh`
    /// sorts lines as text by that value.
    pub fn take_printed(mut self, seed: u64, warn: &dyn Fn(&str)) -> Self {
        let Content::Printing(printed) = &self.content else { return self };
        let bytes: Vec<u8> = printed.try_iter().flatten().collect();
        if bytes.is_empty() {
            warn(
                "warning: the nodes printed nothing, so the trace is empty\nhelp: build the module with tracing; etcd's Raft needs `-tags with_tla`",
            );
        }

        let number = |(sequence, line): (usize, &str)| match line.strip_prefix("{\"") {
            Some(rest) => format!(r#"{{"seed":"{seed}","sequence":"{sequence:010}","{rest}"#) + "\n",
            None => format!("{line}\n"),
        };
        let lines: String = String::from_utf8_lossy(&bytes).lines().enumerate().map(number).collect();

        // The added keys mark the file as Squall's. A last line of ours would break tools that read JSON.
        let needs_mark = !lines.is_empty() && !ends_with_numbered_print(&lines);
        self.content = Content::Printed(if needs_mark { Syntax::Log.sealed(&lines) } else { lines });
        self
    }

    /// Writes as many records as ShiViz can draw: the last before the first broken rule, or the first after
    /// the first fault.
    pub fn write_excerpt(
        &mut self,
        plan: &Plan,
        judges: &Judges,
        report: &Report,
        focus: Focus,
        until: Option<Time>,
        warn: &dyn Fn(&str),
    ) {
        if !matches!(self.content, Content::Excerpt) {
            return;
        }

        let first_fault = report.faults.iter().filter_map(|fault| fault.from_ns).min();
        let (stretch, which) = match (judges.first_violation(), first_fault) {
            (Some(record), _) => (Stretch::UpTo(record), "the last before the first broken rule"),
            (None, Some(fault)) => {
                (Stretch::From(Time::from_nanos(fault)), "the first from the first fault on")
            }
            (None, None) => (Stretch::From(Time::ZERO), "the first"),
        };

        // If the run panics, the records up to then are still there.
        let mut focused = Focused::new(focus, Excerpt::new(stretch, DRAWN));
        let _ = Run::new(plan).until(until).watch(&mut focused);
        let excerpt = focused.into_observer();
        excerpt.records().for_each(|record| self.writer.observe(record));

        if excerpt.left_out() > 0 {
            let (kept, path) = (excerpt.records().len() as u64, self.path.display());
            let all = count(kept + excerpt.left_out());
            warn(&format!(
                "{path} contains {} of {all} events, {which}: more would overload ShiViz\nhelp: choose others with `--focus` and \
                 `--until`",
                count(kept)
            ));
        }
    }

    /// Begins a history of the clients' operations.
    pub fn history(path: &Path) -> Result<Self, FileError> {
        Self::new(path, Box::new(HistoryLines::default()))
    }

    fn new(path: &Path, format: Box<dyn squall_traces::Format>) -> Result<Self, FileError> {
        let file = NewFile::create(path)?;
        Ok(Self { path: path.to_owned(), writer: TraceWriter::new(file, format), content: Content::Records })
    }

    /// Finishes the file.
    pub fn end(self) -> anyhow::Result<()> {
        let file = self.writer.finish().and_then(|mut file| match &self.content {
            Content::Printed(lines) => file.write_all(lines.as_bytes()).map(|()| file),
            _ => Ok(file),
        });
        file.with_context(|| format!("{}: can't be written", self.path.display()))?.commit()?;
        Ok(())
    }
}

impl Observer for TraceFile {
    fn observe(&mut self, record: &Record) {
        if matches!(self.content, Content::Records) {
            self.writer.observe(record);
        }
    }
}
