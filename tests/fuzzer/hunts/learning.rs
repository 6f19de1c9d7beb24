//! Hunts that learn: their plans are valid and within the profile, and they find bugs sooner.

use super::reads_back;
use crate::common::some_of;
use crate::hunt::{profile, shipped};
use squall::testing::Storm;
use squall_campaign::Sample;
use squall_core::plan::{Action, Plan, Target};
use squall_core::replica::Bug;
use squall_core::time::{Duration, Time};
use squall_core::trace::Body;
use squall_fuzzer::{Hunt, RandomRun, SERIES, Strategy};
use squall_gallery::race;
use squall_language::scenario::shipped::profiles;

#[test]
fn learned_plans_are_scenarios_and_accuse_nobody() {
    for name in profiles().into_iter().filter(|name| *name != "canary") {
        let profile = shipped(name);
        let mut hunter = Hunt::new(&profile, Strategy::Learning).hunter();
        for seed in some_of(0..if name == "default" { 150 } else { 5 }) {
            let RandomRun { plan, assessment, .. } = hunter.run(seed);
            reads_back(&plan);
            assert!(
                !Sample::of(&plan, &assessment).failed(),
                "{name}, seed {seed}: {:?}",
                assessment.reason()
            );
        }
    }
}

#[test]
fn learned_plans_stay_within_the_profile() {
    let profile = profile(
        r#"(format: 1, name: "narrow", duration: "9s", settle: "5s",
            cluster: (voters: [(3, 1)], heartbeat: ("40ms", "90ms"), pre_vote: 1, sticky: 0),
            network: (latency: ("1ms", "7ms")),
            storm: [
                (likely: 0.5, every: ("300ms", "2s"), for: ("30ms", "400ms"), do: Pause(Leader)),
                (likely: 0, every: ("300ms", "2s"), for: ("30ms", "400ms"), do: Crash(Random)),
            ])"#,
    );
    let mut hunter = Hunt::new(&profile, Strategy::Learning).hunter();
    let is_within =
        |time, least, most| (Duration::from_millis(least)..=Duration::from_millis(most)).contains(&time);
    let (mut branches, mut aimed_storms) = (0, 0);
    for seed in 0..300 {
        let plan = hunter.plan(seed);
        reads_back(&plan);
        let (raft, latency) = (&plan.cluster.raft, plan.network.default.latency);
        assert!(raft.pre_vote && !raft.sticky && is_within(raft.heartbeat, 40, 90), "{raft:?}");
        assert!(is_within(latency.min(), 1, 7) && is_within(latency.max(), 1, 7), "{latency:?}");
        // Before a branch, faults name the node that led.
        let is_branch = plan.storms.iter().any(|storm| storm.during.0 > Time::ZERO);
        let is_allowed = |action: &Action| match action {
            Action::Pause(Target::Node(_)) => is_branch,
            other => *other == Action::Pause(Target::Leader),
        };
        assert!(plan.actions().all(is_allowed), "{plan:?}");
        assert!(plan.storms.iter().all(|storm| is_within(storm.length.max(), 30, 400)), "{plan:?}");
        branches += usize::from(is_branch);
        aimed_storms += plan.storm_triggers().count();
    }
    assert!(branches > 0 && aimed_storms > 0, "{branches} branches, {aimed_storms} aimed storms");
}

#[test]
#[ignore = "volume"]
fn learning_catches_bugs_of_safety_and_liveness_with_fewer_events() {
    let (profile, starts) = (shipped("default"), [0, SERIES, 2 * SERIES]);
    for bug in [Bug::LongerLogWins, Bug::QuorumNeverExpires] {
        let events = |strategy| {
            race(&profile, bug, strategy, &starts, Duration::from_secs(60)).events.expect("caught")
        };
        let (blind, learning) = (events(Strategy::Blind), events(Strategy::Learning));
        assert!(learning < blind, "{bug:?}: {learning} events against {blind}");
    }
}

#[test]
fn a_race_gives_the_median_of_hunts_that_run_to_their_end() {
    let (profile, starts) = (shipped("quick"), [0, 100, 200, 300, 400]);
    let events = |starts: &[u64]| {
        race(&profile, Bug::VoteNotPersisted, Strategy::Blind, starts, Duration::from_secs(60)).events
    };
    let mut each = starts.map(|start| events(&[start]).expect("caught"));
    each.sort_unstable();
    assert_eq!(events(&starts), Some(each[2]));
}

#[test]
fn a_test_can_learn_and_replay_its_finding() {
    let storm = Storm::squall().learning();
    assert!(storm.hunt("quick", 0..20).is_none());
    let found = storm.hunt("canary", 12..40).expect("the canary's bug");
    assert_eq!(storm.hunt("canary", found.seed..found.seed + 1).map(|again| again.text), Some(found.text));
}

#[test]
fn a_test_goes_on_past_the_findings_of_its_baseline() {
    let folder = tempfile::tempdir().expect("a folder");
    let file: &str = folder.path().join("known.json").display().to_string().leak();

    assert!(Storm::squall().save_baseline(file).hunt("quick", 0..2).is_none());
    assert!(Storm::squall().baseline(file).hunt("canary", 0..1).is_some());

    assert!(Storm::squall().save_baseline(file).hunt("canary", 0..10).is_none());
    assert!(Storm::squall().baseline(file).hunt("canary", 10..15).is_none());
}

#[test]
#[ignore = "slow"]
fn a_read_at_a_rival_leader_is_followed_up_with_watchful_clients() {
    // The number of clients and keys in the first plan that repeats an earlier one with other clients.
    let first_follow_up = |bug, seeds| {
        let mut profile = shipped("leases");
        profile.cluster.bug = bug;
        let mut hunter = Hunt::new(&profile, Strategy::Learning).hunter();
        let mut earlier = std::collections::BTreeMap::new();
        (0..seeds).find_map(|seed| {
            let plan = hunter.plan(seed);
            let follows = *earlier.entry(plan.seed).or_insert_with(|| plan.clients.clone()) != plan.clients;
            plan.clients.filter(|_| follows).map(|clients| (clients.count, clients.keys))
        })
    };
    assert_eq!(first_follow_up(Some(Bug::LeaseIgnoresDrift), 1000), Some((8, 1)));
    assert_eq!(first_follow_up(None, 200), None);
}

#[test]
fn a_finding_of_safety_has_no_time_for_recovery_and_fails_as_a_scenario() {
    let mut profile = shipped("partitions");
    profile.cluster.bug = Some(Bug::AckBeforeFlush);
    let mut hunter = Hunt::new(&profile, Strategy::Learning).hunter();
    let finding =
        (0..20).map(|seed| hunter.run(seed)).find(|run| Sample::of(&run.plan, &run.assessment).failed());
    let RandomRun { plan, assessment, .. } = finding.expect("the bug is caught");
    reads_back(&plan);
    assert!(Time::ZERO + plan.duration <= plan.settle.expect("it settles").loaded() + Duration::from_secs(1));
    let again = crate::hunt::report(&plan);
    assert!(assessment.failed() && (again.verdict, again.digest) == (assessment.verdict, assessment.digest));
}

#[test]
fn a_branch_repeats_an_earlier_run_up_to_its_time_and_differs_after_it() {
    let profile = profile(
        r#"(format: 1, name: "crashes", duration: "4s", settle: "3s", cluster: (voters: [(3, 1)]),
            storm: [(likely: 1, every: ("100ms", "200ms"), for: ("30ms", "100ms"), do: Crash(Random))])"#,
    );
    let mut hunter = Hunt::new(&profile, Strategy::Learning).hunter();
    let plans: Vec<Plan> = (0..200).map(|seed| hunter.plan(seed)).collect();
    let branches_at = |plan: &Plan| plan.storms[0].during.0;
    let places: Vec<usize> = (0..plans.len()).filter(|it| branches_at(&plans[*it]) > Time::ZERO).collect();
    assert!(places.len() >= 3, "{places:?}");

    // A fault that found no target did nothing, so a branch does not repeat it.
    let times = |plan: &Plan| {
        let mut records = crate::common::records(plan, plan.seed);
        records.retain(|record| !matches!(record.body, Body::FaultSkipped { .. }));
        records.iter().map(|record| record.time).collect::<Vec<_>>()
    };
    for place in places {
        let branch = times(&plans[place]);
        let shared = &branch[..branch.partition_point(|time| *time <= branches_at(&plans[place]))];
        let mut relatives = plans[..place].iter().filter(|it| it.seed == plans[place].seed).map(times);
        assert!(relatives.any(|parent| parent.starts_with(shared) && parent != branch), "seed {place}");
    }
}

#[test]
fn a_series_begins_with_short_runs_and_goes_on_to_long_ones() {
    let profile = profile(
        r#"(format: 1, name: "crashes", duration: "20s", settle: "16s", cluster: (voters: [(3, 1)]),
            storm: [(likely: 1, every: ("1s", "2s"), for: ("30ms", "1s"), do: Crash(Random))])"#,
    );
    let mut hunter = Hunt::new(&profile, Strategy::Learning).hunter();
    let mut longest_faults = |seeds: std::ops::Range<u64>| {
        let ends = seeds.filter_map(|seed| hunter.plan(seed).settle).map(|settle| settle.from);
        ends.max().expect("runs settle").since(Time::ZERO)
    };

    assert!(longest_faults(0..10) < Duration::from_secs(4));
    assert!(longest_faults(10..300) > Duration::from_secs(12));
}

#[test]
fn every_profile_of_a_mixture_runs_before_any_runs_twice() {
    let profile = shipped("default");
    let mut hunter = Hunt::new(&profile, Strategy::Learning).hunter();
    let names: Vec<String> = (0..=profile.mixture.len() as u64).map(|seed| hunter.plan(seed).name).collect();

    assert_eq!(names[0], "default", "the largest share comes first");
    assert!(profile.mixture.iter().all(|(_, other)| names.contains(&other.name)), "{names:?}");
}
