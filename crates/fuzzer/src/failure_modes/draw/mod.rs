//! Turns a seed into the plan of a run, with its faults and its expectations.

pub(super) mod drawn_run;
pub(super) mod faults;
pub(super) mod testbed;
