//! Remedies: the changes that `explain`, `fuzz`, `advise` and `diagnose` recommend.
//!
//! ```text
//! propose -> a Remedy with its Cost -> search -> Evidence from fresh seeds -> an Assessment -> report
//! ```
//!
//! **A command can print a remedy only as an [`Assessment`]**, which adds the costs of `timers` and the safe
//! `rollout`. So all commands say the same of the same change. Each has its own search, since repairing one
//! run, passing a table and choosing timers for the long run are different problems.
//!
//! This module imports no command. It reads and writes no file, and no result depends on the number of
//! threads. Functions that take a `Runner` return `None` if the runs were cut short.

mod assessment;
pub mod cost;
mod evidence;
pub mod propose;
mod report;
pub mod rollout;
pub mod search;
pub(crate) mod timers;

pub use assessment::{Assessment, Assessor, Check};
pub(crate) use evidence::MOST_FRESH_SEEDS;
pub use evidence::{Evidence, FRESH_SEEDS};
pub use propose::measures::{Measure, Remedy};
pub(crate) use rollout::steps::Rollout;
pub use search::goal::Goal;
pub(crate) use search::goal::Trouble;
pub(crate) use search::ranking::Ranking;
pub(crate) use search::rounds::FEW_SEEDS;
pub(crate) use timers::costs::TimerCosts;
pub use timers::setting::Setting;
pub use timers::stalls::{Stalls, USUAL_STALLS};
