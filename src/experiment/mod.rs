//! Runs variants of a scenario with the same seeds, and decides which is better.
//!
//! ```text
//! Runner, within a Budget -> a Trial for each run -> Trials, by seed -> one Yardstick for all sides
//!     -> Pairs of a Metric -> Comparison
//! ```
//!
//! Every command that compares runs does it here, so all give the same answer. This module imports no command
//! and no renderer.

pub(crate) mod batch;
mod budget;
mod capacity;
mod change;
mod comparison;
mod elections;
pub(crate) mod metric;
mod pairs;
pub(crate) mod ranking;
mod recovery;
mod runner;
mod samples;
mod trial;
mod trials;
mod values;
pub(crate) mod verdict;
mod yardstick;

pub(crate) use budget::Budget;
pub(crate) use capacity::{capacity, offered_rate};
pub(crate) use change::{Change, serves_much_less, waits_longer};
pub(crate) use comparison::{Comparison, NewFailure};
pub(crate) use elections::{ElectionCounts, ElectionFigures};
pub(crate) use metric::Metric;
pub(crate) use pairs::{EARLY_ERROR, ERROR, Pairs, SIDE_EFFECT_ERROR};
pub(crate) use recovery::Recovery;
pub(crate) use runner::{Runner, run_trial, run_variant, trial_of_variant};
pub(crate) use samples::Samples;
pub(crate) use trial::{
    ServiceTimes, Traffic, Trial, first_election_deadline, is_set_off, is_slower_than_outages,
};
pub(crate) use trials::{Failures, Figure, Trials};
pub use values::{FEWEST, Ruling, Values, Wish};
pub(crate) use yardstick::{Comparable, Yardstick};
