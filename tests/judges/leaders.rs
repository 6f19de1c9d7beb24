//! The definition of an effective leader, and the measures of periods without one.

use crate::common::{plan, report};
use squall_core::time::{Duration, Time};
use squall_judges::{Cause, Election, Judgement, RunVerdict};
use squall_report::Report;

fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn at(millis: u64) -> Time {
    Time::ZERO + ms(millis)
}

/// The run of three voters of which n1 leads first, with this cluster, these clients and these faults.
fn run(cluster: &str, clients: &str, faults: &str) -> Report {
    let text = format!(
        r#"(format: 1, name: "test", duration: "5s", cluster: (voters: 3, first_leader: 1, {cluster}),
            clients: ({clients}), faults: [{faults}])"#
    );
    report(&plan(&text), 1)
}

/// The periods without an effective leader, except the first.
fn spans(report: &Report) -> &[Election] {
    &report.elections[1..]
}

#[test]
fn old_messages_that_come_again_make_nobody_a_leader() {
    let cut = r#"(at: "1s", until: "3s", do: Corrupt(links: All, rate: 1, kind: BitFlip(1, 8)))"#;
    for replays in ["", r#", (at: "1s", until: "3s", do: Replay(links: All, rate: 0.5))"#] {
        let report = run("raft: (pre_vote: true)", "count: 2", &format!("{cut}{replays}"));
        let [span] = spans(&report) else { panic!("{:?}", report.elections) };
        assert_eq!(span.from, at(1000));
        assert!(span.vacant >= ms(2000), "{span:?}");
    }
}

#[test]
fn a_quorum_has_to_be_able_to_answer() {
    let blank = r#"(at: "1s", for: "100ms", do: Wipe(Node(2)))"#;
    for (other, cause) in [
        (r#"(at: "2s", until: "3s", do: Crash(Node(3)))"#, Cause::NoQuorumUp),
        (r#"(at: "2s", until: "3s", do: Pause(Node(3)))"#, Cause::NoQuorumUp),
        (r#"(at: "2s", until: "3s", do: Partition(isolate: Node(3)))"#, Cause::NoConnectedQuorum),
    ] {
        // With pre-votes nobody is deposed when the third comes back.
        let report = run("raft: (pre_vote: true)", "count: 2", &format!("{blank}, {other}"));
        let [span] = spans(&report) else { panic!("{other}: {:?}", report.elections) };
        assert_eq!((span.from, span.why.shares[0].0), (at(2000), cause), "{other}");
        assert!(span.vacant >= ms(1000), "{other}: {span:?}");
    }
    assert!(spans(&run("", "count: 2", blank)).is_empty(), "two of three are enough");
}

/// The others wait for seconds before they campaign.
const PATIENT: &str = r#"raft: (heartbeat: "50ms", election_timeout: ("1s", "1200ms"))"#;

#[test]
fn who_waits_for_a_stalled_disk_leads_as_little_as_who_is_paused() {
    let blocking = format!("{PATIENT}, disk: (blocking: true)");
    let stalled = r#"(at: "1s", until: "4s", do: DiskStall(Node(1)))"#;
    let paused = run(&blocking, "count: 4", r#"(at: "1s", until: "4s", do: Pause(Node(1)))"#);
    let held_up = run(&blocking, "count: 4", stalled);
    let [held_up, paused] = [&held_up, &paused].map(|report| {
        assert!(!spans(report).is_empty(), "{:?}", report.elections);
        spans(report)[0].clone()
    });
    assert_eq!((held_up.from, paused.from), (at(1000), at(1000)));
    assert!(
        held_up.vacant.nanos().abs_diff(paused.vacant.nanos()) < ms(400).nanos(),
        "{held_up:?} {paused:?}"
    );
    assert_eq!(held_up.why.cause, Cause::DiskStalled);
    assert!(spans(&run(PATIENT, "count: 4", stalled)).is_empty(), "a process that does not wait goes on");
    // Its heartbeats go on, so nobody takes over; but it could take no command.
    let idle = format!(
        r#"(format: 1, name: "idle", duration: "5s", cluster: (voters: 3, first_leader: 1, {blocking}), faults: [{stalled}])"#
    );
    let report = report(&plan(&idle), 1);
    let [span] = spans(&report) else { panic!("{:?}", report.elections) };
    assert_eq!((span.from, span.vacant, span.terms), (at(1000), ms(3000), 0));
}

#[test]
fn a_leader_that_waits_for_its_disk_fulfils_no_expectation() {
    let text = format!(
        r#"(format: 1, name: "test", duration: "5s",
            cluster: (voters: 3, first_leader: 1, {PATIENT}, disk: (blocking: true)), clients: (count: 4),
            faults: [(id: "stall", at: "1s", until: "4s", do: DiskStall(Leader))],
            expect: [LeaderWithin(bound: "500ms", after: Fault("stall"))])"#
    );
    let report = report(&plan(&text), 1);
    assert_eq!(
        (report.expectations[0].verdict, report.verdict),
        (Judgement::Failed, RunVerdict::Expectation)
    );
}

#[test]
fn a_leader_that_no_quorum_follows_fulfils_no_expectation() {
    for (loss, verdict) in [
        ("do: Lose(links: All, rate: 0.999)", Judgement::Failed),
        (r#"for: "2s", do: Lose(links: All, rate: 0.999)"#, Judgement::Failed),
        (r#"for: "300ms", do: Lose(links: All, rate: 0.999)"#, Judgement::Held),
        ("do: Lose(links: All, rate: 0.1)", Judgement::Held),
        ("do: Lose(links: Leader, rate: 0.999)", Judgement::Held),
    ] {
        let text = format!(
            r#"(format: 1, name: "test", duration: "5s", cluster: (voters: 3, first_leader: 1),
                faults: [(id: "loss", at: "1s", {loss})],
                expect: [LeaderWithin(bound: "1s", after: Fault("loss"))])"#
        );
        let expected = report(&plan(&text), 1).expectations.remove(0);
        assert_eq!(expected.verdict, verdict, "{loss}: {}", expected.why);
        assert_eq!(expected.why.ends_with("no quorum followed n1"), verdict == Judgement::Failed, "{loss}");
    }
}

/// Requests that piled up are taken at the instant at which the process goes on.
#[test]
fn what_a_leader_takes_as_it_comes_back_is_the_first_that_it_recovers_by() {
    let pause = r#"(at: "2s", for: "140ms", do: Pause(Node(1)))"#;
    let clients = r#"count: 8, arrival: OpenLoop(rate: 20), mix: (put: 1), timeout: "2s""#;
    let report = run("", clients, pause);
    let [span] = spans(&report) else { panic!("{:?}", report.elections) };
    assert_eq!((span.from, span.vacant), (at(2000), ms(140)));
    assert!(span.recover.is_some_and(|recover| recover < ms(20)), "{span:?}");
}

/// If links and disks take no time, a leader is known and has made progress at the instant of its election.
#[test]
fn a_leader_may_be_known_and_useful_at_once() {
    let text = r#"(format: 1, name: "test", duration: "2s", cluster: (voters: 1, disk: (flush: Constant("0s"))),
        clients: (count: 4, arrival: OpenLoop(rate: 100), mix: (put: 1), timeout: "1s"),
        faults: [(at: "1s", for: "100ms", do: Pause(Node(1)))])"#;
    let report = report(&plan(text), 1);
    let [span] = spans(&report) else { panic!("{:?}", report.elections) };
    assert_eq!((span.announce, span.recover), (Some(ms(0)), Some(ms(0))));
}
