// @generated from commit a05d415d. Don't edit it: see tests/api/README.md.
use squall_core::plan::{Plan};
use squall_core::time::{Duration};
use squall_fuzzer::{FailureMode};
use std::option::{Option};
use std::string::{String};
fields!(struct FailureMode {name: String, runs: u64, failed: u64, reason: Option<String>, worst_outage: Duration, worst_run: Plan, worst_scenario: String, worst_group_outage: Duration, served_during_fault: f64, cost: Duration, is_degraded: bool, only_informs: bool, may_still_fail: Option<f64>, size: Option<String>, fails_the_table: bool, had_stale_reads: bool} ..);
