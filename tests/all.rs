//! All integration tests as one program, so that their shared code is built only once. `cargo test NAME::`
//! runs the tests of one file.
//!
//! A test that takes more than ten seconds has `#[ignore = "slow"]`, unless it writes a golden file.
//! `.ci/run` runs these too.

mod adapters;
mod blame;
mod bring_your_own;
mod catalogue;
mod ci_guide;
mod cli;
mod cluster;
mod comments;
mod common;
mod corruption;
mod decisive;
mod determinism;
mod duties;
mod expectations;
mod explain;
mod faults;
mod figures;
mod flow;
mod fuzz;
mod fuzzing_guide;
mod gallery;
mod guide;
mod handovers;
mod hunt;
mod labs;
mod layers;
mod leaders;
mod lost_writes;
mod manual;
mod nothing_shown;
mod outages;
mod overload;
mod own_software;
mod partial;
mod priorities;
mod quirks;
mod raft;
mod reads;
mod real;
mod recovery;
mod regressions;
mod scenarios;
mod sessions;
mod settled_core;
mod shipped;
mod shrink;
mod shrink_expectations;
mod sites;
mod situations;
mod statistics;
mod storms;
mod studies;
mod systems;
mod traces;
mod triggers;
mod twin;
mod unshielded;
mod world;
