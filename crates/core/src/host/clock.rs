//! The clock of a node: its local time as a function of the world's time.
//!
//! A clock that drifts runs evenly, but too fast or too slow. It goes on while the node is down, and never
//! goes back unless a fault steps it. Conversions use integers and round such that no wake comes early.

use crate::ids::NodeId;
use crate::time::{LocalTime, Time};

/// Drift is given in parts per million.
const MILLION: u64 = 1_000_000;

/// A clock that was right at time 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Clock {
    /// None if the clock has always been right.
    drift: Option<Drift>,
}

/// The rate of a clock since its last change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Drift {
    /// Microseconds on the clock for each second that passes.
    rate: u32,
    /// The time of the last change.
    since: Time,
    /// The local time at the last change.
    shown: LocalTime,
}

/// The lowest rate. A clock never stands still.
const SLOWEST: i64 = 1;

impl Clock {
    /// The clock of this node. `drifts_ppm` lists by how many parts per million the clock of each node is
    /// fast, or slow if negative; 0 where the list ends.
    pub(super) fn new(node: NodeId, drifts_ppm: &[i32]) -> Self {
        let ppm = drifts_ppm.get(node.slot()).copied().unwrap_or(0);
        let (since, shown) = (Time::ZERO, LocalTime::from_nanos(0));
        Self { drift: (ppm != 0).then(|| Drift { rate: rate(i64::from(ppm)), since, shown }) }
    }

    /// The same clock with a new drift from now on, in parts per million.
    pub(super) fn with_drift(self, ppm: i64, now: Time) -> Self {
        Self { drift: Some(Drift { rate: rate(ppm), since: now, shown: self.local_time(now) }) }
    }

    /// The same clock set forward by this many nanoseconds, or back if negative.
    pub(super) fn stepped(self, by_ns: i64, now: Time) -> Self {
        self.set_to(LocalTime::from_nanos(self.local_time(now).nanos().saturating_add_signed(by_ns)), now)
    }

    /// The same clock set to this time.
    pub(super) fn set_to(self, shown: LocalTime, now: Time) -> Self {
        let rate = self.drift.map_or(1_000_000, |drift| drift.rate);
        Self { drift: Some(Drift { rate, since: now, shown }) }
    }

    /// The local time at `now`, which must not be before the last change.
    #[inline]
    pub(super) fn local_time(self, now: Time) -> LocalTime {
        match self.drift {
            None => LocalTime::from_nanos(now.nanos()),
            Some(drift) => drift.local(now),
        }
    }

    /// The first time at which the clock shows `local` or more.
    #[inline]
    pub(super) fn world_time(self, local: LocalTime) -> Time {
        match self.drift {
            None => Time::from_nanos(local.nanos()),
            Some(drift) => drift.world(local),
        }
    }
}

// Each step of such a node converts times, and a division of 128 bits would be slow.
impl Drift {
    #[cold]
    fn local(self, now: Time) -> LocalTime {
        let (passed, rate) = (now.nanos().saturating_sub(self.since.nanos()), u64::from(self.rate));
        let shows = (passed / MILLION).saturating_mul(rate).saturating_add(passed % MILLION * rate / MILLION);
        LocalTime::from_nanos(self.shown.nanos().saturating_add(shows))
    }

    #[cold]
    fn world(self, local: LocalTime) -> Time {
        let (left, rate) = (local.nanos().saturating_sub(self.shown.nanos()), u64::from(self.rate));
        let passes = match left.checked_mul(MILLION) {
            Some(product) => product.div_ceil(rate),
            None => {
                (left / rate).saturating_mul(MILLION).saturating_add((left % rate * MILLION).div_ceil(rate))
            }
        };
        Time::from_nanos(self.since.nanos().saturating_add(passes))
    }
}

/// The rate of a clock that is fast by this many parts per million.
fn rate(ppm: i64) -> u32 {
    u32::try_from((1_000_000 + ppm).max(SLOWEST)).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn conversions_equal_those_with_128_bits() {
        let clamp = |wide: u128| u64::try_from(wide).unwrap_or(u64::MAX);
        for rate in [1, 7, 999_999, 1_000_000, 1_234_567, u32::MAX] {
            let drift = Drift { rate, since: Time::ZERO, shown: LocalTime::from_nanos(0) };
            for nanos in (0..64).flat_map(|shift| [u64::MAX >> shift, 1 << shift]) {
                let (wide, rate) = (u128::from(nanos), u128::from(rate));
                assert_eq!(drift.local(Time::from_nanos(nanos)).nanos(), clamp(wide * rate / 1_000_000));
                assert_eq!(
                    drift.world(LocalTime::from_nanos(nanos)).nanos(),
                    clamp((wide * 1_000_000).div_ceil(rate))
                );
            }
        }
    }

    #[test]
    fn a_clock_without_drift_shows_the_time() {
        let clock = Clock::new(NodeId(3), &[5, 0]);
        for nanos in [0, 1, 123_456_789, u64::MAX] {
            assert_eq!(clock.local_time(Time::from_nanos(nanos)), LocalTime::from_nanos(nanos));
            assert_eq!(clock.world_time(LocalTime::from_nanos(nanos)), Time::from_nanos(nanos));
        }
    }

    #[test]
    fn a_drifting_clock_is_fast_or_slow_in_proportion() {
        let second = Time::from_nanos(1_000_000_000);
        let shows = |drift| Clock::new(NodeId(1), &[drift]).local_time(second).nanos();
        assert_eq!([50_000, -50_000, 1].map(shows), [1_050_000_000, 950_000_000, 1_000_001_000]);
    }

    #[test]
    fn a_new_rate_continues_from_the_local_time() {
        let at = |seconds: u64| Time::from_nanos(seconds * 1_000_000_000);
        let clock = Clock::new(NodeId(1), &[]).with_drift(500_000, at(10));
        assert_eq!(clock.local_time(at(12)), LocalTime::from_nanos(13_000_000_000));
        assert_eq!(clock.world_time(LocalTime::from_nanos(13_000_000_000)), at(12));
        let right = clock.with_drift(0, at(12));
        assert_eq!(right.local_time(at(13)), LocalTime::from_nanos(14_000_000_000));
        assert_eq!(
            right.with_drift(-5_000_000, at(13)).local_time(at(14)).nanos(),
            14_000_001_000,
            "a clock never goes back"
        );
    }

    proptest! {
        #[test]
        fn a_clock_never_goes_back_and_no_wake_comes_early(
            drift in -900_000_i32..2_000_000, now in 0_u64..1 << 60, later in 0_u64..1_000_000, wait in 1_u64..1 << 40,
        ) {
            let clock = Clock::new(NodeId(1), &[drift]);
            let now = Time::from_nanos(now);
            let local = clock.local_time(now);
            prop_assert!(clock.local_time(Time::from_nanos(now.nanos() + later)) >= local);
            let due = LocalTime::from_nanos(local.nanos() + wait);
            let wake = clock.world_time(due);
            prop_assert!(wake > now);
            prop_assert!(clock.local_time(wake) >= due);
            prop_assert!(clock.local_time(Time::from_nanos(wake.nanos() - 1)) < due);
        }
    }
}
