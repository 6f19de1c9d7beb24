//! Work that an interrupt cut short.

use serde::Serialize;
use squall_judges::format::{count, counted};
use std::fmt;

/// The progress at the time of the interrupt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Interruption {
    /// How many runs were made.
    pub runs: u64,
    /// Number of runs planned; none if unlimited.
    pub planned: Option<u64>,
}

impl fmt::Display for Interruption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.planned {
            Some(planned) => {
                write!(f, "interrupted after {} of {}", count(self.runs), counted(planned, "run"))
            }
            None => write!(f, "interrupted after {}", counted(self.runs, "run")),
        }
    }
}
