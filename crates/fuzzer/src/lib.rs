//! Draws random runs, and hunts for failures in them.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
//!
//! It is optimised, so only code that runs for each record or each seed belongs here.
//!
//! - [`draw`] makes the plan of a random run from a profile and a seed.
//! - [`Resolver`] observes a run and writes it down as a script, with every fault at a fixed time and with
//!   fixed targets.
//! - A [`Hunter`] takes a seed through all stages of a [`Hunt`].

mod claims;
mod common_values;
mod conditions;
mod cut_short;
mod demands;
mod draw;
mod duties;
mod hunt;
mod learn;
mod liveness_bounds;
mod run_cost;
mod script;
#[cfg(test)]
#[path = "../../../tests/common/seeds.rs"]
mod seeds;
mod timers;

pub use common_values::{PERFECT_LINK, USUAL_BACKOFF, is_slow};
pub use conditions::{CHANGES, Conditions, FAULTS, LEASES, RESTARTS};
pub use demands::preface;
pub use draw::features::Drawn;
pub use draw::plan::{DRAW_REVISION, SAMPLE, always_left_out, draw, left_out};
pub use hunt::hunter::Hunter;
pub use hunt::random_run::RandomRun;
pub use hunt::scout::Scout;
pub use hunt::settings::Hunt;
pub use hunt::timeout_probe::allow_for_timers;
pub use hunt::unjudged::Unjudged;
pub use learn::learner::{SERIES, Strategy};
pub use run_cost::{cost_of_run, weighted_events};
pub use script::faults::{begin, finish, target_for};
pub use script::resolve::Resolver;
pub use script::valid::{drop_events_after_end, drop_recovery, is_scenario, statable};
pub use timers::understates_timeouts;
