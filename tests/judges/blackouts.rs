//! What holds of the figures and verdicts of service for any clients and timers.

use crate::common::{plan, report_of, some_of};
use crate::fuzzer::innocents::asked_seeds;
use squall_core::rng::{Stream, below};
use squall_core::time::Duration;
use squall_judges::Judgement;
use squall_report::Report;
use std::ops::Range;

const TIMERS: &[&str] = &[
    "",
    "like: Etcd",
    "like: Consul",
    r#"raft: (election_timeout: ("30s", "60s"), heartbeat: "1s")"#,
    "raft: (pre_vote: true, check_quorum: true, read: Index)",
];
const ARRIVALS: &[&str] = &[
    "count: 1, arrival: OpenLoop(rate: 30)",
    "count: 40, arrival: OpenLoop(rate: 50)",
    r#"count: 1, arrival: ClosedLoop(think: "10ms")"#,
    r#"count: 5, arrival: ClosedLoop(think: "200ms")"#,
];
const HABITS: &[&str] = &[
    r#"timeout: "500ms""#,
    r#"timeout: "60s""#,
    r#"timeout: "60s", retry_after: "300ms", sessions: true"#,
    r#"timeout: "400ms", breaker: (window: 2, cool_down: "1s")"#,
];
const MIXES: &[&str] = &["put: 1.0", "put: 0.5, get: 0.5", "put: 0.2, get: 0.8"];
const BLACKOUTS: &[&str] = &[
    "Crash(All)",
    "Pause(All)",
    "Crash(Majority)",
    "Partition(isolate: All)",
    "DiskStall(All)",
    "ApplyStall(All)",
];

/// A blackout of 3 s or more from 6 s on exceeds each of these.
const EXPECTATIONS: &str = r#"
    Downtime(of: Writes, at_most: "1s"),
    Availability(at_least: 0.95, during: Run),
    Availability(at_least: 0.8, during: Between("7s", "9s")),
    Latency(percentile: 99.9, at_most: "400ms"),
    Returns(within: "1s", after: At("6s")),
    Returns(within: "1s", after: At("6s"), to: 0.5, before: At("6s")),"#;

fn seeds() -> Range<u64> {
    asked_seeds().unwrap_or_else(|| some_of(0..100))
}

/// The scenario that a seed draws, with a blackout of this many seconds.
pub(crate) fn scenario(seed: u64, seconds: u64, expectations: &str) -> String {
    let mut stream = Stream::new(seed, "blackouts", 0, 0);
    let [timers, arrival, habits, mix, blackout] = [TIMERS, ARRIVALS, HABITS, MIXES, BLACKOUTS]
        .map(|choices| choices[below(stream.word(), choices.len() as u64) as usize]);

    let fault =
        if seconds > 0 { format!(r#"(at: "6s", for: "{seconds}s", do: {blackout})"#) } else { String::new() };
    format!(
        r#"(format: 1, name: "blackout", seed: {seed}, duration: "20s",
            cluster: (voters: 3, first_leader: 1, {timers}),
            clients: (start: "1s", {arrival}, {habits}, mix: ({mix})),
            faults: [{fault}], expect: [{expectations}])"#
    )
}

fn run(seed: u64, seconds: u64) -> (String, Report) {
    let text = scenario(seed, seconds, EXPECTATIONS);
    let report = report_of(&plan(&text));
    (text, report)
}

#[test]
fn a_healthy_cluster_passes() {
    for seed in seeds() {
        let (text, report) = run(seed, 0);
        assert!(!report.failed(), "{text}\n{:#?}", report.expectations);
        assert_eq!(report.clients.share_of_operations(), Some(1.0), "{text}");

        // Even a healthy leader may wait for its next message if two have overtaken each other.
        let slowest = Duration::from_nanos(report.service.latency.expect("successes").max);
        assert!(report.clients.longest_outage <= slowest, "{text}");
    }
}

#[test]
fn a_blackout_fails_every_expectation_that_it_exceeds() {
    for seed in seeds() {
        let (text, report) = run(seed, 4 + seed % 10);
        for expected in &report.expectations {
            assert_eq!(expected.verdict, Judgement::Failed, "{text}\n{expected:?}");
        }
    }
}

#[test]
fn a_longer_blackout_never_looks_better() {
    // The last operation before the end of a run may begin a little earlier or later.
    let slack = Duration::from_millis(500);
    for seed in seeds() {
        let shorter = run(seed, 1 + seed % 8).1.clients;
        let (text, longer) = run(seed, 14);
        let longer = longer.clients;
        assert!(longer.longest_outage + slack >= shorter.longest_outage, "{text}\n{shorter:?}\n{longer:?}");
        assert!(longer.downtime + slack >= shorter.downtime, "{text}\n{shorter:?}\n{longer:?}");
        assert!(longer.uptime <= shorter.uptime + slack, "{text}\n{shorter:?}\n{longer:?}");
        assert_eq!(longer.latency_p99, None, "{text}");
    }
}
