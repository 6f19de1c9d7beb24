//! The adapter for Omni-Paxos. tests/raft/partial.rs shows that it recovers where Raft does not.

use crate::common::{report_of, some_of};
use squall_core::check::Verdict;
use squall_core::ids::NodeId;
use squall_core::plan::{Implementation, Plan};
use squall_core::trace::{Body, Record};
use squall_judges::{Judgement, RunVerdict};
use squall_report::Report;
use squall_runner::Run;
use std::path::Path;

/// A scenario that is shipped, for Omni-Paxos.
fn shipped(name: &str) -> Plan {
    let text = std::fs::read_to_string(format!("scenarios/{name}.ron")).expect("a shipped scenario");
    let read = squall_language::scenario::read_for(&text, Some(Implementation::OmniPaxos));
    read.unwrap_or_else(|errors| panic!("{}", errors.render(name, &text, false))).0
}

fn report(plan: &Plan) -> Report {
    report_of(&Plan { seed: 1, ..plan.clone() })
}

/// A breaker would drop messages within a session, which must be lossless.
#[test]
#[ignore = "adapters"]
fn breakers_between_nodes_are_refused_at_their_place() {
    let text = r#"(format: 1, name: "x", duration: "5s", cluster: (voters: 3, implementation: OmniPaxos,
        rpc: (breaker: (window: 8, open_at: 0.5, cool_down: "500ms"))))"#;
    let shown =
        squall_language::scenario::read(text).expect_err("too much asked for").render("x.ron", text, false);
    for part in ["`OmniPaxos` can't express `rpc.breaker`", "^ cluster.rpc.breaker"] {
        assert!(shown.contains(part), "{part} in\n{shown}");
    }
    assert!(squall_language::scenario::read_for(text, Some(Implementation::RaftRs)).is_ok());
}

#[test]
#[ignore = "adapters"]
fn the_basic_scenarios_hold() {
    for name in [
        "cold-start",
        "leader-crash",
        "leader-pause",
        "majority-partition",
        "minority-partition",
        "rolling-restarts",
        "steady-load",
    ] {
        let report = report(&shipped(name));
        let failed: Vec<_> =
            report.checks.iter().filter(|check| matches!(check.verdict, Verdict::Violated(_))).collect();
        assert!(failed.is_empty(), "{name}: {failed:?}");
        let missed: Vec<_> =
            report.expectations.iter().filter(|expected| expected.verdict != Judgement::Held).collect();
        // In Raft without pre-votes, a node that returns from a minority disturbs the leader. Here a node
        // that hears of a leader does not campaign.
        assert_eq!(missed.len(), usize::from(name == "minority-partition"), "{name}: {missed:?}");
    }
}

/// It knows what was decided before it crashed, so it is not sent the whole log, although the log has another
/// leader by then.
#[test]
#[ignore = "adapters"]
fn a_server_that_restarts_is_sent_what_it_lacks() {
    let text = r#"(format: 1, name: "x", duration: "8s", seed: 1,
        cluster: (voters: 5, first_leader: 1, implementation: OmniPaxos, disk: (flush: Constant("1ms"))),
        clients: (count: 4, arrival: OpenLoop(rate: 500.0), mix: (put: 1.0), value_bytes: 100),
        faults: [(at: "6s", until: "7.5s", do: Crash(Node(5))), (at: "6.2s", for: "500ms", do: Crash(Leader))])"#;
    let (plan, _) = squall_language::scenario::read(text).expect("a scenario");
    let (mut records, mut log, mut sent) = (Vec::<Record>::new(), 0, 0);
    Run::new(&plan).with_seed(1).watch(&mut records).expect("no panic");
    for record in records.iter().filter(|record| record.node == NodeId(5).into()) {
        match record.body {
            Body::Delivered { bytes, .. } if record.time.nanos() < 6_000_000_000 => log += bytes,
            Body::Delivered { bytes, .. } => sent += bytes,
            _ => {}
        }
    }
    assert!(sent < log / 2, "{sent} bytes for the last two seconds, {log} for the first six");
}

/// Sessions give what TCP would: a frame that is lost costs its link a round trip or two, and no connection.
#[test]
#[ignore = "adapters"]
fn what_links_lose_is_sent_again() {
    let report = report(&shipped("network/lossy"));
    let missed: Vec<_> =
        report.expectations.iter().filter(|expected| expected.verdict != Judgement::Held).collect();
    assert!(missed.is_empty(), "{missed:?}");
}

/// Crashes, cuts and losses at random, another run for each seed.
const STORM: &str = r#"(
    format: 1,
    name: "storm",
    duration: "2s",
    cluster: (
        implementation: OmniPaxos,
        voters: 3,
        raft: (heartbeat: "10ms", election_timeout: ("30ms", "60ms")),
        disk: (flush: Uniform("100us", "1ms")),
    ),
    network: (default: (latency: Uniform("100us", "2ms"), loss: 0.01, duplicate: 0.01)),
    clients: (count: 2, arrival: OpenLoop(rate: 100.0)),
    storm: [
        (during: ("200ms", "1500ms"), every: Exponential(mean: "400ms"), for: Uniform("10ms", "300ms"), do: Crash(Random)),
        (during: ("200ms", "1500ms"), every: Exponential(mean: "400ms"), for: Uniform("10ms", "300ms"), do: Partition(isolate: Leader)),
    ],
)"#;

#[test]
#[ignore = "adapters"]
fn two_processes_make_the_same_runs_and_none_breaks_a_rule() {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("omni-paxos-storm.ron");
    std::fs::write(&file, STORM).expect("a file that can be written");
    let runs = some_of(0..200).end;
    let results = || {
        let output = crate::common::program()
            .args(["run", "--seeds", &format!("0..{runs}"), "--quiet"])
            .arg(&file)
            .output()
            .expect("the program");
        let text = String::from_utf8(output.stdout).expect("text");
        assert!(text.contains(&format!("runs: {runs}, failed: 0\n")), "{text}");
        text
    };
    assert_eq!(results(), results());
}

/// A follower lacks a megabyte, more than fits into a frame, and its link is slow. It catches up at the speed
/// of the link. Heartbeats get through meanwhile, so the leader stays.
#[test]
#[ignore = "adapters"]
fn a_log_comes_over_a_thin_line() {
    let report = report(&shipped("snapshots/by-log"));
    assert_eq!(report.verdict, RunVerdict::Pass, "{:?}", report.reason());
}
