//! The kinds of files that Squall writes, and how an earlier output of each kind is recognised.
//!
//! An output may replace only a file of its own kind. The content decides, since a name proves nothing: in
//! `--page logs/*.log` the shell makes the first log the page.
//!
//! | Output | It is replaced if |
//! |---|---|
//! | a scenario, or a report in prose | its checksum proves that Squall wrote all of it: see `seal` |
//! | a report as JSON | it is one document, whose `generator` names Squall |
//! | any other report | it begins with Squall's header, and ends as that format does |
//!
//! Pages, pictures and JSON reports must also fit their checksum, if they have one. A mark elsewhere in a
//! file counts for nothing, since notes may quote it. `unmarked` knows the reports of the releases before
//! these marks.

use super::seal::{Seal, Syntax, is_edited_document};
use super::unmarked;
use serde::Deserialize;
use serde::de::IgnoredAny;
use squall_core::encoding::{decoded, lossy_text};
use squall_findings::BASELINE_MARK;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::path::Path;

/// The content of an output file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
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

/// How much is read of each end of a file, in bytes.
const MOST_READ: u64 = 1 << 20;

/// The same if all of the file has to be checked. Twice that is more than the longest prints of a module.
const MOST_READ_FOR_SEAL: u64 = 128 << 20;

/// The keys at the top of a JSON document that tell its kind.
#[derive(Deserialize)]
struct Keys {
    generator: Option<String>,
    /// Only tables of failure modes and baselines have it.
    long_fault_ns: Option<IgnoredAny>,
}

impl Kind {
    /// The kind of a report's form, which is the extension of its file.
    pub fn of_form(form: &str) -> Self {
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

    /// Whether it shows how the runs of one command went, so that an earlier one could be taken for the
    /// result of a later command. The other kinds are inputs of later commands, but for JUnit, which gets an
    /// error.
    pub(super) const fn is_report(self) -> bool {
        matches!(
            self,
            Self::Page
                | Self::Picture
                | Self::Json
                | Self::Table
                | Self::Csv
                | Self::Prose
                | Self::Trace
                | Self::ModulePrints
                | Self::History
        )
    }

    const fn is_scenario(self) -> bool {
        matches!(self, Self::Script | Self::Imported | Self::Incident | Self::Remedied | Self::Planned)
    }

    /// Why an output of this kind must not replace the file at `path`; none if that would destroy nothing but
    /// an earlier output.
    pub(super) fn objection(self, path: &Path) -> Option<String> {
        let is_sealed = self.is_scenario() || matches!(self, Self::Prose | Self::ModulePrints);
        let text = match ends(path, if is_sealed { MOST_READ_FOR_SEAL } else { MOST_READ }) {
            Ok(text) if text.trim().is_empty() => return None,
            Ok(text) => text,
            Err(error) => return Some(format!("can't be read to see what it contains: {error}")),
        };

        let seal = if is_sealed { Seal::of_text(&text) } else { Seal::Missing };
        let is_edited = match self {
            Self::Page | Self::Picture | Self::Json | Self::Table => {
                File::open(path).and_then(lossy_text).is_ok_and(|whole| is_edited_document(&whole))
            }
            _ => seal == Seal::Broken || seal == Seal::Intact(Syntax::Planned) && self != Self::Planned,
        };
        if is_edited {
            return Some("was edited after Squall wrote it".into());
        }
        if self.is_scenario() && seal == Seal::Missing {
            return Some("has no checksum from Squall, so it may contain your work".into());
        }
        if self == Self::Json && Self::Baseline.recognises(path, &text, seal) {
            return Some("is a baseline, or a table that may serve as one".into());
        }
        (!self.recognises(path, &text, seal)).then(|| format!("does not look like {}", self.description()))
    }

    /// Whether the file at `path` is of this kind. `text` has both its ends.
    fn recognises(self, path: &Path, text: &str, seal: Seal) -> bool {
        let first = text.lines().next().unwrap_or_default();
        let last = text.trim_end().lines().next_back().unwrap_or_default();
        let is_made_by = |command: &str| {
            seal == Seal::Intact(Syntax::Ron) && first.starts_with(&format!("// Made by `squall {command}"))
        };

        match self {
            Self::Page => {
                let is_marked = first.contains(r#"<meta name="generator" content="Squall">"#);
                first.starts_with("<!DOCTYPE html>")
                    && last.ends_with("</html>")
                    && (is_marked || unmarked::is_page(text))
            }
            Self::Picture => {
                let is_marked = first.contains(r#" data-generator="Squall" "#);
                first.starts_with("<svg ")
                    && last.ends_with("</svg>")
                    && (is_marked || unmarked::has_own_style(text))
            }
            Self::Baseline => keys(path).is_some_and(|keys| match keys.generator.as_deref() {
                Some("Squall") => keys.long_fault_ns.is_some(),
                generator => generator == Some(BASELINE_MARK),
            }),
            Self::Json | Self::Table => keys(path).is_some_and(|keys| match keys.generator {
                Some(generator) => generator == "Squall",
                None => unmarked::is_json(text),
            }),
            Self::Csv => {
                let commas = |line: &str| line.matches(',').count();
                first.contains("quantity,kind,trials,unfinished,") && commas(last) >= commas(first)
            }
            Self::Prose => {
                // Later reports look alike once their checksum is deleted, but their JSON does not.
                let is_of_early_release = || {
                    ends(&path.with_extension("json"), MOST_READ).is_ok_and(|json| unmarked::is_json(&json))
                };
                matches!(seal, Seal::Intact(Syntax::Text | Syntax::Markdown))
                    || is_of_early_release() && unmarked::is_prose(text)
            }
            Self::Junit => {
                let root = text.lines().nth(1).unwrap_or_default();
                first.starts_with("<?xml ")
                    && root.starts_with(r#"<testsuites name="squall" "#)
                    && last.ends_with("</testsuites>")
            }
            Self::Trace => is_trace(text, first, last),
            Self::ModulePrints => seal == Seal::Intact(Syntax::Log) || ends_with_numbered_print(text),
            Self::LabPrints => is_print_of_lab(first) && is_print_of_lab(last),
            Self::History => is_operation(first) && is_operation(last),
            // The other scenarios name the command that made them.
            Self::Script => seal == Seal::Intact(Syntax::Ron) && !is_made_by(""),
            Self::Imported => is_made_by("from`"),
            Self::Incident => is_made_by("diagnose`"),
            Self::Remedied => is_made_by("explain`"),
            Self::Planned => matches!(seal, Seal::Intact(Syntax::Planned | Syntax::Ron)),
            Self::Results => {
                // A shard may have been killed within a line, even the first.
                let mark = r#"{"results":"#;
                (text.starts_with(mark) || mark.starts_with(text)) && last.starts_with('{')
            }
            Self::StudyLabel => {
                begins_with_words(text, r#"{ "name":"#)
                    && has_all(text, &[r#""seeds": ""#, r#""key": ""#])
                    && keys(path).is_some()
            }
            Self::Manual => is_manual(text),
        }
    }
}

/// The text of an ordinary file, without its middle if each end has more than `limit` bytes. It is empty for
/// anything else: reading a pipe would block, or take bytes from its reader.
fn ends(path: &Path, limit: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    if path.is_file() {
        let mut file = File::open(path)?;
        (&file).take(limit).read_to_end(&mut bytes)?;
        file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(limit).max(limit)))?;
        file.take(limit).read_to_end(&mut bytes)?;
    }
    lossy_text(&bytes[..])
}

/// The keys of a file that is one JSON object and nothing else.
fn keys(path: &Path) -> Option<Keys> {
    let mut file = BufReader::new(File::open(path).and_then(decoded).ok()?);

    // Serde would also take the items of a list for the fields.
    file.fill_buf().ok()?.trim_ascii_start().starts_with(b"{").then(|| serde_json::from_reader(file).ok())?
}

fn has_all(text: &str, marks: &[&str]) -> bool {
    marks.iter().all(|mark| text.contains(mark))
}

/// Whether a text begins with these words, with any white space between them.
fn begins_with_words(text: &str, words: &str) -> bool {
    let mut found = text.split_whitespace();
    words.split(' ').all(|word| found.next() == Some(word))
}

/// Whether a text with this first and last line is a trace, in any format.
fn is_trace(text: &str, first: &str, last: &str) -> bool {
    // As text, a record begins with its number and its time.
    let is_text = |line: &str| {
        let mut words = line.split_whitespace();
        let has_number = words.next().and_then(|id| id.strip_prefix('#')).is_some_and(is_number);
        has_number && words.take(4).any(is_time)
    };
    let is_json =
        |line: &str| line.starts_with(r#"{"id":"#) && has_all(line, &[r#""time_ns":"#, r#""what":"#]);

    if first.starts_with(r#"{"displayTimeUnit":"ms","traceEvents":["#) {
        // The format is that of other programs too.
        last == "]}" && text.lines().nth(1).is_some_and(|process| process.contains(r#"{"name":"squall"}"#))
    } else if first.starts_with(r"(?<host>\S+) (?<clock>\{.*\})") {
        last == first || last.split(' ').next().is_some_and(is_time)
    } else {
        [first, last].into_iter().all(is_text) || [first, last].into_iter().all(is_json)
    }
}

/// Whether a line of a history is spelt as Squall writes it. Users write histories with the same keys.
fn is_operation(line: &str) -> bool {
    line.starts_with(r#"{"client":"c"#)
        && has_all(line, &[r#","key":"k"#, r#","operation":"#, r#","time_ns":"#])
}

fn is_manual(text: &str) -> bool {
    let mut requests = text.lines().take_while(|line| line.starts_with('.'));
    requests.any(|line| line.starts_with(".TH squall"))
}

/// Whether the last print of a module is a JSON object to which Squall added its keys, and still stands in
/// the line that those name.
pub(super) fn ends_with_numbered_print(text: &str) -> bool {
    text.lines().enumerate().last().is_some_and(|(number, line)| {
        line.starts_with(r#"{"seed":""#) && line.contains(&format!(r#"","sequence":"{number:010}","#))
    })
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

#[cfg(test)]
mod tests {
    use super::*;

    /// `tests/cli/outputs.rs` has the kinds that a command can write without Go.
    #[test]
    fn prints_are_replaced_unless_they_have_notes() {
        let numbered = "plain\n{\"seed\":\"7\",\"sequence\":\"0000000001\",\"event\":1}\n";
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("prints");
        for (kind, text) in [
            (Kind::ModulePrints, numbered),
            (Kind::ModulePrints, &Syntax::Log.sealed("plain\n")),
            (Kind::LabPrints, "   0.250s S1 elected\n   0.300s S2 voted\n"),
        ] {
            let is_replaced = |text: &str| {
                std::fs::write(&path, text).expect("written");
                kind.objection(&path).is_none()
            };
            assert!(is_replaced(text), "{text}");
            assert!(
                !is_replaced(&format!("notes\n{text}")) && !is_replaced(&format!("{text}notes\n")),
                "{text}"
            );
        }
    }

    #[test]
    fn a_long_file_is_known_by_both_its_ends() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("digits");
        std::fs::write(&path, "0123456789").expect("written");
        assert_eq!(
            [3, 5, 7, 20].map(|limit| ends(&path, limit).expect("read")),
            ["012789", "0123456789", "0123456789", "0123456789"]
        );
    }
}
