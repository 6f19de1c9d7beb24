//! A violation of linearizability, as text and as JSON.

use serde::Serialize;
use serde_json::Value;
use squall_core::history::picture::{drawn, named};
use squall_core::history::ruling::Violation;
use squall_core::history::{Operation, Outcome, Request, State};
use squall_traces::history::read::{Source, Transcript};
use std::fmt;

/// Operations without a valid order.
#[derive(Debug, Serialize)]
pub(super) struct Shown {
    picture: String,
    window: Window,
}

#[derive(Debug, Serialize)]
struct Window {
    /// The key's value before them; left out if no value makes them valid.
    #[serde(skip_serializing_if = "Option::is_none")]
    before: Option<Held>,
    operations: Vec<Shape>,
    /// Index of the operation that fits nowhere.
    failing: Option<usize>,
    /// Values that the key can have held then.
    held: Vec<Held>,
    /// How the versions contradict each other, if they do.
    #[serde(skip_serializing_if = "Option::is_none")]
    versions: Option<String>,
    may_be_shorter: bool,
}

/// A key's value: as text, and as JSON.
#[derive(Debug, Serialize)]
#[serde(transparent)]
struct Held(#[serde(skip)] String, Value);

/// A value as JSON; as a string if JSON has no such value.
fn json(state: State, text: &str) -> Value {
    match (state, serde_json::from_str(text)) {
        (None, _) => Value::Null,
        // Not every number fits into one of JSON's.
        (_, Ok(Value::Number(number))) if number.to_string() != text => Value::String(text.into()),
        (_, Ok(value)) => value,
        (_, Err(_)) => Value::String(text.into()),
    }
}

/// An operation, with its events as in the file.
#[derive(Debug, Serialize)]
struct Shape {
    name: String,
    process: u64,
    f: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    expected: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    found: Option<Value>,
    /// Whether it is known to have completed.
    done: bool,
    invoked: Option<Source>,
    returned: Option<Source>,
}

impl Shown {
    /// Describes a violation in the history that was transcribed from this text.
    pub(super) fn new(violation: &Violation, transcript: &Transcript, text: &str) -> Self {
        let held = |state: State| transcript.values.text(state);
        let value = |state: State| json(state, &held(state));
        let both = |state: State| Held(held(state), value(state));
        let name = |operation: &Operation| {
            let name = named(operation, &held);
            let answer = operation.answer().filter(|_| transcript.counts_writes);
            let version =
                answer.and_then(|answer| Some(answer.version?.saturating_add(answer.written.into())));
            version.map_or(name.clone(), |version| format!("{name} (version {version})"))
        };

        let shape = |operation: &Operation| Shape {
            name: name(operation),
            process: operation.process,
            f: match operation.request {
                Request::Read => "read",
                Request::Write(_) => "write",
                Request::Cas { .. } => "cas",
            },
            expected: match operation.request {
                Request::Cas { expected, .. } => Some(value(expected)),
                Request::Read | Request::Write(_) => None,
            },
            value: operation.request.writes().map(|written| value(Some(written))),
            found: operation.answer().and_then(|answer| answer.found).map(value),
            done: operation.outcome != Outcome::Open,
            invoked: transcript.source(text, operation.invoked),
            returned: transcript.source(text, operation.returned),
        };

        // The window ends when the operation returns that fits nowhere.
        let window = &violation.window;
        let fails =
            |operation: &Operation| operation.outcome != Outcome::Open && operation.returned == window.until;
        Self {
            picture: drawn(&window.operations, "process", &name),
            window: Window {
                before: window.from.map(both),
                operations: window.operations.iter().map(shape).collect(),
                failing: window.operations.iter().position(fails),
                held: violation.held.iter().map(|state| both(*state)).collect(),
                versions: violation.versions.clone(),
                may_be_shorter: window.may_be_shorter,
            },
        }
    }
}

/// Number of operations listed below the picture.
const LISTED: usize = 20;

/// The lines of an operation in the file, with the index and time of its events.
fn places(operation: &Shape) -> String {
    let Some(invoked) = &operation.invoked else { return String::new() };
    let span = |name: &str, from: &str, until: Option<&str>| match until {
        Some(until) => format!("{name} {from} to {until}"),
        None => format!("{name} {from}"),
    };

    let returned = operation.returned.as_ref();
    let lines =
        span("line", &invoked.line.to_string(), returned.map(|event| event.line.to_string()).as_deref());
    let mut all = vec![lines];
    for (name, from, until) in [
        (":index", &invoked.index, returned.and_then(|event| event.index.as_deref())),
        (":time", &invoked.time, returned.and_then(|event| event.time.as_deref())),
    ] {
        all.extend(from.as_ref().map(|from| span(name, from, until)));
    }
    if returned.is_none() {
        all.push("open".into());
    }
    all.join(", ")
}

impl fmt::Display for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Window { before, operations, failing, held, versions, may_be_shorter } = &self.window;
        let before = match before {
            None => "whatever the key held before".to_string(),
            Some(Held(text, _)) => format!("on a key that held {text}"),
        };
        let (count, picture) = (operations.len(), &self.picture);
        let many = if count == 1 { "operation" } else { "operations" };
        let budget = if *may_be_shorter { "; a larger --budget may find fewer" } else { "" };
        writeln!(f, "{count} {many} without a valid order, {before}{budget}:\n\n{picture}")?;

        let width = operations.iter().take(LISTED).map(|shape| shape.name.chars().count()).max().unwrap_or(0);
        for operation in operations.iter().take(LISTED) {
            writeln!(f, "  {:width$}  {}", operation.name, places(operation))?;
        }
        if count > LISTED {
            writeln!(f, "  and {} more", count - LISTED)?;
        }

        if let Some(versions) = versions {
            return writeln!(f, "  The versions contradict each other: {versions}.");
        }
        let Some(failing) = failing.and_then(|at| operations.get(at)).filter(|_| !held.is_empty()) else {
            return Ok(());
        };
        let held: Vec<&str> = held.iter().map(|Held(text, _)| text.as_str()).collect();
        writeln!(f, "  {} fits nowhere: the key can only have held {} then.", failing.name, held.join(" or "))
    }
}
