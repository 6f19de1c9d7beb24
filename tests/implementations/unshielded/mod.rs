//! Software under test gets every message in every role, so random runs find a missing check of the role.

mod raft;

use crate::common::{plan, with_software};
use raft::{Mistake, PlainRaft};
use squall_core::plan::Plan;
use squall_core::raft::RaftSoftware;
use squall_core::replica::Software;
use squall_core::trace::{Body, Record};
use squall_core::world::World;
use squall_fuzzer::{Strategy, draw};
use squall_language::adapters::SharedSoftware;
use std::ops::Range;

/// The first of these runs of `default` that fails, and why.
fn first_failure(software: SharedSoftware, mut seeds: Range<u64>) -> Option<(u64, String)> {
    let profile = crate::hunt::shipped("default");
    let mut hunter = crate::hunt::hunt_over(software, &profile, Strategy::Blind).hunter();
    seeds.find_map(|seed| {
        let assessment = hunter.run(seed).assessment;
        assessment.reason().filter(|_| assessment.failed()).map(|reason| (seed, reason))
    })
}

#[test]
fn the_plain_raft_passes_without_a_mistake() {
    assert_eq!(first_failure(&PlainRaft(None), 0..30), None);
}

#[test]
#[ignore = "volume"]
fn a_missing_check_of_the_role_is_found() {
    static MISTAKEN: [PlainRaft; 3] = [
        PlainRaft(Some(Mistake::PreVoteAsVote)),
        PlainRaft(Some(Mistake::VoteAsFollower)),
        PlainRaft(Some(Mistake::CommandAfterLeading)),
    ];
    for software in &MISTAKEN {
        let found = first_failure(software, 0..200);
        let (seed, _) = found.unwrap_or_else(|| panic!("{:?} is not found", software.0));
        assert_eq!(first_failure(&PlainRaft(None), seed..seed + 1), None, "the mistake is the cause");
    }
}

fn assert_passes(plan: &Plan) {
    let report = crate::hunt::report(&with_software(plan, &PlainRaft(None)));
    assert!(!report.failed(), "{:?}", report.reason());
}

#[test]
fn software_whose_members_never_change_does_not_campaign_on_spare_machines() {
    assert_passes(&plan(
        r#"(format: 1, name: "test", duration: "5s", cluster: (voters: 3, spares: 2, first_leader: 1),
            expect: [Count(event: LeaderElected, at_most: 1)])"#,
    ));
}

/// This Raft does not tell heartbeats from entries, like most.
#[test]
fn an_open_breaker_does_not_cut_a_follower_off_for_ever() {
    let plan = plan(
        r#"(format: 1, name: "test", duration: "6s",
            cluster: (voters: 2, raft: (pre_vote: true), rpc: (breaker: (window: 8, cool_down: "200ms"))),
            clients: (count: 1, arrival: OpenLoop(rate: 50.0)),
            faults: [(at: "1s", for: "1s", do: DiskStall(Follower(1)))],
            expect: [Sometimes(BreakerOpened), Progress(during: Between("4s", "6s"))])"#,
    );
    assert_passes(&plan);
}

fn dropped_replies(plan: &Plan, software: &dyn Software) -> usize {
    let mut records = Vec::<Record>::new();
    World::new(plan, software, 1, &mut records).run();
    records.iter().filter(|record| matches!(record.body, Body::Stale { .. })).count()
}

#[test]
fn only_squalls_own_server_drops_late_replies() {
    let with = |rpc: &str| {
        plan(&format!(r#"(format: 1, name: "test", duration: "1s", cluster: (voters: 5, rpc: ({rpc})))"#))
    };
    assert!(dropped_replies(&with(""), &RaftSoftware) > 0);
    assert_eq!(dropped_replies(&with("skip_role_checks: true"), &RaftSoftware), 0);
    assert_eq!(dropped_replies(&with(""), &PlainRaft(None)), 0);
}

#[test]
fn about_half_of_the_random_runs_skip_the_role_checks() {
    let profile = crate::hunt::shipped("default");
    let skipping = (0..400).filter(|seed| draw(&profile, *seed).cluster.rpc.skip_role_checks).count();
    assert!((160..240).contains(&skipping), "{skipping}");
}
