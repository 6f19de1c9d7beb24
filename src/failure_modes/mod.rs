//! The report of `squall fuzz SCENARIO`, whose runs `squall_fuzzer::survival` draws and judges.
//!
//! The [`Table`] collects the runs. `findings` joins the weak failure modes that one setting fixes.

mod answer;
mod difference;
mod findings;
mod notes;
mod table;
mod text;

pub(crate) use answer::Answer;
pub(crate) use difference::{Difference, Saved};
pub(crate) use table::{Table, condensed};
