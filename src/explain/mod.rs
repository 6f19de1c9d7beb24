//! The commands that say why a cluster failed, and what to change.
//!
//! - `explanation` is `squall explain`. Its `scene` describes the nodes at the moment of a failure.
//! - `advise` is `squall advise`, which chooses timers and options.
//! - `incident` is the simulation behind `squall diagnose`.
//! - `remedy` proposes and assesses changes for all three, and for the plan of `squall fuzz`.

pub(crate) mod advise;
pub(crate) mod explanation;
pub(crate) mod incident;
pub(crate) mod remedy;
pub(crate) mod scene;
