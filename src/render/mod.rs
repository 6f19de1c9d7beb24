//! Reports as text, Markdown, HTML and JSON.

pub(crate) mod access;
pub mod batch;
pub(crate) mod blame_json;
pub(crate) mod ci;
pub(crate) mod cluster_state;
pub(crate) mod code_spans;
mod comparison;
pub(crate) mod diagnosis;
mod elections;
pub(crate) mod figures;
pub mod html;
pub mod json;
pub(crate) mod json_document;
pub(crate) mod links;
mod load;
pub mod markdown;
mod model_state;
mod over_time;
mod over_time_json;
pub(crate) mod page;
pub(crate) mod problems;
mod replication;
pub(crate) mod report_files;
pub(crate) mod run_page;
pub(crate) mod service_json;
mod strip;
mod terminal;
mod terms;
pub(crate) mod tested;
#[cfg(test)]
pub(crate) mod tests;
pub mod text;
pub(crate) mod times;

use squall_judges::report::RunVerdict;

/// A verdict in words. `undone` says why the command has not done all that was asked for, if it has not.
/// A pass would then contradict the exit code.
pub(crate) fn verdict_words(verdict: RunVerdict, undone: Option<&str>) -> String {
    match undone {
        Some(why) if verdict == RunVerdict::Pass => format!("incomplete, {why}"),
        _ => verdict.to_string(),
    }
}
