//! Rafts that are not written in Rust, as guests: WebAssembly modules behind Squall's seam.
//!
//! A module exports three functions beside its memory. Each returns a place in the memory and a length, as `place << 32 | length`:
//!
//! - `squall_about()`: a text that says what the software is (`self_description`).
//! - `squall_buffer(length)`: room for an input.
//! - `squall_step(length)`: takes the input in that room, and returns what is to be done (`input`, `output`).
//!
//! The Go package in `go/` does this for whoever writes Go.
//!
//! - **Each server is an instance of its own**, so servers share nothing. An instance starts from an image: the module is initialised once,
//!   and what its memory holds then is where all of them begin (`image`).
//! - **Nothing of the machine gets in.** WASI preview 1 has a clock that shows the simulated time, chance from the seed, text for people,
//!   and files on the simulated disk (`wasi`, `file_system`).
//! - **A guest can't harm a run.** A trap, an exceeded limit or an effect that makes no sense ends its server with a message, and the run
//!   with a verdict (`node`, `last_words`).
//! - **Limits are counted, not measured**, so the verdict does not depend on the machine: work (`fuel`, `work_budget`), the stack (`code`) and
//!   memory (`limits`). A thread that runs a guest needs 2 MiB of stack, which is Rust's default.

mod code;
mod compiled;
mod exit_reason;
mod file_system;
mod fuel;
mod image;
mod input;
mod lab;
mod limits;
mod log_shape;
mod module;
mod node;
mod out_of_fuel;
mod output;
mod prepare;
mod self_description;
mod software;
mod wasi;
mod work_budget;

#[doc(hidden)]
pub use lab::lab;
pub use software::{Files, Guest};
