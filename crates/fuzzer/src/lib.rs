//! Draws random runs, and makes all runs: it has the one compiled copy of the world that the program uses.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
//!
//! It is optimised, so only code that runs for each record or each seed belongs here. [`fuzz`] and [`runner`]
//! only list what the private modules offer to other crates.

mod claims;
mod common_values;
mod conditions;
mod demands;
mod draw;
mod duties;
pub mod fuzz;
mod hunt;
mod learn;
mod liveness_bounds;
mod run;
mod run_cost;
pub mod runner;
mod script;
#[cfg(test)]
#[path = "../../../tests/common/seeds.rs"]
mod seeds;
mod signature;
pub mod study;
mod timers;
