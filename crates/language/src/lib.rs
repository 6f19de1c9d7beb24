//! The language of scenarios, and whose Raft a scenario may ask for.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.

pub mod adapters;
pub mod scenario;
