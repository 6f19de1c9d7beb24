//! Judges a run by its records: verdicts, figures and causes.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
//!
//! Imports run one way: `words`, `measure`, then `expect` and `blame`, then [`report`].

mod blame;
mod contracts;
mod expect;
mod measure;
pub mod report;
mod words;
