//! Remembers the answers of recent nodes, so that a repeated run needs no child.
//!
//! A finding is run about ten times: for its script, its evidence, its page and its causes. A node's answers
//! depend only on its inputs, so one that gets the inputs of an earlier node gives the same answers.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};

/// Limits of all lives that are kept.
const MOST_LIVES: usize = 256;
const MOST_BYTES: usize = 64 << 20;

/// Of a longer life only the beginning is kept.
const MOST_BYTES_OF_LIFE: usize = MOST_BYTES / 4;

static IS_ON: AtomicBool = AtomicBool::new(false);

/// Lets all programs answer repeated runs from memory. Such a repetition says nothing about determinism.
pub fn remember_answers() {
    IS_ON.store(true, Relaxed);
}

/// A question without the number of its instance, and the answer.
pub(crate) type Exchange = (String, String);

/// The steps of a node since its boot.
#[derive(Default)]
struct Life {
    steps: Vec<Exchange>,
    bytes: usize,
}

/// The latest lives, oldest first.
#[derive(Default)]
pub(crate) struct Memory(Mutex<VecDeque<Arc<Life>>>);

/// A life under way.
#[derive(Default)]
pub(crate) struct Recall {
    /// The earlier lives that have had the same questions, and the number of these questions.
    alike: Vec<Arc<Life>>,
    recalled: usize,
    /// The steps that a child has made.
    made: Life,
}

impl Memory {
    pub(crate) fn recall(&self) -> Recall {
        Recall {
            alike: self.0.lock().expect("no holder panics").iter().cloned().collect(),
            ..Recall::default()
        }
    }

    /// Keeps a life that has ended.
    pub(crate) fn keep(&self, Recall { made, .. }: Recall) {
        let mut lives = self.0.lock().expect("no holder panics");
        lives.push_back(Arc::new(made));
        while lives.len() > MOST_LIVES || lives.iter().map(|life| life.bytes).sum::<usize>() > MOST_BYTES {
            lives.pop_front();
        }
    }
}

impl Recall {
    /// The answer to the next question. If none is known, the error has the steps that were answered from
    /// memory, which the child has to catch up on.
    pub(crate) fn answer(&mut self, question: &str) -> Result<String, Vec<Exchange>> {
        let Some(so_far) = self.alike.first().cloned() else { return Err(Vec::new()) };
        let place = self.recalled;
        self.alike.retain(|life| life.steps.get(place).is_some_and(|(asked, _)| asked == question));

        let life = self.alike.first().ok_or_else(|| so_far.steps[..place].to_vec())?;
        self.recalled += 1;
        Ok(life.steps[place].1.clone())
    }

    /// Adds a step that the child has made.
    pub(crate) fn add(&mut self, question: &str, answer: &str) {
        if IS_ON.load(Relaxed) && self.made.bytes < MOST_BYTES_OF_LIFE {
            self.made.bytes += size_of::<Exchange>() + question.len() + answer.len();
            self.made.steps.push((question.into(), answer.into()));
        }
    }
}
