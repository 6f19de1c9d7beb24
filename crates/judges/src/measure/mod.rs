//! Measures a run from its records: leaders, elections and their obstacles, service, lags and counts.
//!
//! `metrics` is the observer that feeds all the others. `leadership` says what counts as a leader, and
//! `election_record` what counts as a failover.

pub mod acts;
pub(crate) mod adapter_hints;
#[expect(missing_docs, reason = "blame reads fields whose names say enough")]
pub mod adapter_omissions;
pub(crate) mod blocked_traffic;
pub(crate) mod breakers;
pub(crate) mod catch_ups;
pub(crate) mod clocks;
mod contacts;
pub(crate) mod counters;
pub(crate) mod election_record;
pub(crate) mod elections;
mod failovers;
pub mod fault_sources;
pub(crate) mod faults;
pub(crate) mod floods_and_forgeries;
pub mod headway;
pub(crate) mod inboxes;
pub(crate) mod laggards;
pub mod lags;
pub(crate) mod leadership;
#[expect(missing_docs, reason = "blame reads fields whose names say enough")]
pub mod ledger;
#[expect(missing_docs, reason = "blame reads fields whose names say enough")]
pub(crate) mod metrics;
pub(crate) mod obstacles;
pub mod options_in_force;
pub(crate) mod orders;
pub mod phases;
mod pre_votes;
pub(crate) mod refusal_counts;
pub(crate) mod rounds;
#[expect(missing_docs, reason = "blame reads fields whose names say enough")]
pub mod service;
pub mod snapshot_transfer;
pub(crate) mod split_brain;
pub(crate) mod standstills;
pub(crate) mod statistics;
mod tenures;
pub(crate) mod timeline;
pub(crate) mod two_leaders;
pub(crate) mod utilisation;
