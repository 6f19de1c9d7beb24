//! Reports as text, Markdown, HTML and JSON.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
#![expect(missing_docs, reason = "only Squall uses this crate, and many names say enough")]

pub mod access;
pub mod batch;
pub mod blame_json;
pub mod ci;
pub mod cluster_state;
pub mod code_spans;
pub mod comparison;
pub mod diagnosis;
mod elections;
pub mod figures;
pub mod html;
pub mod json;
pub mod json_document;
pub mod links;
mod load;
pub mod markdown;
#[cfg(test)]
#[path = "../../../tests/common/markup.rs"]
mod markup;
mod model_state;
mod over_time;
mod over_time_json;
pub mod page;
pub mod problems;
mod replication;
pub mod report_files;
pub mod run_page;
pub mod service_json;
mod strip;
mod terminal;
mod terms;
pub(crate) mod tested;
#[cfg(test)]
mod tests;
pub mod text;
pub mod times;

use squall_judges::RunVerdict;

/// A verdict in words. `undone` says why the command has not done all that was asked for, if it has not.
/// A pass would then contradict the exit code.
pub fn verdict_words(verdict: RunVerdict, undone: Option<&str>) -> String {
    match undone {
        Some(why) if verdict == RunVerdict::Pass => format!("incomplete, {why}"),
        _ => verdict.to_string(),
    }
}
