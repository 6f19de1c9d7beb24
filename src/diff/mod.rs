//! Compares two reports on the same scenarios and seeds, made by two versions of some software.
//!
//! A [`Document`] is a report that was read: the output of `squall run --json`, the JSON summary of many
//! seeds, or the results of a study. A [`Difference`] compares two of them. This module uses no files,
//! threads or clocks.
//!
//! **At most one comparison in 20 reports a regression by chance**, however many figures it has. The judged
//! figures share this error rate; figures that are only shown have their own, so they don't make judgements
//! less sensitive.
//!
//! **Reports are compared in pairs of runs with the same seed** (`render/paired`). A run that passed and now
//! fails needs no interval.

mod compare;
mod figure;
mod read;
mod study;
mod text;
mod values;

pub use compare::{Change, Counted, Difference, OfScenario, Parameter, Turn};
pub use figure::{Figure, Wish};
pub(crate) use figure::{available, share};
pub use read::{Document, OfRun, Runs};
pub use study::{Columns, Measured, OfCell, OfQuantity, OfStudy, Study};
pub use values::{FEWEST, Ruling, Values};
