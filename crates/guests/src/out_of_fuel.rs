//! The steps of a module that have run out of fuel.
//!
//! A run that fails is repeated several times, to check and to explain it. A step depends only on what its
//! server has been given since its start, so one that has used up its fuel need not do so again.

use std::collections::BTreeMap;
use std::sync::RwLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// Steps that have run out of fuel, by the hash of their server's files and inputs.
#[derive(Debug, Default)]
pub(super) struct EndlessSteps {
    /// Avoids the lock while no step has run out of fuel.
    has_any: AtomicBool,
    steps: RwLock<BTreeMap<u64, EndlessStep>>,
}

/// How such a step has ended.
#[derive(Clone, Debug)]
pub(super) struct EndlessStep {
    /// The number of random words that the server had drawn in the end.
    pub(super) words_drawn: u64,
    pub(super) why: String,
}

impl EndlessSteps {
    /// The end of this step, if it is known to run out of fuel.
    pub(super) fn get(&self, history: u64) -> Option<EndlessStep> {
        if !self.has_any.load(Ordering::Relaxed) {
            return None;
        }
        self.steps.read().expect("no holder panics").get(&history).cloned()
    }

    pub(super) fn insert(&self, history: u64, step: EndlessStep) {
        self.steps.write().expect("no holder panics").insert(history, step);
        self.has_any.store(true, Ordering::Relaxed);
    }
}
