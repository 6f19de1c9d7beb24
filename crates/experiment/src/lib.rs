//! Measures many runs, and draws conclusions from their figures.
//!
//! ```text
//! Runner, within a Budget -> a Trial for each run -> Trials, by seed -> one Yardstick for all sides
//!     -> Pairs of a Metric -> Change -> Comparison -> ranking: which value or variant is best
//! the Figures of each run -> batch: their sums -> verdict: whether they pass
//! ```
//!
//! A conclusion is a value that a pure function computes, and `squall_render` words it.
//!
//! `run`, `study`, `diff` and `compare` all ask [`Change`] whether a metric got better, and `ranking` names
//! the winners of `run`, `study`, `compare` and `fuzz --vary`. Remedies, advice and the gate of failure modes
//! use the statistics of this crate, but choose by rules of their own.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
#![expect(missing_docs, reason = "only Squall uses this crate, and many names say enough")]

pub mod batch;
mod budget;
mod capacity;
mod change;
mod comparison;
mod elections;
pub mod guarantees;
pub mod metric;
mod pairs;
pub mod ranking;
mod recovery;
mod runner;
mod samples;
mod tested;
mod trial;
mod trials;
mod values;
pub mod verdict;
mod yardstick;

pub use budget::Budget;
pub use capacity::{ServedLoad, agreeing_with, capacity, offered_rate};
pub use change::{Change, serves_much_less, waits_longer};
pub use comparison::{Comparison, NewFailure};
pub use elections::{ElectionCounts, ElectionFigures};
pub use metric::Metric;
pub use pairs::{EARLY_ERROR, ERROR, Pairs, SIDE_EFFECT_ERROR};
pub use recovery::Recovery;
pub use runner::{Runner, run_trial, run_variant, trial_of_variant};
pub use samples::Samples;
pub use tested::{Tested, tested};
pub use trial::{
    Demanded, ServiceTimes, Traffic, Trial, first_election_deadline, is_set_off, is_slower_than_outages,
};
pub use trials::{Failures, Figure, Trials};
pub use values::{FEWEST, Ruling, Values, Wish};
pub use yardstick::{Comparable, Yardstick};
