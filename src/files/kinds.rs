//! The kinds of files that Squall writes, and how an earlier output of each kind is recognised.
//!
//! An output may replace only a file of its own kind. The content decides, since a name proves nothing: in
//! `--page logs/*.log` the shell makes the first log the page. The marks below are in the files of every
//! release, so a writer that changes its mark has to add the new one here, and keep the old.

use super::seal;
use squall_fuzzer::runner::{MARK, shrunk};
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The content of an output file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Page,
    Picture,
    Json,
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
    /// The runs of a shard, or of several merged ones.
    Results,
    /// The file that says which study a folder belongs to.
    StudyLabel,
    Manual,
}

/// How much of a file is searched for marks, in bytes. A long description may precede them.
const MOST_READ: u64 = 1 << 20;

/// The beginning of a report of `squall compare`.
const COMPARISON: &str = "Implementations side by side: ";

/// The beginning of a run that `squall fuzz` drew for a scenario.
pub(crate) const FUZZED: &str = "// Drawn by `squall fuzz` for the failure mode ";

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
            Self::Json | Self::Csv | Self::Prose => "a report from Squall",
            Self::Junit => "a JUnit file from Squall",
            Self::Trace => "a trace from Squall",
            Self::ModulePrints | Self::LabPrints => "the prints of an earlier run",
            Self::History => "a history from Squall",
            Self::Script => "a run that Squall wrote as a scenario",
            Self::Imported => "a scenario made by `squall from`",
            Self::Incident => "a scenario made by `squall diagnose`",
            Self::Remedied => "a scenario made by `squall explain`",
            Self::Results => "a results file of `squall fuzz`",
            Self::StudyLabel => "one from `squall study`",
            Self::Manual => "a manual page of Squall",
        }
    }

    /// Why an output of this kind must not replace the file at `path`; none if that would destroy nothing but
    /// an earlier output.
    pub(super) fn objection(self, path: &Path) -> Option<String> {
        let is_scenario = matches!(self, Self::Script | Self::Imported | Self::Incident | Self::Remedied);
        match beginning(path) {
            Err(error) => Some(format!("can't be read to see what it contains: {error}")),
            Ok(text) if text.trim().is_empty() => None,
            Ok(text) if !self.recognises(&text, path) => {
                Some(format!("does not look like {}", self.description()))
            }
            Ok(text) => {
                (is_scenario && seal::is_edited(&text)).then(|| "was edited after Squall wrote it".into())
            }
        }
    }

    /// Whether the file at `path`, which begins with `text`, is of this kind.
    fn recognises(self, text: &str, path: &Path) -> bool {
        let line = text.lines().next().unwrap_or_default();
        match self {
            Self::Page => {
                line.starts_with(r#"<!DOCTYPE html><html lang="en"><head><meta charset="utf-8">"#)
                    && line.contains(r#"<meta name="color-scheme" content="light dark">"#)
            }
            Self::Picture => {
                line.starts_with("<svg ") && has_all(line, &[r#"viewBox="0 0 1000 "#, "aria-labelledby="])
            }
            Self::Json => begins_with_words(text, r#"{ "format": 1, "version":"#),
            Self::Csv => line.contains("quantity,kind,trials,unfinished,"),
            Self::Prose => is_report_as_text(text) || is_report_as_markdown(text),
            Self::Junit => line.starts_with("<?xml ") && text.contains(r#"<testsuites name="squall" "#),
            Self::Trace => is_trace(line),
            Self::ModulePrints => may_be_prints(text, path),
            Self::LabPrints => is_print_of_lab(line),
            Self::History => has_all(line, &[r#""client":""#, r#""operation":"#, r#""time_ns":"#]),
            Self::Script => is_script(line),
            Self::Imported => line.starts_with("// Made by `squall from`"),
            Self::Incident => line.starts_with("// Made by `squall diagnose`"),
            Self::Remedied => line.starts_with("// Made by `squall explain`"),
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
fn beginning(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    if path.is_file() {
        File::open(path)?.take(MOST_READ).read_to_end(&mut bytes)?;
    }
    Ok(String::from_utf8_lossy(&bytes).trim_start_matches(MARK).to_owned())
}

fn has_all(text: &str, marks: &[&str]) -> bool {
    marks.iter().all(|mark| text.contains(mark))
}

fn has_any(text: &str, marks: &[&str]) -> bool {
    marks.iter().any(|mark| text.contains(mark))
}

/// Whether a text begins with these words, with any white space between them.
fn begins_with_words(text: &str, words: &str) -> bool {
    let mut found = text.split_whitespace();
    words.split(' ').all(|word| found.next() == Some(word))
}

fn is_report_as_text(text: &str) -> bool {
    // The title is a name, two spaces and a subject. A long subject goes on in indented lines.
    let opening: Vec<&str> = text.lines().take(6).collect();
    let has_title = opening.iter().take(2).any(|line| line.contains("  "));
    let words: Vec<&str> = opening.iter().flat_map(|line| line.split_whitespace()).collect();
    let opening = words.join(" ");

    let is_of_runs = has_any(&opening, &[", seed ", ", seeds "]) || opening.starts_with("Not run ");
    let is_study = has_any(&opening, &[" trial each", " trials each"]);
    let is_advice = has_any(&opening, &[" Advice from ", " Advice for ", " were tried with "]);
    has_title && (is_of_runs || is_study || is_advice) || text.starts_with(COMPARISON)
}

fn is_report_as_markdown(text: &str) -> bool {
    let Some(text) = text.strip_prefix("# ") else { return false };

    let is_of_runs = has_all(text, &["\n**Verdict: ", ", digest `"]) || text.contains("\n**Not run: ");
    let is_study = has_any(text, &[" trial in each cell.", " trials in each cell."]);
    let is_side_by_side = has_all(text, &["\n## Side by side\n", "\n| failed runs | "]);
    let is_advice = text.starts_with("Timers for ") && text.contains(" were tried with ")
        || text.starts_with("Settings for ") && text.contains("\nfor all servers of ");
    is_of_runs || is_study || is_side_by_side || is_advice || text.starts_with(COMPARISON)
}

fn is_trace(first_line: &str) -> bool {
    // As text, a record begins with its number, aligned to the right in eight columns.
    let number = first_line.get(..8).and_then(|id| id.trim_start().strip_prefix('#'));
    let is_text = number.is_some_and(is_number);

    let is_json =
        first_line.starts_with(r#"{"id":"#) && has_all(first_line, &[r#""time_ns":"#, r#""what":"#]);
    let is_chrome = first_line.starts_with(r#"{"displayTimeUnit":"ms","traceEvents":["#);
    let is_shiviz = first_line.starts_with(r"(?<host>\S+) (?<clock>\{.*\})");
    is_text || is_json || is_chrome || is_shiviz
}

/// A module may print any text. So this only rules out the other files of `squall run`: scenarios, modules
/// and outputs.
fn may_be_prints(text: &str, path: &Path) -> bool {
    let is_input = path.extension().is_some_and(|extension| extension == "ron") || text.starts_with("\0asm");
    let outputs = [Kind::Page, Kind::Picture, Kind::Json, Kind::Prose, Kind::Junit, Kind::History];
    !is_input && !outputs.iter().any(|kind| kind.recognises(text, path))
}

/// Whether a line begins with a time and a server, such as `1.250s S2`.
fn is_print_of_lab(line: &str) -> bool {
    let Some((seconds, rest)) = line.trim_start().split_once("s S") else { return false };
    seconds.split('.').all(is_number) && rest.split(' ').next().is_some_and(is_number)
}

fn is_script(first_line: &str) -> bool {
    let marks = [shrunk::BEGINNING, FUZZED, "// Drawn from the profile ", "// Learned from the profile "];
    marks.iter().any(|mark| first_line.starts_with(mark))
        || first_line.ends_with(", every fault as it happened.")
}

fn is_number(text: &str) -> bool {
    text.parse::<u64>().is_ok()
}
