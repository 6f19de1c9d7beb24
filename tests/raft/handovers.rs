//! Changes of leader: no healthy leader is deposed, no transfer is in vain, and no node leads a term twice.

use crate::common::{plan, report};
use squall_core::check::Verdict;
use squall_core::plan::Plan;
use squall_judges::RunVerdict;
use squall_report::Report;

fn reports(plan: &Plan, seeds: u64) -> impl Iterator<Item = (u64, Report)> + '_ {
    (0..seeds).map(|seed| (seed, report(plan, seed)))
}

/// A leader that has asked its successor to campaign does not append the entry that leaves a joint
/// configuration: the successor would lack it, and lose.
#[test]
fn a_leader_hands_over_while_a_voter_is_replaced() {
    let plan = plan(
        r#"(format: 1, name: "test", duration: "3s",
        cluster: (voters: 5, learners: 1, first_leader: 1, raft: (pre_vote: true, check_quorum: true, sticky: true),
            disk: (flush: Constant("1ms"))),
        network: (default: (latency: Uniform("1ms", "10ms"))),
        faults: [(at: "2s", do: Replace(old: Node(5), new: 6)), (at: "2005ms", do: Transfer(Node(2)))])"#,
    );
    for (seed, report) in reports(&plan, 20) {
        let outcome = report.faults[1].outcome.as_deref().expect("it was asked for");
        assert!(outcome.starts_with("handed over"), "seed {seed}: {outcome}");
    }
}

/// Heartbeats are answered while a disk stalls.
#[test]
fn a_leader_whose_followers_have_stalled_disks_stays() {
    let plan = plan(
        r#"(format: 1, name: "test", duration: "6s",
        cluster: (voters: 5, first_leader: 1, raft: (pre_vote: true, check_quorum: true, sticky: true)),
        clients: (count: 4, arrival: OpenLoop(rate: 100.0), timeout: "5s"),
        faults: [(at: "2s", for: "2s", do: DiskStall(Nodes([1, 2, 3])))])"#,
    );
    for (seed, report) in reports(&plan, 5) {
        assert_eq!(report.elections.len(), 1, "seed {seed}: {:?}", report.elections);
    }
}

/// The disk of node 3 stalls while it is elected by the others, and it loses power. If it had led before its
/// vote was durable it could lead the same term again, with other entries.
#[test]
fn no_eager_candidate_leads_a_term_twice() {
    let plan = plan(
        r#"(format: 1, name: "test", duration: "6s",
        cluster: (voters: 5, first_leader: 1,
            raft: (heartbeat: "50ms", election_timeout: ("500ms", "1s"), eager_votes: true),
            clock: (drift: [0, -500000, 500000, -500000, -500000]), disk: (flush: Constant("1ms"))),
        clients: (count: 4, arrival: OpenLoop(rate: 20.0), mix: (put: 1.0)),
        faults: [
            (at: "2.15s", until: "3.305s", do: DiskStall(Node(3))),
            (at: "2.1s", do: Crash(Node(1))),
            (at: "2.3s", until: "5s", do: Starve(kind: Entries, to: Nodes([4, 5]))),
            (at: "3.3s", until: "3.31s", do: Crash(Node(3))),
            (at: "3.3s", until: "5s", do: Partition(isolate: Node(2))),
        ])"#,
    );
    for (seed, report) in reports(&plan, 10) {
        assert_eq!(report.verdict, RunVerdict::Pass, "seed {seed}: {:?}", report.checks);
    }
}

/// Requests for votes may be sent before the flush, but answers may not.
#[test]
fn eager_candidates_are_held_to_what_they_answer() {
    let plan = plan(
        r#"(format: 1, name: "test", duration: "4s",
        cluster: (voters: 3, first_leader: 1, raft: (eager_votes: true), bug: AckBeforeFlush),
        faults: [
            (at: "1s", do: DiskStall(Nodes([2, 3]))),
            (at: "1.1s", do: Crash(Node(1))),
            (at: "2s", for: "100ms", do: Crash(Nodes([2, 3]))),
        ])"#,
    );
    let report = report(&plan, 1);
    let terms = report.checks.iter().find(|check| check.name == "term and vote").expect("it is judged");
    assert!(matches!(terms.verdict, Verdict::Violated(_)), "{:?}", terms.verdict);
}
