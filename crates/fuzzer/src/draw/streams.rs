//! The random streams from which a plan is drawn: one for each field, named after it.
//!
//! A stream is a sequence of *words*, random `u64`s, that depends only on a seed and a name. Asking for the
//! same name again gives the same words again. So fields can be drawn in any order, or not at all, without
//! changing each other.

use super::numbers::{draw_distribution, draw_duration, draw_number, one_in, pick};
use squall_core::plan::{Between, Chance};
use squall_core::rng::{Distribution, Rate, Stream};
use squall_core::time::Duration;
use squall_core::trace::digest::content;

/// The streams of all fields of one plan.
pub(super) struct Streams<'s> {
    /// Each field is drawn from one of these seeds, which the hash of its name picks.
    seeds: &'s [u64],
}

impl<'s> Streams<'s> {
    /// The streams of these seeds. An ordinary random run has one seed. The fuzzer in `learn` passes many,
    /// and varies a plan by replacing a few of them, which draws only some fields anew.
    pub(super) fn new(seeds: &'s [u64]) -> Self {
        assert!(!seeds.is_empty(), "a plan is drawn from at least one seed");
        Self { seeds }
    }

    /// The stream of a field, from its beginning.
    pub(super) fn stream(&self, field: &str) -> Stream {
        self.numbered_stream(field, 0)
    }

    /// The stream of an item of a list, in which several items may have the same name. `earlier` has the
    /// names of the items before it, and this adds its name.
    ///
    /// The items "crash", "pause", "crash" get stream 0 of "crash", 0 of "pause" and 1 of "crash".
    pub(super) fn stream_in_list(&self, name: String, earlier: &mut Vec<String>) -> Stream {
        // Only items of the same name are counted, so that removing any other item changes nothing.
        let namesakes = earlier.iter().filter(|other| **other == name).count();
        let stream = self.numbered_stream(&name, namesakes as u64);
        earlier.push(name);
        stream
    }

    /// One of the streams with this name, which `number` tells apart.
    fn numbered_stream(&self, name: &str, number: u64) -> Stream {
        let hash = content(name.as_bytes());
        let seed = pick(hash, self.seeds);
        Stream::new(seed, &format!("draw {name}"), number, 0)
    }

    /// The first word of a field's stream.
    pub(super) fn word(&self, field: &str) -> u64 {
        self.stream(field).word()
    }

    /// The first words of a field's stream.
    pub(super) fn words<const N: usize>(&self, field: &str) -> [u64; N] {
        self.stream(field).words()
    }

    /// Draws a switch that is on in this share of runs.
    pub(super) fn switch(&self, field: &str, share: Rate) -> bool {
        share.hits(self.word(field))
    }

    /// Draws a switch that is on in one run out of `n`.
    pub(super) fn one_in(&self, field: &str, n: u64) -> bool {
        one_in(self.word(field), n)
    }

    /// Draws a number, with all orders of magnitude equally likely.
    pub(super) fn number(&self, field: &str, range: Between<u32>) -> u32 {
        draw_number(self.word(field), range)
    }

    /// Draws a duration, with all orders of magnitude equally likely.
    pub(super) fn duration(&self, field: &str, range: Between<Duration>) -> Duration {
        draw_duration(self.word(field), range)
    }

    /// Draws a uniform distribution whose two ends lie in the range.
    pub(super) fn distribution(&self, field: &str, range: Between<Duration>) -> Distribution {
        draw_distribution(&mut self.stream(field), range)
    }

    /// Draws a probability that only the share `chance.likely` of runs have. In the others it is 0.
    pub(super) fn probability(&self, field: &str, chance: Chance) -> Rate {
        let [switch_word, rate_word] = self.words(field);
        if !chance.likely.hits(switch_word) {
            return Rate::ZERO;
        }

        let parts_per_billion = draw_number(rate_word, chance.rate_ppb);
        Rate::new(f64::from(parts_per_billion) / 1e9).unwrap_or(Rate::ZERO)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_item_of_a_list_depends_only_on_earlier_items_of_its_name() {
        let word_of_last = |names: &[&str]| {
            let mut earlier = Vec::new();
            let mut word = 0;
            for name in names {
                word = Streams::new(&[7]).stream_in_list(name.to_string(), &mut earlier).word();
            }
            word
        };
        assert_eq!(word_of_last(&["pause", "crash"]), word_of_last(&["crash"]));
        assert_ne!(word_of_last(&["crash", "crash"]), word_of_last(&["crash"]));
    }
}
