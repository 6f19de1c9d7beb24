//! Random runs, and making their failures small. Pure functions of a plan and a seed: no files, no threads.
//!
//! - [`draw`] makes the plan of a random run from a profile and a seed.
//! - [`Resolver`] observes a run and writes it down as a script, with every fault at a fixed time and with fixed
//!   targets.
//! - A [`Signature`] tells different kinds of failures apart.
//! - [`Shrink`] finds the smallest plan that fails in the same way.

mod changes;
mod cuts;
mod draw;
mod drawn;
mod duties;
mod labels;
mod leap;
mod overload;
mod owed;
mod resolve;
mod retries;
mod rounded;
mod settled;
mod shrink;
mod signature;

pub use draw::{always_left_out, draw, left_out};
pub use drawn::Drawn;
pub use resolve::Resolver;
pub use shrink::{Shrink, Shrunk, Trial};
pub use signature::{Failure, Signature, slug_of};
