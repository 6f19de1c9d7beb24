//! Links from a report to the files that are written beside it.

use std::path::Path;

/// The text of a link to the page of a run.
pub(super) const PAGE_LINK: &str = "Watch this run: each message, and what led to it";

/// Relative URLs of the files that exist.
#[derive(Debug, Default)]
pub struct Links {
    /// The page to move through the run.
    pub(crate) page: Option<String>,
    /// The SVG file.
    pub(crate) picture: Option<String>,
}

/// The URL of `name.extension` from a file in the same folder. It needs no escaping in HTML or Markdown.
pub(crate) fn sibling(name: &Path, extension: &str) -> String {
    let encode = |byte: &u8| {
        if byte.is_ascii_alphanumeric() || b"-._".contains(byte) {
            char::from(*byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    let name: String = name.file_name().unwrap_or_default().as_encoded_bytes().iter().map(encode).collect();
    format!("{name}.{extension}")
}
