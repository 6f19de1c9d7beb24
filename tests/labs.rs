//! The cases by which students of MIT's course 6.5840 judge their Raft, rewritten for a simulated cluster.
//! The requirements are the lab's. `labs/lab.rs` builds, cuts and crashes the cluster, and checks all safety
//! rules.
//!
//! Each case runs with many seeds. With the odd ones pre-vote, check-quorum and sticky servers are on.

#[path = "labs/agreement.rs"]
mod agreement;
#[path = "labs/elections.rs"]
mod elections;
#[path = "labs/lab.rs"]
mod lab;
#[path = "labs/persistence.rs"]
mod persistence;
#[path = "labs/snapshots.rs"]
mod snapshots;
