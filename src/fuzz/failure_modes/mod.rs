//! The report of `squall fuzz SCENARIO`, whose runs `squall_fuzzer::failure_modes` draws and judges.
//!
//! The [`Table`] collects the runs, and the [`TableReport`] sums them up. Its `findings` join the rows that fail
//! alike, and its `plan` changes the user's file so that they pass. A [`SavedTable`] table can be a [`Baseline`],
//! and the [`Gate`] then decides the verdict. The `page` shows all that with pictures.

mod baseline;
#[cfg(test)]
mod examples;
mod findings;
mod gate;
mod notes;
pub(crate) mod page;
mod plan;
mod report;
mod saved;

mod text;
mod variants;
mod version;
mod workers;

pub(crate) use baseline::Baseline;
pub(crate) use gate::{Difference, Gate};
pub(crate) use report::TableReport;
pub(crate) use saved::SavedTable;
pub(crate) use variants::Variants;
pub(crate) use workers::follow_up;
