//! Turns a seed into the plan of a run, with its faults and its expectations.

pub(super) mod as_written;
pub(super) mod cluster_under_test;
pub(super) mod drawn_run;
pub(super) mod expectations;
pub(super) mod fault_size;
pub(super) mod faults;
pub(super) mod procedures;
pub(super) mod reader;
pub(super) mod same_load;
pub(super) mod script;
pub(super) mod thin_load;
