//! Packs a few small facts into one number, so that situations can be hashed without allocating.

use std::cmp::Ordering;

/// Some facts as bits. Two codes of the same layout are equal only if all of their facts are.
#[derive(Clone, Copy, Default)]
pub(super) struct Code(pub(super) u64);

impl Code {
    /// The code without any fact.
    pub(super) const EMPTY: Self = Self(0);

    /// Appends a number that fits into this many bits: `Code(0b1).and(0b01, 2)` is `Code(0b101)`.
    pub(super) const fn and(self, number: u64, bits: u32) -> Self {
        debug_assert!(number < 1 << bits, "a fact has to fit into its bits");
        Self((self.0 << bits) | number)
    }

    /// Appends a fact that is true or false.
    pub(super) const fn and_flag(self, flag: bool) -> Self {
        self.and(flag as u64, 1)
    }

    /// Appends a count in two bits. All counts from three on are alike.
    pub(super) fn and_count(self, count: usize) -> Self {
        self.and(count.min(3) as u64, 2)
    }
}

/// The result of a comparison as a number below 3.
pub(super) const fn ordinal(order: Ordering) -> u64 {
    match order {
        Ordering::Less => 0,
        Ordering::Equal => 1,
        Ordering::Greater => 2,
    }
}
