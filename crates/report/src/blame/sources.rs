//! Sets of the faults and settings that one inquiry has met.

use std::ops::{BitOr, BitOrAssign};

/// A set of sources of blame: faults, storms and settings. `one | other` is the union.
///
/// An inquiry numbers its sources from 0 as it meets them, and a set has one bit for each number. So a set
/// means nothing to another inquiry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sources(u64);

impl Sources {
    /// The empty set.
    pub(super) const NONE: Self = Self(0);

    /// Maximum number of sources that one inquiry tells apart. It takes further ones for harmless, and so
    /// never blames them.
    ///
    /// The limit lets a set be one word, which is quick to join and to compare. It is hard to reach: all
    /// faults of a storm are one source, and an inquiry numbers only what it finds in a way.
    pub(super) const CAPACITY: usize = u64::BITS as usize;

    /// The set that has only the source with this number.
    pub(super) const fn single(number: usize) -> Self {
        assert!(number < Self::CAPACITY, "an inquiry numbers no more sources than a set holds");
        Self(1 << number)
    }

    pub(super) const fn is_empty(self) -> bool {
        self.0 == 0
    }

    pub(super) const fn len(self) -> u32 {
        self.0.count_ones()
    }

    /// Whether it has the source with this number.
    pub(super) const fn contains(self, number: usize) -> bool {
        self.intersects(Self::single(number))
    }

    /// Whether it has every source of the other set.
    pub(super) const fn contains_all(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    /// Whether it has a source in common with the other set.
    pub(super) const fn intersects(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    /// This set, or the result of `fallback` if this set is empty.
    pub(super) fn or_else(self, fallback: impl FnOnce() -> Self) -> Self {
        if self.is_empty() { fallback() } else { self }
    }

    /// The numbers of its sources, from the lowest on.
    pub(super) fn numbers(self) -> impl Iterator<Item = usize> {
        let mut bits = self.0;
        std::iter::from_fn(move || {
            if bits == 0 {
                return None;
            }
            let lowest = bits.trailing_zeros();
            bits &= !(1 << lowest);
            Some(lowest as usize)
        })
    }
}

impl BitOr for Sources {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

impl BitOrAssign for Sources {
    fn bitor_assign(&mut self, other: Self) {
        self.0 |= other.0;
    }
}

/// Collects sets into their union.
impl FromIterator<Self> for Sources {
    fn from_iter<I: IntoIterator<Item = Self>>(sets: I) -> Self {
        sets.into_iter().fold(Self::NONE, Self::bitor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::set;

    #[test]
    fn a_set_lists_its_numbers_in_order() {
        assert_eq!(set(&[63, 0, 5, 5]).numbers().collect::<Vec<_>>(), [0, 5, 63]);
        assert_eq!(Sources::NONE.numbers().next(), None);
    }

    #[test]
    fn sets_are_compared_by_their_members() {
        assert!(set(&[1, 2]).contains_all(set(&[2])));
        assert!(!set(&[2]).contains_all(set(&[1, 2])));
        assert!(Sources::NONE.contains_all(Sources::NONE));
        assert!(set(&[1, 2]).intersects(set(&[2, 3])));
        assert!(!set(&[1, 2]).intersects(set(&[3])));
    }

    #[test]
    fn only_an_empty_set_asks_its_fallback() {
        assert_eq!(Sources::NONE.or_else(|| set(&[3])), set(&[3]));
        assert_eq!(set(&[1]).or_else(|| unreachable!("a fallback may add evidence")), set(&[1]));
    }
}
