//! A measured distribution of delays.

use super::unit;
use crate::time::Duration;

/// Delays that were counted in buckets, as Prometheus does.
///
/// Within a bucket the number of longer delays falls as a power of the length, so a steep tail stays steep. A
/// bucket that begins at 0 is filled evenly, and the last one evenly in the logarithm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Histogram {
    /// Upper bounds, each with the number of delays between the bound before it and itself.
    buckets: Vec<(Duration, u64)>,
    total: u64,
}

/// A bucket that is not empty: its bounds in nanoseconds, and the number of delays above each.
struct Slope {
    low: f64,
    high: f64,
    above_low: f64,
    above_high: f64,
}

impl Histogram {
    /// A histogram of upper bounds, each with the number of delays since the bound before it. `None` unless
    /// the bounds are above 0 and rise, and the counts add up to between 1 and 2^53.
    pub fn new(buckets: Vec<(Duration, u64)>) -> Option<Self> {
        let total = buckets.iter().try_fold(0_u64, |sum, (_, count)| sum.checked_add(*count))?;
        let rises =
            buckets.first()?.0 > Duration::ZERO && buckets.windows(2).all(|pair| pair[0].0 < pair[1].0);
        (rises && (1..=1 << 53).contains(&total)).then_some(Self { buckets, total })
    }

    /// Its upper bounds and counts.
    pub fn buckets(&self) -> &[(Duration, u64)] {
        &self.buckets
    }

    /// The number of all delays.
    pub const fn total(&self) -> u64 {
        self.total
    }

    /// The upper bound of the last bucket that is not empty.
    pub fn max(&self) -> Duration {
        self.buckets.iter().rfind(|(_, count)| *count > 0).map_or(Duration::ZERO, |(bound, _)| *bound)
    }

    /// The delay for this word. Greater words give longer delays.
    pub fn sample(&self, word: u64) -> Duration {
        let longer = (1.0 - unit(word)) * self.total as f64;
        let nanos = self.slopes().find(|slope| slope.above_high < longer).map_or(0.0, |it| it.length(longer));
        Duration::from_nanos(nanos as u64)
    }

    /// The number of delays that are longer than this. It is exact at the bounds.
    pub fn longer_than(&self, length: Duration) -> f64 {
        let nanos = length.nanos() as f64;
        self.slopes().find(|slope| nanos < slope.high).map_or(0.0, |slope| slope.longer(nanos.max(slope.low)))
    }

    fn slopes(&self) -> impl Iterator<Item = Slope> {
        let (mut low, mut above) = (0.0, self.total);
        self.buckets.iter().filter_map(move |(bound, count)| {
            let high = bound.nanos() as f64;
            let slope = Slope { low, high, above_low: above as f64, above_high: (above - count) as f64 };
            (low, above) = (high, above - count);
            (*count > 0).then_some(slope)
        })
    }
}

impl Slope {
    /// The number of delays above a length within the bucket.
    fn longer(&self, length: f64) -> f64 {
        let Self { low, high, above_low, above_high } = *self;
        let part = if low == 0.0 { length / high } else { libm::log(length / low) / libm::log(high / low) };
        match low == 0.0 || above_high == 0.0 {
            true => above_low - part * (above_low - above_high),
            false => above_low * libm::pow(above_high / above_low, part),
        }
    }

    /// The inverse of [`longer`](Self::longer).
    fn length(&self, longer: f64) -> f64 {
        let Self { low, high, above_low, above_high } = *self;
        let part = match low == 0.0 || above_high == 0.0 {
            true => (above_low - longer) / (above_low - above_high),
            false => libm::log(longer / above_low) / libm::log(above_high / above_low),
        };
        if low == 0.0 { part * high } else { (low * libm::pow(high / low, part)).clamp(low, high) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Stream;
    use proptest::prelude::*;

    fn histogram(buckets: &[(u64, u64)]) -> Option<Histogram> {
        Histogram::new(
            buckets.iter().map(|(millis, count)| (Duration::from_millis(*millis), *count)).collect(),
        )
    }

    #[test]
    fn one_delay_in_100_000_comes_from_the_tail() {
        let measured = histogram(&[(1, 90_000), (2, 9_999), (1_000, 0), (2_000, 1), (4_000, 0)]).unwrap();
        let mut stream = Stream::new(1, "test", 0, 0);
        let delays: Vec<u64> = (0..3_000_000).map(|_| measured.sample(stream.word()).nanos()).collect();
        let within =
            |from: u64, to: u64| delays.iter().filter(|it| (from..=to).contains(&(**it / 1_000_000))).count();
        assert!((2_695_000..2_705_000).contains(&within(0, 0)));
        assert!((15..50).contains(&within(1_000, 2_000)));
        assert_eq!((within(3, 999), within(2_001, u64::MAX), measured.max()), (0, 0, Duration::from_secs(2)));
    }

    #[test]
    fn a_tail_that_falls_as_a_power_is_exact_within_its_buckets() {
        // Delays twice as long are four times as rare.
        let measured = histogram(&[(1_000, 0), (2_000, 1_200), (4_000, 300), (8_000, 100)]).unwrap();
        assert!((measured.longer_than(Duration::from_millis(2_500)) - 1_600.0 / 6.25).abs() < 1e-6);
    }

    #[test]
    fn bounds_rise_and_something_is_counted() {
        for wrong in [&[][..], &[(1, 0)], &[(0, 1)], &[(2, 1), (2, 1)], &[(1, u64::MAX), (2, 2)]] {
            assert_eq!(histogram(wrong), None);
        }
    }

    proptest! {
        #[test]
        fn sampling_and_counting_are_inverse(counts in prop::collection::vec(0..50_u64, 1..12), word: u64) {
            let buckets: Vec<(u64, u64)> = (0..).map(|power| 1 << power).zip(counts).collect();
            if let Some(measured) = histogram(&buckets) {
                let longer = measured.longer_than(measured.sample(word));
                prop_assert!((longer - (1.0 - unit(word)) * measured.total() as f64).abs() < 0.01);
            }
        }
    }
}
