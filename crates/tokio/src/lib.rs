//! Runs a Raft that is written for tokio. Users know this crate as `squall::tokio`.
//!
//! Each start of a node gets a real tokio runtime with a paused clock. A step of the simulation moves that
//! clock, hands the tasks one input, and runs them until all wait. Meanwhile the tasks ask for things through
//! free functions such as [`call`], as they do with `tokio::spawn`. These requests become the step's effects.
//!
//! | File | Job |
//! |---|---|
//! | `node`, `tasks`, `disk` | what an adapter implements, and what its tasks call |
//! | `bridge` | the software as a whole: what it lacks and hides |
//! | `process` | one node from its start to its crash: turns inputs into tasks, and actions into effects |
//! | `runtime` | tokio: the clock, the next timer, panics and threads |
//! | `running` | the node whose tasks this thread is running |
//! | `message`, `command`, `role` | how messages, commands and roles are encoded |
//! | `log`, `texts`, `clients` | the entries that a node saves and applies, and the requests that wait |
//! | `watchdog`, `suspects` | tell mistakes of the adapter, and causes of nondeterminism |
//!
//! Tokio needs `--cfg tokio_unstable` to seed `select!`, to tell its next timer, and to stop at a panic.
//! Without that flag this crate compiles, and refuses every run. Its tests are in `tests/tokio`.

#![cfg_attr(not(tokio_unstable), allow(dead_code))]

mod bridge;
mod clients;
mod command;
pub mod disk;
mod log;
mod message;
mod node;
#[cfg(tokio_unstable)]
mod process;
mod role;
mod running;
#[cfg(tokio_unstable)]
mod runtime;
mod suspects;
mod tasks;
mod texts;
mod watchdog;

pub use bridge::Bridge;
pub use node::Node;
pub use tasks::{apply, call, election_timeout, heartbeat, random, receive, send, set_status};
