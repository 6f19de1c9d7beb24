//! A failed expectation shrinks to a scenario that fails for the same reason, and by about as much.

use crate::common::{plan, report_of};
use squall_core::plan::{Action, End, Plan, Target};
use squall_core::time::Duration;
use squall_findings::{Shrink, attempts_like, find};
use squall_judges::{Cause, RunVerdict};
use squall_language::scenario::write;
use squall_report::Report;

/// The smallest plan, and the reports of the original and of that plan.
fn shrunk(original: &Plan) -> (Plan, Report, Report) {
    let finding = find(original);
    let failure = find(&finding.script).failure.expect("it fails");
    let mut run = attempts_like(&finding.script);
    let smallest = Shrink::new(finding.script.clone(), failure.clone(), &mut run, &mut |_| ())
        .resolved_from(original)
        .within(Shrink::USUAL_EVENTS)
        .finish();
    let again = find(&smallest.plan);
    assert_eq!(again.failure.map(|it| it.signature), Some(failure.signature));
    assert!(smallest.plan.duration <= original.duration);
    let (before, after) = (report_of(original), report_of(&smallest.plan));
    (smallest.plan, before, after)
}

fn scenario(rest: &str) -> Plan {
    plan(&format!(r#"(format: 1, name: "x", {rest})"#))
}

fn lacks_quorum(report: &Report) -> bool {
    report.causes().iter().any(|(cause, _)| matches!(cause, Cause::NoQuorumUp | Cause::NoConnectedQuorum))
}

#[track_caller]
fn assert_near(original: f64, smaller: f64) {
    assert!((0.7..1.4).contains(&(smaller / original)), "{original} became {smaller}");
}

#[test]
fn a_handover_stays_a_handover() {
    let (plan, _, report) = shrunk(&scenario(
        r#"duration: "40s", cluster: (voters: 3, raft: (heartbeat: "100ms", election_timeout: ("1s", "2s"))),
        clients: (count: 4, start: "3s", arrival: OpenLoop(rate: 50.0)),
        faults: [
            (at: "5s", for: "4s", do: Stop(target: Node(1), hand_over: true)),
            (at: "6s", do: Configure(target: Node(1), raft: (pre_vote: true))),
            (at: "14s", for: "4s", do: Stop(target: Node(2), hand_over: true)),
            (at: "23s", for: "4s", do: Stop(target: Node(3), hand_over: true)),
        ],
        expect: [Downtime(at_most: "500ms"), Availability(at_least: 0.99, during: Run)]"#,
    ));
    let text = write(&plan);
    assert!(matches!(&plan.faults[..], [one] if one.end != End::Never), "{text}");
    assert!(plan.cluster.voters == 3 && plan.duration <= Duration::from_secs(10), "{text}");
    let handover = report.elections.iter().find(|it| it.why.cause == Cause::HandedOver).expect("a handover");
    assert!(plan.clients_start() < handover.from, "{text}");
    assert!(!lacks_quorum(&report), "{text}");
    let mut milder = plan;
    milder.expectations = scenario(
        r#"duration: "9s", cluster: (voters: 3), clients: (count: 1), expect: [Downtime(at_most: "750ms")]"#,
    )
    .expectations;
    assert_eq!(find(&milder).assessment.verdict, RunVerdict::Pass, "{text}");
}

#[test]
fn a_slow_election_stays_as_slow_and_ends() {
    let (plan, original, report) = shrunk(&scenario(
        r#"duration: "30s", cluster: (voters: 5, raft: (heartbeat: "100ms", election_timeout: ("1s", "2s"))),
        clients: (count: 2),
        faults: [(at: "3s", for: "1s", do: Pause(Follower(1))), (id: "c", at: "6s", for: "5s", do: Crash(Leader))],
        expect: [LeaderWithin(bound: "500ms", after: Fault("c"))]"#,
    ));
    let last = |report: &Report| report.elections.last().expect("an election").clone();
    assert_near(last(&original).vacant.as_secs_f64(), last(&report).vacant.as_secs_f64());
    assert!(last(&report).leader.is_some() && !lacks_quorum(&report), "{}", write(&plan));
    assert_eq!((plan.faults.len(), plan.cluster.voters, plan.clients), (1, 3, None));
}

#[test]
fn availability_stays_about_as_low_for_the_same_fault() {
    let (plan, original, report) = shrunk(&scenario(
        r#"duration: "20s", cluster: (voters: 3), clients: (count: 4, start: "1s", arrival: OpenLoop(rate: 100.0)),
        faults: [(at: "2s", for: "100ms", do: Crash(Leader)), (at: "8s", for: "3s", do: DiskStall(All))],
        expect: [Availability(at_least: 0.99, during: Run)]"#,
    ));
    let failed = |report: &Report| 1.0 - report.client_availability().expect("clients");
    assert_near(failed(&original), failed(&report));
    assert!(
        matches!(&plan.faults[..], [one] if matches!(one.action, Action::DiskStall(_))),
        "{}",
        write(&plan)
    );
}

#[test]
fn a_lag_stays_about_as_large() {
    let (plan, original, report) = shrunk(&scenario(
        r#"duration: "20s", cluster: (voters: 5), clients: (count: 4, arrival: OpenLoop(rate: 100.0)),
        faults: [(at: "2s", for: "1s", do: Pause(Leader)), (at: "8s", for: "4s", do: Crash(Follower(1)))],
        expect: [Lag(at_most: 20, during: Run)]"#,
    ));
    let greatest = |report: &Report| report.lags.iter().map(|lag| lag.entries).max().expect("a lag") as f64;
    assert_near(greatest(&original), greatest(&report));
    assert!(plan.faults.len() == 1 && !lacks_quorum(&report), "{}", write(&plan));
}

#[test]
fn a_failure_of_the_software_stays_one_that_a_correct_raft_does_not_have() {
    let stormy = scenario(
        r#"duration: "12s", cluster: (voters: 5, bug: NextIndexStuck),
        clients: (count: 4, arrival: OpenLoop(rate: 50.0)),
        storm: [(every: Exponential(mean: "700ms"), for: Uniform("100ms", "2s"), do: Crash(Random))],
        settle: (from: "7s"), expect: [Progress(during: Settle)]"#,
    );
    let mut seeds = (0..200).map(|seed| Plan { seed, ..stormy.clone() });
    let original = seeds.find(|it| report_of(it).verdict == RunVerdict::Expectation).expect("a failing seed");
    let (mut plan, original, _) = shrunk(&original);
    assert!(plan.faults.len() <= 4 && plan.faults.len() < original.faults.len(), "{}", write(&plan));
    plan.cluster.raft.bug = None;
    for seed in 0..10 {
        assert_eq!(report_of(&Plan { seed, ..plan.clone() }).verdict, RunVerdict::Pass, "{}", write(&plan));
    }
}

#[test]
fn the_fault_stays_that_was_to_bring_something_about() {
    let (plan, ..) = shrunk(&scenario(
        r#"duration: "6s", cluster: (voters: 5),
        faults: [(at: "1s", for: "1s", do: Crash(Follower(1))), (at: "3s", for: "1s", do: Crash(Follower(2)))],
        expect: [LeaderChanges(at_least: 1, during: Run)]"#,
    ));
    assert_eq!((plan.faults.len(), plan.cluster.voters), (1, 3), "{}", write(&plan));
    assert!(plan.duration >= Duration::from_secs(4), "{}", write(&plan));
}

#[test]
fn a_follower_that_deposes_the_leader_does_not_become_a_leader_that_is_cut_off() {
    let (plan, _, report) = shrunk(&scenario(
        r#"duration: "12s", cluster: (voters: 5), clients: (count: 2),
        faults: [(at: "2s", for: "1s", do: Pause(Follower(1))), (at: "6s", for: "3s", do: Partition(isolate: Follower(1)))],
        expect: [LeaderChanges(at_most: 0, during: Between("4s", "11s"))]"#,
    ));
    let losses: Vec<Cause> = report.elections.iter().skip(1).map(|it| it.why.lost).collect();
    assert_eq!((plan.faults.len(), losses), (1, vec![Cause::LeaderDeposed]), "{}", write(&plan));
}

#[test]
#[ignore = "volume"]
fn operations_do_not_fail_only_because_the_run_ends() {
    let (plan, _, report) = shrunk(&scenario(
        r#"duration: "30s", cluster: (voters: 5), clients: (count: 4, start: "1s", arrival: OpenLoop(rate: 80.0)),
        storm: [
            (every: Exponential(mean: "2s"), for: Uniform("200ms", "1s"), do: Crash(Leader)),
            (every: Exponential(mean: "2s"), for: Uniform("50ms", "300ms"), do: Pause(Follower(1))),
        ],
        expect: [Availability(at_least: 0.97, during: Run)]"#,
    ));
    assert!(plan.faults.len() <= 2 && report.service.unknown > 0, "{}", write(&plan));
}

#[test]
fn an_option_that_a_demand_presumes_is_kept() {
    let (smallest, ..) = shrunk(&scenario(
        r#"duration: "3s", cluster: (voters: 3, first_leader: 1, raft: (check_quorum: true, quorum_timeout: "5s")),
        faults: [(at: "1s", for: "1500ms", do: Partition(isolate: Node(1)))],
        expect: [NoLeaderWithoutQuorum(within: "700ms")], demand: "a leader that hears no quorum has to step down""#,
    ));

    let repaired = plan(&write(&smallest).replace(r#", quorum_timeout: "5s""#, ""));
    assert_eq!(find(&repaired).assessment.verdict, RunVerdict::Pass, "{}", write(&repaired));
}

/// The storm makes another node lead, and later ends the outage early.
#[test]
fn a_fault_of_the_leader_does_not_need_the_storm_around_it() {
    let (plan, ..) = shrunk(&scenario(
        r#"seed: 1, duration: "20s", cluster: (voters: 5), clients: (count: 2, arrival: OpenLoop(rate: 40)),
        faults: [(at: "12s", for: "6s", do: Deaf(Leader))],
        storm: [(every: Exponential(mean: "2s"), for: Uniform("100ms", "500ms"), do: Partition(isolate: Follower(1)))],
        expect: [Downtime(of: Writes, at_most: "1s")]"#,
    ));
    assert!(
        matches!(&plan.faults[..], [one] if one.action == Action::Deaf(Target::Leader)),
        "{}",
        write(&plan)
    );
}
