//! Runs in which the cluster looks one way from inside, and another way to its clients.

use crate::common::{path, plan, report_of, shipped, some_of};
use Judgement::{Failed, Held, Waived};
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_judges::Judgement;
use squall_report::Report;

fn case(name: &str, seed: u64) -> Report {
    let text = std::fs::read_to_string(path(&format!("tests/judges/service/{name}.ron"))).expect("a case");
    report_of(&Plan { seed, ..plan(&text) })
}

fn run(fields: &str, seed: u64) -> Report {
    report_of(&plan(&format!(r#"(format: 1, name: "test", seed: {seed}, {fields})"#)))
}

fn verdicts(report: &Report) -> Vec<Judgement> {
    report.expectations.iter().map(|expected| expected.verdict).collect()
}

#[test]
fn each_case_gets_the_verdict_of_its_clients() {
    for (name, right) in [
        ("writes-closed", &[Failed][..]),
        ("pending", &[Held]),
        ("avail-waiting", &[Failed]),
        ("avail-closed", &[Failed, Failed]),
        ("good-start", &[Held, Failed, Failed, Failed, Failed]),
        ("returns-closed", &[Failed]),
        ("settled-overload", &[Failed, Held]),
        ("leaderwithin-slow", &[Failed]),
        ("progress-inflight", &[Failed]),
        ("noprogress", &[Held]),
        ("quorum-corrupt", &[Failed]),
        ("backlog", &[Failed, Held]),
        ("backlog-none", &[Held, Held]),
        ("transfer", &[Waived]),
        ("downtime-cold", &[Failed, Failed]),
    ] {
        for seed in some_of(0..10) {
            assert_eq!(verdicts(&case(name, seed)), right, "{name}, seed {seed}");
        }
    }
}

#[test]
fn long_timers_hide_no_outage() {
    let outages = case("stalls-consul", 0).client_outages;
    let seconds: Vec<f64> = outages.iter().map(|outage| outage.length().as_secs_f64().round()).collect();
    assert_eq!(seconds, [4.0; 9]);
}

#[test]
fn commits_that_serve_nobody_split_no_outage() {
    let report = report_of(&shipped("cures/overload"));
    let last = report.client_outages.last().expect("an outage");
    assert!(last.length().as_secs_f64() > 12.0 && last.is_lasting, "{last:?}");
    assert!(report.phases_of(last).len() > 1);
    assert_eq!(report.clients.latency_p50, None, "most operations failed");
}

#[test]
fn stuck_clients_count_while_others_are_served() {
    let fields = r#"duration: "8s", cluster: (voters: 3, first_leader: 1),
        clients: (count: 6, start: "1s", arrival: ClosedLoop(think: "5ms"), timeout: "30s"),
        faults: [(at: "500ms", do: Pause(Node(3)))],
        expect: [Downtime(at_most: "100ms"), Availability(at_least: 0.9, during: Run),
                 Latency(percentile: 90, at_most: "1s"), Returns(within: "1s", after: At("2s"))]"#;
    assert_eq!(verdicts(&run(fields, 3)), [Held, Failed, Failed, Failed]);
}

#[test]
fn steady_service_over_slow_links_is_no_outage() {
    for (latency, deadline) in [("100ms", "1s"), ("600ms", "2s")] {
        let fields = format!(
            r#"duration: "60s", network: (default: (latency: Constant("{latency}"))),
            cluster: (voters: 3, first_leader: 1, raft: (election_timeout: ("5s", "10s"))),
            clients: (count: 1, start: "5s", arrival: ClosedLoop(think: "1ms"), timeout: "10s",
                deadline: "{deadline}"),
            expect: [Availability(at_least: 1.0, during: Run), Returns(within: "100ms", after: At("10s"))]"#
        );
        assert_eq!(verdicts(&run(&fields, 0)), [Held, Held], "{latency}");
    }
}

#[test]
fn clients_do_not_get_used_to_an_outage_that_holds_up_most_of_their_operations() {
    for fault in [
        r#"at: "10s", for: "15s", do: Crash([2, 3])"#,
        r#"at: "6s", for: "20s", do: Pause(All)"#,
        r#"at: "1s", do: SlowDisk(All, "6s")"#,
    ] {
        let fields = format!(
            r#"duration: "30s", cluster: (voters: 3, first_leader: 1), faults: [({fault})],
            clients: (count: 4, arrival: OpenLoop(rate: 1), timeout: "60s", retry_after: "1s", sessions: true, start: "5s"),
            expect: [Availability(at_least: 0.9, during: Run)]"#
        );
        for seed in some_of(0..100) {
            assert_eq!(verdicts(&run(&fields, seed)), [Failed], "{fault}, seed {seed}");
        }
    }
}

#[test]
fn rare_clients_have_an_outage_for_as_long_as_they_keep_failing() {
    for (count, fault, verdict) in
        [(1, "Crash(Leader)", Held), (2, "Crash(All)", Failed), (500, "Crash(All)", Failed)]
    {
        let fields = format!(
            r#"duration: "300s", cluster: (voters: 3), clients: (count: {count}, arrival: OpenLoop(rate: 0.1)),
            faults: [(at: "150s", do: {fault})], expect: [Downtime(at_most: "3s")]"#
        );
        assert_eq!(verdicts(&run(&fields, 0)), [verdict], "{fault}");
    }
}

#[test]
fn a_cluster_has_not_settled_while_some_clients_are_stuck() {
    let fields = r#"duration: "12s", cluster: (voters: 3, rpc: (forward: true), first_leader: 1),
        clients: (count: 4, arrival: ClosedLoop(think: "20ms"), timeout: "60s", groups: [(name: "g", count: 3, nodes: [3])]),
        faults: [(at: "2s", for: "2s", do: Crash(3))], settle: (from: "5s"), expect: [Settled(within: "3s")]"#;
    assert_eq!(verdicts(&run(fields, 0)), [Failed]);
}

#[test]
fn a_closed_loop_hides_no_lasting_slowness() {
    let fields = r#"duration: "40s", cluster: (voters: 3), clients: (count: 1, arrival: ClosedLoop(think: "10ms"), timeout: "5s"),
        faults: [(at: "20s", do: SlowDisk(All, "400ms"))], expect: [Latency(percentile: 75, at_most: "50ms")]"#;
    assert_eq!(verdicts(&run(fields, 0)), [Failed]);
}

#[test]
fn service_has_not_returned_while_operations_wait_in_a_backlog() {
    let fields = r#"duration: "20s", cluster: (voters: 3), clients: (count: 1, arrival: OpenLoop(rate: 50), timeout: "30s"),
        faults: [(id: "f", at: "4s", for: "12s", do: SlowStateMachine(target: All, apply: "100ms"))],
        expect: [Returns(within: "1s", after: Fault("f"), to: 0.95), Returns(within: "1s", after: Fault("f"))]"#;
    assert_eq!(verdicts(&run(fields, 0)), [Failed, Failed]);
}

#[test]
fn quiet_clients_lower_no_goodput() {
    let fields = r#"duration: "10s", cluster: (voters: 3), clients: (count: 1, arrival: ClosedLoop(think: "10ms")),
        settle: (from: "4s", quiet: "3s"), expect: [Returns(within: "1s", after: Settle, to: 0.9)]"#;
    assert_eq!(verdicts(&run(fields, 0)), [Held]);
}

#[test]
fn a_goodput_hides_no_death_at_the_end() {
    let fields = r#"duration: "30s", cluster: (voters: 3), clients: (count: 1, arrival: OpenLoop(rate: 50)),
        faults: [(at: "28s", do: Crash(All))], expect: [Returns(within: "3s", after: At("5s"), to: 0.5)]"#;
    assert_eq!(verdicts(&run(fields, 0)), [Failed]);
}

#[test]
fn each_crash_of_the_leader_is_downtime_although_retries_succeed() {
    for seed in some_of(0..100) {
        assert!(case("retried-crash", seed).clients.downtime > Duration::from_millis(150), "seed {seed}");
    }
}

#[test]
fn a_latency_can_be_that_of_reads_or_of_writes() {
    let fields = r#"duration: "4s", cluster: (voters: 3, first_leader: 1, raft: (read: Index), disk: (flush: "40ms")),
        clients: (count: 4, start: "1s", arrival: OpenLoop(rate: 20), mix: (put: 0.2, get: 0.8)),
        expect: [Latency(of: Reads, percentile: 50, at_most: "30ms"), Latency(of: Writes, percentile: 50, at_most: "30ms")]"#;
    let report = run(fields, 0);
    assert_eq!(verdicts(&report), [Held, Failed]);
    assert!(
        report.expectations[0].text.starts_with("Latency(of: Reads, "),
        "{}",
        report.expectations[0].text
    );
}

#[test]
fn a_client_that_hangs_in_a_write_also_omits_reads() {
    let fields = r#"duration: "10s", cluster: (voters: 3, first_leader: 1),
        clients: (count: 1, start: "1s", arrival: ClosedLoop(think: "10ms"), timeout: "60s", mix: (put: 0.5, get: 0.5)),
        faults: [(at: "3s", for: "5s", do: Pause(All))],
        expect: [Latency(of: Reads, percentile: 90, at_most: "1s"), Downtime(of: Reads, at_most: "1s")]"#;
    for seed in 0..6 {
        assert_eq!(verdicts(&run(fields, seed)), [Failed, Failed], "seed {seed}");
    }
}

#[test]
fn stalls_on_both_sides_of_the_threshold_for_outages_have_a_similar_mean_wait() {
    // Four fifths of the time fall into a stall.
    for (name, stall) in [("stalls-140", 0.14), ("stalls-160", 0.16)] {
        let wait = case(name, 0).clients.mean_wait.expect("operations").as_secs_f64();
        assert!((0.65..0.85).contains(&(wait / stall)), "{name}: {wait}");
    }
}

#[test]
fn failed_reads_and_an_outage_without_an_end_are_no_service() {
    assert_eq!(case("outage-never-ends", 1).clients.share_of_time(), Some(0.0));

    // Two fifths of the operations fail for 10 of 19 seconds.
    let share = case("reads-out", 0).clients.share_of_time().expect("operations");
    assert!((0.74..0.84).contains(&share), "{share}");
}

#[test]
fn a_downtime_names_the_group_whose_wait_it_hides() {
    let report = case("site-out", 0);
    let why = &report.met_in_part().next().expect("a note").why;
    assert!(why.contains(r#"add a `Downtime` with `clients: "far"`"#), "{why}");
}

#[test]
fn a_scenario_sets_its_deadline() {
    for (deadline, right) in [("", Held), (r#"deadline: "50ms""#, Failed), (r#"deadline: "300ms""#, Held)] {
        let fields = format!(
            r#"duration: "3s", cluster: (voters: 3, first_leader: 1), network: (default: (latency: "30ms")),
            clients: (count: 2, start: "1s", {deadline}), expect: [Availability(at_least: 0.99)]"#
        );
        assert_eq!(verdicts(&run(&fields, 0)), [right], "{deadline}");
    }
}

#[test]
fn a_client_that_asks_rarely_carries_no_failure_into_a_later_period() {
    let fields = r#"duration: "12s", cluster: (voters: 3, first_leader: 1),
        clients: (count: 100, arrival: OpenLoop(rate: 30)), faults: [(at: "2s", for: "3s", do: Crash(All))],
        expect: [Availability(at_least: 1.0, during: Between("7s", "12s"))]"#;
    assert_eq!(verdicts(&run(fields, 0)), [Held]);
}

#[test]
fn the_limit_to_memory_counts_the_operations() {
    let text = r#"(format: 1, name: "long", duration: "72h", cluster: (voters: 3, raft: (snapshot_every: 1000000)),
        clients: (count: 4, arrival: OpenLoop(rate: 1000)))"#;
    let errors = squall_language::scenario::read(text).expect_err("13 GB of operations").to_string();
    assert!(errors.contains("the history of all operations"), "{errors}");
}
