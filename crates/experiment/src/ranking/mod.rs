//! The one ranking of `run --vary`, `run A B`, `compare`, `study` and `fuzz --vary`.
//!
//! ```text
//! two Combinations: their figures by seed, their goal and their Setup -> rank_pair -> a PairRanking
//! a Sweep of many -> rank_sweep, which asks rank_pair -> its SweepConclusions
//! ```
//!
//! `sweep` and `setup` are the input, and `conclusion` is the output. `rules` has the laws by which one value
//! comes before another, `choice` applies them to many values, and `loads` says which loads a cluster serves.
//! No rule starts a run or makes a sentence, so `tests` checks them on constructed figures.

mod choice;
mod conclusion;
pub mod examples;
mod lineup;
mod loads;
mod rules;
mod setup;
mod sweep;
#[cfg(test)]
mod tests;

pub use choice::{SWEPT_METRICS, differing_metrics, has_enough_seeds, rank_sweep};
pub use conclusion::{Advantage, Choice, PairRanking, SweepConclusion};
pub use lineup::{Lineup, MOST_COMPARED, are_variants, lineup};
pub(super) use rules::is_safer;
pub use rules::rank_pair;
pub use setup::Setup;
pub use sweep::{Checked, Combination, Sweep};
