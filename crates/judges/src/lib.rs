//! Judges a run by its records: verdicts, figures and causes. See the crate `squall`.
//!
//! Imports run one way: `words`, `measure`, then `expect` and `blame`, then [`report`].

mod blame;
mod contracts;
mod expect;
mod measure;
pub mod report;
mod words;
