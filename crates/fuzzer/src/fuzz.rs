//! Random runs, and making their failures small. Pure functions of a plan and a seed: no files, no threads.
//!
//! - [`draw`] makes the plan of a random run from a profile and a seed.
//! - [`Resolver`] observes a run and writes it down as a script, with every fault at a fixed time and with
//!   fixed targets.
//! - A [`Signature`] names the check that a run has failed, and [`Failures`] finds the [`Cause`]s of many.
//! - [`Shrink`] finds the smallest plan that fails in the same way.

pub use crate::cause::baseline::{BASELINE_MARK, Extent, KnownStatus, ProfileBaseline, Revisited};
pub use crate::cause::failures::{Cause, FailedRun, FailedRuns, Failures};
pub use crate::cause::grouping::Clue;
pub use crate::cause::needs::cost;
pub use crate::cause::symptom::{Symptom, account};
pub use crate::conditions::{Conditions, FAULTS};
pub use crate::draw::features::Drawn;
pub use crate::draw::plan::{DRAW_REVISION, always_left_out, draw, left_out};
pub use crate::learn::learner::{SERIES, Strategy};
pub use crate::script::resolve::Resolver;
pub use crate::shrink::search::{Shrink, Shrunk, Trial};
pub use crate::shrink::signature::{Failure, Signature, slug_of};
