//! Writes the records of a run to files, in formats for people, programs and viewers, and reads histories.

mod chrome;
pub mod history;
mod history_lines;
mod json_lines;
mod scribe;
mod shiviz;
mod text_lines;

pub use chrome::ChromeTrace;
pub use history_lines::HistoryLines;
pub use json_lines::JsonLines;
pub use scribe::{Format, KindName, Scribe};
pub use shiviz::ShiViz;
pub use text_lines::TextLines;
