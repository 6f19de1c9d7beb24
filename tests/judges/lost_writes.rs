//! The number of lost acknowledged writes, compared with counts that use neither logs nor hashes.

use crate::common::{plan, records, report_of, shipped, some_of};
use squall_core::ids::{NodeId, OperationId};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Outcome, Record};
use squall_core::view::View;
use squall_judges::{RunVerdict, WriteAudit};
use squall_runner::Run;
use std::collections::{BTreeMap, BTreeSet};

const PLAIN: &str = "count: 2, arrival: OpenLoop(rate: 60), mix: (put: 0.4, get: 0.3, cas: 0.3)";
const ALL_FORGET: &str = r#"(at: "2s", for: "500ms", do: Amnesia(All))"#;

fn scenario(cluster: &str, clients: &str, faults: &str, seed: u64) -> Plan {
    plan(&format!(
        r#"(format: 1, name: "test", seed: {seed}, duration: "6s", cluster: (voters: 3, first_leader: 1, {cluster}),
            clients: ({clients}), faults: [{faults}])"#
    ))
}

fn at(millis: u64) -> Time {
    Time::ZERO + Duration::from_millis(millis)
}

/// The writes that clients saw done, and when.
fn acknowledged(records: &[Record]) -> impl Iterator<Item = (OperationId, Time)> {
    records.iter().filter_map(|record| match record.body {
        Body::Returned { operation, outcome: Outcome::Done { written: true, .. } } => {
            Some((operation, record.time))
        }
        _ => None,
    })
}

/// The operations in the state machine of a node at the end. Records show them only if clients repeat
/// operations.
fn executed(records: &[Record], node: NodeId) -> BTreeSet<OperationId> {
    let (mut states, mut snapshots) = (BTreeMap::new(), BTreeMap::new());
    for record in records {
        let state: &mut BTreeSet<OperationId> = states.entry(record.node).or_default();
        match record.body {
            Body::Booted { .. } => state.clear(),
            Body::Executed { operation, .. } => state.extend(operation),
            Body::SnapshotTaken { index, store, .. } => _ = snapshots.insert((index, store), state.clone()),
            Body::Restored { index, store, .. } => state.clone_from(&snapshots[&(index, store)]),
            _ => {}
        }
    }
    states.remove(&node.into()).unwrap_or_default()
}

fn lost(plan: &Plan) -> u64 {
    report_of(plan).lost_writes.map_or(0, |lost| lost.count)
}

#[test]
fn a_cluster_that_forgets_everything_loses_every_earlier_write() {
    let majority = r#"(at: "2s", for: "1s", do: Amnesia(Nodes([2, 3]))), (at: "2500ms", for: "2s", do: Stop(target: Node(1)))"#;
    let cases = [
        ("", PLAIN, majority),
        ("", PLAIN, ALL_FORGET),
        ("", PLAIN, r#"(at: "2s", do: Amnesia(All))"#),
        ("", PLAIN, r#"(at: "2s", for: "1s", do: Wipe(All))"#),
        ("raft: (snapshot_every: 500)", PLAIN, ALL_FORGET),
        ("rpc: (forward: true)", r#"count: 2, groups: [(name: "far", count: 2, nodes: [3])]"#, ALL_FORGET),
        ("", "count: 2, keys: 2, deletes: 0.8", ALL_FORGET),
    ];
    for (cluster, clients, faults) in cases {
        let plan = scenario(cluster, clients, faults, 0);
        let (records, report) = (records(&plan, 0), report_of(&plan));
        let before: Vec<_> = acknowledged(&records).filter(|(_, time)| *time < at(2_400)).collect();
        let lost = report.lost_writes.unwrap_or_else(|| panic!("{faults}: nothing is lost"));
        assert_eq!(lost.count, before.len() as u64, "{cluster} {clients} {faults}");
        assert_eq!(lost.acknowledged, acknowledged(&records).count() as u64, "{cluster} {clients} {faults}");
        assert_eq!(((lost.first_operation, lost.first), lost.last), (before[0], before[before.len() - 1].1));
        assert_eq!(report.verdict, RunVerdict::Safety, "{faults}");
    }
}

#[test]
fn lost_writes_are_those_that_the_last_leader_has_not_executed() {
    let behind = r#"(at: "1s", until: "2500ms", do: Crash(Node(3))), (at: "2s", do: Crash(Nodes([1, 2])))"#;
    let all = [
        ALL_FORGET.to_owned(),
        r#"(at: "3s", for: "300ms", do: Restore(target: All, copy_at: "1500ms"))"#.into(),
        r#"(at: "1s", until: "3s", do: LoseFlush(All)), (at: "2s", for: "500ms", do: Crash(All))"#.into(),
        r#"(at: "2s", for: "500ms", do: TruncateLog(target: All, entries: 9))"#.into(),
        format!(r#"{behind}, (at: "3s", do: ForceVoters(Node(3)))"#),
    ];
    for faults in &all {
        let mut total = 0;
        for (seed, cluster) in (0..6).zip(["", "raft: (snapshot_every: 3000)"].into_iter().cycle()) {
            let sessions = if seed % 3 == 0 { "" } else { ", sessions: true" };
            let plan = scenario(cluster, &format!(r#"{PLAIN}, retry_after: "5ms"{sessions}"#), faults, seed);
            let (records, report) = (records(&plan, seed), report_of(&plan));
            let kept = executed(&records, report.leaderships.last().expect("a leader").leader);
            let missing =
                acknowledged(&records).filter(|(operation, _)| !kept.contains(operation)).count() as u64;
            assert_eq!(report.lost_writes.map_or(0, |lost| lost.count), missing, "seed {seed}: {faults}");
            total += missing;
        }
        assert!(total > 0, "{faults}");
    }
}

#[test]
fn writes_after_other_entries_are_not_lost() {
    // n1 keeps its old entries, takes later ones of the same term from the new cluster, and leads in the end.
    let faults = r#"(at: "1s", for: "500ms", do: Amnesia(Nodes([2, 3]))), (at: "1s", for: "1s", do: Crash(Node(1))),
        (at: "5s", do: Transfer(Node(1)))"#;
    let mut hybrids = 0;
    for seed in 0..8 {
        let plan = scenario("", &format!(r#"{PLAIN}, retry_after: "300ms""#), faults, seed);
        let (records, report) = (records(&plan, seed), report_of(&plan));
        let kept = executed(&records, report.leaderships.last().expect("a leader").leader);
        let missing: Vec<_> = acknowledged(&records).filter(|(it, _)| !kept.contains(it)).collect();
        assert_eq!(report.lost_writes.map(|lost| lost.count), Some(missing.len() as u64), "seed {seed}");
        hybrids += u32::from(missing[0].1 > at(1_500));
    }
    assert!(hybrids > 0);
}

#[test]
fn a_leader_that_drops_writes_has_lost_them_until_it_applies_its_log_again() {
    let drops = r#"(at: "2s", for: "1s", do: Diverge(Node(1)))"#;
    let plan = scenario("", PLAIN, drops, 0);
    let records = records(&plan, 0);
    let meanwhile = acknowledged(&records).filter(|(_, time)| (at(2_000)..at(3_000)).contains(time));
    assert_eq!(lost(&plan), meanwhile.count() as u64);

    // A restart brings back what the log has. But a compare-and-set that succeeded only on the stale state of
    // the leader fails there.
    let restarts = format!(r#"{drops}, (at: "4s", for: "1s", do: Crash(All))"#);
    let without_cas = PLAIN.replace("get: 0.3, cas: 0.3", "get: 0.6, cas: 0");
    assert_eq!(lost(&scenario("", &without_cas, &restarts, 0)), 0);
    assert!(lost(&scenario("", PLAIN, &restarts, 0)) > 0);
}

#[test]
fn a_planted_bug_loses_writes() {
    assert!(lost(&shipped("bugs/snapshot-ignored-in-votes")) > 0);
}

#[test]
fn nothing_is_lost_while_a_leader_or_a_disk_has_it() {
    for faults in [
        r#"(at: "2s", for: "1s", do: Amnesia(Node(3)))"#,
        r#"(at: "2s", do: Amnesia(Nodes([2, 3]))), (at: "2s", do: Crash(Node(1)))"#,
        r#"(at: "2s", do: Wipe(Node(1)))"#,
        r#"(at: "1s", for: "1s", do: LoseFlush(All)), (at: "3s", for: "1s", do: Crash(All))"#,
        r#"(at: "2s", for: "1s", do: Diverge(Node(2)))"#,
        // At the end the deposed n1 is the only leader, and has not heard of its successor.
        r#"(at: "1s", until: "5999999us", do: Partition(groups: [[Node(1)], [Rest]])),
           (at: "5900ms", do: Wipe(Leader))"#,
    ] {
        for seed in 0..3 {
            assert_eq!(lost(&scenario("", PLAIN, faults, seed)), 0, "seed {seed}: {faults}");
        }
    }
}

#[test]
fn the_audit_finds_nothing_at_any_point_of_a_sound_random_run() {
    let profile = crate::hunt::shipped("default");
    for seed in some_of(0..60) {
        let plan = squall_fuzzer::draw(&profile, seed);
        let mut report = report_of(&plan);
        if !report.waivers.is_empty() {
            continue;
        }
        for _ in 0..3 {
            let mut audit = WriteAudit::new(&plan, report.counters.records);
            Run::new(&plan).watch(&mut audit).expect("no panic");
            assert_eq!(
                audit.lost(&View::new(&plan)),
                None,
                "seed {seed}, {} records",
                report.counters.records
            );
            report.counters.records = report.counters.records * 3 / 5;
        }
    }
}
