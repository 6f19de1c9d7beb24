//! The verdict on a history of operations that was read from a file.
//!
//! [`squall_core::history`] searches for a valid order. This module asks it about each key, shows the
//! operations that have no such order, and finds out whether the verdict rests on an assumption.

mod keys;
mod otherwise;
mod shown;

pub(crate) use keys::{Keys, word};
pub(crate) use otherwise::{Otherwise, Stated};
