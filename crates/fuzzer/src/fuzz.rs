//! Random runs, and making their failures small. Pure functions of a plan and a seed: no files, no threads.
//!
//! - [`draw`] makes the plan of a random run from a profile and a seed.
//! - [`Resolver`] observes a run and writes it down as a script, with every fault at a fixed time and with
//!   fixed targets.
//! - A [`Signature`] tells different kinds of failures apart.
//! - [`Shrink`] finds the smallest plan that fails in the same way.

pub use crate::draw::features::Drawn;
pub use crate::draw::plan::{always_left_out, draw, left_out};
pub use crate::learn::learner::{SERIES, Strategy};
pub use crate::script::resolve::Resolver;
pub use crate::shrink::search::{Shrink, Shrunk, Trial};
pub use crate::shrink::signature::{Failure, Signature, slug_of};
