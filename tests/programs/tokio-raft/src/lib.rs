// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! A small Raft on tokio: elections, replication and persistence, as in figure 2 of the Raft paper.
//!
//! One task owns the state of a server. It takes events from a channel and a timer, and spawns a task for
//! each call. `simulate.rs` connects it to Squall.

mod message;
mod platform;
mod server;
#[cfg(test)]
mod simulate;

pub use message::{Entry, Message};
pub use platform::{Platform, Saved};
pub use server::{Raft, Role};

#[path = "../names.rs"]
mod names;
