//! Rafts that are not written in Rust, as guests: WebAssembly modules behind Squall's seam.
//!
//! A module exports three functions beside its memory. Each returns a place in the memory and a length, as `place << 32 | length`:
//!
//! - `squall_about()`: a text that says what the software is (`about`).
//! - `squall_buffer(length)`: room for an input.
//! - `squall_step(length)`: takes the input in that room, and returns what is to be done (`input`, `output`).
//!
//! The Go package in `go/` does this for whoever writes Go.
//!
//! - **Each server is an instance of its own**, so servers share nothing. An instance starts from an image: the module is initialised once,
//!   and what its memory holds then is where all of them begin (`image`).
//! - **Nothing of the machine gets in.** Of WASI there is what a language's runtime needs: a clock that shows the simulated time, chance from
//!   the seed, text for people, and files on the simulated disk (`wasi`, `file_system`).
//! - **A guest can't harm a run.** A trap, an endless loop, too much memory or an effect that makes no sense ends its server with a message,
//!   and the run with a verdict (`node`).
//! - **An endless loop is found by counting**, so the verdict does not depend on the machine (`code`).

mod about;
mod code;
mod file_system;
mod image;
mod input;
mod limits;
mod module;
mod node;
mod output;
mod shape;
mod software;
mod wasi;

pub use software::{Files, Guest};
