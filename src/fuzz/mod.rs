//! The commands that draw faults, or that test the tester.
//!
//! - `campaign` is `squall fuzz PROFILE` and `squall merge`, and `scripts` is `squall shrink`.
//! - `failure_modes` is `squall fuzz SCENARIO`, with its gate and its plan.
//! - `gallery` and `score` measure how well Squall finds planted bugs, and blames the right fault.

pub(crate) mod campaign;
pub(crate) mod failure_modes;
pub(crate) mod gallery;
pub(crate) mod score;
pub(crate) mod scripts;
