//! Says why a cluster failed, and what to change.
//!
//! - `explanation` is `squall explain`. Its `scene` describes the nodes at the moment of a failure.
//! - `advise` is `squall advise`, which chooses timers and options.
//! - `incident` is the simulation behind `squall diagnose`.
//! - `remedy` proposes and assesses changes for all three, and for the plan of `squall fuzz`.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
#![expect(missing_docs, reason = "only Squall uses this crate, and many names say enough")]

pub mod advise;
pub mod explanation;
pub mod incident;
pub mod remedy;
pub mod scene;
