// @generated from commit 8bf8d842. Don't edit it: see tests/api/README.md.
use squall_core::time::{Duration};
use squall_judges::report::{ServiceFigures};
use std::option::{Option};
fields!(struct ServiceFigures {operations: u64, done: u64, observed: Duration, uptime: Duration, deadline: Duration, mean_wait: Option<Duration>, outages: u64, downtime: Duration, longest_outage: Duration, latency_p50: Option<Duration>, latency_p90: Option<Duration>, latency_p99: Option<Duration>} ..);
