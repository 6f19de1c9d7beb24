//! Judges a run by its records: verdicts, figures and causes. See the crate `squall`.

pub mod report;
