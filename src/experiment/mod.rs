//! Measures many runs, and draws conclusions from their figures.
//!
//! ```text
//! Runner, within a Budget -> a Trial for each run -> Trials, by seed -> one Yardstick for all sides
//!     -> Pairs of a Metric -> Change -> Comparison -> ranking: which value or variant is best
//! the Figures of each run -> batch: their sums -> verdict: whether they pass
//! ```
//!
//! A conclusion is a value that a pure function computes, and `render` words it. This module imports no
//! command and no renderer.
//!
//! `run`, `study`, `diff` and `compare` all ask [`Change`] whether a metric got better, and `ranking` names
//! the winners of `run`, `study`, `compare` and `fuzz --vary`. Remedies, advice and the gate of failure modes
//! use the statistics of this module, but choose by rules of their own.

pub(crate) mod batch;
mod budget;
mod capacity;
mod change;
mod comparison;
mod elections;
pub(crate) mod guarantees;
pub(crate) mod metric;
mod pairs;
pub(crate) mod ranking;
mod recovery;
mod runner;
mod samples;
mod tested;
mod trial;
mod trials;
mod values;
pub(crate) mod verdict;
mod yardstick;

pub(crate) use budget::Budget;
pub(crate) use capacity::{ServedLoad, agreeing_with, capacity, offered_rate};
pub(crate) use change::{Change, serves_much_less, waits_longer};
pub(crate) use comparison::{Comparison, NewFailure};
pub(crate) use elections::{ElectionCounts, ElectionFigures};
pub(crate) use metric::Metric;
pub(crate) use pairs::{EARLY_ERROR, ERROR, Pairs, SIDE_EFFECT_ERROR};
pub(crate) use recovery::Recovery;
pub(crate) use runner::{Runner, run_trial, run_variant, trial_of_variant};
pub(crate) use samples::Samples;
pub(crate) use tested::{Tested, tested};
pub(crate) use trial::{
    Demanded, ServiceTimes, Traffic, Trial, first_election_deadline, is_set_off, is_slower_than_outages,
};
pub(crate) use trials::{Failures, Figure, Trials};
pub(crate) use values::{FEWEST, Ruling, Values, Wish};
pub(crate) use yardstick::{Comparable, Yardstick};
