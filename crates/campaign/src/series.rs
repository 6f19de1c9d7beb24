//! Chooses where the seeds of a commit begin, and how long the series of a hunt that learns are.

use squall_core::time::Duration;
use std::num::NonZeroU64;

/// Number of seeds reserved for each commit.
const SEEDS_OF_COMMIT: u64 = 1_000_000;

/// The lengths of series that a long hunt may get, the longest first. Each divides [`SEEDS_OF_COMMIT`].
const LONG_SERIES: [u64; 5] = [40_000, 20_000, 8000, 4000, 2000];

/// A long hunt has at least this many series, so that its threads have work.
const LEAST_SERIES: u64 = 16;

/// The seeds of a series for each minute of a hunt that ends by time. Slow software still finishes one.
const SERIES_FOR_MINUTE: u64 = 250;

const MINUTE: Duration = Duration::from_secs(60);

/// Git shortens a hash to no fewer digits than this.
const FEWEST_DIGITS: usize = 4;

/// Only this many digits of a hash choose its seeds.
const USED_DIGITS: usize = 8;

/// The first seed of the commit with this hash.
pub fn first_seed_of_commit(hash: &str) -> Result<u64, String> {
    let length = hash.len().clamp(FEWEST_DIGITS, USED_DIGITS);
    let digits = hash.get(..length).filter(|_| hash.bytes().all(|byte| byte.is_ascii_hexdigit()));
    let number = digits.and_then(|digits| u64::from_str_radix(digits, 16).ok());
    let number =
        number.ok_or("a hash has at least four hexadecimal digits, such as those of `git rev-parse HEAD`")?;
    Ok(number * SEEDS_OF_COMMIT)
}

/// The length of a series for a hunt that begins at the seed `first`, and ends after this many `seeds` or
/// this much `time`. None if the hunt has no end, or is too short for long series.
pub fn long_series(first: u64, seeds: Option<u64>, time: Option<Duration>) -> Option<NonZeroU64> {
    let by_seeds = seeds.map(|seeds| seeds / LEAST_SERIES);
    let by_time = time.map(|time| time.nanos() / MINUTE.nanos() * SERIES_FOR_MINUTE);
    let most = by_seeds.into_iter().chain(by_time).min()?;

    // The hunt has to begin where a series does.
    let fits = |length: &u64| *length <= most && first.is_multiple_of(*length);
    LONG_SERIES.into_iter().find(fits).and_then(NonZeroU64::new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_series_is_as_long_as_seeds_time_and_the_first_seed_allow() {
        let length = |first, seeds, time| long_series(first, seeds, time).map(NonZeroU64::get);
        assert_eq!(length(0, Some(640_000), None), Some(40_000));
        assert_eq!(length(0, Some(639_999), None), Some(20_000));
        assert_eq!(length(0, Some(640_000), Some(Duration::from_secs(8 * 60))), Some(2000));
        assert_eq!(length(4000, Some(640_000), None), Some(4000));
        assert_eq!(length(0, Some(10_000), None), None);
        assert_eq!(length(0, None, None), None);
    }

    #[test]
    fn the_first_eight_digits_of_a_hash_choose_its_seeds() {
        assert_eq!(first_seed_of_commit("0000000aff"), Ok(10_000_000));
        assert!(first_seed_of_commit("000").is_err());
        assert!(first_seed_of_commit("0000000axy").is_err());
    }
}
