//! Reads histories of client operations from files: Jepsen's, Squall's own, and those of other test suites.

mod event;
pub mod form;
mod layout;
mod lines;
pub mod mistake;
mod order;
mod parser;
pub mod read;
#[cfg(test)]
mod read_tests;
pub mod value;
