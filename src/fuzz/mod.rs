//! Random runs: drawing them, making failures small, and summing up many of them.

// This folder holds the commands that draw faults, or that test the tester:
//
// - `campaign` is `squall fuzz PROFILE` and `squall merge`, and `scripts` is `squall shrink`.
// - `failure_modes` is `squall fuzz SCENARIO`, with its gate and its plan.
// - `gallery` and `score` measure how well Squall finds planted bugs, and blames the right fault.

#[cfg(feature = "program")]
pub(crate) mod campaign;
#[cfg(feature = "program")]
pub(crate) mod failure_modes;
#[cfg(feature = "program")]
pub(crate) mod gallery;
#[cfg(feature = "program")]
pub(crate) mod score;
#[cfg(feature = "program")]
pub(crate) mod scripts;

#[cfg(feature = "program")]
pub use campaign::{
    Campaign, Covered, Empty, Group, Header, Mismatch, Missing, Reached, Regression, Sample, Seeds, Shard,
    Smallest,
};
pub use squall_fuzzer::fuzz::{
    Drawn, Failure, Resolver, SERIES, Shrink, Shrunk, Signature, Strategy, Trial, always_left_out, draw,
    left_out, slug_of,
};
