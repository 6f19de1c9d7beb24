//! The commands that say why a cluster failed, and what to change.
//!
//! - `explanation` is `squall explain`. Its `scene` describes the nodes at the moment of a failure.
//! - `advise` is `squall advise`, which chooses timers and options.
//! - `incident` is the simulation behind `squall diagnose`.
//! - `remedy` proposes and assesses changes for all three, and for the plan of `squall fuzz`.

#[cfg_attr(not(test), deprecated(note = "an internal of the program: use the JSON of `squall advise`"))]
pub(crate) mod advise;
pub(crate) mod explanation;
#[allow(deprecated, reason = "it uses internals that are deprecated only for other crates")]
pub(crate) mod incident;
pub(crate) mod remedy;
pub(crate) mod scene;
