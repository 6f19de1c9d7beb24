// @generated from commit 8bf8d842. Don't edit it: see tests/api/README.md.
use squall_core::plan::{Plan, Profile, Transport};
use squall_core::time::{Duration};
use squall_fuzzer::{FailureMode, FuzzReport, Fuzzer};
use squall_fuzzer::fuzz::{Strategy};
use squall_fuzzer::runner::{Hunt, Run};
use squall_judges::report::{RunVerdict};
use squall_language::adapters::{SharedSoftware};
use squall_language::scenario::{Errors};
use std::num::{NonZeroU64};
use std::option::{Option};
use std::result::{Result};
use std::string::{String};
use std::vec::{Vec};
fields!(['a] struct Hunt<'a> {profile: &'a Profile, strategy: Strategy, events: Option<NonZeroU64>, software: Option<SharedSoftware>, has_coverage: bool, has_blame: bool, recover_within: Option<Duration>, series: NonZeroU64, transport: Transport} ..);
fields!(struct FailureMode {name: String, runs: u64, failed: u64, reason: Option<String>, worst_outage: Duration, worst_run: Plan, worst_scenario: String, worst_group_outage: Duration, served_during_fault: f64, cost: Duration, is_degraded: bool, only_informs: bool, may_still_fail: Option<f64>} ..);
fields!(struct FuzzReport {verdict: RunVerdict, layout: String, failure_modes: Vec<FailureMode>, not_tested: Vec<(String, String)>} ..);
function!(['plan, 'run] fn <Run<'plan, 'run>>::over, (SharedSoftware, &str) -> Result<Run<'plan, 'run>, Errors>);
function!(fn <Fuzzer>::over, (SharedSoftware, &str) -> Result<Fuzzer, Errors>);
