//! The reasons in a report are true: what they name took part, at the time that they say.

use crate::common::{plan, report_of};
use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Hindrance, Impact, Observer, Origin, Outcome, Record, Setting};
use squall_judges::Cause;
use squall_report::{Outage, Report, Source};
use squall_runner::Run;

/// Three voters of which n1 leads first, with this in their cluster, and these faults.
fn scenario(cluster: &str, faults: &str, seed: u64) -> Plan {
    plan(&format!(
        r#"(format: 1, name: "test", seed: {seed}, duration: "80s",
            cluster: (voters: 3, first_leader: 1, {cluster}),
            clients: (count: 3, arrival: OpenLoop(rate: 40), timeout: "2s"), faults: [{faults}])"#
    ))
}

fn second(seconds: u64) -> Time {
    Time::ZERO + Duration::from_secs(seconds)
}

/// The first outage that begins at this second or later, and its faults.
fn outage_from(report: &Report, seconds: u64) -> (&Outage, Vec<&str>) {
    let place = report.outages.iter().position(|it| it.from >= second(seconds)).expect("an outage");
    (&report.outages[place], report.outages[place].blame.fault_names())
}

/// The facts of a run against which its report is held.
#[derive(Default)]
struct Facts {
    /// When operations were done.
    done: Vec<Time>,
    /// The beginning and the end of each slow flush.
    flushes: Vec<(Time, Time)>,
    /// When which node took a role, and in which term.
    terms: Vec<(Time, Option<NodeId>, u64)>,
}

impl Observer for Facts {
    fn observe(&mut self, record: &Record) {
        match record.body {
            Body::Returned { outcome: Outcome::Done { .. }, .. } => self.done.push(record.time),
            Body::RoleChanged { term, .. } => self.terms.push((record.time, record.node.as_node(), term.0)),
            _ => {}
        }
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        if let (Impact::Delayed(from, to), Origin::Setting(Setting::Flush)) = (hindrance.impact, hindrance.by)
        {
            self.flushes.push((from, to));
        }
    }
}

fn facts(plan: &Plan) -> Facts {
    let mut facts = Facts::default();
    Run::new(plan).watch(&mut facts).expect("no panic");
    facts
}

#[test]
fn the_stop_of_a_leader_that_has_left_is_not_blamed() {
    let faults =
        r#"(id: "leave", at: "10s", do: Remove(Node(1))), (id: "stop", at: "11s", do: Stop(Node(1)))"#;
    let mut refusals = 0;
    for seed in 0..10 {
        let report = report_of(&scenario("like: Consul, raft: (pre_vote: false)", faults, seed));
        let (outage, faults) = outage_from(&report, 10);
        assert_eq!(faults, ["leave"], "seed {seed}: {outage:?}");
        refusals += usize::from(outage.why.ends_with("still took n1 for the leader"));
    }
    assert!(refusals > 0);
}

#[test]
fn the_last_voter_is_said_to_be_the_last() {
    let faults = r#"(at: "2s", do: Remove(Node(2))), (at: "4s", do: Remove(Node(3))),
                    (at: "10s", for: "10s", do: Stop(Node(1)))"#;
    let report = report_of(&scenario("", faults, 0));
    let (outage, _) = outage_from(&report, 10);
    let wanted = "n1 was stopped, so too few voters were up; n1 was the only voter left; before that, ";
    assert!(outage.why.starts_with(wanted), "{outage:?}");
}

#[test]
fn a_short_hindrance_does_not_answer_for_a_snapshot_that_never_arrives() {
    let cluster =
        r#"like: Consul, raft: (snapshot_every: "10kB", trailing_bytes: "2kB", snapshot_bytes: "2GB")"#;
    for other in [
        r#"(at: "1s", do: SlowStateMachine(target: Node(3), load: "20s"))"#,
        r#"(at: "26s", for: "4s", do: Pause(Node(3)))"#,
    ] {
        let faults = format!(r#"(id: "stop", at: "10s", for: "15s", do: Stop(Node(3))), {other}"#);
        let mut plan = scenario(cluster, &faults, 0);
        plan.duration = Duration::from_secs(100);
        let report = report_of(&plan);
        let [lag] = &report.lags[..] else { panic!("{:?}", report.lags) };
        let wanted = "n3 was stopped; n3 then stayed behind because the leader compacted entries that n3 \
                      still needed, and no snapshot had arrived by the end";
        assert_eq!(lag.why.as_deref(), Some(wanted), "{other}");
    }
}

#[test]
fn a_leader_that_steps_down_before_it_reads_of_a_later_term_is_not_deposed() {
    let faults =
        r#"(at: "5s", do: SlowDisk(target: All, flush: Exponential(min: "5ms", mean: "600ms", max: "3s")))"#;
    let mut close_calls = 0;
    for seed in 0..5 {
        let plan = scenario("like: Etcd, raft: (pre_vote: false)", faults, seed);
        let (report, facts) = (report_of(&plan), facts(&plan));
        for span in &report.elections {
            let Some((leader, led)) = span.why.before else { continue };
            let then = facts.terms.iter().filter(|(at, node, _)| (*at, *node) == (span.from, Some(leader)));
            let terms: Vec<u64> = then.map(|(.., term)| *term).collect();
            if let [first, .., last] = terms[..]
                && first == led.0
                && last > led.0
            {
                close_calls += 1;
                assert_eq!(span.why.deposed_by, None, "seed {seed}, at {}", span.from);
            }
        }
    }
    assert!(close_calls > 0);
}

#[test]
fn a_term_from_long_ago_is_said_to_be_old() {
    // n3 campaigns alone, is stopped, and brings its term back when the others have long had a leader.
    let faults =
        r#"(at: "2s", for: "3s", do: Partition(isolate: Node(3))), (at: "4s", for: "6s", do: Stop(Node(3)))"#;
    let report = report_of(&scenario("", faults, 0));
    let (outage, _) = outage_from(&report, 10);
    assert!(outage.why.starts_with("n3 deposed n1: n3 had been down"), "{outage:?}");
    assert!(outage.why.ends_with("; before that, n3 was cut off"), "{outage:?}");
}

#[test]
fn a_leader_is_not_said_to_be_down_when_it_is_deposed() {
    // n1 campaigns while the others are down, and is down itself while they elect a leader.
    let faults = r#"(at: "2s", for: "6s", do: Stop(Node(3))), (at: "3s", for: "5s", do: Stop(Node(2))),
                    (at: "6s", for: "6s", do: Stop(Node(1)))"#;
    let report = report_of(&scenario("raft: (check_quorum: true)", faults, 0));
    let (outage, _) = outage_from(&report, 12);
    assert!(outage.why.starts_with("n1 deposed n2 with a term that it had reached at 5."), "{outage:?}");
    assert!(outage.why.ends_with("; before that, n2 was stopped"), "{outage:?}");
}

#[test]
fn voters_that_are_up_again_are_not_said_to_be_down() {
    let faults = r#"(at: "5s", for: "8s", do: Stop(Node(1))), (at: "6s", for: "12s", do: Stop(Node(2))),
                    (at: "7s", for: "13s", do: Stop(Node(3))),
                    (at: "13s", for: "20s", do: Partition(isolate: Node(1)))"#;
    let report = report_of(&scenario("like: Nomad, raft: (pre_vote: false)", faults, 1));

    let (without_leader, _) = outage_from(&report, 5);
    assert!(without_leader.why.ends_with("n2 was down too; also n1 was cut off"), "{without_leader:?}");

    let (roll_call, _) = outage_from(&report, 20);
    let (during, earlier) = roll_call.why.split_once("; before that, ").expect(&roll_call.why);
    assert!(during.starts_with("n1 was cut off, and") && !during.contains("down"), "{roll_call:?}");
    assert!(earlier.contains("n3 was stopped"), "{roll_call:?}");
}

#[test]
fn the_figures_of_a_slow_period_are_from_that_period() {
    let cluster = r#"like: Etcd, disk: (flush: Exponential(min: "2ms", mean: "10ms", max: "45ms")),
                     raft: (election_timeout: ("2s", "4s"))"#;
    let mut figures = 0;
    for seed in 0..10 {
        // Operations time out so soon that the waits are too short to be outages.
        let mut plan = scenario(cluster, "", seed);
        plan.change_clients(|clients| clients.timeout = Duration::from_millis(50));
        let (report, facts) = (report_of(&plan), facts(&plan));
        for period in &report.slow_periods {
            // An operation that is done in the instant of the last failure may come before it or after it.
            let done =
                |to: Time| facts.done.iter().filter(|at| period.from <= **at && **at < to).count() as u64;
            let wanted = done(period.to)..=done(period.to + Duration::from_nanos(1));
            assert!(wanted.contains(&period.done), "seed {seed}: {wanted:?}, {period:?}");

            let is_flush = period.blame.shares.iter().all(|it| it.source == Source::Setting(Setting::Flush));
            let said = period.why.split_once("took up to ").filter(|_| is_flush);
            let Some((_, said)) = said.filter(|(start, _)| start.starts_with("flushes")) else { continue };
            let millis: f64 = match said.strip_suffix("ms") {
                Some(millis) => millis.parse().expect("a number"),
                None => 1000.0 * said.trim_end_matches('s').parse::<f64>().expect("a number"),
            };
            let is_it = |(from, to): &(Time, Time)| {
                let is_within = *to >= period.from && *from <= period.to;
                is_within && (to.since(*from).nanos() as f64 / 1e6 / millis - 1.0).abs() < 0.006
            };
            assert!(facts.flushes.iter().any(is_it), "seed {seed}: {}, from {}", period.why, period.from);
            figures += 1;
        }
    }
    assert!(figures > 0);
}

#[test]
fn a_deaf_voter_counts_as_up() {
    // n2 and n3 are up throughout. Requests that n2 sends just before n1 is back find only n1 down.
    let faults = r#"(at: "2s", for: "5s", do: Deaf(Node(3))), (at: "2s", for: "400ms", do: Crash(Node(1)))"#;
    for seed in 0..20 {
        let mut plan = scenario("raft: (pre_vote: true)", faults, seed);
        plan.duration = Duration::from_secs(8);

        let elections = report_of(&plan).elections;
        let shares = &elections[1].why.shares;
        let has = |wanted| shares.iter().any(|(cause, _)| *cause == wanted);
        assert!(has(Cause::NoConnectedQuorum) && !has(Cause::NoQuorumUp), "seed {seed}: {shares:?}");
    }
}

#[test]
fn a_new_voter_lags_while_all_commits_wait_for_its_snapshot() {
    let cluster = r#"spares: 1, raft: (heartbeat: "500ms", election_timeout: ("5s", "10s"),
        check_quorum: true, snapshot_every: 5000, snapshot_transfer: "30s")"#;
    let faults = r#"(at: "20s", do: Crash(Node(3))), (at: "25s", do: AddVoter(Node(4))),"#;
    for (more, ends) in [("", true), (r#"(at: "40s", do: Crash(Node(2)))"#, false)] {
        let report = report_of(&scenario(cluster, &format!("{faults} {more}"), 0));
        let lag = report.lags.iter().find(|lag| lag.node == NodeId(4)).expect("n4 lags");
        assert_eq!((lag.from, lag.to.is_some()), (second(25), ends), "{lag:?}");
        assert!(lag.why.as_ref().is_some_and(|why| why.contains("compacted entries that n4")), "{lag:?}");
    }
}

#[test]
fn clients_that_wait_at_a_node_without_a_leader_are_hindered() {
    let faults = r#"(id: "cut", at: "10s", for: "20s", do: Partition(oneway: (from: [1, 2], to: 3)))"#;
    for seed in 0..10 {
        // The run ends ten seconds after the cut.
        let plan = Plan { duration: Duration::from_secs(40), ..scenario("like: Etcd", faults, seed) };
        let report = report_of(&plan);
        let [period, ..] = &report.slow_periods[..] else { panic!("seed {seed} is not slow") };
        assert_eq!(period.blame.faults().count(), 1, "seed {seed}: {}", period.why);
    }
}
