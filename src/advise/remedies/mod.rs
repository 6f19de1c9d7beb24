//! What would have helped in a run.
//!
//! The run's blame names `suspects`, and `measures` gathers `proposals` against them. Each proposal is a
//! *remedy*: a changed plan with a `price`. The remedies `race` for seeds, and how near they come to the
//! `goal` gives a `ranking`. Long outages allow a `thinning` of the load.

mod by_hand;
mod case;
pub(super) mod goal;
pub(super) mod measures;
mod members;
mod new_machine;
mod options_and_timers;
mod placement;
mod planned_work;
mod price;
mod proposals;
mod put_off;
pub(super) mod race;
pub(super) mod ranking;
mod repairs;
mod safeguards;
mod schedule;
mod script;
mod settings;
pub(super) mod suspects;
pub(crate) mod thinning;
