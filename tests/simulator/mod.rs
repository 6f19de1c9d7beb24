//! The simulated world: what networks, disks, hosts and faults do to a running cluster, and its traces.
//!
//! `allocations.rs` is a test program of its own.

mod corruption;
mod faults;
mod overload;
mod situations;
mod tcp;
mod traces;
mod triggers;
mod world;
