//! Estimates how long an acknowledgement takes, as TCP does (RFC 6298), to tell when a frame is lost.

use squall_core::time::Duration;

/// The minimum timeout, so that frames that take no time are not sent again without end.
const LEAST: Duration = Duration::from_millis(1);

/// The recent round-trip times.
#[derive(Debug, Default)]
pub(super) struct RoundTrip {
    /// `None` until something was measured.
    smoothed: Option<Duration>,
    /// How much they vary.
    variation: Duration,
}

impl RoundTrip {
    /// Adds a measurement.
    pub(super) fn note(&mut self, took: Duration) {
        let Some(smoothed) = self.smoothed else {
            self.smoothed = Some(took);
            self.variation = Duration::from_nanos(took.nanos() / 2);
            return;
        };
        let off = Duration::from_nanos(smoothed.nanos().abs_diff(took.nanos()));
        self.variation = Self::mixed(self.variation, off, 4);
        self.smoothed = Some(Self::mixed(smoothed, took, 8));
    }

    /// The time after which an acknowledgement is overdue; `None` until something was measured. It is at
    /// least twice the usual time, where TCP has a minimum of a second: so it suits slow and fast networks.
    pub(super) fn timeout(&self) -> Option<Duration> {
        let smoothed = self.smoothed?;
        Some(smoothed.saturating_add(self.variation.saturating_mul(4).max(smoothed)).max(LEAST))
    }

    /// The weighted mean, in which the new value counts for one part of `parts`.
    const fn mixed(old: Duration, new: Duration, parts: u64) -> Duration {
        Duration::from_nanos(old.nanos() - old.nanos() / parts + new.nanos() / parts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(took: &[u64]) -> Duration {
        let mut round_trip = RoundTrip::default();
        took.iter().for_each(|millis| round_trip.note(Duration::from_millis(*millis)));
        round_trip.timeout().expect("something was measured")
    }

    #[test]
    fn the_timeout_goes_with_the_network() {
        assert_eq!(RoundTrip::default().timeout(), None);
        assert_eq!(after(&[0]), LEAST);
        assert_eq!(after(&[8]), Duration::from_millis(24));
        assert_eq!(after(&[8, 8]), Duration::from_millis(20));
        assert_eq!(after(&[8, 16]), Duration::from_millis(29));
        // If the time never varies, the timeout is twice as long.
        let settled = after(&[8; 100]);
        assert!((16_000_000..16_100_000).contains(&settled.nanos()), "{settled:?}");
        let slower = after(&[[8; 100], [80; 100]].concat());
        assert!((159_000_000..161_000_000).contains(&slower.nanos()), "{slower:?}");
    }
}
