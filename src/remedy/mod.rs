//! Remedies: the changes that `explain`, `fuzz`, `advise` and `diagnose` recommend.
//!
//! This module imports no command. It reads and writes no file, and no result depends on the number of
//! threads. Functions that take a `Runner` return `None` if the runs were cut short.

pub(crate) mod cost;
pub(crate) mod propose;
pub(crate) mod rollout;
pub(crate) mod search;
pub(crate) mod timers;

pub(crate) use propose::measures::{Measure, Remedy};
pub(crate) use rollout::steps::Rollout;
pub(crate) use search::goal::{Goal, Trouble};
pub(crate) use search::ranking::Ranking;
pub(crate) use search::rounds::FEW_SEEDS;
pub(crate) use timers::costs::TimerCosts;
pub(crate) use timers::setting::Setting;
pub(crate) use timers::stalls::{Stalls, USUAL_STALLS};
