//! The phases that get a blame: periods without an effective leader, and those under a leader that
//! `measure/phases` finds. The modules of `blame` call them outages.

use super::Blame;
use serde::{Serialize, Serializer};
use squall_core::ids::NodeId;
use squall_core::time::{Duration, Time};

/// A period in which no client could be served, or none was, and what was behind it.
///
/// Reports call it a *phase*. One [`ClientOutage`](squall_judges::ClientOutage) may have several.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Outage {
    /// Its place among the outages of its run, from 0.
    #[serde(skip)]
    pub place: usize,
    /// When it began.
    #[serde(rename = "from_ns")]
    pub from: Time,
    /// How long it lasted.
    #[serde(rename = "length_ns", serialize_with = "nanos")]
    pub length: Duration,
    /// The effective leader during the outage, if any.
    pub leader: Option<NodeId>,
    /// The reason, as a sentence without its full stop.
    pub why: String,
    /// The faults and settings that are to blame.
    #[serde(rename = "fault", serialize_with = "Blame::serialize_main_fault")]
    pub blame: Blame,
}

impl Outage {
    /// When it ended.
    pub fn end(&self) -> Time {
        self.from + self.length
    }
}

/// Writes a duration as its number of nanoseconds.
fn nanos<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_u64(duration.nanos())
}
