//! Announces a long wait on standard error, also in a pipe, where no progress shows.

use squall_failure_modes::ClusterUnderTest;
use squall_system::progress::Progress;
use squall_system::stopwatch::Stopwatch;
use std::io::Write;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

/// A wait that is estimated at more seconds than this is announced.
const LONG_WAIT: f64 = 10.0;

/// The pace of a table is looked at this often.
const INTERVAL: Duration = Duration::from_secs(3);

/// The seconds of real time that pass for each run with the full load. The default announces nothing.
#[derive(Clone, Copy, Default)]
pub(in crate::cli) struct Pace(f64);

impl Pace {
    /// Calls `work`, which makes about this many `runs` for a table and counts them. Announces the wait as
    /// soon as it seems long, even if the first run has not ended.
    pub(super) fn of_table(
        runs: u64,
        help: &str,
        progress: &Progress,
        work: impl FnOnce(&AtomicU64),
    ) -> Self {
        let (watch, done) = (Stopwatch::start(), AtomicU64::new(0));
        let made = || done.load(Ordering::Relaxed);
        let pace = || Self(watch.nanos() as f64 / 1e9 / made().max(1) as f64);

        let (working, ended) = channel::<()>();
        std::thread::scope(|scope| {
            scope.spawn(move || {
                while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                    // The estimate may fall short, so a table that is still running is at most half done.
                    if let Some(note) = pace().note("the table", runs.max(2 * made()).max(2), help) {
                        // An error means that nobody reads the output.
                        let _ = progress.suspend(|| writeln!(std::io::stderr(), "{note}"));
                        return;
                    }
                }
            });
            work(&done);
            drop(working);
        });
        pace()
    }

    /// The announcement of some work with this many runs; none if it is soon done.
    pub(super) fn note(self, work: &str, runs: u64, help: &str) -> Option<String> {
        let time = match self.0 * runs as f64 {
            ..=LONG_WAIT => return None,
            ..20.0 => "15 seconds".into(),
            ..45.0 => "half a minute".into(),
            ..90.0 => "a minute".into(),
            seconds @ ..7_200.0 => format!("{:.0} minutes", seconds / 60.0),
            seconds => format!("{:.0} hours", seconds / 3_600.0),
        };
        Some(format!("note: {work} may take about {time}\nhelp: {help}"))
    }
}

/// The ways to a quicker answer that the user has not yet taken.
pub(super) fn how_to_shorten(under_test: &ClusterUnderTest) -> String {
    let rows = if under_test.only.is_empty() { "`--only MODES` or " } else { "" };
    format!("shorten it with {rows}`--for TIME`, or with a lighter load")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_wait_of_over_ten_seconds_is_announced() {
        let note = |runs| Pace(0.1).note("it", runs, "wait");
        assert_eq!(note(90), None);
        assert_eq!(note(290).unwrap(), "note: it may take about half a minute\nhelp: wait");
        assert!(note(3_600).unwrap().contains("6 minutes"));
    }
}
