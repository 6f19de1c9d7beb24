//! Converts time to ticks, which the crate counts.
//!
//! Most ticks have no effect, so nobody waits for them. The deadline is the next tick that may have one. The
//! ticks before it are made up for with the next step, whatever causes it. Ticks with an effect happen only
//! when the replica is woken, and one at a time: a process that was paused finds one tick due, not all that
//! it has missed, like a ticker that drops ticks.

use raft::{RawNode, StateRole, Storage};
use squall_core::replica::Options;
use squall_core::rng::below;
use squall_core::time::{Duration, LocalTime};

/// The length of a tick in nanoseconds, if the heartbeat interval allows it.
const USUAL: u64 = 1_000_000;

/// The minimum and maximum number of ticks per heartbeat: enough to distinguish timeouts, and few enough to
/// cost little.
const PER_HEARTBEAT: (u64, u64) = (10, 1_000);

/// The protocol's times in ticks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Timing {
    /// The length of a tick.
    pub(super) tick: Duration,
    /// The heartbeat interval.
    pub(super) heartbeat: usize,
    /// The minimum and maximum election timeout.
    pub(super) election: (usize, usize),
}

impl Timing {
    pub(super) fn new(options: &Options) -> Self {
        let heartbeat = options.heartbeat.nanos().max(1);
        let ticks = heartbeat.div_ceil(USUAL).clamp(PER_HEARTBEAT.0, PER_HEARTBEAT.1).min(heartbeat);
        let tick = heartbeat / ticks;
        let (least, most) = options.election_timeout;
        let least = least.nanos().div_ceil(tick).max(ticks + 1);
        let most = (most.nanos() / tick).max(least);
        Self {
            tick: Duration::from_nanos(tick),
            heartbeat: ticks as usize,
            election: (least as usize, most as usize),
        }
    }

    /// An election timeout, chosen by a random word.
    pub(super) fn timeout(&self, word: u64) -> usize {
        let (least, most) = self.election;
        least + below(word, (most - least) as u64 + 1) as usize
    }
}

/// Counts the ticks given to the crate.
#[derive(Debug)]
pub(super) struct Ticks {
    timing: Timing,
    /// When the replica started.
    began: LocalTime,
    /// How many nanoseconds earlier its first tick began, so that servers that start together don't tick
    /// together.
    ahead: u64,
    /// The number of ticks given to the crate.
    given: u64,
}

impl Ticks {
    pub(super) fn new(timing: Timing, began: LocalTime, word: u64) -> Self {
        Self { timing, began, ahead: below(word, timing.tick.nanos()), given: 0 }
    }

    /// The number of ticks that have ended.
    fn ended(&self, now: LocalTime) -> u64 {
        let nanos = now.since(self.began).nanos().saturating_add(self.ahead);
        nanos / self.timing.tick.nanos()
    }

    /// Whether a tick has ended that the crate has not been given.
    #[inline]
    fn is_behind(&self, now: LocalTime) -> bool {
        now >= self.end(self.given.saturating_add(1))
    }

    /// When this tick ends, counted from 1.
    fn end(&self, tick: u64) -> LocalTime {
        let nanos = tick.saturating_mul(self.timing.tick.nanos()).saturating_sub(self.ahead);
        LocalTime::from_nanos(self.began.nanos().saturating_add(nanos))
    }

    /// Gives the crate the ticks that have ended, up to the first that may have an effect.
    #[inline]
    pub(super) fn catch_up<S: Storage>(&mut self, now: LocalTime, node: &mut RawNode<S>) {
        if !self.is_behind(now) {
            return;
        }
        let ended = self.ended(now).saturating_sub(self.given);
        let quiet = ticks_left(node).map_or(ended, |ticks_left| ended.min(ticks_left - 1));
        if node.raft.state == StateRole::Leader {
            for _ in 0..quiet {
                node.tick();
            }
        } else {
            node.raft.election_elapsed = node.raft.election_elapsed.saturating_add(quiet as usize);
        }
        self.given += quiet;
    }

    /// Gives the crate the tick that is due, if there is one.
    pub(super) fn fire<S: Storage>(&mut self, now: LocalTime, node: &mut RawNode<S>) {
        let ended = self.ended(now);
        if ended > self.given {
            node.tick();
            self.given = ended;
        }
    }

    /// Drops the ticks that have ended.
    pub(super) fn skip(&mut self, now: LocalTime) {
        self.given = self.given.max(self.ended(now));
    }

    /// When the next tick ends that may have an effect; `None` if there is none. Drops missed ticks if none
    /// is due any longer.
    #[inline]
    pub(super) fn deadline<S: Storage>(&mut self, now: LocalTime, node: &RawNode<S>) -> Option<LocalTime> {
        let ticks_left = ticks_left(node)?;
        if ticks_left > 1 && self.is_behind(now) {
            self.skip(now);
        }
        Some(self.end(self.given.saturating_add(ticks_left)))
    }
}

/// The number of ticks until one may have an effect, at least 1; `None` if none will.
#[inline]
fn ticks_left<S: Storage>(node: &RawNode<S>) -> Option<u64> {
    let raft = &node.raft;
    let ticks_left = if raft.state == StateRole::Leader {
        let heartbeat = raft.heartbeat_timeout().saturating_sub(raft.heartbeat_elapsed());
        heartbeat.min(raft.election_timeout().saturating_sub(raft.election_elapsed))
    } else if raft.promotable() {
        raft.randomized_election_timeout().saturating_sub(raft.election_elapsed)
    } else {
        return None;
    };
    Some(ticks_left.max(1) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timing(heartbeat: u64, least: u64, most: u64) -> Timing {
        let mut options = squall_core::plan::plain::plain(3).cluster.raft;
        options.heartbeat = Duration::from_nanos(heartbeat);
        options.election_timeout = (Duration::from_nanos(least), Duration::from_nanos(most));
        Timing::new(&options)
    }

    #[test]
    fn a_tick_is_a_millisecond_if_that_is_fine_enough() {
        let ms = 1_000_000;
        let usual = timing(50 * ms, 150 * ms, 300 * ms);
        assert_eq!(usual, Timing { tick: Duration::from_millis(1), heartbeat: 50, election: (150, 300) });
        assert_eq!((usual.timeout(0), usual.timeout(u64::MAX)), (150, 300));
        assert_eq!(timing(ms, 3 * ms, 6 * ms).election, (30, 60));
        assert_eq!(timing(10_000 * ms, 20_000 * ms, 20_000 * ms).election, (2_000, 2_000));
        // The shortest possible times.
        assert_eq!(timing(1, 2, 2).election, (2, 2));
        assert_eq!(timing(ms, ms + 1, ms + 1).election, (11, 11));
    }
}
