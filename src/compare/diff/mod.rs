//! Compares two reports on the same scenarios and seeds, made by two versions of some software.
//!
//! A [`Document`] is a report that was read: the output of `squall run --json`, the JSON summary of many
//! seeds, or the results of a study. A [`Difference`] compares two of them. This module uses no files,
//! threads or clocks.
//!
//! Runs with the same seed are compared by the rules of `experiment`.

mod compare;
mod figure;
mod read;
mod screen;
mod study;
mod text;
mod values;

pub use crate::experiment::{FEWEST, Ruling, Values, Wish};
pub(crate) use compare::Metrics;
pub use compare::{Change, Counted, Difference, OfScenario, Parameter, Turn};
pub use figure::Figure;
pub use read::{Document, OfRun, Runs};
pub use study::{Columns, Measured, OfCell, OfQuantity, OfStudy, Study};
