//! Situations from production: nodes that differ, storage that hangs or forgets, hasty membership changes,
//! and the expectations that measure them. Each is shown with and without its cause.

mod table;

use crate::common::{plan, records, report, report_of};
use squall_core::plan::Plan;
use squall_core::raft::RaftSoftware;
use squall_core::trace::{Body, MembersPart, Outcome};
use squall_core::world::World;
use squall_fuzzer::Resolver;
use squall_judges::Judgement;
use squall_report::Report;
use std::collections::BTreeMap;

/// Ten seconds of three voters under load, of which n1 leads first. The plan has to read back from its own
/// text.
fn situation(cluster: &str, faults: &str, expect: &str) -> Plan {
    read_back(&format!(
        r#"(format: 1, name: "test", duration: "10s", cluster: (voters: 3, first_leader: 1, {cluster}),
            clients: (count: 4, start: "500ms", arrival: OpenLoop(rate: 100), timeout: "3s"),
            faults: [{faults}], allow_data_loss: true, expect: [{expect}])"#
    ))
}

fn read_back(text: &str) -> Plan {
    let read = plan(text);
    assert_eq!(plan(&squall_language::scenario::write(&read)), read);
    read
}

/// Runs a situation with several seeds, which have to meet the expectations. Returns the last report.
#[track_caller]
fn shows(cluster: &str, faults: &str, expect: &str) -> Report {
    let plan = situation(cluster, faults, expect);
    let reports = [0, 1, 2].map(|seed| report(&plan, seed));
    for report in &reports {
        let missed: Vec<_> = report.expectations.iter().filter(|it| it.verdict != Judgement::Held).collect();
        assert!(missed.is_empty() && !report.failed(), "{:?}: {missed:?}", report.reason());
    }
    let [.., last] = reports;
    last
}

const FAST: &str = r#"Latency(percentile: 99, at_most: "30ms")"#;
const SLOW: &str = r#"Latency(percentile: 50, at_least: "40ms", at_most: "1s")"#;

#[test]
fn one_slow_machine_matters_only_if_commits_wait_for_it() {
    let disk =
        |node| format!(r#"nodes: [(node: {node}, disk: (flush: Normal(mean: "60ms", deviation: "5ms")))]"#);
    shows(&disk(1), "", FAST);
    shows(&format!("raft: (wait_for_own_disk: true), {}", disk(1)), "", SLOW);
    shows(&format!("raft: (wait_for_own_disk: true), {}", disk(2)), "", FAST);
    let host = |node| format!(r#"nodes: [(node: {node}, host: (cost_per_frame: "5ms"))]"#);
    shows(&host(1), "", r#"Latency(percentile: 50, at_least: "100ms")"#);
    shows(&host(3), "", FAST);
    let stall = r#"(at: "2s", for: "2s", do: DiskStall(Leader))"#;
    shows("nodes: [(node: 1, disk: (blocking: true))]", stall, "LeaderChanges(at_least: 1)");
    shows("nodes: [(node: 2, disk: (blocking: true))]", stall, "LeaderChanges(at_most: 0)");
}

#[test]
fn nodes_and_candidates_have_their_own_timers() {
    let alone = r#"(at: "2s", do: Partition(isolate: Node(3)))"#;
    let tries = |count| {
        format!(
            r#"Count(event: Candidacy, at_least: {count}, at_most: {count}, during: Between("1s", "10s"))"#
        )
    };
    shows(r#"nodes: [(node: 3, election_timeout: ("3s", "3100ms"))]"#, alone, &tries(2));
    shows(r#"nodes: [(node: 3, election_timeout: ("3s", "3100ms"), drift: -500000)]"#, alone, &tries(1));
    shows(r#"raft: (candidate_timeout: ("3s", "3100ms"))"#, alone, &tries(3));
    shows("nodes: [(node: 3, pre_vote: true)]", alone, &tries(0));
    let cut = r#"(at: "2s", do: Partition(isolate: Leader))"#;
    let late = r#"Count(event: LeaderSteppedDown, at_least: 1, during: Between("3900ms", "4s"))"#;
    shows(r#"raft: (check_quorum: true, quorum_timeout: "2s")"#, cut, late);
}

#[test]
fn a_slow_disk_is_slow_while_the_fault_lasts() {
    let fault =
        r#"(id: "f", at: "2s", for: "2s", do: SlowDisk(target: All, flush: Uniform("50ms", "90ms")))"#;
    let expect = r#"Latency(percentile: 50, at_least: "50ms", at_most: "200ms", during: Fault("f")),
        Latency(percentile: 100, at_most: "30ms", during: Between("5s", "10s"))"#;
    shows("", fault, expect);
    shows(r#"disk: (flush: Constant("0s"))"#, fault, expect);
}

#[test]
fn storage_hangs_while_heartbeats_go_on() {
    let hangs = r#"LeaderChanges(at_most: 0), Downtime(at_least: "1900ms", at_most: "2100ms"), NoLaggards(within: "1s")"#;
    let disk = r#"(id: "f", at: "2s", for: "2s", do: DiskStall(Leader))"#;
    shows("", disk, r#"Downtime(at_most: "50ms")"#);
    shows("raft: (wait_for_own_disk: true)", disk, hangs);
    let apply = r#"(id: "f", at: "2s", for: "2s", do: ApplyStall(Leader))"#;
    shows("raft: (read: Index, snapshot_every: 2000)", apply, hangs);
    shows(
        "",
        apply,
        r#"Lag(node: 1, at_least: 150), Lag(node: 2, at_most: 20), Progress(during: Fault("f"))"#,
    );
    shows("", apply, r#"Downtime(at_least: "1s", at_most: "1s", during: Between("2500ms", "3500ms"))"#);
}

#[test]
fn a_serial_sender_lets_one_silent_follower_starve_the_other() {
    let hole = r#"(at: "2s", do: Crash(Node(2)))"#;
    shows(r#"rpc: (timeout: "1s")"#, hole, "LeaderChanges(at_most: 0)");
    shows(r#"rpc: (timeout: "1s", serial: true)"#, "", "LeaderChanges(at_most: 0), Lag(at_most: 20)");
    shows(r#"rpc: (timeout: "1s", serial: true)"#, hole, "LeaderChanges(at_least: 3)");
    shows(
        r#"rpc: (timeout: "60ms", serial: true)"#,
        hole,
        r#"LeaderChanges(at_most: 0), Downtime(at_least: "55ms", at_most: "300ms")"#,
    );
}

#[test]
fn a_voter_that_forgets_elects_a_leader_without_the_data() {
    let faults = |action| {
        format!(
            r#"(at: "2s", until: "6s", do: Partition(isolate: Node(3))), (at: "5s", do: Crash(Node(1))),
               (at: "5s", for: "500ms", do: {action})"#
        )
    };
    shows("", &faults("Crash(Node(2))"), "Linearizable, LeaderChanges(at_least: 1)");
    shows("", &faults("Wipe(Node(2))"), "LeaderChanges(at_most: 0)");
    shows("", &faults("Amnesia(Node(2))"), "Violates(AcknowledgedWrites)");
    shows("", &faults(r#"Restore(target: Node(2), copy_at: "3s")"#), "Violates(AcknowledgedWrites)");
    let fresh = shows("", &faults(r#"Restore(target: Node(2), copy_at: "5s")"#), "Linearizable");
    assert_eq!(fresh.waivers.len(), 1);
    let emptied = shows("", r#"(at: "9s", until: "9950ms", do: Amnesia(All))"#, "");
    assert!(emptied.waived().any(|check| check.name == "acknowledged writes"));
}

#[test]
fn a_cluster_that_forgets_is_held_against_entries_that_it_had_compacted() {
    let fault = r#"(at: "8s", for: "100ms", do: Amnesia(All))"#;
    shows("raft: (snapshot_every: 2000)", fault, "Violates(CommittedChain)");
}

#[test]
fn a_restored_follower_stays_behind_unless_entries_are_resent() {
    let fault = r#"(at: "4s", for: "1s", do: Restore(target: Node(3), copy_at: "2s"))"#;
    shows("", fault, "Lag(node: 3, at_least: 700, at_most: 900)");
    shows("raft: (resend_lost_entries: true)", fault, r#"Lag(at_most: 20, during: Between("6s", "10s"))"#);
}

#[test]
fn a_trailing_log_saves_a_snapshot() {
    let away = r#"(at: "4s", for: "1s", do: Crash(Node(3)))"#;
    shows("raft: (snapshot_every: 2000)", away, "Count(event: SnapshotInstalled, at_least: 1)");
    shows(
        "raft: (snapshot_every: 2000, trailing_bytes: 50000)",
        away,
        "Count(event: SnapshotInstalled, at_most: 0)",
    );
}

#[test]
fn a_hasty_change_costs_the_quorum() {
    let faults =
        |action| format!(r#"(at: "1s", do: Crash(Nodes([3, 4]))), (id: "f", at: "3s", do: {action})"#);
    let (stops, goes_on) = (r#"Downtime(at_least: "6s")"#, r#"Progress(during: Between("9s", "10s"))"#);
    shows("learners: 1", &faults("Promote(Node(4))"), goes_on);
    shows("spares: 1", &faults("AddVoter(Node(4))"), stops);
    shows("spares: 1", &faults("Demote(Node(2))"), goes_on);
    shows("spares: 1, raft: (unchecked_changes: true)", &faults("Demote(Node(2))"), stops);
}

#[test]
fn voters_are_demoted_and_replaced() {
    let course = |way: &str, action: &str| {
        let (cluster, fault) =
            (format!("spares: 2, raft: (membership: {way})"), format!(r#"(at: "2s", do: {action})"#));
        let report = shows(&cluster, &fault, r#"Count(event: ChangeDone, at_least: 1, at_most: 1)"#);
        assert!(report.faults[0].outcome.as_ref().is_some_and(|outcome| outcome.starts_with("done")));
        let records = records(&situation(&cluster, &fault, ""), 0);
        let voters = records.iter().filter_map(|record| match record.body {
            Body::Membership { part: MembersPart::Voters, index, nodes } => {
                Some((index, nodes.iter().map(|node| node.0.to_string()).collect()))
            }
            _ => None,
        });
        voters.collect::<BTreeMap<_, String>>().into_values().collect::<Vec<_>>()
    };
    assert_eq!(course("Joint", "Demote(Leader)"), ["23"]);
    assert_eq!(course("Joint", "SetVoters(Nodes([3, 4, 5]))"), ["123", "345", "345"]);
    assert_eq!(course("Single", "SetVoters(Nodes([3, 4, 5]))"), ["123", "1234", "12345", "1345", "345"]);
    let learns = r#"LeaderChanges(at_least: 1), Lag(node: 1, at_most: 20, during: Between("8s", "10s"))"#;
    shows("", r#"(at: "2s", do: Demote(Leader))"#, learns);
}

#[test]
fn a_leader_can_leave_while_a_follower_needs_a_snapshot() {
    let cluster = "learners: 1, raft: (membership_when_applied: true, snapshot_every: 1, max_inflight: 1)";
    let faults = r#"(at: "1s", do: Crash(Node(4))), (at: "3s", do: Remove(Leader))"#;
    let plan = situation(cluster, faults, "Sometimes(ChangeDone), LeaderChanges(at_least: 1)");
    (0..16).for_each(|seed| assert!(!report(&plan, seed).failed(), "seed {seed}"));
}

#[test]
fn measures_fail_just_beyond_their_limits_and_are_vacuous_before_clients_start() {
    let (mut begun, mut latencies) = (BTreeMap::new(), Vec::new());
    for record in records(&situation("", "", ""), 0) {
        match record.body {
            Body::Invoked { operation, .. } => drop(begun.insert(operation, record.time)),
            Body::Returned { operation, outcome: Outcome::Done { .. } } => {
                latencies.push(record.time.since(begun[&operation]).nanos())
            }
            _ => {}
        }
    }
    latencies.sort_unstable();
    let p90 = latencies[(latencies.len() * 9).div_ceil(10) - 1];
    let verdict = |faults, expect: &str| report(&situation("", faults, expect), 0).expectations[0].verdict;
    let latency = |limit, nanos| verdict("", &format!(r#"Latency(percentile: 90, {limit}: "{nanos}ns")"#));
    assert_eq!([latency("at_least", p90), latency("at_most", p90)], [Judgement::Held; 2]);
    assert_eq!([latency("at_least", p90 + 1), latency("at_most", p90 - 1)], [Judgement::Failed; 2]);
    let down = r#"(at: "5s", do: Crash(All))"#;
    for expect in
        [FAST, r#"Downtime(at_most: "4s")"#, "Lag(at_most: 0)", "Count(event: NodeCrashed, at_most: 2)"]
    {
        assert_eq!(verdict(down, expect), Judgement::Failed, "{expect}");
    }
    for measure in ["Latency(percentile: 50,", "Downtime("] {
        let early = format!(r#"{measure} at_most: "1s", during: Between("0s", "500ms"))"#);
        assert_eq!(verdict("", &early), Judgement::Vacuous, "{measure}");
    }
}

#[test]
fn outages_are_put_down_to_these_faults() {
    let slow = r#"SlowDisk(target: Leader, flush: Constant("900ms"))"#;
    for (cluster, action, why) in [
        ("", "ApplyStall(Leader)", "n1 could not apply committed entries"),
        ("raft: (wait_for_own_disk: true)", "DiskStall(Leader)", "n1 waited for its stalled disk"),
        ("raft: (wait_for_own_disk: true)", slow, "n1 waited for its slow disk"),
        ("nodes: [(node: 1, disk: (blocking: true))]", slow, "n1 waited for its slow disk"),
        ("", r#"SlowDisk(target: All, flush: Constant("900ms"))"#, "waited for their slow disks"),
        ("", "Amnesia(Leader)", "n1 crashed and lost its disk"),
        ("", r#"Restore(target: Leader, copy_at: "1s")"#, "n1 went down to be restored"),
        ("", "Demote(Leader)", "n1 was demoted"),
        ("", "SetVoters(Nodes([2, 3]))", "n2 n3 were made the voters"),
        (r#"rpc: (timeout: "1s", serial: true)"#, "Crash(Node(2))", "n1 served nobody else while it waited"),
    ] {
        let report = shows(cluster, &format!(r#"(id: "f", at: "2s", for: "2s", do: {action})"#), "");
        let longest = report.outages.iter().max_by_key(|outage| outage.length).expect("an outage");
        assert!(
            longest.why.contains(why) && longest.blame.main_fault() == Some("f"),
            "{action}: {longest:?}"
        );
    }
}

#[test]
fn the_outcome_of_a_change_stands_at_the_request_that_began_it() {
    let faults = r#"(at: "1s", do: Crash(Node(4))), (at: "2s", do: Promote(Node(4))), (at: "3s", do: Promote(Node(4)))"#;
    let report = shows("learners: 1", faults, "Sometimes(ChangeAborted)");
    let outcomes: Vec<_> =
        report.faults.iter().filter_map(|it| it.outcome.as_ref()?.split(':').next()).collect();
    assert_eq!(outcomes, ["given up", "refused"]);
}

#[test]
fn a_removed_node_does_not_lag_when_nobody_leads() {
    let faults = r#"(at: "1s", do: Transfer(Node(2))), (at: "2s", do: Crash(Node(1))), (at: "3s", do: Remove(Node(1))),
        (at: "5s", do: Crash(Node(2)))"#;
    assert!(shows("", faults, "").laggards.iter().all(|laggard| laggard.node.0 != 1));
}

#[test]
fn clients_that_wait_for_a_silent_node_are_put_down_to_its_fault() {
    for (spares, faults) in [
        (0, r#"(at: "1s", do: StepDown(Leader)), (id: "f", at: "1s", do: Pause(Node(1)))"#),
        (1, r#"(id: "f", at: "0s", do: Stop(target: Node(4)))"#),
    ] {
        let plan = plan(&format!(
            r#"(format: 1, name: "test", duration: "3s", cluster: (voters: 3, spares: {spares}, first_leader: 1),
                clients: (count: 1, arrival: OpenLoop(rate: 50)), faults: [{faults}])"#
        ));
        let outages = (0..30).flat_map(|seed| report(&plan, seed).outages);
        let waits: Vec<_> = outages.filter(|outage| outage.leader.is_some()).collect();
        assert!(!waits.is_empty() && waits.iter().all(|it| it.blame.main_fault() == Some("f")), "{waits:?}");
    }
}

#[test]
fn votes_that_wait_behind_a_blocking_flush_wait_for_the_disk() {
    let slow = r#"(at: "1s", do: SlowDisk(target: All, flush: Uniform("300ms", "600ms"))),
        (at: "2s", for: "100ms", do: Crash(Leader))"#;
    let report = shows("disk: (blocking: true)", slow, "");
    let longest = report.elections.iter().max_by_key(|election| election.vacant).expect("an election");
    assert_eq!(longest.why.cause, squall_judges::Cause::DiskStalled, "{:?}", longest.why.shares);
}

#[test]
fn a_lag_by_the_last_entry_begins_with_that_entry() {
    let faults = r#"(at: "3s", for: "1s", do: Stop(target: All)), (at: "3s", do: NewAddress(All))"#;
    let plan = situation("", faults, "");
    let lags: Vec<_> = (0..10).flat_map(|seed| report(&plan, seed).lags).collect();
    assert!(!lags.is_empty() && lags.iter().all(|lag| lag.from.nanos() > 2_900_000_000), "{lags:?}");
}

#[test]
fn a_failed_state_names_the_nodes_that_made_it_fail() {
    let plan = situation("", r#"(at: "2s", do: Crash(Node(3)))"#, "InState(state: Down, at_most: 0)");
    let why = "at 2.000s the state held for n3";
    assert_eq!(report(&plan, 0).expectations[0].why, why);
    let plan = situation("", r#"(at: "2s", do: Crash(Node(3)))"#, "InState(state: Up)");
    assert_eq!(report(&plan, 0).expectations[0].why, why.replace("held", "did not hold"));
    let plan = situation("", r#"(at: "2s", do: Crash(Node(3)))"#, r#"InState(state: Down, lasting: "1s")"#);
    let why = &report(&plan, 0).expectations[0].why;
    assert!(why.ends_with("the state held for 0 to 1 node"), "{why}");
}

#[test]
fn only_a_leader_with_a_quorum_of_its_own_is_a_rival() {
    let rivals = |faults: &str| {
        let all = report(&situation("", faults, ""), 0).rivals;
        all.iter().map(|it| (it.leader.0, it.to.nanos())).collect::<Vec<_>>()
    };
    assert_eq!(rivals(r#"(at: "2s", do: Partition(isolate: Node(1)))"#), []);
    // The old leader reaches n2, which follows n3.
    assert_eq!(rivals(r#"(at: "2s", for: "1s", do: Partition(isolate: Node(1)))"#), []);
    let forced = r#"(at: "2s", do: Partition(isolate: Node(3))), (at: "3s", do: ForceVoters(Node(3)))"#;
    assert_eq!(rivals(forced), [(1, 10_000_000_000)]);
    assert_eq!(rivals(&format!(r#"{forced}, (at: "5s", do: Crash(Node(2)))"#)), [(1, 5_000_000_000)]);
    let in_json = |faults: &str| {
        let run = squall_render::json::element(&report(&situation("", faults, ""), 0));
        run.parse::<serde_json::Value>().expect("JSON").get("rivals").cloned()
    };
    let rival = &in_json(forced).expect("rivals")[0];
    assert_eq!([&rival["leader"], &rival["term"], &rival["to_ns"]], [1, 1, 10_000_000_000_u64]);
    assert_eq!(in_json(""), None);
}

/// Storms of all these faults together, under every combination of five options.
#[test]
#[ignore = "volume"]
fn storms_break_no_rule_that_is_owed() {
    let honest = [
        "ApplyStall(Random)",
        "Stop(target: Random, hand_over: true)",
        "WriteErrors(Random)",
        "NewAddress(Random)",
        "NewClusterId(Minority)",
        "QuotaAlarm(All)",
        "SizeLimit(to: Random, bytes: 200)",
        "OperatorAt(Random)",
        "Hang(Random)",
        "Suspend(Random)",
        "StaleAddress(of: Random, callers: [1, 4])",
        "StepDown(Leader)",
        "Campaign(Random)",
        "TakeSnapshot(Random)",
        r#"Configure(target: Random, raft: (heartbeat: "20ms", election_timeout: ("60ms", "90ms"), check_quorum: true, pre_vote: false))"#,
        "Configure(target: Majority, raft: (max_inflight: 2, snapshot_chunk: 500, snapshot_timeout: None, compact_during_transfers: true))",
        "Configure(target: Random, raft: (snapshot_every: None, max_snapshots_sent: 1))",
        "Replay(links: All, rate: 0.1)",
        r#"SlowStateMachine(target: Random, apply: "5ms", save: "50ms", load: "100ms")"#,
        "Crash(Random)",
        "Pause(Random)",
        "Partition(isolate: Random)",
        r#"SlowDisk(target: Random, flush: Uniform("1ms", "200ms"))"#,
        "AddVoter(Random)",
        "Demote(Random)",
        "SetVoters(Nodes([3, 4, 5]))",
        "SetVoters(Nodes([1, 2, 3]))",
    ];
    let forgetful = [
        "Amnesia(Random)",
        "Reinstall(Random)",
        "CopyDisk(from: 1, to: Random)",
        "ForceVoters(Random)",
        "Diverge(Random)",
        "RotIn(target: Node(2), part: LogTail)",
        "RotIn(target: Node(5), part: Snapshot)",
        "DiskFull(Random)",
        "TruncateLog(target: Majority, entries: 5)",
        r#"Restore(target: Random, copy_at: "2s")"#,
    ];
    for seed in 0..64 {
        let [serial, applied, waits, single, forgets] = [0, 1, 2, 3, 4].map(|bit| seed >> bit & 1 == 1);
        let storm = |action| {
            format!(r#"(every: Exponential(mean: "2s"), for: Uniform("1ms", "800ms"), do: {action}),"#)
        };
        let storms: String = honest.iter().chain(forgetful.iter().filter(|_| forgets)).map(storm).collect();
        let way = if single { "Single" } else { "Joint" };
        let plan = read_back(&format!(
            r#"(format: 1, name: "test", duration: "10s", storm: [{storms}], allow_data_loss: {forgets},
                faults: [(at: "1s", ends_when: On(event: LeaderElected, while: Campaigning, nth: 2), do: Deaf(Node(1)))],
                cluster: (voters: 3, spares: 2, first_leader: 1, rpc: (timeout: "30ms", serial: {serial}, forward: true,
                    send_queue: 8, refuse_when_down: {waits}, reconnect_backoff: ("10ms", "200ms")),
                    disk: (torn_when_full: true, refuse_torn_tail: {forgets}),
                    nodes: [(node: 2, disk: (torn: 0.5, blocking: true), host: (cost_per_kib: "1ms")), (node: 3, witness: {single})],
                    raft: (membership: {way}, membership_when_applied: {applied}, wait_for_own_disk: {waits},
                        demote_old_voters: {serial}, resend_lost_entries: true, unchecked_changes: true, read: Index, pre_vote: true,
                        snapshot_every: 2000, trailing_bytes: 0, snapshot_chunk: 64, snapshot_bytes: 2000, snapshot_timeout: "100ms")),
                clients: (count: 4, arrival: OpenLoop(rate: 100), sessions: true, retry_after: "200ms"))"#
        ));
        let report = report(&plan, seed);
        assert!(!report.failed(), "seed {seed}: {:?}", report.reason());
        if seed % 9 == 0 {
            let mut resolver = Resolver::default();
            let digest = World::new(&plan, &RaftSoftware, seed, &mut resolver).run().digest;
            let script = read_back(&squall_language::scenario::write(&resolver.script(&plan, seed)));
            assert_eq!(World::new(&script, &RaftSoftware, seed, Resolver::default()).run().digest, digest);
        }
    }
}

#[test]
fn local_reads_are_warned_of_only_with_clients() {
    for (clients, warnings) in [("", 0), ("clients: (count: 1)", 1)] {
        let cluster = "cluster: (voters: 3, raft: (read: Local))";
        let text = format!(r#"(format: 1, name: "test", duration: "10s", {cluster}, {clients})"#);
        assert_eq!(squall_language::scenario::read(&text).expect("a scenario").1.len(), warnings);
    }
}

#[test]
fn records_stand_under_the_violation_that_they_led_to() {
    let faults = r#"(at: "2s", for: "2s", do: DiskStall(Nodes([2, 3]))),
        (at: "3s", for: "1s", do: Crash(Nodes([2, 3]))), (at: "3s", do: Crash(Node(1)))"#;
    let report = report_of(&situation("bug: AckBeforeFlush", faults, ""));
    let form = squall_render::text::Form { width: 80, colour: false, kind: &|kind| kind.to_string() };
    let text = squall_render::text::brief(&report, &form);
    let places = ["of durable commit", "n1 knows entry", "of leader completeness"].map(|it| text.find(it));
    assert!(places[0].is_some() && places.is_sorted(), "{text}");
}
