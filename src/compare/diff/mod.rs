//! Compares two reports on the same scenarios and seeds, made by two versions of some software.
//!
//! A [`Document`] is a report that was read: the output of `squall run --json`, the JSON summary of many
//! seeds, or the results of a study. A [`Difference`] compares two of them. This module uses no files,
//! threads or clocks.
//!
//! `read` turns each run of a report into a trial, whichever release wrote it. Trials with the same seed are
//! then compared by the rules of `squall_experiment`.

mod compare;
mod opening;
mod read;
mod scenario;
mod screen;
mod study;
#[cfg(test)]
mod tests;
mod text;
pub(super) mod values;

pub(crate) use compare::Difference;
pub(crate) use read::Document;
