//! Lets another thread see whether a run still handles events. No record depends on it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// A number that changes with each event of any world that one thread has made.
#[derive(Clone, Debug, Default)]
pub struct Pulse(Arc<AtomicU64>);

impl Pulse {
    /// The pulse of the calling thread.
    pub fn of_this_thread() -> Self {
        thread_local!(static PULSE: Pulse = Pulse::default());
        PULSE.with(Self::clone)
    }

    /// The current number. It stays the same while a step of the software does not return.
    pub fn read(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    #[inline]
    pub(super) fn beat(&self, events: u64) {
        self.0.store(events, Ordering::Relaxed);
    }
}
