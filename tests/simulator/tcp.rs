//! Messages over TCP, and processes that are stuck.

use crate::common::{plan, records, report};
use squall_core::ids::{NodeId, RecordId};
use squall_core::plan::Plan;
use squall_core::raft::RaftSoftware;
use squall_core::replica::Software;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Loss, Outcome, Record};
use squall_judges::RunVerdict;
use std::collections::BTreeMap;

const LOAD: &str = r#"count: 4, arrival: OpenLoop(rate: 50), timeout: "1s""#;

/// A run of 30 s in which node 1 leads at first.
fn scenario(cluster: &str, network: &str, clients: &str, rest: &str) -> Plan {
    plan(&format!(
        r#"(format: 1, name: "tcp", duration: "30s", cluster: (first_leader: 1, {cluster}),
            network: ({network}), clients: ({clients}), {rest})"#
    ))
}

/// Five members of etcd with a fault from 6 s to 20 s.
fn etcd(transport: &str, action: &str, expectation: &str) -> Plan {
    let rest = format!(r#"faults: [(at: "6s", until: "20s", do: {action})], expect: [{expectation}]"#);
    scenario("like: Etcd, voters: 5", &format!("transport: {transport}"), LOAD, &rest)
}

fn passes_in_ten(plan: &Plan) -> usize {
    (0..10).filter(|seed| report(plan, *seed).verdict == RunVerdict::Pass).count()
}

fn count(plan: &Plan, is_wanted: impl Fn(&Body) -> bool) -> usize {
    records(plan, 1).iter().filter(|record| is_wanted(&record.body)).count()
}

/// The whole milliseconds of these records.
fn times(plan: &Plan, is_wanted: impl Fn(&Record) -> bool) -> Vec<u64> {
    records(plan, 1).into_iter().filter(is_wanted).map(|record| record.time.nanos() / 1_000_000).collect()
}

fn storms(actions: &[&str]) -> String {
    let storm =
        |action| format!(r#"(every: Uniform("1s", "4s"), for: Uniform("1ms", "900ms"), do: {action}),"#);
    format!("storm: [{}]", String::from_iter(actions.iter().map(storm)))
}

#[test]
fn messages_between_running_nodes_arrive_once_in_order_and_intact() {
    let faults = storms(&[
        "Partition(isolate: Random)",
        "Clog(isolate: Random)",
        "Deaf(Random)",
        "Pause(Random)",
        "Lose(links: All, rate: 0.4)",
        "Corrupt(links: All, rate: 0.2, kind: Garbage)",
        "Misdirect(links: All, rate: 0.2)",
        "Replay(links: All, rate: 0.3)",
        r#"Delay(links: All, by: Uniform("1ms", "300ms"))"#,
    ]);
    let plan = scenario("voters: 3", "transport: Tcp, default: (loss: 0.01, duplicate: 0.1)", LOAD, &faults);

    for seed in 0..40 {
        let mut links: BTreeMap<_, (Vec<RecordId>, Vec<RecordId>)> = BTreeMap::new();
        for record in records(&plan, seed) {
            match record.body {
                Body::Sent { to, .. } => links.entry((record.node, to)).or_default().0.push(record.id),
                Body::Delivered { from, .. } => {
                    links.entry((from, record.node)).or_default().1.extend(record.cause)
                }
                Body::Corrupted { .. } | Body::Misdirected { .. } => panic!("seed {seed}: {record:?}"),
                _ => {}
            }
        }

        // Clients close their connections when they time out.
        links.retain(|(from, to), _| from.as_node().is_some() && to.as_node().is_some());
        assert!(links.values().any(|(_, delivered)| delivered.len() > 50));
        for (link, (sent, delivered)) in links {
            assert!(sent.starts_with(&delivered), "seed {seed}, {link:?}");
        }
    }
}

#[test]
fn no_message_outlives_the_process_that_it_was_sent_to() {
    for hold in ["Clog", "Partition"] {
        let faults = format!(
            r#"faults: [(at: "1s", for: "2s", do: {hold}(cut: ["1>2"])), (at: "2s", for: "1ms", do: Crash(Node(2)))]"#
        );
        let all = records(&scenario("like: Nomad, voters: 3", "transport: Tcp", LOAD, &faults), 1);
        let crash = all.iter().position(|record| record.body == Body::Crashed).expect("a crash");

        let mut later = all[crash..].to_vec();
        later.retain(|record| {
            record.node == NodeId(2).into() && matches!(record.body, Body::Delivered { .. })
        });
        assert!(!later.is_empty() && later.iter().all(|record| record.cause > Some(all[crash].id)), "{hold}");
    }
}

#[test]
fn light_loss_and_corruption_fail_hardly_any_operation() {
    let served = r#"Availability(at_least: 0.98, during: Between("6s", "20s"))"#;
    for action in
        ["Lose(links: Leader, rate: 0.05)", "Corrupt(links: Leader, rate: 0.1, kind: BitFlip(1, 3))"]
    {
        // The last operation that counts times out after 21 s.
        let short = |transport| Plan { duration: Duration::from_secs(22), ..etcd(transport, action, served) };
        assert!(passes_in_ten(&short("Tcp")) >= 9, "{action}");
        assert!(passes_in_ten(&short("Datagrams")) <= 1, "{action}");
    }
}

#[test]
fn heavy_loss_stops_writes_for_seconds() {
    let outage = |transport| {
        etcd(transport, "Lose(links: Leader, rate: 0.4)", r#"Downtime(of: Writes, at_least: "2s")"#)
    };
    assert!(passes_in_ten(&outage("Tcp")) >= 7);
    assert!(passes_in_ten(&outage("Datagrams")) <= 1);
}

#[test]
fn after_a_cut_each_system_is_heard_again_by_its_own_rules() {
    let heard_again = |cluster| {
        let cut = r#"faults: [(at: "1s", for: "14500ms", do: Partition(cut: ["1-2"]))]"#;
        let heard = times(&scenario(cluster, "transport: Tcp", LOAD, cut), |record| {
            // Nomad answers a pre-vote on the follower's own connection, which may be back sooner.
            let Body::Delivered { from, kind, .. } = record.body else { return false };
            let is_from_leader = from == NodeId(1).into() && RaftSoftware.kind_name(kind) == "AppendEntries";
            is_from_leader
                && record.node == NodeId(2).into()
                && record.time > Time::ZERO + Duration::from_secs(2)
        });
        heard[0] - 1_000
    };

    // etcd closes after 5 s and Nomad after 10 s. Both then send a SYN each second.
    assert!(heard_again("like: Etcd, voters: 3").abs_diff(15_000) < 200);
    assert!(heard_again("like: Nomad, voters: 3").abs_diff(15_000) < 200);

    // Without deadlines the seventh retransmission gets through, after 127 times 206 ms.
    assert!(heard_again("voters: 3, raft: (pre_vote: true, sticky: true)").abs_diff(127 * 206) < 300);
}

#[test]
fn larger_messages_are_held_up_more_often() {
    let delayed = |bytes| {
        let clients = format!("{LOAD}, mix: (put: 1), value_bytes: {bytes}");
        let plan = scenario("like: Etcd, voters: 3", "transport: Tcp, default: (loss: 0.002)", &clients, "");
        count(&plan, |body| matches!(body, Body::Delayed { .. }))
    };
    assert!((1..delayed(14_000) / 2).contains(&delayed(8)));
}

#[test]
fn a_connection_holds_only_so_much_for_a_paused_process() {
    let dropped = |bytes| {
        let clients = format!(
            r#"count: 1, groups: [(name: "a", count: 1, nodes: [1])], timeout: "1s",
            arrival: OpenLoop(rate: 200), mix: (put: 1), value_bytes: {bytes}"#
        );
        let plan =
            scenario("voters: 1", "transport: Tcp", &clients, r#"faults: [(at: "1s", do: Pause(Node(1)))]"#);
        count(&plan, |body| matches!(body, Body::Lost { why: Loss::Starved, .. }))
    };

    // About 5,800 requests are sent. The small ones all fit into the socket.
    assert_eq!(dropped(8), 0);
    assert!((1_400..2_000).contains(&dropped(2_000)));
}

#[test]
fn only_a_proxy_lets_corruption_reach_the_validation() {
    let rejected = |transport| {
        let plan = etcd(transport, "Corrupt(links: Leader, rate: 0.1, kind: BitFlip(1, 3))", "");
        count(&plan, |body| {
            matches!(body, Body::Rejected { why: squall_core::trace::Rejection::Checksum, .. })
        })
    };
    assert_eq!(rejected("Tcp"), 0);
    assert!(rejected("ProxiedTcp") > 100);
}

#[test]
fn a_paused_server_times_no_request_out() {
    let end = |timeout, action| {
        let clients = format!(
            r#"count: 1, arrival: Scripted, timeout: "{timeout}", requests: [(at: "2s", node: 2, do: Put)]"#
        );
        let fault = format!(r#"faults: [(at: "1900ms", until: "20s", do: {action})]"#);
        records(&scenario("like: Etcd, voters: 3", "", &clients, &fault), 1).iter().find_map(|record| {
            let Body::Returned { outcome, .. } = record.body else { return None };
            Some((record.time.nanos() / 1_000_000_000, matches!(outcome, Outcome::Done { .. })))
        })
    };
    assert_eq!(end("60s", "Pause(Node(2))"), Some((20, true)));
    assert_eq!(end("12s", "Pause(Node(2))"), Some((14, false)));
    assert_eq!(end("60s", "Partition(isolate: Node(2))"), Some((9, false)));
}

#[test]
fn a_graceful_stop_waits_for_a_hung_disk() {
    let down_and_up = |faults: &str| {
        let faults = format!(r#"faults: [(at: "6s", until: "20s", do: DiskStall(Node(1))), {faults}]"#);
        times(&scenario("like: Nomad, voters: 3", "", LOAD, &faults), |record| {
            record.time > Time::ZERO && matches!(record.body, Body::Crashed | Body::Booted { .. })
        })
    };
    let stop = |end| format!(r#"(at: "7s", until: "{end}", do: Stop(target: Node(1))),"#);
    let kill = r#"(at: "9s", for: "1s", overlap: true, do: Crash(Node(1)))"#;

    assert_eq!(down_and_up(&stop("25s")), [20_000, 25_000]);
    assert_eq!(down_and_up(&stop("8s")), [20_000, 20_000]);
    assert_eq!(down_and_up(&(stop("25s") + kill)), [9_000, 25_000]);
    assert_eq!(down_and_up(&(stop("8s") + kill)), [9_000, 10_000]);
}

/// The milliseconds at which n1 gives up messages for n3 whose kind is wanted, each once.
fn losses(plan: &Plan, is_wanted: impl Fn(&str) -> bool) -> Vec<u64> {
    let mut all = times(plan, |record| {
        let Body::Lost { to, kind, why: Loss::CutAtSending, .. } = record.body else { return false };
        (record.node, to) == (NodeId(1).into(), NodeId(3).into()) && is_wanted(RaftSoftware.kind_name(kind))
    });
    all.dedup();
    all
}

#[test]
fn tikv_gives_up_a_connection_after_13_seconds_and_each_dial_after_5() {
    let cut = r#"faults: [(at: "1s", do: Partition(cut: ["1-3"]))]"#;
    let cluster = r#"like: Tikv, voters: 3, raft: (heartbeat: "100ms")"#;
    let seconds = Vec::from_iter(
        losses(&scenario(cluster, "transport: Tcp", LOAD, cut), |_| true).iter().map(|at| at / 1_000),
    );
    assert_eq!(seconds, [14, 19, 24, 29]);
}

#[test]
fn a_stuck_snapshot_has_a_connection_and_a_timeout_of_its_own() {
    let patience = |system, bytes| {
        let cluster =
            format!("like: {system}, voters: 3, raft: (snapshot_every: 2000, snapshot_bytes: {bytes})");
        let faults = r#"faults: [(at: "1s", for: "2s", do: Crash(Node(3))),
            (when: On(event: SnapshotSent), do: Partition(cut: ["1-3"]))]"#;
        let plan = scenario(&cluster, "transport: Tcp", LOAD, faults);
        let cut = times(&plan, |record| matches!(record.body, Body::Cut { .. }))[0];
        losses(&plan, |kind| kind == "InstallSnapshot").first().map(|at| (at - cut) / 100 * 100)
    };

    assert_eq!(
        [1_000, 600_000, 100_000_000].map(|bytes| patience("Nomad", bytes)),
        [Some(10_000), Some(20_000), None]
    );

    // The stream of entries has been silent for longer, and would be given up sooner.
    assert_eq!([1_000, 100_000_000].map(|bytes| patience("Etcd", bytes)), [Some(5_000), Some(5_000)]);
}
