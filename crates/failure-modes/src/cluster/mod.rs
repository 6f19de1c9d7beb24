//! What follows from the user's scenario for all runs: its goal, its schedule and its capacity.

pub(super) mod automation;
pub(super) mod capacity;
pub(super) mod catch_up;
pub(super) mod demand;
pub(super) mod equal_nodes;
pub(super) mod goal;
pub(super) mod schedule;
pub(super) mod share_periods;
pub(super) mod standing_faults;
