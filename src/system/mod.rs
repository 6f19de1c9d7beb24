//! The operating system: files, the real clock, other processes and the server of `squall play`.
//!
//! None of it affects a record of a run. This module imports no other folder of the program.

pub(crate) mod build;
pub(crate) mod files;
pub(crate) mod play_server;
pub(crate) mod second_process;
pub(crate) mod stopwatch;
