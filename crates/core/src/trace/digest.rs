//! The digest of a run, and the chained hashes of its logs.
//!
//! Both fold words by a 64x64 to 128-bit multiplication and add the old state after the product, so that a
//! zero factor can't erase it. The result is the same on every platform. Any change here changes all digests.
//! They tell runs apart, but are no cryptographic hashes.

use crate::ids::Term;
use serde::Serialize;
use std::fmt;
use xxhash_rust::xxh3::xxh3_64;

// The first digits of the fractional parts of the square roots of 2, 3, 5 and 7, made odd.
const KEYS: [u64; 4] =
    [0x6a09_e667_f3bc_c909, 0xbb67_ae85_84ca_a73b, 0x3c6e_f372_fe94_f82b, 0xa54f_f53a_5f1d_36f1];

/// The digest of all words folded in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(into = "String")]
pub struct Digest {
    a: u64,
    b: u64,
}

impl Default for Digest {
    fn default() -> Self {
        Self { a: KEYS[2], b: KEYS[3] }
    }
}

impl Digest {
    /// Folds in words, in pairs. A missing last word counts as 0, so the first word has to determine the
    /// number of words.
    #[inline(always)]
    pub fn fold(&mut self, words: &[u64]) {
        for pair in words.chunks(2) {
            let (x, y) = (pair[0], pair.get(1).copied().unwrap_or(0));
            let product = u128::from(x ^ self.a) * u128::from(y ^ self.b);
            let (low, high) = (product as u64, (product >> 64) as u64);
            (self.a, self.b) =
                (self.b.wrapping_add(low).rotate_left(23).wrapping_add(x), self.a.wrapping_add(high) ^ y);
        }
    }

    /// The digest in 128 bits, mixed so that the last words affect all of them.
    pub fn value(self) -> u128 {
        let mut end = self;
        end.fold(&[KEYS[0], KEYS[1], KEYS[2], KEYS[3]]);
        u128::from(end.a) << 64 | u128::from(end.b)
    }
}

impl From<Digest> for String {
    fn from(digest: Digest) -> Self {
        digest.to_string()
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.value())
    }
}

/// The hash of some bytes.
pub fn content(bytes: &[u8]) -> u64 {
    xxh3_64(bytes)
}

/// The chained hash of a log that ends with this entry: `H(i) = h(H(i-1), term, data)`. Logs with equal
/// hashes have equal entries.
#[inline]
pub fn chain(previous: u64, term: Term, data: &[u8]) -> u64 {
    chain_content(previous, term, content(data))
}

/// [`chain`] for an entry whose data has this [`content`] hash.
#[inline]
pub fn chain_content(previous: u64, term: Term, content: u64) -> u64 {
    let product =
        u128::from(previous ^ content ^ KEYS[0]) * u128::from(term.0.wrapping_mul(KEYS[3]) ^ KEYS[1]);
    previous.wrapping_mul(KEYS[2]).wrapping_add(product as u64) ^ (product >> 64) as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn digest_of(words: &[u64]) -> u128 {
        let mut digest = Digest::default();
        digest.fold(words);
        digest.value()
    }

    #[test]
    fn the_digest_never_changes() {
        assert_eq!(format!("{:032x}", digest_of(&[1, 2, 3])), PINNED);
    }
    const PINNED: &str = "00bd7e454ed3b6d8ee066d034b158fac";

    #[test]
    fn every_bit_of_every_word_counts() {
        let base = [7, 0, u64::MAX, 1 << 63, 0, 12];
        let digest = digest_of(&base);
        for at in 0..base.len() {
            for bit in 0..64 {
                let mut other = base;
                other[at] ^= 1 << bit;
                let differing = (digest_of(&other) ^ digest).count_ones();
                assert!((20..=108).contains(&differing), "word {at} bit {bit}: {differing} bits");
            }
        }
        assert_ne!(digest_of(&[1, 2, 3, 4]), digest_of(&[3, 4, 1, 2]));
    }

    #[test]
    fn no_factor_erases_earlier_words() {
        let mut digests = std::collections::BTreeSet::new();
        for first in 0..1000 {
            let mut digest = Digest::default();
            digest.fold(&[first, 0]);
            let zeroing = [digest.a, digest.b];
            digest.fold(&zeroing);
            digests.insert(digest.value());
        }
        assert_eq!(digests.len(), 1000);
    }

    #[test]
    fn the_chained_hash_depends_on_terms_data_and_order() {
        let (a, b) = (chain(0, Term(1), b"a"), chain(0, Term(1), b"b"));
        assert_ne!(a, b);
        assert_ne!(a, chain(0, Term(2), b"a"));
        assert_ne!(chain(a, Term(1), b"b"), chain(b, Term(1), b"a"));
    }
}
