//! Random runs, and making their failures small. Pure functions of a plan and a seed: no files, no threads.
//!
//! - [`draw`] makes the plan of a random run from a profile and a seed.
//! - `recovery` lets a run go on until its cluster has recovered, or has had its time.
//! - `probes` let a run go on in other ways from its middle, for example from one of the `stalls` of a follower.
//! - `learner` varies the plans whose runs reached rare `situations`.
//! - [`Resolver`] observes a run and writes it down as a script, with every fault at a fixed time and with fixed
//!   targets.
//! - A [`Signature`] tells different kinds of failures apart.
//! - [`Shrink`] finds the smallest plan that fails in the same way.

mod aim;
mod changes;
mod cuts;
mod draw;
mod drawn;
mod duties;
mod labels;
mod leanings;
mod leap;
mod learner;
mod likeness;
mod overload;
mod owed;
mod probes;
mod recipe;
mod recovery;
mod reroll;
mod resolve;
mod retries;
mod rounded;
mod settled;
mod shorter;
mod shrink;
mod signature;
mod situations;
mod stalls;
mod timers;

pub(crate) use draw::fit;
pub use draw::{always_left_out, draw, left_out};
pub use drawn::Drawn;
pub(crate) use learner::Learner;
pub use learner::{SERIES, Strategy};
pub(crate) use likeness::{Causes, Likeness, Probe};
pub(crate) use probes::Probes;
pub(crate) use recovery::{Exemption, Recovery, Tested, USUAL_BOUND};
pub use resolve::Resolver;
pub use shrink::{Shrink, Shrunk, Trial};
pub use signature::{Failure, Signature, slug_of};
pub(crate) use situations::Situations;
pub(crate) use timers::{SETTINGS, Timeouts, Timers, usual_timeout};
