//! The Rust programs of the last release's user docs. They use only paths in `squall`, as users do.
//!
//! Only a documented break may edit the files of this folder: see tests/README.md.

mod doc_comments;
#[expect(dead_code, reason = "it only has to compile")]
mod names;
#[path = "primary-with-backups.rs"]
#[expect(dead_code, reason = "its program is not run here")]
mod primary_with_backups;
