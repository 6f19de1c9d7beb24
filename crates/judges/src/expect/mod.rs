//! What is expected of a run: the expectations of its scenario, the safety rules that its faults waive, and
//! that it shows something.

pub(crate) mod expectations;
pub(crate) mod promised_options;
pub(crate) mod untested;
pub(crate) mod vacuity;
pub(crate) mod waivers;
