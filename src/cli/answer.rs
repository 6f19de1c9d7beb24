//! The one JSON document with which a command answers `--json`.
//!
//! A command hands its document over, and it is printed when the exit code is known. So its `verdict` can't
//! contradict that code, and a command that fails early or late still prints one whole document.
//!
//! The state belongs to the process, because any thread may end it when an adapter fails.

use super::Status;
use super::output::write_out;
use crate::render::json::{self, versioned, with_key};
use anstream::ColorChoice;
use serde::Serialize;
use std::ffi::OsString;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The verdict of `check-history` on a file that it can't read.
pub(super) const NO_HISTORY: &str = "no history";

struct Answer {
    /// The document, or the part of it that is not printed yet.
    unprinted: Option<String>,
    /// The errors as they were printed, without colour.
    errors: Vec<String>,
    is_concluded: bool,
}

static ANSWER: Mutex<Answer> =
    Mutex::new(Answer { unprinted: None, errors: Vec::new(), is_concluded: false });

fn answer() -> MutexGuard<'static, Answer> {
    ANSWER.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Takes the document, or the rest of it after [`print_runs`].
pub(super) fn give(document: String) {
    answer().unprinted = Some(document);
}

/// Takes the content of the document.
pub(super) fn give_content(content: &impl Serialize) {
    give(versioned(content));
}

/// Takes the document of a command that judges something other than runs. Any status but `Held` has its word
/// in [`verdict`].
pub(super) fn give_judged(document: String, status: Status) {
    give(if status == Status::Held { with_key(&document, "verdict", "pass") } else { document });
}

/// Prints the beginning of a document of runs, or further runs. All of them may not fit into memory.
pub(super) fn print_runs(part: &str) -> anyhow::Result<()> {
    let mut answer = answer();
    if answer.is_concluded {
        return Ok(());
    }
    answer.unprinted.get_or_insert_with(|| json::END_AFTER_RUNS.into());
    print(part)
}

/// Adds an error to the document's `error`.
pub(super) fn note_error(text: &str) {
    answer().errors.push(anstream::adapter::strip_str(text.trim_end()).to_string());
}

/// The errors that were printed.
pub(super) fn errors() -> Vec<String> {
    answer().errors.clone()
}

/// Prints the document of a command that ends with this status, if JSON is wanted.
pub(super) fn conclude(status: Status) -> anyhow::Result<()> {
    let mut answer = answer();
    if std::mem::replace(&mut answer.is_concluded, true) {
        return Ok(());
    }

    let owes_error = !answer.errors.is_empty() && asks_for_json(std::env::args_os());
    let empty = || owes_error.then(|| versioned(&serde_json::Map::new()));
    let Some(document) = answer.unprinted.take().or_else(empty) else { return Ok(()) };

    let mut document = with_verdict(document, status);
    if !answer.errors.is_empty() {
        document = with_key(&document, "error", answer.errors.join("\n\n"));
    }
    print(&format!("{}\n", document.trim_end()))
}

/// The document of a command that ends with this status.
pub(super) fn with_verdict(document: String, status: Status) -> String {
    match verdict(status, json::text_of_key(&document, "verdict")) {
        Some(verdict) => with_key(&document, "verdict", verdict),
        None => document,
    }
}

/// The verdict that goes with an exit code; none if the command's `own` verdict stands.
fn verdict(status: Status, own: Option<&str>) -> Option<&'static str> {
    match (status, own) {
        (Status::BadInput, Some(NO_HISTORY)) => None,
        (Status::BadInput, _) => Some("invalid"),
        (Status::Failed, _) => Some(json::INCOMPLETE),
        (Status::Nondeterministic, _) => Some("nondeterminism"),
        (_, Some(_)) => None,
        // A report on a broken cluster must not read as a pass.
        (Status::Held, None) => Some("done"),
        (Status::Vacuous, None) => Some("vacuous"),
        (Status::Liveness, None) => Some("regression"),
        (Status::Unsafe, None) => Some("missed"),
    }
}

/// Whether a command line asks for JSON. It may be one that can't be parsed.
fn asks_for_json(arguments: impl Iterator<Item = OsString>) -> bool {
    let options: Vec<OsString> = arguments.take_while(|word| word != "--").collect();
    options.iter().any(|word| word == "--json" || word == "--form=json")
        || options.windows(2).any(|pair| pair == ["--form", "json"])
}

fn print(text: &str) -> anyhow::Result<()> {
    // GitHub obeys `##[` anywhere in a line. This is the same text to a reader of JSON.
    write_out(&text.replace("##[", r"##\u005b"), ColorChoice::Always)
}
