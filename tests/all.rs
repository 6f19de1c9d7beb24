//! All integration tests as one program, so that their shared code is built only once. `cargo test NAME::`
//! runs the tests of one folder or file. `tests/README.md` is the map.
//!
//! A test takes under two seconds. If it needs more, first look for a cheaper form: fewer rows, a lighter
//! load, or a run that ends with its answer. `tests/README.md` says what to do if there is none.

mod common;
#[path = "common/hunt.rs"]
mod hunt;

mod cli;
mod determinism;
mod docs;
mod fuzzer;
mod implementations;
mod judges;
mod programs;
mod raft;
mod real;
mod scenarios;
mod simulator;
mod source;
