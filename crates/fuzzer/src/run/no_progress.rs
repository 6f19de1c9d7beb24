//! Replaces `progress` in builds that show no progress.

/// Can't be constructed.
#[derive(Debug)]
pub enum Progress {}

impl Progress {
    /// Number of steps of a run.
    pub const STEPS: u64 = 1;

    /// Never called.
    pub const fn step(&self) {
        match *self {}
    }
}
