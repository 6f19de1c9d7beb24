//! The seeds of a campaign: a range, or one shard of it.

use std::fmt;
use std::num::NonZeroU64;
use std::ops::Range;
use std::str::FromStr;

/// One of several equal shards of the seeds, for parallel machines. Seeds are dealt out in turn, so that all
/// shards take about as long.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    number: u64,
    of: NonZeroU64,
    /// Number of consecutive seeds that are dealt out together.
    together: u64,
}

impl Shard {
    /// All seeds.
    pub const WHOLE: Self = Self { number: 1, of: NonZeroU64::MIN, together: 1 };

    /// Shard `number`, from 1 to `of`.
    ///
    /// # Errors
    /// If there is no such shard.
    pub fn new(number: u64, of: u64) -> Result<Self, String> {
        match NonZeroU64::new(of) {
            Some(of) if (1..=of.get()).contains(&number) => Ok(Self { number, of, together: 1 }),
            Some(of) => Err(format!("{of} shards have the numbers 1 to {of}: there is no {number}")),
            None => Err("there must be at least one shard".into()),
        }
    }

    /// The shard in a hunt whose series have this length, if it has guided runs. It deals out whole series.
    pub fn in_series_of(self, length: Option<u64>) -> Self {
        Self { together: length.unwrap_or(1), ..self }
    }

    /// Number of consecutive seeds that are dealt out together.
    pub const fn together(self) -> u64 {
        self.together
    }

    /// Number of its seeds below this one.
    fn count_below(self, seed: u64) -> u64 {
        let whole = (seed / self.together).saturating_sub(self.number - 1).div_ceil(self.of.get());
        whole * self.together + if self.has(seed) { seed % self.together } else { 0 }
    }

    /// Whether a seed belongs to the shard.
    pub const fn has(self, seed: u64) -> bool {
        seed / self.together % self.of.get() == self.number - 1
    }

    /// The numbers of the shards of the same division that have these seeds, each once.
    pub(crate) fn sharing(self, seeds: &Range<u64>) -> impl Iterator<Item = u64> + use<> {
        let (first, of) = (seeds.start / self.together, self.of.get());
        let end = seeds.end.div_ceil(self.together).min(first.saturating_add(of));
        (first..end).map(move |turn| turn % of + 1)
    }

    /// Number of shards into which the seeds are divided.
    pub(crate) const fn of(self) -> u64 {
        self.of.get()
    }

    /// Whether the shard has all seeds.
    pub const fn is_whole(self) -> bool {
        self.of.get() == 1
    }

    /// An addition to a title, such as `, shard 2/4`; empty if the shard has all seeds.
    pub fn suffix(self) -> String {
        if self.is_whole() { String::new() } else { format!(", shard {self}") }
    }

    /// The shard as part of a file name, such as `2-of-4`.
    pub fn slug(self) -> String {
        format!("{}-of-{}", self.number, self.of)
    }
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts =
            text.split_once('/').and_then(|(number, of)| Some((number.parse().ok()?, of.parse().ok()?)));
        let (number, of) = parts.ok_or("a shard is written I/N, such as 2/4: the second of four")?;
        Self::new(number, of)
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.of)
    }
}

/// The seeds of a range that belong to a shard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seeds {
    /// The range.
    pub range: Range<u64>,
    /// The shard.
    pub shard: Shard,
}

impl Seeds {
    /// Number of seeds.
    pub fn count(&self) -> u64 {
        self.shard.count_below(self.range.end).saturating_sub(self.shard.count_below(self.range.start))
    }

    /// The seed at this index.
    ///
    /// # Panics
    /// If the index is too large.
    pub fn nth(&self, number: u64) -> u64 {
        assert!(number < self.count(), "there are {} seeds", self.count());
        let place = self.shard.count_below(self.range.start) + number;
        let Shard { number, of, together } = self.shard;
        (place / together * of.get() + (number - 1)) * together + place % together
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_divide_a_range() {
        for (of, series) in (1..=9).flat_map(|of| [(of, None), (of, Some(1000))]) {
            let shards: Vec<Shard> =
                (1..=of).map(|number| Shard::new(number, of).unwrap().in_series_of(series)).collect();
            for range in [0..0, 0..1, 0..30, 7..8, 13..64, 990..4_001, 5..5, u64::MAX - 20..u64::MAX] {
                let mut seeds = Vec::new();
                for shard in &shards {
                    let of_shard = Seeds { range: range.clone(), shard: *shard };
                    let those: Vec<u64> = (0..of_shard.count()).map(|number| of_shard.nth(number)).collect();
                    assert!(those.iter().all(|seed| shard.has(*seed)) && those.is_sorted(), "{those:?}");
                    seeds.extend(those);
                }
                seeds.sort_unstable();
                assert_eq!(seeds, range.clone().collect::<Vec<u64>>(), "{of} shards of {range:?}");
            }
        }
    }

    #[test]
    fn shards_are_read_as_they_are_written() {
        let shard: Shard = "2/4".parse().unwrap();
        assert_eq!((shard, shard.to_string().as_str()), (Shard::new(2, 4).unwrap(), "2/4"));
        for (text, why) in [
            ("5/4", "4 shards have the numbers 1 to 4: there is no 5"),
            ("0/4", "4 shards have the numbers 1 to 4: there is no 0"),
            ("1/0", "there must be at least one shard"),
            ("2", "a shard is written I/N, such as 2/4: the second of four"),
            ("a/b", "a shard is written I/N, such as 2/4: the second of four"),
        ] {
            assert_eq!(text.parse::<Shard>(), Err(why.to_owned()));
        }
    }
}
