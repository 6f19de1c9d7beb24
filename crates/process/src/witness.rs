//! Checks that a node's answers depend only on its inputs, by repeating some nodes in another child.
//!
//! That child hosts no runs, and gets one node at a time. So it also differs if the seeds of hashes do, or if
//! nodes share state.

use crate::child::{Child, shown};
use serde_json::Value;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// About this many steps are repeated at first, and later one in [`EVERY`].
const FIRST_STEPS: u64 = 3000;
const EVERY: u64 = 32;

/// Only the beginning of a long life is repeated: this many bytes of its lines.
const MOST_BYTES: usize = 1 << 19;

const REASONS: &str = "\
A node may depend on nothing but its inputs. Look for
  - a set or map whose order follows from hashes or addresses
  - a real clock: take `now` instead
  - random numbers that don't come from the node's own `seed`
  - threads, and global variables that nodes share";

/// The lines to a node since its boot, each with its answer.
#[derive(Default)]
pub(crate) struct Recording {
    pub(crate) steps: Vec<(String, String)>,
    bytes: usize,
}

impl Recording {
    pub(crate) fn add(&mut self, question: &str, answer: &str) {
        if self.bytes < MOST_BYTES {
            self.bytes += question.len() + answer.len();
            self.steps.push((question.into(), answer.into()));
        }
    }
}

/// The other child, and how much work it has had.
#[derive(Default)]
pub(crate) struct Witness {
    pub(crate) child: Mutex<Option<Child>>,
    made: AtomicU64,
    repeated: AtomicU64,
}

impl Witness {
    /// A recording for a node that boots, if it is time to repeat another one.
    pub(crate) fn recording(&self) -> Option<Recording> {
        (self.repeated.load(Relaxed) < FIRST_STEPS + self.made.load(Relaxed) / EVERY).then(Recording::default)
    }

    /// Counts the steps of a node that has ended.
    pub(crate) fn count(&self, made: u64, recording: Option<&Recording>) {
        self.made.fetch_add(made, Relaxed);
        self.repeated.fetch_add(recording.map_or(0, |recording| recording.steps.len() as u64), Relaxed);
    }
}

/// How two answers to a question differ, with the usual reasons. The order of their keys does not count.
pub(crate) fn difference(question: &str, once: &str, again: &str) -> Option<String> {
    if once == again {
        return None;
    }
    let [once, again] = [once, again].map(compared);
    if once == again {
        return None;
    }

    // A whole answer may be too long to show.
    let count = |answer: &Value| answer["effects"].as_array().map_or(0, Vec::len);
    let effects =
        (0..count(&once).max(count(&again))).map(|place| [&once["effects"][place], &again["effects"][place]]);
    let mut parts = effects.chain([[&once["state"], &again["state"]]]);
    let parts = parts.find(|[one, other]| one != other).unwrap_or([&once, &again]);
    let [once, again] = parts.map(|part| shown(&part.to_string()));
    Some(format!("  input  {}\n  once   {once}\n  again  {again}\n{REASONS}", shown(question)))
}

/// The part of an answer that has to be the same. A traceback may have addresses, and is in no record.
fn compared(line: &str) -> Value {
    let mut answer = serde_json::from_str(line).unwrap_or(Value::from(line));
    if let Some(fields) = answer.as_object_mut() {
        fields.remove("traceback");
    }
    answer
}
