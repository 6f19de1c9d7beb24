//! Turns failed runs into findings, and offers runs as the tests of a crate.
//!
//! - `shrink` finds the smallest plan that fails in the same way.
//! - `replay` repeats a run to locate a mistake, or to confirm a suspected cause.
//! - `cause` tells the bugs behind many failed runs apart, and keeps the baseline of known ones.
//! - [`testing`] does all that for a test.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.

mod cause;
mod replay;
mod shrink;
pub mod testing;

pub use cause::baseline::{BASELINE_MARK, Extent, KnownStatus, ProfileBaseline, Revisited};
pub use cause::failures::{Cause, FailedRun, FailedRuns, Failures};
pub use cause::grouping::Clue;
pub use cause::needs::cost;
pub use cause::symptom::{Symptom, account};
pub use replay::idle_candidate::{IdleCandidate, idle_candidate};
pub use replay::likelihood::{Jump, Likelihood};
pub use replay::proof::{Harm, Proof, Proven, Prover, Relief};
pub use replay::violation_chain::{
    BrokenRule, BrokenRules, Decisive, broken_rules, chain_to_panic, decisive_record, mistake_of,
};
pub use replay::without_obstacle::{Tried, remedy, without_cause};
pub use shrink::attempt::{Finding, attempt, fails, find};
pub use shrink::attempts_like::attempts_like;
pub use shrink::search::{Shrink, Shrunk, Trial};
pub use shrink::shrunk;
