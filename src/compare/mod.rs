//! The commands that set results side by side: `squall diff` for two reports, `squall compare` for
//! `implementations`, and `squall study` for a grid of parameters.
//!
//! All of them leave the question which side is better to `squall_experiment`.

pub(crate) mod diff;
pub(crate) mod implementations;
pub(crate) mod study;
