//! Periods of a run, and arithmetic on its times.

use squall_core::time::{Duration, Time};

/// The time between two points of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Period {
    pub(super) from: Time,
    pub(super) to: Time,
}

impl Period {
    pub(super) const fn new(from: Time, to: Time) -> Self {
        Self { from, to }
    }

    /// The period that begins and ends at this time.
    pub(super) const fn instant(at: Time) -> Self {
        Self::new(at, at)
    }

    /// The whole run up to this time.
    pub(super) const fn until(to: Time) -> Self {
        Self::new(Time::ZERO, to)
    }

    /// The period of this length that ends at `to`. It is shorter if the run is not that old.
    pub(super) const fn ending_at(to: Time, length: Duration) -> Self {
        Self::new(before(to, length), to)
    }

    pub(super) const fn length(self) -> Duration {
        self.to.since(self.from)
    }

    /// Whether it has a time in common with another period. Both include their ends.
    pub(super) fn touches(self, other: Self) -> bool {
        self.from <= other.to && self.to >= other.from
    }

    /// Splits it into `count` equal parts, and returns their middles.
    pub(super) fn moments(self, count: u64) -> impl DoubleEndedIterator<Item = Time> {
        // A length times a count may not fit into 64 bits.
        let length = u128::from(self.length().nanos());
        let half_parts = u128::from(2 * count);

        (0..count).map(move |part| {
            let offset = length * u128::from(2 * part + 1) / half_parts;
            self.from + Duration::from_nanos(offset as u64)
        })
    }
}

impl From<(Time, Time)> for Period {
    fn from((from, to): (Time, Time)) -> Self {
        Self::new(from, to)
    }
}

impl From<Period> for (Time, Time) {
    fn from(period: Period) -> Self {
        (period.from, period.to)
    }
}

/// A duration that is longer than any run.
pub(super) const FOREVER: Duration = Duration::from_nanos(u64::MAX);

/// The time this much earlier, or the beginning of the run.
pub(super) const fn before(time: Time, by: Duration) -> Time {
    Time::from_nanos(time.nanos().saturating_sub(by.nanos()))
}

/// A duration divided by `parts`, rounded down.
pub(super) const fn divide(duration: Duration, parts: u64) -> Duration {
    Duration::from_nanos(duration.nanos() / parts)
}

pub(super) const fn half(duration: Duration) -> Duration {
    divide(duration, 2)
}

pub(super) const fn quarter(duration: Duration) -> Duration {
    divide(duration, 4)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::{ms, period};

    #[test]
    fn moments_are_the_middles_of_equal_parts() {
        let moments: Vec<Time> = period(100, 180).moments(4).collect();
        assert_eq!(moments, [ms(110), ms(130), ms(150), ms(170)]);
    }

    #[test]
    fn the_moments_of_the_longest_period_do_not_overflow() {
        let last = Period::until(Time::ZERO + FOREVER).moments(2).next_back();
        assert_eq!(last, Some(Time::from_nanos((3 << 62) - 1)));
    }

    #[test]
    fn periods_touch_at_their_ends() {
        assert!(period(10, 20).touches(period(20, 30)));
        assert!(period(20, 30).touches(period(10, 20)));
        assert!(!period(10, 20).touches(period(21, 30)));
        assert!(!period(21, 30).touches(period(10, 20)));
    }

    #[test]
    fn no_period_begins_before_the_run() {
        assert_eq!(Period::ending_at(ms(30), Duration::from_millis(10)), period(20, 30));
        assert_eq!(Period::ending_at(ms(30), Duration::from_millis(50)), period(0, 30));
    }
}
