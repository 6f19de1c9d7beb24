//! Makes runs: one at a time, or many in a pool. A panic within a run becomes an error.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
//!
//! It is optimised, and has the one compiled copy of the world: see [`Running`].

mod abandon;
mod beginning;
mod both;
mod determinism;
mod impossible_effects;
mod judged;
mod look;
mod message_kinds;
mod one;
mod panics;
mod pool;
mod repeat;
mod running;
mod signature;
pub mod study;
mod text_files;
mod trial;
mod unreachable_coverage;

pub use abandon::abandoning_when;
pub use beginning::Beginning;
pub use determinism::{Checkpoints, Difference, Window, advice_for, compare, parse_checkpoints};
pub use impossible_effects::on_impossible_effect;
pub use judged::JudgedRun;
pub use look::{Look, look};
pub use message_kinds::{kind_name, kind_name_in, kind_names};
pub use one::{PROGRESS_STEPS, Run};
pub use panics::{Panicked, contain};
pub use pool::{in_order, in_turns};
pub use repeat::{is_deterministic, is_repeated, keep_own_violation, repeat};
pub use running::{Running, Watcher};
pub use signature::{Failure, Signature, expectation_name, slug_of};
pub use text_files::{FileError, TextError, error, is_standard_input, open_text, read_text};
pub use trial::{judged_trial, watched_trial};
pub use unreachable_coverage::out_of_reach;
