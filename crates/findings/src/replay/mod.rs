//! Repeats a run to explain it: which mistake broke a rule, and whether a fault or an obstacle caused an
//! outage.

mod ballots;
pub(crate) mod idle_candidate;
pub(crate) mod likelihood;
pub(crate) mod proof;
pub(crate) mod violation_chain;
pub(crate) mod without_obstacle;
