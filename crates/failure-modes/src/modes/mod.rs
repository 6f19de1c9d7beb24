//! The failure modes: what fails, how much of a cluster it takes away, and how large each fault is.

pub(super) mod layout;
pub(super) mod list;
pub(super) mod mode;
pub(super) mod revision;
pub(super) mod row_id;
pub(super) mod sizes;
