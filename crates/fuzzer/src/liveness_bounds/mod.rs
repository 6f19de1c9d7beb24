//! What a random run owes beyond safety, and by when: a leader, a commit, and service for its clients.
//!
//! - `owed_after_settling`: the bounds that follow from the drawn timers and load, if they fit into the run.
//! - `owed_recovery`: generous bounds for the rest. A run goes on until it has met or missed them.
//! - `owed_by_a_core`: the same where faults end only for a quorum.
//! - `owed_by_leaders`: what leaders owe during the faults.
//! - `event_limit`: the most events that a run may take.
//! - `probes`: runs that go on from the middle of another one.

pub(crate) mod event_limit;
pub(crate) mod overload;
pub(crate) mod owed_after_settling;
pub(crate) mod owed_by_a_core;
pub(crate) mod owed_by_leaders;
pub(crate) mod owed_recovery;
mod possible_members;
pub(crate) mod probes;
pub(crate) mod stalled_followers;
