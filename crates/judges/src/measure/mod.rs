//! Measures a run from its records: leaders, elections and their obstacles, service, lags and counts.
//!
//! `metrics` is the observer that feeds all the others. `leadership` says what counts as a leader.

pub(crate) mod acts;
pub(crate) mod adapter_hints;
pub(crate) mod adapter_omissions;
pub(crate) mod blocked_traffic;
pub(crate) mod breakers;
pub(crate) mod clocks;
pub(crate) mod counters;
pub(crate) mod elections;
pub(crate) mod fault_sources;
pub(crate) mod faults;
pub(crate) mod floods_and_forgeries;
pub(crate) mod headway;
pub(crate) mod inboxes;
pub(crate) mod laggards;
pub(crate) mod lags;
pub(crate) mod leadership;
pub(crate) mod ledger;
pub(crate) mod metrics;
pub(crate) mod obstacles;
pub(crate) mod options_in_force;
pub(crate) mod orders;
pub(crate) mod phases;
pub(crate) mod refusal_counts;
pub(crate) mod service;
pub(crate) mod split_brain;
pub(crate) mod standstills;
pub(crate) mod statistics;
pub(crate) mod timeline;
