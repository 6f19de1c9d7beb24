// @generated from commit 9c586f7. Don't edit it: see tests/api/README.md.
mod squall_crate;
mod core_crate;
mod describe_crate;
mod fuzzer_crate;
#[cfg(feature = "all")]
mod guests_crate;
mod judges_crate;
mod language_crate;
#[cfg(feature = "all")]
mod omnipaxos_crate;
#[cfg(feature = "all")]
mod openraft_crate;
#[cfg(feature = "all")]
mod raft_rs_crate;
mod scenarios_crate;
mod traces_crate;
