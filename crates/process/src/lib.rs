//! Runs a Raft of any language as a child process, which Squall steps in simulated time.
//!
//! - `protocol` has the lines of JSON that both sides write; `docs/reference/process.md` describes them.
//! - `child` owns one process, and bounds the time and memory that it can cost.
//! - `program` is the software. It lends a child to each run, which hosts all nodes of that run.
//! - `node` is the replica, which blocks at syncs and snapshots. Its `instance` asks the child for steps, and
//!   its `machine` turns the answers into effects.
//! - `message` is what travels between nodes, and `requests` follows the commands that they forward.
//! - `memory` answers for a node that gets the same inputs as an earlier one.
//! - `witness` repeats some nodes in another child, to check that they are deterministic.
//!
//! A child that ends, hangs or breaks the protocol ends the command. Such a failure may depend on the
//! machine, so it never becomes the verdict of a run.

#![cfg(unix)]

mod child;
mod instance;
mod machine;
mod memory;
mod message;
mod node;
mod program;
mod protocol;
mod requests;
mod witness;

pub use memory::remember_answers;
pub use program::{Program, Trouble};
