//! Confidence intervals for what was estimated from some runs, and tests whether luck explains a difference.
//! All of them are functions of the samples alone. Floats are fine here: these are figures for people, and no
//! record depends on them.
//!
//! The methods are those that were right most often for figures of real runs, which are skewed, with ties,
//! and mostly zero. `tests/judges/statistics.rs` shows how often they hold.
//!
//! - **Means** have Student's t interval with Hall's correction for skewness. For real figures it holds as
//!   often as the bootstrap-t, and more often than the plain t, BCa and the percentile bootstrap. With fewer
//!   than 100 runs no method holds as often as it claims, since a few runs with split votes decide the mean.
//! - **Paired differences** have the plain t interval. Where nothing changed there is no skewness to correct.
//! - **Medians** have an interval by ranks, which holds for any distribution. So that is what ten runs get.
//! - **Rates** have Wilson's interval, for any number of runs.
//! - **Percentiles of periods**, such as those without a leader, have Woodruff's interval. It needs 20 runs
//!   that have a period, and ten periods beyond the percentile.

use serde::Serialize;

/// The number of standard deviations around the mean that cover 95 % of a normal distribution.
pub const Z_95: f64 = 1.959_963_985;

/// The number that cover 99.99 %.
pub const Z_9999: f64 = 3.890_591_886;

/// The minimum number of samples for the interval of a mean. With fewer it would hold less often than
/// claimed: something that happens in one of twenty or thirty runs, such as a split vote, occurs in too few
/// of them. The median does not have this problem: see [`FEWEST_FOR_MEDIAN`].
pub const FEWEST: usize = 100;

/// The minimum number of paired differences for the interval of their mean. Where nothing changed they are as
/// often above 0 as below, whatever the distribution, so fewer suffice.
pub const FEWEST_PAIRS: usize = 10;

/// The minimum number of samples for the interval of a median.
pub const FEWEST_FOR_MEDIAN: usize = 10;

/// The minimum number of runs for the interval of a percentile.
const FEWEST_RUNS: usize = 20;

/// The minimum number of differences other than 0 before luck is ruled out. Five in the same direction happen
/// by luck once in 32 times.
const FEWEST_CHANGES: usize = 6;

/// The part of the samples' skewness for which the interval of their mean is corrected. With a full
/// correction, intervals of distributions with two modes would hold more often than claimed.
const CORRECTED: f64 = 0.7;

/// The lowest rates at which something happens at least once, twice or three times in `n` trials with a
/// probability of 5 %, times `n`. For such rare events Wilson's interval begins too high.
const RARE: [f64; 3] = [0.051_293, 0.355_362, 0.817_691];

/// A range that contains the true value with some confidence.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Interval {
    /// The lower end.
    pub low: f64,
    /// The upper end.
    pub high: f64,
}

/// Why a mean has no interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Missing {
    /// There are fewer than [`FEWEST`] samples.
    TooFew,
    /// All samples are equal, which says nothing about how far others may be from them.
    AllTheSame,
    /// Some trials ended before they showed a value, so that not even the mean is known.
    Unfinished,
}

impl Missing {
    /// Why the mean of this many samples has no interval.
    pub fn of(samples: usize) -> Self {
        if samples < FEWEST { Self::TooFew } else { Self::AllTheSame }
    }

    /// A short text for tables.
    pub const fn text(self) -> &'static str {
        match self {
            Self::TooFew => "too few",
            Self::AllTheSame => "all the same",
            Self::Unfinished => "unfinished",
        }
    }
}

impl Interval {
    /// Whether the interval contains this value.
    pub fn holds(&self, value: f64) -> bool {
        self.low <= value && value <= self.high
    }

    /// The interval of the rate of something that happened in `hits` of `trials`, at a confidence of `z`
    /// standard deviations (Wilson's score interval). At 95 % rare events have exact bounds: if it never
    /// happened the upper end is 3 over the trials (the rule of three), and if it happened up to three times
    /// the lower end is exact. Without trials the interval is everything from 0 to 1.
    pub fn of_rate(hits: u64, trials: u64, z: f64) -> Self {
        if trials == 0 {
            return Self { low: 0.0, high: 1.0 };
        }
        let n = trials as f64;
        if z == Z_95 && (hits == 0 || hits == trials) {
            let beyond = (3.0 / n).min(1.0);
            let (low, high) = if hits == 0 { (0.0, beyond) } else { (1.0 - beyond, 1.0) };
            return Self { low, high };
        }
        let p = hits as f64 / n;
        let whole = 1.0 + z * z / n;
        let centre = (p + z * z / (2.0 * n)) / whole;
        let half = z * (p * (1.0 - p) / n + z * z / (4.0 * n * n)).sqrt() / whole;
        let low = if hits == 0 { 0.0 } else { centre - half };
        let high = if hits == trials { 1.0 } else { centre + half };
        let exact = |times: u64| RARE.get(usize::try_from(times.checked_sub(1)?).ok()?).filter(|_| z == Z_95);
        let low = exact(hits).map_or(low, |rate| low.min(rate / n));
        let high = exact(trials - hits).map_or(high, |rate| high.max(1.0 - rate / n));
        Self { low: low.max(0.0), high: high.min(1.0) }
    }

    /// The 95 % interval of the mean of these samples, each from a seed of its own. `None` for fewer than
    /// [`FEWEST`] samples, or if all are equal.
    pub fn of_mean(samples: &[u64]) -> Option<Self> {
        let values: Vec<f64> = samples.iter().map(|sample| *sample as f64).collect();
        Self::of_values(&values).map(Self::at_least_zero)
    }

    /// The 95 % interval of the median of these samples, for any distribution. It lies between the samples of
    /// certain ranks, interpolated where the rank is no integer. `None` for fewer than [`FEWEST_FOR_MEDIAN`]
    /// samples.
    pub fn of_median(samples: &[f64]) -> Option<Self> {
        if samples.len() < FEWEST_FOR_MEDIAN {
            return None;
        }
        let mut sorted = samples.to_vec();
        sorted.sort_by(f64::total_cmp);
        let count = sorted.len() as f64;
        let rank = (count + 1.0) / 2.0 - Z_95 / 2.0 * (count - 1.0).sqrt();
        let between = |outer: f64, inner: f64| {
            if outer == inner { outer } else { outer + (rank - rank.floor()) * (inner - outer) }
        };
        let (low, high) = (rank as usize - 1, sorted.len() - rank as usize);
        Some(Self {
            low: between(sorted[low], sorted[low + 1]),
            high: between(sorted[high], sorted[high - 1]),
        })
    }

    /// The 95 % interval of the mean of these differences, each between two runs with the same seed, by
    /// Student's t. `None` for fewer than [`FEWEST_PAIRS`] differences, or if all are equal.
    pub fn of_differences(samples: &[i64]) -> Option<Self> {
        let Spread { mean, error, .. } = Spread::of_differences(samples)?;
        let half = student(0.025, samples.len() - 1) * error;
        (samples.len() >= FEWEST_PAIRS && error > 0.0).then_some(Self { low: mean - half, high: mean + half })
    }

    /// The 95 % interval of a ratio of two sums, such as the total length of outages and their number. Each
    /// sample is a part and a whole. `None` if fewer than [`FEWEST`] wholes are above 0, or if all ratios are
    /// equal.
    pub fn of_ratio(samples: &[(u64, u64)]) -> Option<Self> {
        let sum =
            |of: fn(&(u64, u64)) -> u64| samples.iter().map(|it| u128::from(of(it))).sum::<u128>() as f64;
        let (part, whole) = (sum(|it| it.0), sum(|it| it.1));
        if samples.iter().filter(|it| it.1 > 0).count() < FEWEST {
            return None;
        }
        // How far each sample moves the ratio, so that the mean of all is the ratio.
        let (ratio, each) = (part / whole, whole / samples.len() as f64);
        let moved = |(part, whole): &(u64, u64)| ratio + (*part as f64 - ratio * *whole as f64) / each;
        let values: Vec<f64> = samples.iter().map(moved).collect();
        Self::of_values(&values).map(Self::at_least_zero)
    }

    /// The 95 % intervals of percentiles, given in tenths of a percent. `samples` come from runs with seeds
    /// of their own, one run after the other; `runs` has the number of samples of each. Samples of the same
    /// run are related. So the interval is derived from how much the share of samples up to the percentile
    /// varies from run to run (Woodruff's interval). `None` if fewer than ten samples lie beyond a
    /// percentile, or if fewer than 20 runs have samples.
    ///
    /// If no run has several samples, they are independent, and the median has [its own](Self::of_median).
    pub fn of_percentiles(runs: &[u32], samples: &[u64], tenths: &[u64]) -> Vec<Option<Self>> {
        let some = runs.iter().filter(|size| **size > 0).count();
        let mut sorted = samples.to_vec();
        sorted.sort_unstable();
        let count = sorted.len() as f64;
        let is_known = |tenths: u64| sorted.len() as u64 * (1_000 - tenths.min(1_000)) >= 10_000;
        let of = |tenths: u64| {
            let share = tenths as f64 / 1_000.0;
            let at = |rank: f64| sorted.get((rank.ceil() as usize).max(1) - 1).map(|sample| *sample as f64);
            let percentile = percentile(&sorted, tenths)? as f64;
            let below = sorted.partition_point(|sample| *sample as f64 <= percentile) as f64 / count;
            let mut rest = samples;
            let squares = runs.iter().map(|size| {
                let (run, others) = rest.split_at((*size as usize).min(rest.len()));
                rest = others;
                let below_it = run.iter().filter(|sample| **sample as f64 <= percentile).count();
                let off = below_it as f64 - below * run.len() as f64;
                off * off
            });
            let (squares, some) = (squares.sum::<f64>(), some as f64);
            let half = student(0.025, some as usize - 1) * (squares * some / (some - 1.0)).sqrt();
            // A percentile is at most the sample of the next rank.
            Some(Self {
                low: at((share * count - half).floor())?,
                high: at((share * count + half).ceil() + 1.0)?,
            })
        };
        let interval = |&tenths: &u64| {
            if tenths == 500 && some == samples.len() {
                return Self::of_median(&Vec::from_iter(sorted.iter().map(|sample| *sample as f64)));
            }
            (some >= FEWEST_RUNS && is_known(tenths)).then(|| of(tenths))?
        };
        tenths.iter().map(interval).collect()
    }

    /// The 95 % interval of a mean by Student's t, corrected for skewness (Hall's transformation). If there
    /// are only two different values, this is the interval of a rate.
    fn of_values(values: &[f64]) -> Option<Self> {
        let (least, most) =
            values.iter().fold((f64::MAX, f64::MIN), |(least, most), it| (least.min(*it), most.max(*it)));
        if values.len() < FEWEST || least == most {
            return None;
        }
        let hits = values.iter().filter(|value| **value == most).count() as u64;
        if values.iter().all(|value| *value == least || *value == most) {
            let Self { low, high } = Self::of_rate(hits, values.len() as u64, Z_95);
            let at = |share: f64| least + share * (most - least);
            return Some(Self { low: at(low), high: at(high) });
        }
        let Spread { mean, error, skewness } = Spread::new(values)?;
        let (n, skewness) = (values.len() as f64, CORRECTED * skewness);
        let t = student(0.025, values.len() - 1) / n.sqrt();
        let at = |t: f64| {
            let t = if skewness.abs() < 1e-6 {
                t
            } else {
                let root = libm::cbrt(1.0 + skewness * (t - skewness / (6.0 * n)));
                3.0 / skewness * (root - 1.0)
            };
            mean - error * n.sqrt() * t
        };
        Some(Self { low: at(t), high: at(-t) })
    }

    fn at_least_zero(self) -> Self {
        Self { low: self.low.max(0.0), high: self.high.max(0.0) }
    }
}

/// Whether the mean of these paired differences is above `bound` by more than luck explains. This is wrong
/// with a probability of at most `error`. False for fewer than [`FEWEST_PAIRS`] differences.
pub fn is_above(differences: &[i64], bound: f64, error: f64) -> bool {
    let changed = differences.iter().filter(|difference| **difference != 0).count();
    let Some(spread) = Spread::of_differences(differences) else { return false };
    differences.len() >= FEWEST_PAIRS
        && changed >= FEWEST_CHANGES
        && spread.mean - student(error, differences.len() - 1) * spread.error > bound
}

/// The mean; `None` without samples.
pub fn mean(samples: &[u64]) -> Option<f64> {
    let sum: u128 = samples.iter().map(|sample| u128::from(*sample)).sum();
    (!samples.is_empty()).then(|| sum as f64 / samples.len() as f64)
}

/// The rank of the percentile `part / whole` among `count` samples, from 1 for the lowest: that of the least
/// sample which this share of all does not exceed. Every percentile and median is the sample of this rank.
pub fn nearest_rank(count: u64, part: u64, whole: u64) -> u64 {
    let rank = (u128::from(count) * u128::from(part)).div_ceil(u128::from(whole));
    u64::try_from(rank).unwrap_or(u64::MAX).max(1)
}

/// A percentile of sorted samples, given in tenths of a percent; `None` without samples.
pub fn percentile<T: Copy>(sorted: &[T], tenths: u64) -> Option<T> {
    sorted.get(nearest_rank(sorted.len() as u64, tenths, 1_000) as usize - 1).copied()
}

/// The median of sorted samples; `None` without samples.
pub fn median<T: Copy>(sorted: &[T]) -> Option<T> {
    percentile(sorted, 500)
}

/// Whether this many samples suffice for a percentile, given in tenths of a percent: at least one sample must
/// lie beyond it.
pub fn has_percentile(samples: u64, tenths: u64) -> bool {
    samples.saturating_mul(tenths.min(1_000_u64.saturating_sub(tenths))) >= 1_000
}

/// The mean and spread of samples.
struct Spread {
    mean: f64,
    /// The standard error of the mean.
    error: f64,
    /// How much farther the samples reach to one side than to the other.
    skewness: f64,
}

impl Spread {
    /// `None` for fewer than two samples.
    fn new(values: &[f64]) -> Option<Self> {
        let n = values.len() as f64;
        let mean = values.iter().sum::<f64>() / n;
        let (squares, cubes) = values.iter().fold((0.0, 0.0), |(squares, cubes), value| {
            let off = value - mean;
            (squares + off * off, cubes + off * off * off)
        });
        let variance = squares / n;
        let skewness = if variance > 0.0 { cubes / n / (variance * variance.sqrt()) } else { 0.0 };
        (values.len() > 1).then(|| Self { mean, error: (squares / (n - 1.0) / n).sqrt(), skewness })
    }

    fn of_differences(samples: &[i64]) -> Option<Self> {
        let values: Vec<f64> = samples.iter().map(|sample| *sample as f64).collect();
        let is_same = samples.windows(2).all(|pair| pair[0] == pair[1]);
        let spread = Self::new(&values)?;
        // The mean of equal numbers may be off by a rounding error.
        Some(if is_same { Self { mean: values[0], error: 0.0, skewness: 0.0 } } else { spread })
    }
}

/// The value that Student's t exceeds with this probability, by Wallace's approximation. From nine degrees of
/// freedom on it is off by less than half a percent.
fn student(probability: f64, degrees: usize) -> f64 {
    let degrees = degrees as f64;
    let z = normal(probability) * (8.0 * degrees + 3.0) / (8.0 * degrees + 1.0);
    (degrees * libm::expm1(z * z / degrees)).sqrt()
}

/// The value that a normal variable exceeds with this probability, which must be below one half.
fn normal(probability: f64) -> f64 {
    let (mut low, mut high) = (0.0, 40.0);
    for _ in 0..60 {
        let middle = (low + high) / 2.0;
        let beyond = libm::erfc(middle * std::f64::consts::FRAC_1_SQRT_2) / 2.0;
        if beyond > probability { low = middle } else { high = middle }
    }
    low
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::{Stream, below};

    /// How often an interval contains the truth, in percent of the intervals that exist, over `seeds` draws.
    fn share(seeds: u64, held: impl Fn(&mut Stream) -> Option<bool>) -> f64 {
        let held = (0..seeds).filter_map(|seed| held(&mut Stream::new(seed, "samples", 0, 0)));
        let (held, all) = held.fold((0, 0), |(held, all), it| (held + u64::from(it), all + 1));
        assert!(all * 2 > seeds, "{all} of {seeds} have one");
        held as f64 * 100.0 / all as f64
    }

    /// A number between 0 and 1.
    fn uniform(stream: &mut Stream) -> f64 {
        (below(stream.word(), 1 << 30) as f64 + 0.5) / (1_u64 << 30) as f64
    }

    fn exponential(stream: &mut Stream) -> f64 {
        -libm::log(uniform(stream))
    }

    #[test]
    fn rates_have_wilsons_interval() {
        // Expected values by the formula, calculated elsewhere.
        let Interval { low, high } = Interval::of_rate(10, 100, Z_95);
        assert!((low - 0.0552).abs() < 1e-4 && (high - 0.1744).abs() < 1e-4, "{low} {high}");
        assert_eq!(Interval::of_rate(0, 1_000, Z_95), Interval { low: 0.0, high: 0.003 });
        assert_eq!(Interval::of_rate(1_000, 1_000, Z_95), Interval { low: 0.997, high: 1.0 });
        assert_eq!(Interval::of_rate(0, 0, Z_95), Interval { low: 0.0, high: 1.0 });
        assert!(Interval::of_rate(0, 1_000, Z_9999).high > 0.01);
    }

    /// Something that happens once in 500 runs occurs in a fifth of all hundreds of runs, whose interval has
    /// to contain its rate.
    #[test]
    fn intervals_of_rates_are_right_for_rare_events_too() {
        for (rate, trials) in [(0.0017, 100), (0.01, 100), (0.998, 50), (0.3, 50)] {
            let held = share(4_000, |stream| {
                let hits = (0..trials).filter(|_| uniform(stream) < rate).count() as u64;
                Some(Interval::of_rate(hits, trials, Z_95).holds(rate))
            });
            assert!(held >= 93.0, "{held} % with a rate of {rate}");
        }
    }

    #[test]
    fn students_t_agrees_with_published_tables() {
        for (probability, degrees, t) in [
            (0.025, 9, 2.262),
            (0.025, 49, 2.010),
            (0.005, 19, 2.861),
            (0.0005, 9, 4.781),
            (0.025, 100_000, 1.960),
        ] {
            let found = student(probability, degrees);
            assert!((found - t).abs() < 0.005 * t, "{found} for {t}");
        }
    }

    /// Skewed times, shares near 1, counts that are mostly 0, many ties, and many values, from the minimum
    /// number of samples on.
    #[test]
    #[ignore = "volume"]
    fn intervals_of_means_are_right_as_often_as_claimed() {
        type Draw = fn(&mut Stream) -> f64;
        let draws: [(&str, f64, Draw); 7] = [
            ("skewed", 1e6, |stream| 1e6 * exponential(stream)),
            ("two modes", 230e6, |stream| {
                let is_split = uniform(stream) < 0.2;
                150e6 + 60e6 * uniform(stream) + if is_split { 250e6 } else { 0.0 }
            }),
            ("share near 1", 1e9 - 5e6, |stream| 1e9 - 5e6 * exponential(stream)),
            ("mostly 0", 0.2, |stream| f64::from(u8::from(uniform(stream) < 0.2))),
            ("ties", 2.3, |stream| {
                2.0 + f64::from(u8::from(uniform(stream) < 0.2)) + f64::from(u8::from(uniform(stream) < 0.1))
            }),
            ("few values", 4.5, |stream| below(stream.word(), 10) as f64),
            ("even", 5e8, |stream| 1e9 * uniform(stream)),
        ];
        for count in [FEWEST, 400] {
            for (name, mean, draw) in draws {
                let held = share(3_000, |stream| {
                    let samples: Vec<u64> = (0..count).map(|_| draw(stream).round() as u64).collect();
                    Interval::of_mean(&samples).map(|it| it.holds(mean))
                });
                assert!((93.0..=97.0).contains(&held), "{name}: {held} % with {count} samples");
            }
        }
    }

    #[test]
    #[ignore = "volume"]
    fn intervals_of_medians_are_right_for_any_distribution() {
        type Draw = fn(&mut Stream) -> f64;
        let draws: [(&str, f64, Draw); 3] = [
            ("skewed", std::f64::consts::LN_2, exponential),
            ("even", 0.5, uniform),
            ("two modes", 0.625, |stream| uniform(stream) + if uniform(stream) < 0.2 { 5.0 } else { 0.0 }),
        ];
        for count in [FEWEST_FOR_MEDIAN, FEWEST_FOR_MEDIAN + 1, 25, 400] {
            for (name, median, draw) in draws {
                let held = share(3_000, |stream| {
                    let samples: Vec<f64> = (0..count).map(|_| draw(stream)).collect();
                    Interval::of_median(&samples).map(|it| it.holds(median))
                });
                assert!((93.0..=97.0).contains(&held), "{name}: {held} % with {count} samples");
            }
        }
        assert_eq!(Interval::of_median(&[1.0; FEWEST_FOR_MEDIAN - 1]), None);
        assert_eq!(Interval::of_median(&[2.0; 12]), Some(Interval { low: 2.0, high: 2.0 }));
        let mut some = [f64::INFINITY; 20];
        some[..10].fill(1.0);
        assert_eq!(Interval::of_median(&some), Some(Interval { low: 1.0, high: f64::INFINITY }));
    }

    #[test]
    fn too_few_samples_and_equal_ones_have_no_interval() {
        let samples: Vec<u64> = (0..FEWEST as u64).collect();
        assert!(Interval::of_mean(&samples).is_some());
        assert_eq!((Interval::of_mean(&samples[1..]), Missing::of(FEWEST - 1)), (None, Missing::TooFew));
        assert_eq!((Interval::of_mean(&[7; 100]), Missing::of(100)), (None, Missing::AllTheSame));
        assert_eq!((Interval::of_mean(&[]), mean(&[1, 2])), (None, Some(1.5)));
        assert_eq!(Interval::of_ratio(&[(0, 0); 100]), None);
        let differences: Vec<i64> = (0..FEWEST_PAIRS as i64).collect();
        assert!(Interval::of_differences(&differences).is_some());
        assert_eq!(Interval::of_differences(&differences[1..]), None);
        assert_eq!(Interval::of_differences(&[-3; 20]), None);
    }

    #[test]
    #[ignore = "volume"]
    fn intervals_of_shares_and_ratios_are_right_as_often_as_claimed() {
        for count in [FEWEST, 400] {
            // A quarter of wholes of different sizes; and the mean length of 1 to 4 skewed spans in each run.
            let shares = share(3_000, |stream| {
                let samples: Vec<(u64, u64)> = (0..count)
                    .map(|_| {
                        let whole = 1 + below(stream.word(), 20);
                        ((0..whole).filter(|_| below(stream.word(), 4) == 0).count() as u64, whole)
                    })
                    .collect();
                Interval::of_ratio(&samples).map(|it| it.holds(0.25))
            });
            let spans = share(3_000, |stream| {
                let samples: Vec<(u64, u64)> = (0..count)
                    .map(|_| {
                        let spans = 1 + below(stream.word(), 4);
                        ((0..spans).map(|_| (1e6 * exponential(stream)) as u64).sum(), spans)
                    })
                    .collect();
                Interval::of_ratio(&samples).map(|it| it.holds(1e6))
            });
            assert!((93.0..=97.0).contains(&shares), "{shares} % with {count} samples");
            assert!((93.0..=97.0).contains(&spans), "{spans} % with {count} samples");
        }
    }

    #[test]
    fn intervals_of_differences_are_right_as_often_as_claimed() {
        for count in [FEWEST_PAIRS, 100] {
            for by in [0, 2_000_000] {
                let held = share(3_000, |stream| {
                    let mut one = || (1e6 * exponential(stream)) as i64;
                    let samples: Vec<i64> = (0..count).map(|_| by + one() - one()).collect();
                    Interval::of_differences(&samples).map(|it| it.holds(by as f64))
                });
                assert!((93.0..=97.0).contains(&held), "{held} % with {count} samples");
            }
        }
    }

    #[test]
    fn luck_is_rarely_taken_for_a_change() {
        for (error, most) in [(0.025, 3.2), (0.0025, 0.4)] {
            for is_rare in [false, true] {
                let wrong = share(4_000, |stream| {
                    let mut one = || {
                        let is_there = !is_rare || uniform(stream) < 0.1;
                        if is_there { (1e6 * exponential(stream)) as i64 } else { 0 }
                    };
                    let samples: Vec<i64> = (0..FEWEST_PAIRS).map(|_| one() - one()).collect();
                    Some(is_above(&samples, 0.0, error))
                });
                assert!(wrong <= most, "{wrong} % at {error}");
            }
        }
        assert!(is_above(&[20; FEWEST_PAIRS], 19.0, 0.0001) && !is_above(&[20; FEWEST_PAIRS], 20.0, 0.025));
        assert!(!is_above(&[20; FEWEST_PAIRS - 1], 0.0, 0.025));
        let mut few = [0; 100];
        few[..5].fill(1);
        assert!(!is_above(&few, 0.0, 0.025), "luck does that once in 32 times");
    }

    #[test]
    #[ignore = "volume"]
    fn intervals_of_percentiles_are_right_as_often_as_claimed() {
        for runs in [FEWEST_RUNS, 300] {
            let held = |tenths: u64| {
                share(2_000, |stream| {
                    // Up to 12 samples in each run, which are near each other, so they say less than
                    // independent ones.
                    let (mut sizes, mut samples) = (Vec::new(), Vec::new());
                    for _ in 0..runs {
                        let (size, place) = (1 + below(stream.word(), 12) as u32, below(stream.word(), 500));
                        sizes.push(size);
                        samples.extend((0..size).map(|_| place + below(stream.word(), 500)));
                    }
                    // The percentiles of the sum of two uniform draws, by the formula.
                    let share = tenths as f64 / 1_000.0;
                    let truth = 999.0 - (500_000.0 * (1.0 - share)).sqrt();
                    Interval::of_percentiles(&sizes, &samples, &[tenths])[0].map(|it| it.holds(truth.round()))
                })
            };
            let (half, most) = (held(500), held(900));
            assert!(
                (93.0..=97.5).contains(&half) && (93.0..=97.5).contains(&most),
                "{half} {most} of {runs}"
            );
        }
        let even: Vec<u64> = (0..300).collect();
        assert_eq!(Interval::of_percentiles(&[1; 300], &even, &[999]), [None], "too few lie beyond");
        assert_eq!(Interval::of_percentiles(&[30; 10], &even, &[500]), [None], "too few runs");
        assert_eq!(Interval::of_percentiles(&[], &[], &[500]), [None]);
    }
}
