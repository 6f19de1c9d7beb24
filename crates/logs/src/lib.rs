//! Finds the state of a cluster, its outages and their causes in the logs of etcd, Consul, Nomad and Vault.
//! This is the inside of `squall diagnose`.
//!
//! `read` streams bytes into two bounded lists: events, each a fact with its time and place, and runs of
//! complaints. It also keeps what scrapes of etcd's metrics say. `known` is the table of complaints whose
//! meaning is known. `judge` makes a diagnosis of all that. None of them opens a file.
//!
//! ```
//! let log = "2026-01-05 10:00:00.000000 I | raft: 8e9e05c52164694d became leader at term 2\n";
//! let mut logs = squall_logs::Logs::default();
//! logs.read("etcd.log", log.as_bytes())?;
//! assert_eq!(logs.diagnose().clusters[0].leaders[0].term, Some(2));
//! # Ok::<(), squall_logs::Unreadable>(())
//! ```

mod cause;
mod diagnosis;
mod event;
mod judge;
mod known;
mod read;
mod state;
#[cfg(test)]
mod tests;
mod text;
mod time;

pub use cause::{Cause, Certainty};
pub use diagnosis::{
    Bound, Bucket, Campaigns, Cluster, Complaint, Diagnosis, Evidence, Explanation, FailedWrites, File,
    Finding, Level, Member, Metrics, Origin, Outage, Reign, System,
};
pub use read::{Logs, Unreadable};
pub use state::{State, StateAtEnd, StatePeriod};
pub use text::printable;
pub use time::{Span, Time};
