//! The kinds of files that Squall writes, and how an earlier output of each kind is recognised.
//!
//! An output may replace only a file of its own kind. The content decides, since a name proves nothing: in
//! `--page logs/*.log` the shell makes the first log the page.
//!
//! | Format | Mark |
//! |---|---|
//! | text, Markdown, RON | a last line with a checksum: see `seal` |
//! | HTML, SVG, JSON | a `generator` that names Squall |
//! | the formats of other tools, and lines of data | their fixed header or keys |
//!
//! So a report's wording is free to change. `unmarked` knows the reports of the releases before these marks.

use super::seal::{Seal, Syntax};
use super::unmarked;
use squall_fuzzer::runner::MARK;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The content of an output file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Page,
    Picture,
    Json,
    /// A table of failure modes as JSON. A copy of it may serve as a baseline.
    Table,
    Baseline,
    Csv,
    /// A report as text or Markdown.
    Prose,
    Junit,
    /// The records of a run, in any format.
    Trace,
    /// What the nodes of a WebAssembly module printed.
    ModulePrints,
    /// What a solution of the lab printed, with times and servers.
    LabPrints,
    History,
    /// A run as a scenario: found, resolved or shrunk.
    Script,
    /// A scenario from the settings of a real cluster.
    Imported,
    /// A scenario from the logs of a real cluster.
    Incident,
    /// A scenario with a measure that would have helped.
    Remedied,
    /// A user's scenario with the plan of `fuzz`.
    Planned,
    /// The runs of a shard, or of several merged ones.
    Results,
    /// The file that says which study a folder belongs to.
    StudyLabel,
    Manual,
}

/// The `generator` of a baseline.
pub(crate) const BASELINE_MARK: &str = "squall fuzz --save-baseline";

/// How much of a file is searched for a mark at its beginning, in bytes.
const MOST_READ: u64 = 1 << 20;

/// The same for a mark at its end. That is more than the longest prints of a module.
const MOST_READ_TO_END: u64 = 256 << 20;

impl Kind {
    /// The kind of a report's form, which is the extension of its file.
    pub(crate) fn of_form(form: &str) -> Self {
        match form {
            "txt" | "md" => Self::Prose,
            "html" | "page.html" => Self::Page,
            "svg" => Self::Picture,
            "json" => Self::Json,
            "csv" => Self::Csv,
            "ron" => Self::Script,
            _ => unreachable!("no report has the form {form}"),
        }
    }

    /// The kind in words, for a message.
    const fn description(self) -> &'static str {
        match self {
            Self::Page => "a page from Squall",
            Self::Picture => "a picture from Squall",
            Self::Json | Self::Table | Self::Csv | Self::Prose => "a report from Squall",
            Self::Baseline => "a baseline",
            Self::Junit => "a JUnit file from Squall",
            Self::Trace => "a trace from Squall",
            Self::ModulePrints | Self::LabPrints => "the prints of an earlier run",
            Self::History => "a history from Squall",
            Self::Script => "a run that Squall wrote as a scenario",
            Self::Imported => "a scenario made by `squall from`",
            Self::Incident => "a scenario made by `squall diagnose`",
            Self::Remedied => "a scenario made by `squall explain`",
            Self::Planned => "a scenario with the plan of `squall fuzz`",
            Self::Results => "a results file of `squall fuzz`",
            Self::StudyLabel => "one from `squall study`",
            Self::Manual => "a manual page of Squall",
        }
    }

    /// Why an output of this kind must not replace the file at `path`; none if that would destroy nothing but
    /// an earlier output.
    pub(super) fn objection(self, path: &Path) -> Option<String> {
        let is_sealed = matches!(
            self,
            Self::Prose
                | Self::ModulePrints
                | Self::Script
                | Self::Imported
                | Self::Incident
                | Self::Remedied
                | Self::Planned
        );
        let text = match beginning(path, if is_sealed { MOST_READ_TO_END } else { MOST_READ }) {
            Ok(text) => text,
            Err(error) => return Some(format!("can't be read to see what it contains: {error}")),
        };

        let seal = if is_sealed { Seal::of_text(&text) } else { Seal::Missing };
        if seal == Seal::Broken || seal == Seal::Intact(Syntax::Planned) && self != Self::Planned {
            return Some("was edited after Squall wrote it".into());
        }
        if self == Self::Json && Self::Baseline.recognises(&text, seal) {
            return Some("is a baseline, or a table that may serve as one".into());
        }
        let is_replaceable = text.trim().is_empty() || self.recognises(&text, seal);
        (!is_replaceable).then(|| format!("does not look like {}", self.description()))
    }

    /// Whether a file that begins with `text` is of this kind.
    fn recognises(self, text: &str, seal: Seal) -> bool {
        let line = text.lines().next().unwrap_or_default();
        match self {
            Self::Page => {
                line.contains(r#"<meta name="generator" content="Squall">"#) || unmarked::is_page(text)
            }
            Self::Picture => {
                line.starts_with("<svg ") && line.contains(r#" data-generator="Squall" "#)
                    || unmarked::is_picture(text)
            }
            Self::Baseline => {
                text.contains(&format!(r#""generator": "{BASELINE_MARK}""#))
                    || has_all(text, &[r#""generator": "Squall""#, r#""long_fault_ns": "#])
            }
            Self::Json | Self::Table => {
                text.lines().take(4).any(|line| line == r#"  "generator": "Squall","#)
                    || unmarked::is_json(text)
            }
            Self::Csv => line.contains("quantity,kind,trials,unfinished,"),
            Self::Prose => {
                matches!(seal, Seal::Intact(Syntax::Text | Syntax::Markdown)) || unmarked::is_prose(text)
            }
            Self::Junit => line.starts_with("<?xml ") && text.contains(r#"<testsuites name="squall" "#),
            Self::Trace => is_trace(line),
            Self::ModulePrints => seal == Seal::Intact(Syntax::Log) || has_numbered_print(text),
            Self::LabPrints => is_print_of_lab(line),
            Self::History => has_all(line, &[r#""client":""#, r#""operation":"#, r#""time_ns":"#]),
            Self::Script => match seal {
                // The other scenarios name the command that made them.
                Seal::Intact(Syntax::Ron) => !line.starts_with("// Made by `squall "),
                _ => unmarked::is_script(line),
            },
            Self::Imported => line.starts_with("// Made by `squall from`"),
            Self::Incident => line.starts_with("// Made by `squall diagnose`"),
            Self::Remedied => line.starts_with("// Made by `squall explain`"),
            Self::Planned => matches!(seal, Seal::Intact(Syntax::Planned | Syntax::Ron)),
            Self::Results => {
                // A shard may have been killed within its first bytes.
                let mark = r#"{"results":"#;
                text.starts_with(mark) || mark.starts_with(text)
            }
            Self::StudyLabel => {
                begins_with_words(text, r#"{ "name":"#) && has_all(text, &[r#""seeds": ""#, r#""key": ""#])
            }
            Self::Manual => text.contains("\n.TH squall"),
        }
    }
}

/// The beginning of an ordinary file. It is empty for anything else: reading a pipe would block, or take
/// bytes from its reader.
fn beginning(path: &Path, limit: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    if path.is_file() {
        File::open(path)?.take(limit).read_to_end(&mut bytes)?;
    }
    Ok(String::from_utf8_lossy(&bytes).trim_start_matches(MARK).to_owned())
}

fn has_all(text: &str, marks: &[&str]) -> bool {
    marks.iter().all(|mark| text.contains(mark))
}

/// Whether a text begins with these words, with any white space between them.
fn begins_with_words(text: &str, words: &str) -> bool {
    let mut found = text.split_whitespace();
    words.split(' ').all(|word| found.next() == Some(word))
}

fn is_trace(first_line: &str) -> bool {
    // As text, a record begins with its number, aligned to the right in eight columns. Its time follows.
    let number = first_line.get(..8).and_then(|id| id.trim_start().strip_prefix('#'));
    let is_text = number.is_some_and(is_number) && first_line.split_whitespace().take(5).any(is_time);

    let is_json =
        first_line.starts_with(r#"{"id":"#) && has_all(first_line, &[r#""time_ns":"#, r#""what":"#]);
    let is_chrome = first_line.starts_with(r#"{"displayTimeUnit":"ms","traceEvents":["#);
    let is_shiviz = first_line.starts_with(r"(?<host>\S+) (?<clock>\{.*\})");
    is_text || is_json || is_chrome || is_shiviz
}

/// Whether the prints of a module have a JSON object to which Squall added its keys.
pub(super) fn has_numbered_print(text: &str) -> bool {
    text.lines().any(|line| line.starts_with(r#"{"seed":""#) && line.contains(r#"","sequence":"0"#))
}

/// Whether a line begins with a time and a server, such as `1.250s S2`.
fn is_print_of_lab(line: &str) -> bool {
    let Some((seconds, rest)) = line.trim_start().split_once("s S") else { return false };
    seconds.split('.').all(is_number) && rest.split(' ').next().is_some_and(is_number)
}

fn is_time(word: &str) -> bool {
    word.starts_with(|letter: char| letter.is_ascii_digit()) && word.ends_with(['s', 'm', 'h', 'd'])
}

fn is_number(text: &str) -> bool {
    text.parse::<u64>().is_ok()
}
