//! Faults and storms that wait for what nodes do.

use crate::common::{plan, records, run};
use squall_core::ids::{Epoch, NodeId};
use squall_core::plan::Plan;
use squall_core::replica::{ChangeStep, Refusal, Role, TransferStep};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Body, Record};
use squall_fuzzer::Resolver;

/// A fault that changes nothing.
const MARK: &str = r#"do: Step(nodes: EventNode, ahead: "1s")"#;

/// A run in which nearly everything happens, with one more fault or storm.
fn eventful(fault: &str, storm: &str) -> Plan {
    plan(&format!(
        r#"(format: 1, name: "eventful", duration: "6s",
            cluster: (voters: 3, spares: 1, first_leader: 1, raft: (snapshot_every: 20000, read: Index, pre_vote: true, check_quorum: true)),
            clients: (count: 2, arrival: OpenLoop(rate: 400)),
            faults: [
                (at: "100ms", for: "700ms", do: Partition(isolate: Leader)),
                (at: "1500ms", for: "2s", do: Crash(Follower(1))),
                (at: "4s", do: Transfer(Follower(1))),
                (at: "5s", do: AddLearner(Node(4))),
                {fault}
            ],
            storm: [{storm}])"#
    ))
}

/// When and where the marks were set off.
fn marks(records: &[Record]) -> Vec<(u64, Option<NodeId>)> {
    let mark = |record: &Record| match record.body {
        Body::FaultStarted { action: ActionKind::Step, nodes, .. } => {
            Some((record.time.nanos() - 1, nodes.iter().next()))
        }
        _ => None,
    };
    records.iter().filter_map(mark).collect()
}

fn place(record: &Record) -> (u64, Option<NodeId>) {
    (record.time.nanos(), record.node.as_node())
}

#[test]
fn a_fault_follows_the_first_record_of_its_event_and_hits_that_node() {
    macro_rules! events {
        ($($event:literal => $body:pat,)*) => {$(
            let records = crate::common::records(&eventful(&format!("(when: On(event: {}, from: \"50ms\"), {MARK})", $event), ""), 1);
            let first = records.iter().find(|it| it.time.nanos() >= 50_000_000 && matches!(it.body, $body));
            assert_eq!(marks(&records), [place(first.expect($event))], $event);
        )*};
    }
    events! {
        "PreCandidacy" => Body::RoleChanged { role: Role::PreCandidate, .. },
        "Candidacy" => Body::RoleChanged { role: Role::Candidate, .. },
        "VoteGranted" => Body::Sent { grants_vote: true, .. },
        "LeaderElected" => Body::RoleChanged { role: Role::Leader, .. },
        "TransferBegun" => Body::Transfer { step: TransferStep::Begun, .. },
        "TransferAsked" => Body::Transfer { step: TransferStep::Asked, .. },
        "Sent(Handovers)" => Body::Transfer { step: TransferStep::Asked, .. },
        "NodeRestarted" => Body::Booted { epoch: Epoch(2), .. },
        "SnapshotTaken" => Body::SnapshotTaken { .. },
        "LogCompacted" => Body::Compacted { .. },
        "SnapshotInstalled" => Body::Restored { at_start: false, .. },
        "ChangeBegun" => Body::Change { step: ChangeStep::Begun, .. },
        "ChangeAppended" => Body::Membership { .. },
        "ChangeDone" => Body::Change { step: ChangeStep::Done, .. },
        "EntryTruncated" => Body::Truncated { .. },
        "ReadRound" => Body::ReadRound { .. },
        "RequestPutOff" => Body::Refused { reason: Refusal::Busy, .. },
    }
}

#[test]
fn only_the_nth_event_of_the_given_node_counts() {
    let records =
        records(&eventful(&format!("(when: On(event: SnapshotTaken, node: 3, nth: 2), {MARK})"), ""), 1);
    let taken = records.iter().filter(|it| matches!(it.body, Body::SnapshotTaken { .. })).map(place);
    assert_eq!(marks(&records), [taken.filter(|it| it.1 == Some(NodeId(3))).nth(1).expect("two snapshots")]);
}

#[test]
fn a_storm_follows_each_event_that_it_does_not_ignore() {
    let storm = format!(
        r#"(on: ReadRound, during: ("1s", "5s"), after: Constant("700ms"), every: Constant("500ms"), for: Constant("1ms"), {MARK})"#
    );
    let records = records(&eventful("", &storm), 1);
    let (mut expected, mut from) = (Vec::new(), Time::ZERO + Duration::from_secs(1));
    for round in records.iter().filter(|it| matches!(it.body, Body::ReadRound { .. })) {
        if round.time >= from && round.time.nanos() < 4_300_000_000 {
            expected.push((round.time.nanos() + 700_000_000, round.node.as_node()));
            from = round.time + Duration::from_millis(500);
        }
    }
    assert!(expected.len() > 4);
    assert_eq!(marks(&records), expected);
}

#[test]
fn triggers_are_written_back_and_resolve_to_a_script_of_the_same_run() {
    let stormy = eventful(
        r#"(when: On(event: VoteGranted, nth: 3), spread: "1ms", for: "5ms", do: Pause(EventPeer))"#,
        r#"(every: Constant("2s"), for: Constant("1ms"), do: Mute(Random)),
           (on: Sent(Entries), after: Uniform("0ms", "5ms"), every: Constant("1s"), for: Constant("400ms"), do: Clog(cut: ["event_peer>event_node"]))"#,
    );
    assert_eq!(plan(&squall_language::scenario::write(&stormy)), stormy);
    let mut resolver = Resolver::default();
    let digest = run(&stormy, 1, &mut resolver).digest;
    let script = resolver.script(&stormy, 1);
    assert!(script.faults.len() > 10);
    assert_eq!(run(&script, 1, &mut ()).digest, digest);
}
