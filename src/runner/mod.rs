//! Runs worlds: many in parallel, with progress, files and panics contained.

mod files;
pub mod gallery;
mod paired;
mod results;
pub(crate) mod score;
mod together;

pub use files::{
    LONGEST_REPORT, NewFile, is_stream, read_history, read_report, read_scenario,
    remove_unfinished_when_interrupted, report_when_interrupted, was_interrupted, writable_folder,
};
pub(crate) use files::{files_in, folder_of, go_on_unless};
pub use paired::paired_runs;
pub(crate) use paired::{tried_remedies, usually_blamed};
pub use results::{ResultsFile, ResultsReader};
pub use squall_fuzzer::runner::*;
pub(crate) use together::write_forms;
pub use together::write_together;
