//! What a random run owes beyond safety, and by when: a leader, a commit, and service for its clients.

pub(crate) mod overload;
pub(crate) mod owed_after_settling;
pub(crate) mod owed_by_a_core;
pub(crate) mod owed_by_leaders;
pub(crate) mod owed_recovery;
pub(crate) mod probes;
pub(crate) mod stalled_followers;
