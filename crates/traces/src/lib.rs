//! Writes the records of a run to files, in formats for people, programs and viewers, and reads histories.

mod chrome;
pub mod history;
mod history_lines;
mod json_lines;
mod shiviz;
mod text_lines;
mod trace_writer;

pub use chrome::ChromeTrace;
pub use history_lines::HistoryLines;
pub use json_lines::JsonLines;
pub use shiviz::ShiViz;
pub use text_lines::TextLines;
pub use trace_writer::{Format, KindName, TraceWriter};
