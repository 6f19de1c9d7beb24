//! The one JSON document with which a command answers `--json`.
//!
//! A command hands its document over, and it is printed when the exit code is known. So its `verdict` can't
//! contradict that code, and a command that fails early or late still prints one whole document.
//!
//! The state belongs to the process, because any thread may end it when an adapter fails.

use super::Status;
use super::output::write_out;
use anstream::ColorChoice;
use serde::Serialize;
use squall_render::json;
use squall_render::json_document::JsonDocument;
use std::ffi::OsString;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The verdict of `check-history` on a file that it can't read.
pub(super) const NO_HISTORY: &str = "no history";

struct Answer {
    document: Option<JsonDocument>,
    /// Whether the document has been printed up to its latest run.
    has_printed_runs: bool,
    /// The errors as they were printed, without colour.
    errors: Vec<String>,
    is_concluded: bool,
}

static ANSWER: Mutex<Answer> =
    Mutex::new(Answer { document: None, has_printed_runs: false, errors: Vec::new(), is_concluded: false });

fn answer() -> MutexGuard<'static, Answer> {
    ANSWER.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Takes the document. After [`print_run`] it has to be a document of runs, and its own runs are left out.
pub(super) fn give(document: JsonDocument) {
    answer().document = Some(document);
}

/// Takes the content of the document.
pub(super) fn give_content(content: &impl Serialize) {
    give(JsonDocument::new(content));
}

/// Takes the document of a command that judges something other than runs. Any status but `Held` has its word
/// in [`with_verdict`].
pub(super) fn give_judged(document: JsonDocument, status: Status) {
    give(if status == Status::Held { document.with("verdict", &"pass") } else { document });
}

/// Prints the next [`element`](json::element) of a document of runs. All of them may not fit into memory.
pub(super) fn print_run(element: &str) -> anyhow::Result<()> {
    let mut answer = answer();
    if answer.is_concluded {
        return Ok(());
    }

    answer.document.get_or_insert_with(|| JsonDocument::of_runs(&[]));
    let is_first = !std::mem::replace(&mut answer.has_printed_runs, true);
    let before = if is_first { JsonDocument::text_before_runs() } else { ",".into() };
    print(&(before + element))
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
    let document = answer.document.take().or_else(|| owes_error.then(JsonDocument::empty));
    let Some(mut document) = document.map(|document| with_verdict(document, status)) else { return Ok(()) };

    if !answer.errors.is_empty() {
        document = document.with("error", &answer.errors.join("\n\n"));
    }
    print(&if answer.has_printed_runs { document.text_after_runs() } else { document.to_string() })
}

/// The document of a command that ends with this status. Its own verdict stands unless the status
/// contradicts it.
pub(super) fn with_verdict(document: JsonDocument, status: Status) -> JsonDocument {
    let verdict = match status {
        Status::BadInput if document.says("verdict", NO_HISTORY) => return document,
        Status::BadInput => "invalid",
        Status::Failed => json::INCOMPLETE,
        Status::Nondeterministic => "nondeterminism",
        _ if document.has("verdict") => return document,
        // A report on a broken cluster must not read as a pass.
        Status::Held => "done",
        Status::Vacuous => "vacuous",
        Status::Liveness => "regression",
        Status::Unsafe => "missed",
    };
    document.with("verdict", &verdict)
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
