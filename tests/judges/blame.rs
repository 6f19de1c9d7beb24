//! Blame as data: which faults are named for an outage, what the simulator reports, and what runs without
//! them prove.

use crate::common::{plan, report_of, shipped};
use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, Hindrance, Impact, Observer, Origin, Record, Setting};
use squall_findings::{Harm, Proof, Prover};
use squall_judges::Judges;
use squall_report::{Awaited, Report, Source, Suspect};
use squall_runner::Run;

/// Three voters of which n1 leads first, with this in their cluster and these faults.
fn scenario(cluster: &str, faults: &str, seed: u64) -> Plan {
    plan(&format!(
        r#"(format: 1, name: "test", seed: {seed}, duration: "8s", cluster: (voters: 3, first_leader: 1, {cluster}),
            clients: (count: 3, arrival: OpenLoop(rate: 100)), faults: [{faults}])"#
    ))
}

fn longest(report: &Report) -> usize {
    (0..report.outages.len()).max_by_key(|place| report.outages[*place].length).expect("an outage")
}

const CUT: &str = r#"(id: "cut", at: "2s", for: "4s", do: Partition(isolate: Node(1)))"#;

#[test]
fn exactly_the_faults_that_stood_in_every_way_are_blamed() {
    let calm = "raft: (pre_vote: true, check_quorum: true)";
    for (cluster, other, wanted) in [
        // Without either of them a quorum would have been there.
        (calm, r#"(id: "other", at: "1s", for: "5s", do: Deaf(Node(3)))"#, &["cut", "other"][..]),
        (calm, r#"(id: "other", at: "1s", for: "5s", do: DiskStall(Node(2)))"#, &["cut", "other"]),
        ("", r#"(id: "other", at: "1s", for: "5s", do: WriteErrors(Node(3)))"#, &["cut", "other"]),
        (
            calm,
            r#"(id: "other", at: "1s", for: "5s", do: Starve(kind: PreVotes, to: All))"#,
            &["cut", "other"],
        ),
        // There are no pre-votes to withhold.
        ("", r#"(id: "other", at: "1s", for: "5s", do: Starve(kind: PreVotes, to: All))"#, &["cut"]),
        (calm, r#"(id: "other", at: "1s", for: "5s", do: Delay(links: All, by: Constant("3ms")))"#, &["cut"]),
        (calm, r#"(id: "other", at: "1s", for: "5s", do: Skew(nodes: All, back: "1s"))"#, &["cut"]),
    ] {
        for seed in 0..10 {
            let report = report_of(&scenario(cluster, &format!("{CUT}, {other}"), seed));
            let mut blamed = report.outages[longest(&report)].blame.fault_names();
            blamed.sort_unstable();
            assert_eq!(blamed, wanted, "{other}, seed {seed}: {:?}", report.outages);
        }
    }
}

#[test]
fn a_fault_that_adds_nothing_to_an_earlier_one_is_not_blamed() {
    let faults = format!(
        r#"{CUT}, (id: "down", at: "1s", for: "5s", do: Crash(Node(3))), (id: "late", at: "3s", for: "2s", do: Mute(Node(1)))"#
    );
    let report = report_of(&scenario("", &faults, 0));
    assert_eq!(report.outages[longest(&report)].blame.fault_names(), ["cut", "down"]);
}

#[test]
fn a_follower_is_not_blamed_while_the_others_stay_with_a_deaf_leader() {
    let faults = r#"(id: "deaf", at: "2s", for: "3s", do: Deaf(Node(1))), (id: "down", at: "1s", for: "5s", do: Crash(Node(3)))"#;
    let report = report_of(&scenario("", faults, 0));
    assert_eq!(report.outages[longest(&report)].blame.fault_names(), ["deaf"]);
}

#[test]
fn what_kept_a_handover_from_ending_an_outage_is_blamed() {
    let alarm = r#"(id: "alarm", at: "2s", for: "5s", do: QuotaAlarm(Node(1)))"#;
    let handover = r#"(id: "handover", at: "2500ms", do: Transfer(Node(2)))"#;
    let pause = r#"(id: "pause", at: "2400ms", for: "1s", do: Pause(Node(2)))"#;
    for (faults, wanted) in [
        (format!("{alarm}, {pause}, {handover}"), &["alarm", "pause"][..]),
        (format!("{alarm}, {pause}"), &["alarm"]),
    ] {
        for seed in 0..10 {
            let plan = scenario("raft: (pre_vote: true, check_quorum: true)", &faults, seed);
            let report = report_of(&plan);
            assert_eq!(
                report.outages[longest(&report)].blame.fault_names(),
                wanted,
                "seed {seed}: {:?}",
                report.outages
            );
        }
    }
}

#[test]
fn a_backlog_is_followed_to_what_built_it_up() {
    let faults = r#"(id: "flood", at: "2s", for: "300ms", do: Flood(target: Leader, rate: 5000, bytes: 10))"#;
    let plan = scenario(
        r#"host: (cost_per_frame: "1ms", inbox: 100000), raft: (election_timeout: ("20s", "30s"))"#,
        faults,
        0,
    );
    let report = report_of(&plan);
    let outage = report.client_outages.last().expect("operations fail");
    assert!(outage.to > Time::ZERO + Duration::from_secs(4), "{outage:?}");
    assert_eq!(report.phases_of(outage).last().expect("a phase").blame.fault_names(), ["flood"]);
}

#[test]
fn a_slow_period_has_a_blame_although_there_is_no_outage() {
    let cluster = r#"raft: (heartbeat: "1s", election_timeout: ("5s", "9s"), wait_for_own_disk: true)"#;
    let faults = r#"(id: "disk", at: "2s", do: SlowDisk(target: Node(1), flush: Constant("100ms")))"#;
    let mut plan = scenario(cluster, faults, 0);
    plan.clients.as_mut().expect("clients").timeout = Duration::from_millis(180);
    let report = report_of(&plan);
    let [period] = &report.slow_periods[..] else { panic!("{:?}", report.slow_periods) };
    assert_eq!(period.blame.awaited, Awaited::Operation(NodeId(1)));
    assert_eq!(period.blame.shares[0].channels(), [Channel::Disk(NodeId(1))]);
}

#[test]
fn a_setting_is_blamed_if_no_fault_is() {
    let report = report_of(&shipped("outages/timers-too-short"));
    let blame = &report.outages[longest(&report)].blame;
    assert_eq!(
        blame.shares.iter().map(|it| &it.source).collect::<Vec<_>>(),
        [&Source::Setting(Setting::Latency)]
    );
}

#[test]
#[ignore = "adapters"]
fn software_that_deadlocks_is_said_to_wait() {
    let mut plan = shipped("findings/raft-rs-priority-deadlock");
    plan.cluster.implementation = squall_core::plan::Implementation::RaftRs;
    let report = report_of(&plan);
    let place = longest(&report);
    let (outage, blame) = (&report.outages[place], &report.outages[place].blame);
    assert!(blame.has_waited && blame.unhindered.saturating_mul(2) > outage.length, "{outage:?}");
}

#[derive(Default)]
struct Hindrances(Vec<Hindrance>);

impl Observer for Hindrances {
    fn observe(&mut self, _: &Record) {}

    fn hindered(&mut self, hindrance: &Hindrance) {
        self.0.push(*hindrance);
    }
}

fn hindrances(plan: &Plan) -> Vec<Hindrance> {
    let mut all = Hindrances::default();
    Run::new(plan).watch(&mut all).expect("no panic");
    all.0
}

#[test]
fn the_simulator_names_the_fault_behind_each_dropped_or_delayed_message() {
    assert_eq!(hindrances(&scenario("", "", 0)), [], "a calm run");
    let faults = r#"(at: "1s", for: "2s", do: Lose(cut: ["1>2"], rate: 0.2)), (at: "2s", for: "2s", do: Lose(cut: ["1>3"], rate: 0.2)),
        (at: "5s", for: "1s", do: Delay(cut: ["3>1"], by: Constant("60ms")))"#;
    let plan = scenario("raft: (pre_vote: true)", faults, 0);
    let (all, report) = (hindrances(&plan), report_of(&plan));
    let link = |from, to| Channel::Link(NodeId(from).into(), NodeId(to).into());
    let of = |fault| all.iter().filter(move |it| it.by == Origin::Fault(fault));
    assert!(of(0).all(|it| (it.channel, it.impact) == (link(1, 2), Impact::Dropped)));
    assert!(of(1).all(|it| (it.channel, it.impact) == (link(1, 3), Impact::Dropped)));
    assert_eq!((of(0).count() + of(1).count()) as u64, report.counters.frames_lost.random);
    let is_late = |it: &Hindrance| it.impact == Impact::Delayed(it.time, it.time + Duration::from_millis(60));
    assert!(of(2).all(|it| it.channel == link(3, 1) && is_late(it) && it.record.is_some()));
    assert_eq!(of(2).count() as u64, report.counters.frame_faults.delayed);
}

/// An observer of a program that knows nothing of hindrances.
struct RecordsOnly<'a>(&'a mut Judges);

impl Observer for RecordsOnly<'_> {
    fn observe(&mut self, record: &Record) {
        self.0.observe(record);
    }
}

#[test]
fn records_alone_show_cuts_and_crashes() {
    let plan = scenario("", &format!(r#"{CUT}, (id: "down", at: "1s", for: "5s", do: Crash(Node(3)))"#), 0);
    let mut judges = Judges::new(&plan);
    let end = Run::new(&plan).with_seed(0).watch(&mut RecordsOnly(&mut judges)).expect("no panic");
    let outcome = squall_judges::Outcome { end: end.time, ..Default::default() };
    let report = Report::new(&plan, &judges, &outcome);
    assert_eq!(report.outages[longest(&report)].blame.fault_names(), ["cut", "down"]);
}

#[test]
fn an_early_outage_keeps_its_blame_through_a_long_run_with_losses() {
    let run = |duration: &str| {
        report_of(&plan(&format!(
            r#"(format: 1, name: "test", duration: "{duration}", cluster: (voters: 3, first_leader: 1, raft: (pre_vote: true)),
                clients: (count: 2, arrival: OpenLoop(rate: 300)),
                faults: [(id: "slow", at: "1s", for: "2s", do: Delay(links: Node(1), by: Constant("700ms"))),
                         (id: "loss", at: "7990ms", do: Lose(links: Follower(1), rate: 0.3))])"#
        )))
    };
    let (short, long) = (run("8s"), run("240s"));
    assert!(long.counters.frames_lost.random > 10_000, "enough for the ledger to forget some");
    assert_eq!(short.outages[1].blame.fault_names(), ["slow"]);
    assert_eq!(long.outages[..short.outages.len()], short.outages);
}

/// The proof for each fault of a run, for its longest outage.
fn proofs(plan: &Plan) -> Vec<Proof> {
    let report = report_of(plan);
    let outage = &report.outages[longest(&report)];
    let (to, all): (_, Vec<_>) =
        (outage.from + outage.length, report.faults.iter().filter_map(Suspect::since).collect());
    let proven = Prover::new(plan, &report, to).prove(Harm::outage(outage.from, to), &all);
    proven.into_iter().map(|it| it.proof).collect()
}

#[test]
fn a_run_without_a_fault_confirms_it_or_not() {
    let faults = format!(
        r#"(id: "clock", at: "500ms", for: "6s", do: Skew(nodes: All, back: "1s")), (id: "down", at: "1s", for: "5s", do: Crash(Node(3))), {CUT}"#
    );
    assert_eq!(proofs(&scenario("", &faults, 0)), [Proof::NotConfirmed, Proof::Confirmed, Proof::Confirmed]);
}

#[test]
fn the_longer_runs_for_a_later_outage_give_an_earlier_one_the_same_proof() {
    let faults = r#"(at: "1s", do: Crash(Node(3))),
        (at: "2s", for: "2s", do: Crash(Node(1))), (at: "6s", for: "1s", do: Crash(Node(2)))"#;
    let plan = scenario("", faults, 0);
    let report = report_of(&plan);
    let lasting = Suspect::since(&report.faults[0]).expect("it began");
    let inquiry = |place: usize| {
        let outage = &report.outages[place];
        let end = outage.from + outage.length;
        (Prover::new(&plan, &report, end), Harm::outage(outage.from, end))
    };

    let (mut later, last_outage) = inquiry(report.outages.len() - 1);
    later.alone(last_outage, &lasting);
    let (mut learner, outage) = inquiry(longest(&report));
    learner.learn_from(&later);

    let (mut unaided, _) = inquiry(longest(&report));
    let proven = unaided.alone(outage, &lasting);
    assert_eq!(proven.proof, Proof::Confirmed);
    assert_eq!(learner.alone(outage, &lasting), proven);
}

#[test]
fn two_faults_that_each_suffice_matter_only_together() {
    let faults = r#"(id: "a", at: "2s", for: "3s", do: Crash(Nodes([2, 3]))), (id: "b", at: "2s", for: "3s", do: Partition(groups: [[Node(1)], [Node(2)], [Node(3)]]))"#;
    let names = |proof: &Proof| match proof {
        Proof::Together(others) => others.iter().map(|it| it.name.clone()).collect::<Vec<_>>(),
        other => panic!("{other:?}"),
    };
    assert_eq!(proofs(&scenario("", faults, 0)).iter().map(names).collect::<Vec<_>>(), [["b"], ["a"]]);
}

#[test]
fn a_fault_that_only_had_another_leader_elected_could_be_chance() {
    let faults = r#"(id: "blip", at: "1s", for: "500ms", do: Crash(Node(1))), (id: "alarm", at: "3s", for: "3s", do: QuotaAlarm(Node(2)))"#;
    let hits_leader =
        |plan: &Plan| report_of(plan).leaderships.last().is_some_and(|it| it.leader == NodeId(2));
    let all: Vec<_> = (0..12)
        .map(|seed| scenario("", faults, seed))
        .filter(hits_leader)
        .map(|plan| proofs(&plan))
        .collect();
    assert!(all.len() >= 3 && all.iter().all(|it| it[1] == Proof::Confirmed), "{all:?}");
    assert!(all.iter().filter(|it| it[0] != Proof::Chance).count() <= 1, "{all:?}");
}

#[test]
fn a_fault_that_always_brings_an_outage_is_confirmed_although_it_sometimes_comes_without() {
    // Without the cut, too, only the witness may have the last entry of the leader.
    let confirmed = |seed: &u64| {
        let plan = plan(&format!(
            r#"(format: 1, name: "test", seed: {seed}, duration: "6s", clients: (count: 4, mix: (put: 1.0)),
                cluster: (voters: 3, first_leader: 1, nodes: [(node: 3, witness: true)], raft: (pre_vote: true)),
                faults: [(at: "1s", for: "1s", do: Partition(cut: ["1-2"])), (at: "1500ms", do: Crash(Node(1)))])"#
        ));
        proofs(&plan)[0] == Proof::Confirmed
    };
    let count = (0..20).filter(confirmed).take(15).count();
    assert_eq!(count, 15, "of 20 seeds");
}

#[test]
fn an_overload_outlasts_its_fault_only_in_an_outage_that_does() {
    let plan = plan(
        r#"(format: 1, name: "test", duration: "9s", cluster: (voters: 5, host: (cost_per_frame: "200us", inbox: 1024)),
            clients: (count: 8, arrival: OpenLoop(rate: 400), retry_after: "100ms", sessions: true, timeout: "1s"),
            faults: [(at: "1s", for: "4s", do: Slow(target: All, factor: 5))])"#,
    );
    let report = report_of(&plan);
    let is_early =
        |from: Time, length| from > Time::ZERO && from + length < Time::ZERO + Duration::from_secs(5);
    let early: Vec<_> = report.outages.iter().filter(|it| is_early(it.from, it.length)).collect();
    assert!(!early.is_empty() && early.iter().all(|it| it.why.ends_with(" slow")), "{early:?}");
    let last = report.outages.last().expect("an outage");
    assert!(last.why.contains("until 5.000s, and the overload outlasted that"), "{last:?}");
}

#[test]
fn each_outage_of_the_gallery_is_worded_as_its_scenario_says() {
    for situation in squall_gallery::Situation::all().expect("valid scenarios") {
        let is_worded =
            |seed: &u64| situation.tell(*seed).outage.is_some_and(|it| it.why.contains(situation.cause));
        assert!((0..3).filter(is_worded).nth(1).is_some(), "{}: {:?}", situation.name, situation.tell(0));
    }
}

#[test]
fn a_node_that_only_lags_after_a_crash_of_a_storm_is_not_said_to_crash_again() {
    // With this bug a crash takes acknowledged entries from a follower, which then lags for long.
    let storm = plan(
        r#"(format: 1, name: "test", duration: "5s",
            cluster: (voters: 3, bug: AckBeforeFlush, disk: (flush: Constant("15ms"))),
            clients: (count: 2, arrival: OpenLoop(rate: 200)),
            storm: [(every: Uniform("300ms", "900ms"), for: Uniform("50ms", "300ms"), do: Crash(Random))])"#,
    );

    let mut lags = 0;
    for seed in 0..100 {
        let report = report_of(&Plan { seed, ..storm.clone() });
        for outage in &report.outages {
            let Some((_, rest)) = outage.why.split_once(" crashed while ") else { continue };
            let (lagging, _) = rest.split_once(" had yet to catch up").expect("a lag");
            lags += 1;

            let began = outage.from.nanos();
            let down = report.faults.iter().filter(|it| it.from_ns <= Some(began) && it.to_ns > Some(began));
            for node in down.flat_map(|fault| fault.nodes.iter()) {
                assert!(!lagging.contains(&node.to_string()), "seed {seed}: {}", outage.why);
            }
        }
    }
    assert!(lags > 0);
}
