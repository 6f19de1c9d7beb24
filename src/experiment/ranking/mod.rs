//! Ranks the values of `run --vary` and of a study, and the scenarios of `run A B`.
//!
//! ```text
//! a Sweep: each metric, by combination of values and by seed -> rank_sweep -> a SweepRanking
//! a Comparison of two scenarios -> rank_pair -> a PairRanking
//! ```
//!
//! `sweep` is the input, `conclusion` the output, and `rules` has every rule and threshold between them. No
//! rule starts a run or makes a sentence, so `tests` checks them on tables of numbers.

mod conclusion;
mod rules;
mod sweep;
#[cfg(test)]
pub(crate) mod tests;

pub(crate) use conclusion::{Advantage, Lineup, PairRanking, SweepConclusion, SweepRanking};
pub(crate) use rules::{
    MOST_COMPARED, SWEPT_METRICS, are_variants, has_enough_seeds, lineup, rank_pair, rank_sweep,
};
pub(crate) use sweep::{Combination, Sweep};
