//! What a `setting` of the timers `costs` on real machines.
//!
//! `calm_trials` show the time to fail over. `fragility` shows how many `stalls` depose a healthy leader.

pub(crate) mod calm_trials;
pub(crate) mod costs;
pub(crate) mod fragility;
pub(crate) mod setting;
pub(crate) mod stalls;
mod threshold;
