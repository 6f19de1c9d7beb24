//! Makes runs: `one` at a time, many in a `pool`, or those of a hunt. Only this part of the crate and
//! `testing` use files and threads.

pub(crate) mod abandon;
pub(crate) mod beginning;
pub(crate) mod cut_short;
pub(crate) mod determinism;
pub(crate) mod findings;
pub(crate) mod hunter;
pub(crate) mod impossible_effects;
pub(crate) mod judged;
pub(crate) mod message_kinds;
pub(crate) mod one;
pub(crate) mod panics;
pub(crate) mod pool;
#[cfg_attr(not(feature = "progress"), path = "no_progress.rs")]
pub(crate) mod progress;
pub(crate) mod quiet_probe;
pub(crate) mod repeat;
mod scout;
pub(crate) mod shrink_attempts;
pub mod shrunk;
pub(crate) mod text_files;
pub(crate) mod timeout_probe;
pub(crate) mod trial;
pub(crate) mod unjudged;
pub(crate) mod unreachable_coverage;
