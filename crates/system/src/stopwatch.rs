//! Real time, to tell how long a command took and to end a search. No record sees it.

use std::time::Instant;

/// Measures the real time since its start.
#[derive(Clone, Copy, Debug)]
pub struct Stopwatch(Instant);

impl Stopwatch {
    #[expect(clippy::disallowed_methods, reason = "no record sees it")]
    pub fn start() -> Self {
        Self(Instant::now())
    }

    /// The time since the start, in nanoseconds.
    pub fn nanos(self) -> u64 {
        u64::try_from(self.0.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }
}

/// The result of some work, and its real time in nanoseconds.
pub fn timed<T>(work: impl FnOnce() -> T) -> (T, u64) {
    let watch = Stopwatch::start();
    (work(), watch.nanos())
}
