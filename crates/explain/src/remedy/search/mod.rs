//! Finds the remedies that help.
//!
//! Remedies `race` for seeds, which come in `rounds`. How near they come to the `goal` gives a `ranking`.
//! `remedy_runs` makes the runs for the trouble of one run, and a `contest` those for lasting advice. A
//! `shift` of the faults in time shows which remedies help only by accident.

mod baseline;
pub(crate) mod contest;
pub mod goal;
pub(crate) mod race;
pub mod ranking;
pub(crate) mod remedy_runs;
pub mod rounds;
pub(crate) mod shift;
mod thinning;
