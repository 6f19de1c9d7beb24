//! The chain to a broken rule holds the record that shows the mistake, and names it.

use crate::common::{plan, report, shipped};
use squall_core::ids::{Index, NodeId};
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::trace::{Body, MembersPart, Record};
use squall_findings::{IdleCandidate, broken_rules, decisive_record, idle_candidate};

/// Whether a record is of this kind.
macro_rules! is {
    ($($pattern:tt)*) => {
        (|body| matches!(body, $($pattern)*)) as Kind
    };
}

type Kind = fn(&Body) -> bool;

/// The decisive record of the first rule that a planted bug breaks, and the rest of the chain.
fn decisive(bug: &str) -> (Record, Vec<Record>) {
    let plan = shipped(&format!("bugs/{bug}"));
    let broken = broken_rules(&plan, &report(&plan, plan.seed)).told.remove(0);
    let decisive = decisive_record(&plan, &broken).filter(|it| it.linked).expect(bug);
    let (found, rest): (Vec<_>, _) = broken.chain.into_iter().partition(|it| it.id == decisive.record);
    (*found.first().unwrap_or_else(|| panic!("{bug}: {decisive:?} is not in the chain")), rest)
}

/// For each bug: the node and the kind of the decisive record, and the kind of another record that has to be
/// shown.
fn assert_decisive(rows: &[(&str, u32, Kind, Kind)]) {
    for (bug, node, is_decisive, is_evidence) in rows {
        let (record, rest) = decisive(bug);
        assert!(record.node == NodeId(*node).into() && is_decisive(&record.body), "{bug}: {record}");
        assert!(rest.iter().any(|record| is_evidence(&record.body)), "{bug}: {rest:#?}");
    }
}

#[test]
fn mistakes_in_elections_are_decisive() {
    let vote = is!(Body::Sent { grants_vote: true, .. });
    let (message, written) = (is!(Body::Sent { grants_vote: false, .. }), is!(Body::HardStateWritten { .. }));
    assert_decisive(&[
        ("vote-not-persisted", 2, vote, is!(Body::HardStateWritten { vote: None, .. })),
        ("vote-sent-before-flush", 2, vote, written),
        ("vote-not-tied-to-term", 3, vote, vote),
        ("own-vote-not-recorded", 2, vote, is!(Body::RoleChanged { role: Role::Candidate, .. })),
        ("longer-log-wins", 2, is!(Body::Held { .. }), is!(Body::Appended { index: Index(2), .. })),
        ("snapshot-ignored-in-votes", 2, vote, is!(Body::Compacted { .. })),
        ("stale-vote-counted", 3, is!(Body::RoleChanged { role: Role::Leader, .. }), vote),
        ("leads-before-vote-durable", 1, message, written),
        ("vote-request-before-entries", 2, message, is!(Body::Booted { .. })),
    ]);
}

#[test]
fn mistakes_in_replication_are_decisive() {
    let (commit, append) = (is!(Body::Committed { .. }), is!(Body::Appended { .. }));
    let (truncation, elected) =
        (is!(Body::Truncated { .. }), is!(Body::RoleChanged { role: Role::Leader, .. }));
    assert_decisive(&[
        ("ack-before-flush", 3, is!(Body::Sent { .. }), append),
        ("own-entry-counted-unflushed", 1, commit, append),
        ("stale-ack-counted", 1, commit, elected),
        ("commit-old-term-by-count", 1, commit, elected),
        ("commit-beyond-matched", 1, commit, append),
        ("prev-term-unchecked", 2, append, is!(Body::Preloaded { index: Index(3), .. })),
        ("truncate-always", 2, truncation, append),
        ("compacted-entries-conflict", 2, truncation, is!(Body::Compacted { .. })),
        ("leader-overwrites", 1, truncation, elected),
        ("checksum-ignored", 2, is!(Body::Delivered { .. }), is!(Body::Believed { .. })),
        ("role-unchecked", 4, is!(Body::Delivered { .. }), is!(Body::Forged { .. })),
    ]);
}

#[test]
fn mistakes_with_members_and_snapshots_are_decisive() {
    let (members, written) = (is!(Body::Membership { .. }), is!(Body::MembersWritten { .. }));
    let (joint, restored) =
        (is!(Body::Membership { part: MembersPart::Outgoing, .. }), is!(Body::Restored { .. }));
    assert_decisive(&[
        ("joint-commit-by-new-voters", 1, is!(Body::Committed { .. }), joint),
        ("two-nodes-in-one-step", 1, members, written),
        ("change-before-own-commit", 2, written, is!(Body::RoleChanged { role: Role::Leader, .. })),
        ("members-kept-after-truncation", 1, is!(Body::Truncated { .. }), members),
        (
            "snapshot-members-ignored",
            3,
            is!(Body::MembersWritten { in_snapshot: true, .. }),
            is!(Body::Booted { .. }),
        ),
        ("snapshot-names-latest-members", 1, is!(Body::SnapshotWritten { .. }), written),
        ("old-snapshot-accepted", 3, restored, restored),
        ("snapshot-merged", 3, restored, is!(Body::SnapshotTaken { .. })),
        ("truncate-before-snapshot-durable", 1, is!(Body::Compacted { .. }), is!(Body::Flushed { .. })),
        ("no-sessions", 2, is!(Body::Executed { .. }), is!(Body::Executed { .. })),
    ]);
}

#[test]
fn a_stale_read_is_decisive() {
    let (served, elected) = (is!(Body::Served { .. }), is!(Body::RoleChanged { role: Role::Leader, .. }));
    assert_decisive(&[
        ("local-read", 1, served, elected),
        ("lease-ignores-drift", 1, served, elected),
        ("lease-kept-in-transfer", 1, is!(Body::Delivered { .. }), is!(Body::Transfer { .. })),
        ("timers-by-wall-clock", 1, served, is!(Body::ClockStepped { .. })),
        ("read-without-own-term-commit", 2, served, elected),
        ("read-joins-round", 1, served, elected),
        ("follower-read-joins-question", 2, served, is!(Body::Committed { .. })),
        ("read-index-from-before-restart", 2, served, is!(Body::Booted { .. })),
    ]);
}

#[test]
fn an_acknowledged_write_may_be_lost_after_its_chain() {
    let plan = shipped("bugs/truncate-always");
    let broken = broken_rules(&plan, &report(&plan, plan.seed)).told.remove(1);
    let decisive = decisive_record(&plan, &broken).expect("a mistake");
    assert!(decisive.linked && decisive.record > broken.violation.record, "{decisive:?}");
}

fn idle(plan: &Plan) -> Option<IdleCandidate> {
    idle_candidate(plan, &report(plan, plan.seed))
}

/// n3 misses entries, and comes back with a short timeout when the leader is gone. It crashes again at 6 s.
fn eager_laggard(bug: &str) -> Plan {
    plan(&format!(
        r#"(format: 1, name: "laggard", seed: 1, duration: "8s",
            cluster: (voters: 5, first_leader: 1,
                nodes: [(node: 3, election_timeout: ("100ms", "140ms"))]{bug}),
            clients: (count: 1, arrival: OpenLoop(rate: 20.0)),
            faults: [(at: "1s", until: "2s", do: Crash(Node(3))), (at: "1999ms", do: Crash(Node(1))),
                (at: "6s", do: Crash(Node(3)))])"#
    ))
}

#[test]
fn the_node_with_the_best_log_that_does_not_campaign_is_named() {
    for plan in [shipped("bugs/timer-reset-on-refusal"), eager_laggard(", bug: TimerResetOnRefusal")] {
        let idle = idle(&plan).expect("no voter with the best log campaigns");
        assert!(idle.length > idle.timeout.saturating_mul(10) && idle.refusals > 10, "{idle:?}");
        assert!(idle.records.iter().all(|record| record.node == idle.node.into()), "{idle:?}");
        let has = |kind: Kind| idle.records.iter().any(|record| kind(&record.body));
        assert!(has(is!(Body::Appended { .. })) && has(is!(Body::VoteRefused { .. })), "{idle:?}");
    }
}

#[test]
fn a_node_that_campaigns_in_vain_is_not_idle() {
    assert_eq!(idle(&eager_laggard("")), None);
    for name in ["partition/three-ways", "crashes/majority-down", "partial/constrained-pre-vote"] {
        assert_eq!(idle(&shipped(name)), None, "{name}");
    }
}
