//! Named random streams, and the sampling functions that Squall needs.
//!
//! Each purpose has its own ChaCha8 stream: every directed link, disk, replica and client, named by a label,
//! a key and an epoch. So removing a fault from a run leaves all other streams as they were. A decision draws
//! a *fixed number of words*, whatever the rates; everything else is derived from those words. The sampling
//! functions are our own because those of a library may change between releases, and a digest must not.

mod histogram;

pub use histogram::Histogram;

use crate::time::Duration;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use std::fmt;
use xxhash_rust::xxh3::xxh3_64;

/// A sequence of random words that depends only on the run's seed and the stream's name.
///
/// Many streams of a run are never used, so the generator is created for the first word.
#[derive(Clone, Debug)]
pub struct Stream {
    seed: u64,
    /// The hash of the stream's name.
    number: u64,
    /// The number of words drawn.
    position: u64,
    source: Option<Box<Source>>,
}

/// The generator of a stream, and the position of its next word.
#[derive(Clone, Debug)]
struct Source {
    generator: ChaCha8Rng,
    position: u64,
}

impl Stream {
    /// The stream of `seed` for one purpose: `label` names what draws from it, `key` which one of several,
    /// and `epoch` which of its starts.
    pub fn new(seed: u64, label: &str, key: u64, epoch: u64) -> Self {
        Self { seed, number: number(label, key, epoch), position: 0, source: None }
    }

    /// The next word.
    #[inline]
    pub fn word(&mut self) -> u64 {
        let [word] = self.words();
        word
    }

    /// The next words.
    #[inline]
    pub fn words<const N: usize>(&mut self) -> [u64; N] {
        let first = self.position;
        self.position += N as u64;
        let source = self.source_at(first);
        source.position += N as u64;
        std::array::from_fn(|_| source.generator.next_u64())
    }

    /// Skips this many words, as if they had been drawn.
    #[inline]
    pub fn skip(&mut self, words: u64) {
        self.position += words;
    }

    /// The word at this position, counted from 0. This does not count as drawing.
    pub fn at(&mut self, position: u64) -> u64 {
        let source = self.source_at(position);
        source.position += 1;
        source.generator.next_u64()
    }

    /// The number of words drawn.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// The generator, positioned at this word.
    #[inline]
    fn source_at(&mut self, position: u64) -> &mut Source {
        if self.source.as_ref().is_none_or(|source| source.position != position) {
            self.seek(position);
        }
        self.source.as_mut().expect("made when it was looked for")
    }

    #[cold]
    fn seek(&mut self, position: u64) {
        let source = self.source.get_or_insert_with(|| {
            let mut generator = ChaCha8Rng::seed_from_u64(self.seed);
            generator.set_stream(self.number);
            Box::new(Source { generator, position: 0 })
        });
        if source.position != position {
            source.generator.set_word_pos(u128::from(position) * 2);
            source.position = position;
        }
    }
}

/// The hash of a stream's name.
fn number(label: &str, key: u64, epoch: u64) -> u64 {
    // Only labels chosen by a scenario can be longer than this. All others need no allocation.
    const ROOM: usize = 64;
    let parts = [&key.to_le_bytes(), &epoch.to_le_bytes(), label.as_bytes()];
    let mut room = [0; ROOM];
    match room.get_mut(..16 + label.len()) {
        Some(name) => {
            let mut rest = &mut *name;
            for part in parts {
                let (place, behind) = rest.split_at_mut(part.len());
                place.copy_from_slice(part);
                rest = behind;
            }
            xxh3_64(name)
        }
        None => xxh3_64(&parts.concat()),
    }
}

/// Many words derived from one, for choices of variable size that may draw only one word of their stream.
/// This is the generator SplitMix64 (Steele, Lea and Flood 2014).
#[derive(Clone, Copy, Debug)]
pub struct Expansion(u64);

impl Expansion {
    /// Expands this word.
    pub const fn new(word: u64) -> Self {
        Self(word)
    }

    /// The next word.
    pub fn word(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let word = (self.0 ^ self.0 >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let word = (word ^ word >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        word ^ word >> 31
    }
}

/// Maps a word to `0..bound`, by multiply and shift (Lemire 2019, without the rejection: the bias is below
/// `bound / 2^64`).
///
/// # Panics
/// If `bound` is 0.
pub fn below(word: u64, bound: u64) -> u64 {
    assert!(bound > 0, "nothing to choose from");
    ((u128::from(word) * u128::from(bound)) >> 64) as u64
}

/// Maps a word to a float in `[0, 1)`, with 53 bits.
fn unit(word: u64) -> f64 {
    (word >> 11) as f64 / (1_u64 << 53) as f64
}

/// Maps a word to an integer from `least` to `most`, with all orders of magnitude equally likely. Rounds
/// down.
///
/// # Panics
/// If `least` is 0 or above `most`.
pub fn log_uniform(word: u64, least: u64, most: u64) -> u64 {
    assert!(0 < least && least <= most, "no range of magnitudes: {least} to {most}");
    let ratio = (most as f64 + 1.0) / least as f64;
    let value = least as f64 * libm::exp(unit(word) * libm::log(ratio));
    (value as u64).clamp(least, most)
}

/// Maps a word to an exponentially distributed duration with this mean, by inversion.
pub fn exponential(word: u64, mean: Duration) -> Duration {
    let nanos = -libm::log(1.0 - unit(word)) * mean.nanos() as f64;
    Duration::from_nanos(nanos as u64)
}

/// A normal distribution ends this many standard deviations from its mean.
const DEVIATIONS: u64 = 4;

/// Maps a word to a normally distributed duration, by the Box-Muller transform of its two halves.
#[inline(never)]
fn normal(word: u64, mean: Duration, deviation: Duration) -> Duration {
    let radius = libm::sqrt(-2.0 * libm::log(1.0 - unit(word >> 32 << 32)));
    let score = radius * libm::cos(std::f64::consts::TAU * unit(word << 32));
    let offset = score.clamp(-(DEVIATIONS as f64), DEVIATIONS as f64) * deviation.nanos() as f64;
    Duration::from_nanos(mean.nanos().saturating_add_signed(offset as i64))
}

/// A probability, stored as the threshold below which a word means yes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Rate(u64);

impl Rate {
    /// Never.
    pub const ZERO: Self = Self(0);
    /// Always.
    pub const ONE: Self = Self(u64::MAX);

    /// The rounding error of a decimal stored in binary, in parts of 2^64.
    const ROUNDING: u64 = 1 << 11;

    /// The rate for a number in `0.0..=1.0`; `None` for any other, including NaN.
    pub fn new(probability: f64) -> Option<Self> {
        match probability {
            1.0 => Some(Self::ONE),
            p if (0.0..1.0).contains(&p) => Some(Self((p * 18_446_744_073_709_551_616.0) as u64)),
            _ => None,
        }
    }

    /// Whether this word means yes. (Rate 1 misses one word in 2^64, which never happens in practice.)
    pub fn hits(self, word: u64) -> bool {
        word < self.0
    }

    /// Whether `part` of `whole` is at least this rate. Rates are written as decimals and stored in binary,
    /// to 53 bits, so a difference of that rounding is ignored.
    pub fn is_reached(self, part: u64, whole: u64) -> bool {
        u128::from(part) << 64 >= u128::from(self.0.saturating_sub(Self::ROUNDING)) * u128::from(whole)
    }

    /// Whether `part` of `whole` is above this rate, with the same tolerance.
    pub fn is_exceeded(self, part: u64, whole: u64) -> bool {
        u128::from(part) << 64 > (u128::from(self.0) + u128::from(Self::ROUNDING)) * u128::from(whole)
    }

    /// The rate in parts of 2^64. For 1 it is one part less.
    pub const fn parts(self) -> u128 {
        self.0 as u128
    }

    /// The probability, for display only.
    pub fn as_f64(self) -> f64 {
        self.0 as f64 / 18_446_744_073_709_551_616.0
    }
}

impl fmt::Display for Rate {
    /// The decimal with the fewest digits that reads as this rate.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = self.as_f64();
        let fits = |text: &String| text.parse().is_ok_and(|value| Self::new(value) == Some(*self));
        // The nearest decimal may lie just below, and rates are rounded down. So the one above it is tried
        // too.
        let shortest = (0..=19)
            .flat_map(|decimals: usize| {
                let step = 1.0 / 10_u64.pow(decimals as u32) as f64;
                [format!("{value:.decimals$}"), format!("{:.decimals$}", value + step / 2.0)]
            })
            .find(fits);
        f.pad(&shortest.unwrap_or_else(|| value.to_string()))
    }
}

/// The distribution of a delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Distribution {
    /// Always the same.
    Constant(Duration),
    /// All lengths from the first to the last are equally likely.
    Uniform(Duration, Duration),
    /// `min` plus an exponential part, so that the mean is `mean`; limited to `max`.
    Exponential {
        /// The minimum.
        min: Duration,
        /// The mean before the limit is applied.
        mean: Duration,
        /// The maximum.
        max: Duration,
    },
    /// A normal distribution, limited to four standard deviations around the mean, and to 0.
    Normal {
        /// The mean before the limits are applied.
        mean: Duration,
        /// The standard deviation.
        deviation: Duration,
    },
}

impl Distribution {
    /// The delay for this word. Every distribution takes one word.
    pub fn sample(&self, word: u64) -> Duration {
        match *self {
            Self::Constant(delay) => delay,
            Self::Uniform(min, max) => {
                Duration::from_nanos(min.nanos() + below(word, (max.nanos() - min.nanos()).saturating_add(1)))
            }
            Self::Exponential { min, mean, max } => {
                let tail = exponential(word, Duration::from_nanos(mean.nanos() - min.nanos()));
                min.saturating_add(tail).min(max)
            }
            Self::Normal { mean, deviation } => normal(word, mean, deviation),
        }
    }

    /// The minimum delay.
    pub fn min(&self) -> Duration {
        match *self {
            Self::Constant(delay) => delay,
            Self::Uniform(min, _) | Self::Exponential { min, .. } => min,
            Self::Normal { mean, deviation } => Duration::from_nanos(
                mean.nanos().saturating_sub(deviation.saturating_mul(DEVIATIONS).nanos()),
            ),
        }
    }

    /// The maximum delay.
    pub fn max(&self) -> Duration {
        match *self {
            Self::Constant(delay) => delay,
            Self::Uniform(_, max) | Self::Exponential { max, .. } => max,
            Self::Normal { mean, deviation } => mean.saturating_add(deviation.saturating_mul(DEVIATIONS)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_generator_is_pinned() {
        let mut generator = ChaCha8Rng::seed_from_u64(42);
        let words: Vec<u64> = (0..4).map(|_| generator.next_u64()).collect();
        assert_eq!(words, [0xae90bfb5395d5ba1, 0xf3453fc625799188, 0x6d71b708c5b6538c, 0xa09ab2f958166752]);
    }

    #[test]
    fn streams_are_named_by_label_key_and_epoch() {
        let first = |label, key, epoch| Stream::new(7, label, key, epoch).word();
        let all = [first("link", 1, 0), first("disk", 1, 0), first("link", 2, 0), first("link", 1, 1)];
        for (i, a) in all.iter().enumerate() {
            assert!(all[i + 1..].iter().all(|b| a != b));
        }
        assert_eq!(first("link", 1, 0), first("link", 1, 0));
    }

    #[test]
    fn any_word_of_a_stream_can_be_read_directly() {
        let mut stream = Stream::new(7, "test", 1, 0);
        let words: Vec<u64> = (0..100).map(|_| stream.word()).collect();
        let mut other = Stream::new(7, "test", 1, 0);
        for position in [0, 99, 3, 50, 31, 32, 33] {
            assert_eq!(other.at(position), words[position as usize]);
        }
    }

    #[test]
    fn skipping_words_leaves_later_ones_unchanged() {
        let words: Vec<u64> = {
            let mut stream = Stream::new(7, "test", 1, 0);
            (0..100).map(|_| stream.word()).collect()
        };
        let mut stream = Stream::new(7, "test", 1, 0);
        for (skipped, next) in [(0, 0), (4, 5), (0, 6), (60, 67), (1, 69)] {
            stream.skip(skipped);
            assert_eq!((stream.position(), stream.word()), (next, words[next as usize]));
            assert_eq!(stream.at(3), words[3], "which moves nothing on");
        }
    }

    #[test]
    fn names_of_any_length_are_hashed_alike() {
        for length in [0, 1, 47, 48, 49, 300] {
            let label = "n".repeat(length);
            let name = [&5_u64.to_le_bytes(), &9_u64.to_le_bytes(), label.as_bytes()].concat();
            assert_eq!(number(&label, 5, 9), xxh3_64(&name), "{length} bytes");
        }
    }

    #[test]
    fn an_expansion_is_pinned() {
        let mut words = Expansion::new(1_234_567);
        let expected = [6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423];
        assert_eq!([words.word(), words.word(), words.word()], expected);
    }

    #[test]
    fn below_covers_its_range_evenly() {
        let mut stream = Stream::new(1, "test", 0, 0);
        let mut counts = [0_u32; 7];
        for _ in 0..70_000 {
            counts[below(stream.word(), 7) as usize] += 1;
        }
        assert!(counts.iter().all(|&c| (9_500..10_500).contains(&c)), "{counts:?}");
        assert_eq!(below(u64::MAX, 3), 2);
        assert_eq!(below(0, 3), 0);
    }

    #[test]
    fn each_order_of_magnitude_is_as_likely() {
        let mut stream = Stream::new(1, "test", 0, 0);
        let mut counts = [0_u32; 4];
        for _ in 0..40_000 {
            counts[log_uniform(stream.word(), 10, 99_999).ilog10() as usize - 1] += 1;
        }
        assert!(counts.iter().all(|&c| (9_500..10_500).contains(&c)), "{counts:?}");
        for (least, most) in [(1, 1), (1, 8), (7, 9), (1, 1 << 40), (u64::MAX, u64::MAX)] {
            assert_eq!(log_uniform(0, least, most), least);
            assert_eq!(log_uniform(u64::MAX, least, most), most);
        }
    }

    #[test]
    fn rates_hit_as_often_as_they_say() {
        assert_eq!(Rate::new(f64::NAN), None);
        assert_eq!(Rate::new(1.1), None);
        assert_eq!(Rate::new(-0.1), None);
        let quarter = Rate::new(0.25).expect("a rate");
        let mut stream = Stream::new(1, "test", 0, 0);
        let hits = (0..100_000).filter(|_| quarter.hits(stream.word())).count();
        assert!((24_500..25_500).contains(&hits), "{hits}");
        assert!(!Rate::ZERO.hits(0));
    }

    #[test]
    fn a_rate_is_reached_exactly_when_its_decimal_is() {
        for thousandths in 0..=1000_u64 {
            let rate = Rate::new(thousandths as f64 / 1000.0).expect("a rate");
            for whole in [1, 2, 3, 7, 10, 30, 100, 999, 1000, 12_000_000_000] {
                let least = (thousandths * whole).div_ceil(1000);
                assert!(rate.is_reached(least, whole), "{least} of {whole} is {rate}");
                assert!(
                    least == 0 || !rate.is_reached(least - 1, whole),
                    "{least} - 1 of {whole} is not {rate}"
                );
            }
        }
    }

    #[test]
    fn rates_are_written_as_they_were_read() {
        for text in ["0", "1", "0.5", "0.95", "0.001", "0.999999", "0.1234567"] {
            let rate = Rate::new(text.parse().expect("a number")).expect("a rate");
            assert_eq!(rate.to_string(), text);
        }
    }

    #[test]
    fn a_normal_distribution_has_its_quantiles_and_limits() {
        let ms = Duration::from_millis;
        let normal = Distribution::Normal { mean: ms(6), deviation: ms(2) };
        let mut stream = Stream::new(3, "test", 0, 0);
        let draws: Vec<Duration> = (0..200_000).map(|_| normal.sample(stream.word())).collect();
        for (limit, share) in [(2, 0.0228), (4, 0.1587), (6, 0.5), (8, 0.8413), (10, 0.9772)] {
            let found = draws.iter().filter(|draw| **draw < ms(limit)).count() as f64 / 2e5;
            assert!((found - share).abs() < 0.003, "{found} below {limit} ms");
        }
        assert_eq!((normal.min(), normal.max()), (ms(0), ms(14)));
        assert_eq!((draws.iter().min(), draws.iter().max()), (Some(&ms(0)), Some(&ms(14))));
    }

    #[test]
    fn distributions_have_their_mean_and_bounds() {
        let ms = Duration::from_millis;
        let mean = |d: Distribution| {
            let mut stream = Stream::new(3, "test", 0, 0);
            let draws: Vec<u64> = (0..200_000).map(|_| d.sample(stream.word()).nanos()).collect();
            let total: u64 = draws.iter().sum();
            (total as f64 / 2e5 / 1e6, *draws.iter().max().expect("draws"))
        };
        assert_eq!(mean(Distribution::Constant(ms(3))).0, 3.0);
        let (uniform, top) = mean(Distribution::Uniform(ms(1), ms(5)));
        assert!((uniform - 3.0).abs() < 0.02 && top <= 5_000_000, "{uniform}");
        let (exponential, top) = mean(Distribution::Exponential { min: ms(1), mean: ms(4), max: ms(60) });
        assert!((exponential - 4.0).abs() < 0.05 && top <= 60_000_000, "{exponential}");
    }
}
