//! Draws the plan of a random run from a profile and a seed. Start with `plan`.

pub(crate) mod features;
pub(crate) mod labels;
pub(crate) mod membership_changes;
pub(crate) mod plan;
pub(crate) mod retries;
pub(crate) mod timers;
