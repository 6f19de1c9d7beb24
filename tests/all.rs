//! All integration tests as one program, so that their shared code is built only once. `cargo test NAME::`
//! runs the tests of one folder or file. `tests/README.md` is the map.
//!
//! A test should take a second or two. First look for a sharper form: a shorter scenario, a run that ends
//! with its answer, or the one seed that matters. If the test needs volume, take its seeds from `some_of`, or
//! else give it `#[ignore = "slow"]`. `.ci/run` takes all seeds and runs the slow tests, too:
//!
//! ```console
//! ALL_SEEDS=1 cargo test --release -- --include-ignored
//! ```

mod common;
#[path = "common/hunt.rs"]
mod hunt;

mod cli;
mod determinism;
mod docs;
mod fuzzer;
mod implementations;
mod judges;
mod raft;
mod real;
mod scenarios;
mod simulator;
mod source;
