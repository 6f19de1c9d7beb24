//! Proposes remedies for a run.
//!
//! The run's blame names `suspects`, and `measures` gathers the `proposals` against them.

mod alignment;
mod by_hand;
mod case;
mod clients;
pub mod measures;
mod members;
mod new_machine;
mod operations;
pub mod options_and_timers;
pub(crate) mod overload;
pub mod placement;
mod planned_work;
mod proposals;
mod put_off;
mod repairs;
mod safeguards;
mod schedule;
mod script;
pub(super) mod settings;
pub mod suspects;
pub mod validity;
