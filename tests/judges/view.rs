//! The view of the nodes, which has only records, against their true state.

use crate::common::{plan, report_of, some_of};
use crate::hunt::shipped;
use squall_core::host::{NodeView, Power};
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::view::{Node, View};
use squall_core::world::World;
use squall_findings::idle_candidate;
use squall_fuzzer::draw;

/// The moments of a run at which all nodes are compared.
const LOOKS: u64 = 40;

/// Returns the number of times that a node was seen down.
fn compare_throughout(plan: &Plan) -> usize {
    let mut world = World::new(
        plan,
        squall_language::adapters::of(plan.cluster.implementation),
        plan.seed,
        View::new(plan),
    );
    let mut seen_down = 0;
    for look in 1..=LOOKS {
        world.run_until(Time::from_nanos(plan.duration.nanos() / LOOKS * look));
        for (truth, node) in world.view().nodes.iter().zip(&world.observer().nodes) {
            compare(
                truth,
                node,
                &format!("{} of {}, seed {}, at {}", node.id, plan.name, plan.seed, world.now()),
            );
            seen_down += usize::from(truth.state == Power::Down);
        }
    }
    seen_down
}

fn compare(truth: &NodeView, node: &Node, place: &str) {
    let process = node.process;
    assert_eq!(process.is_up, truth.state != Power::Down, "{place}");
    if !process.is_up || process.is_blank {
        return;
    }

    assert_eq!(process.is_paused, truth.state == Power::Paused, "{place}");
    assert_eq!(
        (Some(process.role), process.term, process.leader),
        (truth.role, truth.term, truth.leader),
        "{place}"
    );
    assert_eq!(node.last_entry(), (truth.last.1, truth.last.0), "{place}");
    assert_eq!((node.commit, node.applied), (truth.commit, truth.applied), "{place}");
    assert_eq!(
        (process.members_index, process.members),
        (truth.membership.index, truth.membership.members),
        "{place}"
    );

    // The true vote is read from the disk, which may have rotted under the running node.
    if !truth.blank {
        assert_eq!(node.hard_state.vote, truth.vote, "{place}");
    }
    assert_eq!(node.disk.is_idle(), truth.queues.writes == 0, "{place}");
}

#[test]
#[ignore = "slow"]
fn the_view_has_the_true_state_in_random_runs() {
    let profile = shipped("default");
    let seen_down: usize = some_of(0..300).map(|seed| compare_throughout(&draw(&profile, seed))).sum();
    assert!(seen_down > 0);
}

/// No profile draws these, and most of them change a disk without a record.
#[test]
fn the_view_has_the_true_state_after_operators_have_changed_disks() {
    let changes = [
        "Amnesia(Node(2))",
        "Reinstall(Node(2))",
        r#"Restore(target: Node(2), copy_at: "900ms")"#,
        "CopyDisk(from: 3, to: Node(2))",
        "TruncateLog(target: Node(2), entries: 3)",
    ];
    for change in changes {
        for raft in ["", "snapshot_every: 200, trailing_bytes: 0"] {
            // The node is cut off when it starts, so that it is seen before a leader repairs it.
            let plan = plan(&format!(
                r#"(format: 1, name: "changed disk", duration: "4s",
                    cluster: (voters: 3, first_leader: 1, raft: ({raft})),
                    clients: (count: 2, arrival: OpenLoop(rate: 50.0)),
                    faults: [(at: "1s", for: "500ms", do: Crash(Leader)), (at: "2s", for: "300ms", do: {change}),
                        (at: "2s", for: "600ms", do: Partition(isolate: Node(2)))])"#
            ));
            for seed in some_of(0..10) {
                assert!(
                    compare_throughout(&Plan { seed, name: format!("{change} {raft}"), ..plan.clone() }) > 0
                );
            }
        }
    }
}

#[test]
fn a_learner_whose_promotion_was_lost_need_not_campaign() {
    let plan = plan(
        r#"(format: 1, name: "lost promotion", seed: 1, duration: "8s",
            cluster: (voters: 3, learners: 1, first_leader: 1),
            clients: (count: 1, arrival: OpenLoop(rate: 20.0)),
            faults: [
                (at: "500ms", until: "2s", do: Crash(Node(3))),
                (at: "1009ms", until: "2s", do: DiskStall(Node(4))),
                (at: "1010ms", do: Promote(Node(4))),
                (at: "1050ms", do: Crash(Nodes([1, 2]))),
                (at: "1050ms", until: "2s", do: Crash(Node(4))),
            ])"#,
    );
    compare_throughout(&plan);

    let report = report_of(&plan);
    assert_eq!(idle_candidate(&plan, &report), None);
    assert_eq!(report.orders[0].leader_down_at, Some(Time::from_nanos(1_050_000_000)));
}
