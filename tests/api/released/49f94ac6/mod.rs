// @generated from commit 49f94ac6. Don't edit it: see tests/api/README.md.
mod squall_crate;
mod core_crate;
mod describe_crate;
mod fuzzer_crate;
#[cfg(feature = "all")]
mod guests_crate;
mod judges_crate;
mod language_crate;
mod logs_crate;
#[cfg(feature = "all")]
mod omnipaxos_crate;
#[cfg(feature = "all")]
mod openraft_crate;
mod page_crate;
#[cfg(feature = "all")]
mod raft_rs_crate;
mod scenarios_crate;
mod traces_crate;
