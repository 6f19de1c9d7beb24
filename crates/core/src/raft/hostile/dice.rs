//! The random choices of a storm.

use crate::rng::{Expansion, below};

/// Numbers at which arithmetic overflows, or a limit lies.
const EDGES: [u64; 8] = [0, 1 << 30, 1 << 32, 1 << 40, 1 << 62, 1 << 63, u64::MAX, u64::MAX];

pub(super) struct Dice {
    words: Expansion,
    /// One in this many numbers is extreme. A cluster in the last term elects nobody, so most storms have
    /// few.
    moderation: u64,
}

impl Dice {
    pub(super) fn new(seed: u64) -> Self {
        let mut dice = Self { words: Expansion::new(seed), moderation: 0 };
        dice.moderation = dice.pick(&[6, 40, u64::MAX]);
        dice
    }

    pub(super) fn below(&mut self, bound: u64) -> u64 {
        below(self.words.word(), bound)
    }

    /// A place in a list of this length.
    pub(super) fn place(&mut self, length: usize) -> usize {
        self.below(length as u64) as usize
    }

    pub(super) fn one_in(&mut self, many: u64) -> bool {
        self.below(many) == 0
    }

    pub(super) fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.place(all.len())]
    }

    /// One of these numbers, one close to it, or an extreme one.
    pub(super) fn near(&mut self, numbers: &[u64]) -> u64 {
        let numbers = if self.one_in(self.moderation) { &EDGES } else { numbers };
        self.pick(numbers).saturating_add_signed(self.pick(&[0, 0, 0, 0, 0, 1, 1, -1, -1, 2, -2, 4, -4]))
    }
}
