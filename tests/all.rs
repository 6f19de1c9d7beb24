//! All integration tests as one program, so that their shared code is built only once. `cargo test NAME::` runs the tests of one file.
//!
//! A test that takes more than ten seconds has `#[ignore = "slow"]`, unless it writes a golden file. `.ci/run` runs these too.

mod adapters;
mod bring_your_own;
mod catalogue;
mod ci_guide;
mod cli;
mod cluster;
mod common;
mod corruption;
mod determinism;
mod duties;
mod expectations;
mod explain;
mod faults;
mod flow;
mod fuzz;
mod gallery;
mod guide;
mod handovers;
mod hunt;
mod labs;
mod layers;
mod leaders;
mod nothing_shown;
mod outages;
mod overload;
mod own_software;
mod partial;
mod priorities;
mod raft;
mod reads;
mod regressions;
mod scenarios;
mod sessions;
mod settled_core;
mod shipped;
mod shrink;
mod situations;
mod statistics;
mod storms;
mod studies;
mod traces;
mod triggers;
mod twin;
mod world;
