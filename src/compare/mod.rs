//! The commands that set results side by side: `squall diff` for two reports, `squall compare` for
//! `implementations`, and `squall study` for a grid of parameters.
//!
//! All of them leave the question which side is better to `experiment`.

#[cfg_attr(not(test), deprecated(note = "an internal of the program: use the JSON of `squall diff`"))]
pub(crate) mod diff;
#[cfg_attr(not(test), deprecated(note = "an internal of the program: use the JSON of `squall compare`"))]
#[allow(deprecated, reason = "it uses internals that are deprecated only for other crates")]
pub(crate) mod implementations;
pub(crate) mod study;

#[allow(deprecated, reason = "programs that use them get the warning")]
pub use implementations::{Against, Came, Cell, Comparison, FIGURES, OfFigure, OfRuns, OfScenario, Ran};
