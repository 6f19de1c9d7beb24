//! The plans of random runs. Pure functions of a plan and a seed: no files, no threads.
//!
//! - [`draw`] makes the plan of a random run from a profile and a seed.
//! - [`Resolver`] observes a run and writes it down as a script, with every fault at a fixed time and with
//!   fixed targets.
//! - A [`Signature`] names the check that a run has failed.

pub use crate::common_values::{PERFECT_LINK, USUAL_BACKOFF, is_slow};
pub use crate::conditions::{CHANGES, Conditions, FAULTS, LEASES, RESTARTS};
pub use crate::draw::features::Drawn;
pub use crate::draw::plan::{DRAW_REVISION, SAMPLE, always_left_out, draw, left_out};
pub use crate::learn::learner::{SERIES, Strategy};
pub use crate::script::faults::{begin, finish, target_for};
pub use crate::script::resolve::Resolver;
pub use crate::script::valid::{drop_events_after_end, drop_recovery, is_scenario, statable};
pub use crate::signature::{Failure, Signature, expectation_name, slug_of};
pub use crate::timers::understates_timeouts;
