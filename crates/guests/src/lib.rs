//! Guests: implementations of Raft in other languages than Rust, run as WebAssembly modules.
//!
//! A module exports three functions beside its memory. Each returns a place in the memory and a length, as
//! `place << 32 | length`:
//!
//! - `squall_about()`: a description of the software (`self_description`).
//! - `squall_buffer(length)`: room for an input.
//! - `squall_step(length)`: reads the input from that room, and returns the effects (`input`, `output`).
//!
//! The Go package in `go/` provides these functions. Squall can also build Go code into a module (`go`):
//! a solution of the Raft lab (`lab`), or any Raft on `net/rpc` (`go_package`).
//!
//! - **Each server is an instance of its own**, so servers share nothing. An instance starts from an image:
//!   the module is initialised once, and each instance begins with a copy of that memory (`image`).
//! - **Nothing of the machine gets in.** WASI preview 1 has a simulated clock, random bytes from the seed,
//!   standard output, and files on the simulated disk (`wasi`, `file_system`).
//! - **A guest can't harm a run.** A trap, an exceeded limit or an invalid effect ends its server with a
//!   message, and the run with a verdict (`node`, `exit_reason`).
//! - **Limits are counted, not measured**, so the verdict does not depend on the machine: work (`fuel`,
//!   `work_budget`), the stack (`code`) and memory (`limits`). A thread that runs a guest needs 2 MiB of
//!   stack, which is Rust's default.

mod code;
mod compiled;
mod content;
mod exit_reason;
mod file_system;
mod fuel;
mod go;
mod go_package;
mod image;
mod input;
mod lab;
mod limits;
mod machine_code;
mod module;
mod node;
mod optimiser;
mod out_of_fuel;
mod output;
mod prepare;
mod self_description;
mod software;
mod wasi;
mod work_budget;

pub use lab::lab;
pub use optimiser::finish_optimising;
pub use software::{Files, Guest};
