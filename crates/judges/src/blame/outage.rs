//! The phases that get a blame: periods without an effective leader, and those under a leader that
//! `measure/phases` finds. The modules of `blame` call them outages.

use serde::{Serialize, Serializer};
use squall_core::ids::NodeId;
use squall_core::time::{Duration, Time};

/// A period in which no client could be served, or none was, and what was behind it.
///
/// Reports call it a *phase*. One [`ClientOutage`](crate::report::ClientOutage) may have several.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Outage {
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
    /// The fault with the greatest share of the blame, by its id or its place in the scenario; none if no
    /// fault is blamed. [`ExtendedReport::blames`](crate::report::ExtendedReport::blames) has all of them.
    pub fault: Option<String>,
}

impl Outage {
    /// When it ended.
    pub(super) fn end(&self) -> Time {
        self.from + self.length
    }
}

/// Writes a duration as its number of nanoseconds.
fn nanos<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_u64(duration.nanos())
}
