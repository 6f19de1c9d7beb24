//! The same scenarios and seeds with several implementations, side by side.
//!
//! A `Comparison` sums up the trials of each implementation, with paired differences from the first one.
//! [`Work`] makes the runs; the rest uses no files, threads or clocks.
//!
//! **All implementations run the same plan with the same seeds.** What an implementation can't express is
//! marked in its cell. A comparison has no exit code of its own, since a scenario may expect the behaviour of
//! one implementation.

mod comparison;
mod text;
mod work;

pub(crate) use work::{Scenario, Work};
