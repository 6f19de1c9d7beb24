//! Converts time to ticks, which the crate counts.
//!
//! A tick is a heartbeat interval of the scenario. A round, in which servers ask each other for heartbeats,
//! takes the minimum election timeout, rounded up to whole ticks. The first tick comes at a random time
//! within a heartbeat interval, so that servers that start together don't tick together. A process that was
//! paused finds one tick due, not all that it has missed, like a ticker that drops ticks.

use squall_core::replica::Options;
use squall_core::rng::below;
use squall_core::time::{Duration, LocalTime};

/// The time of the next tick.
#[derive(Debug)]
pub(super) struct Ticks {
    period: Duration,
    next: LocalTime,
}

impl Ticks {
    pub(super) fn new(options: &Options, now: LocalTime, word: u64) -> Self {
        let period = Duration::from_nanos(options.heartbeat.nanos().max(1));
        let wait = 1 + below(word, period.nanos());
        Self { period, next: LocalTime::from_nanos(now.nanos().saturating_add(wait)) }
    }

    pub(super) const fn next(&self) -> LocalTime {
        self.next
    }

    /// Whether a tick is due. If so, moves the next one after `now`.
    pub(super) fn is_due(&mut self, now: LocalTime) -> bool {
        if now < self.next {
            return false;
        }
        let missed = now.since(self.next).nanos() / self.period.nanos();
        let ahead = self.period.saturating_mul(missed.saturating_add(1));
        self.next = LocalTime::from_nanos(self.next.nanos().saturating_add(ahead.nanos()));
        true
    }
}

/// The number of ticks in a round.
pub(super) fn round(options: &Options) -> u64 {
    let (least, _) = options.election_timeout;
    least.nanos().div_ceil(options.heartbeat.nanos().max(1)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_tick_makes_up_for_all_missed_ones() {
        let options = squall_core::plan::plain::plain(3).cluster.raft;
        let mut ticks = Ticks::new(&options, LocalTime::from_nanos(0), 0);
        assert_eq!((ticks.next().nanos(), round(&options)), (1, 3));
        let at = |millis: u64| LocalTime::from_nanos(1 + millis * 1_000_000);
        assert!(ticks.is_due(at(0)) && !ticks.is_due(at(49)));
        assert!(ticks.is_due(at(250)) && !ticks.is_due(at(250)));
        assert_eq!(ticks.next(), at(300));
    }
}
