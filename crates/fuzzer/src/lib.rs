//! Makes runs, draws and shrinks random ones, and offers both as tests for a crate. See the crate `squall`.

pub mod fuzz;
pub mod runner;
pub mod study;
pub mod testing;
