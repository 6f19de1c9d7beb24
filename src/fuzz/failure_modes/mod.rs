//! The report of `squall fuzz SCENARIO`, whose table `squall_failure_modes` makes.
//!
//! A [`TableReport`] has the rows and the verdict. Its `findings` join the rows that fail alike, and its
//! `fix` changes the user's file so that they pass. A [`SavedTable`] can be a [`TableBaseline`], and the
//! [`Gate`] then decides the verdict. `text`, `notes` and the `page` put all that into words and pictures.

mod baseline;
#[cfg(test)]
mod examples;
mod findings;
mod fix;
mod gate;
mod notes;
pub(crate) mod page;
mod report;
mod saved;

#[cfg(test)]
mod tests;
mod text;
mod variants;
mod version;
mod workers;

pub(crate) use baseline::TableBaseline;
pub(crate) use gate::{Difference, Gate};
pub(crate) use report::TableReport;
pub(crate) use saved::SavedTable;
pub(crate) use variants::Variants;
pub(crate) use workers::{follow_up, run_as_written};
