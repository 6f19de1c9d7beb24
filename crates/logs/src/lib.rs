//! Finds leaders, outages and their causes in the logs of etcd, Consul, Nomad and Vault. This is the inside
//! of `squall diagnose`.
//!
//! `read` streams bytes into a bounded list of events, each a fact with its time and place, and keeps what
//! scrapes of etcd's metrics say. `judge` works out whose events they are, aligns the clocks, and applies the
//! rules. Neither opens a file.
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
mod read;
#[cfg(test)]
mod tests;
mod text;
mod time;

pub use cause::{Cause, Certainty};
pub use diagnosis::{
    Bucket, Campaigns, Cluster, Diagnosis, Evidence, Explanation, FailedWrites, File, Finding, Member,
    Metrics, Outage, Reign, System,
};
pub use read::{Logs, Unreadable};
pub use text::printable;
pub use time::{Span, Time};
