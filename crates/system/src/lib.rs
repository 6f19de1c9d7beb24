//! The operating system: files, the real clock, progress bars, other processes and the server of `squall
//! play`.
//!
//! None of it affects a record of a run.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
#![expect(missing_docs, reason = "only Squall uses this crate, and many names say enough")]

pub mod build;
pub mod files;
pub mod lab;
pub mod play_server;
pub mod progress;
pub mod second_process;
pub mod stopwatch;
