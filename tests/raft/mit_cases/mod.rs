//! The cases by which students of MIT's course 6.5840 judge their Raft, rewritten for a simulated cluster.
//! The requirements are the lab's. `lab.rs` builds, cuts and crashes the cluster, and checks all safety
//! rules.
//!
//! Each case runs with many seeds. With the odd ones pre-vote, check-quorum and sticky servers are on.

mod agreement;
mod elections;
mod lab;
mod persistence;
mod snapshots;
