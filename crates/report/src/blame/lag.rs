//! Lags: a member has not applied entries that were committed an election timeout before.

use super::Blame;
use serde::Serialize;
use squall_core::ids::NodeId;
use squall_core::time::Time;
use squall_judges::measure::lags::LagSpan;

/// A period in which a member lagged, and what was behind it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Lag {
    /// The member.
    pub node: NodeId,
    /// When the first entry that it missed was committed, or when it became a member.
    #[serde(rename = "from_ns")]
    pub from: Time,
    /// When it had caught up or was removed; none if it lagged to the end.
    #[serde(rename = "to_ns")]
    pub to: Option<Time>,
    /// The greatest number of entries by which it lagged.
    pub entries: u64,
    /// Number of snapshots that it installed meanwhile.
    pub snapshots: u64,
    /// Number of snapshots that leaders began to send to it meanwhile; 0 unless the run records these.
    pub snapshots_sent: u64,
    /// The reason, if a fault or overload explains it.
    pub why: Option<String>,
    /// What kept the entries from it.
    #[serde(rename = "fault", serialize_with = "Blame::serialize_main_fault")]
    pub blame: Blame,
}

impl Lag {
    pub(super) const fn new(span: &LagSpan, why: Option<String>, blame: Blame) -> Self {
        let LagSpan { node, from, to, entries, snapshots, snapshots_sent } = *span;
        Self { node, from, to, entries, snapshots, snapshots_sent, why, blame }
    }
}
