//! Reports as text, Markdown, HTML and JSON.

pub(crate) mod access;
pub mod batch;
pub(crate) mod blame_json;
pub(crate) mod cluster_state;
pub(crate) mod diagnosis;
pub(crate) mod figures;
pub mod html;
pub mod json;
pub(crate) mod links;
pub mod markdown;
mod over_time;
mod over_time_json;
pub(crate) mod page;
pub(crate) mod paired;
pub(crate) mod problems;
pub(crate) mod run_page;
mod terminal;
#[cfg(test)]
pub(crate) mod tests;
pub mod text;
pub(crate) mod times;
