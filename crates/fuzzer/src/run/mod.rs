//! Makes runs: `one` at a time, or many in a `pool`. The modules below this one simulate nothing, and use
//! no files or threads.

pub(crate) mod abandon;
pub(crate) mod beginning;
mod both;
pub(crate) mod cut_short;
pub(crate) mod determinism;
pub(crate) mod impossible_effects;
pub(crate) mod judged;
pub(crate) mod look;
pub(crate) mod message_kinds;
pub(crate) mod one;
pub(crate) mod panics;
pub(crate) mod pool;
pub(crate) mod repeat;
pub(crate) mod running;
pub(crate) mod text_files;
pub(crate) mod trial;
pub(crate) mod unreachable_coverage;
