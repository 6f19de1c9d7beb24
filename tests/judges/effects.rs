//! Each fault and each defence is reported when it acts, and called idle when it does not.

use crate::common::{plan, report_of, some_of};
use crate::hunt::{profile, shipped};
use squall_core::plan::{Action, Plan};
use squall_core::time::Time;
use squall_core::trace::{ActionKind, Body, FaultSource, Record};
use squall_core::world::World;
use squall_fuzzer::{Hunt, Strategy, draw};
use squall_report::Effect;
use std::collections::BTreeSet;

/// Three voters that n1 leads, the learner n4 and the spare n5. Without `clients` there are none.
fn scenario(cluster: &str, clients: Option<&str>, faults: &str) -> String {
    let clients = clients.map_or(String::new(), |more| format!("clients: (count: 3, {more}),"));
    format!(
        r#"(format: 1, name: "test", duration: "4s", {clients} faults: [{faults}],
            cluster: (voters: 3, learners: 1, spares: 1, first_leader: 1, {cluster}))"#
    )
}

fn effect(plan: &Plan, name: &str) -> Effect {
    let effects = report_of(plan).effects;
    effects
        .iter()
        .find(|effect| effect.name == name)
        .cloned()
        .unwrap_or_else(|| panic!("{name}: {effects:?}"))
}

/// A fault, a part of what the report says of it in a busy cluster, and the circumstances in which it begins
/// but meets nothing. A fault without these takes effect whenever it begins.
const FAULTS: &[(&str, &str, Option<Calm>)] = &[
    ("Partition(isolate: Node(1))", "messages lost", Some(Calm::Down)),
    ("Clog(isolate: Node(1))", "messages held back", Some(Calm::Down)),
    ("Deaf(Node(1))", "messages lost", Some(Calm::Down)),
    ("Mute(Node(1))", "messages lost", Some(Calm::Down)),
    ("NewClusterId(Node(2))", "messages lost", Some(Calm::Down)),
    ("Lose(links: All, rate: 0.1)", "messages lost", Some(Calm::Down)),
    ("Duplicate(links: All, rate: 0.1)", "messages duplicated", Some(Calm::Down)),
    (r#"Delay(links: All, by: "1ms")"#, "messages delayed", Some(Calm::Down)),
    ("Corrupt(links: All, rate: 0.1, kind: Garbage)", "messages corrupted", Some(Calm::Down)),
    ("Misdirect(links: All, rate: 0.1)", "messages misdirected", Some(Calm::Down)),
    ("Replay(links: All, rate: 0.1)", "messages replayed", Some(Calm::Down)),
    ("Forge(to: All, rate: 20)", "messages forged", Some(Calm::Brief)),
    ("Flood(target: Node(1), rate: 100)", "requests sent", Some(Calm::Brief)),
    ("Slow(Node(1), 2)", "messages processed slowly", Some(Calm::Down)),
    ("Starve(kind: Entries, to: Node(2))", "messages withheld", Some(Calm::NoClients)),
    ("SizeLimit(to: Node(2), bytes: 128)", "messages withheld", Some(Calm::NoClients)),
    ("NewAddress(Node(2))", "messages withheld", Some(Calm::Down)),
    ("Pause(Node(2))", "n2 paused for 1.00s", Some(Calm::Down)),
    ("DiskStall(Node(2))", "1 flush stalled", Some(Calm::NoClients)),
    (r#"SlowDisk(target: Node(2), flush: "20ms")"#, "flushes slowed", Some(Calm::NoClients)),
    ("DiskFull(Node(2))", "1 process stopped", Some(Calm::NoClients)),
    ("LoseFlush(Node(2))", "n2 on a lying disk", Some(Calm::NoClients)),
    ("Rot(Node(2))", "1 bit flipped", Some(Calm::NoClients)),
    ("ApplyStall(Node(2))", "held up", Some(Calm::NoClients)),
    (r#"SlowStateMachine(target: Node(2), apply: "1ms")"#, "held up", Some(Calm::NoClients)),
    ("Diverge(Node(2))", "applied without writing", Some(Calm::NoClients)),
    ("WriteErrors(Node(1))", "requests refused", Some(Calm::NoClients)),
    ("QuotaAlarm(All)", "requests refused", Some(Calm::NoClients)),
    ("OperatorAt(Node(1))", "n1 as the operator's endpoint", Some(Calm::NoClients)),
    ("StepDown(Node(1))", "1 order received", Some(Calm::Down)),
    ("Campaign(Node(2))", "1 order received", Some(Calm::Down)),
    ("TakeSnapshot(Node(2))", "1 order received", Some(Calm::Down)),
    ("Transfer(Node(2))", "handed over", Some(Calm::Down)),
    ("AddLearner(Node(5))", "done at", Some(Calm::Down)),
    ("AddVoter(Node(5))", "done at", Some(Calm::Down)),
    ("Promote(Node(4))", "done at", Some(Calm::Down)),
    ("Demote(Node(3))", "done at", Some(Calm::Down)),
    ("Remove(Node(3))", "done at", Some(Calm::Down)),
    ("Replace(old: Node(3), new: 5)", "done at", Some(Calm::Down)),
    ("SetVoters(Nodes([1, 2, 4]))", "done at", Some(Calm::Down)),
    ("Crash(Node(2))", "n2 down for 1.00s", None),
    ("Stop(target: Node(2))", "n2 down for 1.00s", None),
    ("Wipe(Node(2))", "n2 wiped", None),
    ("Amnesia(Node(2))", "n2 wiped", None),
    ("Reinstall(Node(2))", "n2 wiped", None),
    (r#"Restore(target: Node(2), copy_at: "500ms")"#, "another disk", None),
    ("CopyDisk(from: 3, to: Node(2))", "another disk", None),
    ("TruncateLog(target: Node(2), entries: 1)", "truncate", None),
    ("Hang(Node(2))", "n2 hung for 1.00s", None),
    (r#"Skew(nodes: Node(2), ahead: "1s")"#, "wall clock", None),
    (r#"Step(nodes: Node(2), ahead: "1s")"#, "wall clock", None),
    ("Drift(nodes: Node(2), ppm: 1000)", "drifting clock", None),
    ("Configure(target: All, raft: (pre_vote: true))", "other settings", None),
    ("ForceVoters(Node(1))", "only voters", None),
];

#[derive(Clone, Copy)]
enum Calm {
    /// All nodes are down, and the operator asks one of them.
    Down,
    /// There are no clients and no other faults.
    NoClients,
    /// The fault ends after a microsecond.
    Brief,
}

#[test]
fn every_kind_of_fault_is_reported_when_it_acts_and_idle_when_it_does_not() {
    const HOST: &str = r#"host: (cost_per_frame: "10us")"#;
    const LATER: &str =
        r#"(at: "1900ms", do: Transfer(Follower(1))), (at: "3s", for: "100ms", do: Crash(Node(2)))"#;
    const DOWN: &str = r#"(at: "500ms", do: Crash(All)), (at: "500ms", do: OperatorAt(Node(1)))"#;
    let kind_of =
        |action| plan(&scenario(HOST, None, &format!(r#"(at: "1s", do: {action})"#))).faults[0].action.kind();
    let kinds: BTreeSet<ActionKind> = FAULTS.iter().map(|(action, ..)| kind_of(*action)).collect();
    assert_eq!(kinds, ActionKind::ALL.iter().copied().collect());

    for &(action, said, calm) in FAULTS {
        let tried = |start: &str, length: &str, clients, others: &str| {
            let length =
                if kind_of(action).is_done_at_once() { String::new() } else { format!("for: {length:?},") };
            let mut own =
                plan(&scenario(HOST, clients, &format!(r#"(id: "it", {start}, {length} do: {action})"#)));
            // The language would refuse faults on nodes that are known to be down.
            own.faults.extend(plan(&scenario(HOST, clients, others)).faults);
            effect(&own, "it")
        };

        let busy = tried(r#"at: "1s""#, "1s", Some(""), LATER);
        assert!(busy.took_effect && busy.text.contains(said), "{action}: {busy:?}");

        let skipped = tried("when: Elected(50)", "1s", None, "");
        assert!(!skipped.took_effect && skipped.text.starts_with("skipped"), "{action}: {skipped:?}");

        let idle = match calm {
            Some(Calm::Down) => tried(r#"at: "1s""#, "1s", None, DOWN),
            Some(Calm::NoClients) => tried(r#"at: "1s""#, "1s", None, ""),
            Some(Calm::Brief) => tried(r#"at: "1s""#, "1us", None, ""),
            None => continue,
        };
        assert!(!idle.took_effect && !idle.text.starts_with("skipped"), "{action}: {idle:?}");
    }
}

/// A defence, its settings in `cluster` and in `clients`, and a fault against which it acts.
const DEFENCES: &[(&str, &str, &str, &str)] = &[
    ("validation", "", "", "Corrupt(links: All, rate: 0.1, kind: Garbage)"),
    ("access rights", "", "", "Forge(to: All, rate: 50)"),
    ("breakers of leaders", "rpc: (breaker: (window: 4))", "", "Pause(Node(2))"),
    ("breakers of clients", "", r#"timeout: "100ms", breaker: (window: 4)"#, "Pause(All)"),
    ("send queue", "rpc: (send_queue: 16)", "", "Pause(Node(2))"),
    ("reconnect backoff", r#"rpc: (reconnect_backoff: ("1s", "2s"))"#, "", "Crash(Node(2))"),
    ("backoff", "", r#"backoff: (base: "50ms")"#, "QuotaAlarm(All)"),
    (
        "backoff after silence",
        "",
        r#"retry_after: "100ms", sessions: true, backoff: (after_silence: true)"#,
        "Pause(All)",
    ),
    ("retry limits", "", r#"start: "500ms", backoff: (attempts: 2)"#, "QuotaAlarm(All)"),
    ("sessions", "", r#"retry_after: "100ms", sessions: true"#, "ApplyStall(All)"),
    (
        "inbox limit",
        r#"host: (cost_per_frame: "200us", inbox: 64, when_full: Refuse)"#,
        "",
        "Flood(target: Leader, rate: 8000)",
    ),
    ("two lanes", r#"host: (cost_per_frame: "1us", lanes: Two)"#, "", "Slow(Leader, 1000)"),
    ("back-pressure", "raft: (max_uncommitted_bytes: 5000)", "", "DiskStall(All)"),
    ("pre-vote", "raft: (pre_vote: true)", "", "Deaf(Node(2))"),
    ("check-quorum", "raft: (check_quorum: true)", "", "Deaf(Node(1))"),
    ("stickiness", "raft: (sticky: true)", "", "Deaf(Node(2))"),
];

#[test]
fn every_defence_is_reported_when_it_acts_and_idle_when_it_does_not() {
    assert!(DEFENCES.iter().map(|(name, ..)| *name).eq(Effect::names_of_defences()));

    for &(name, cluster, clients, action) in DEFENCES {
        for (length, acts) in [("1s", true), ("1ns", false)] {
            let fault = format!(r#"(at: "1s", for: "{length}", do: {action})"#);
            let fault = if acts || !action.starts_with("Crash") { fault } else { String::new() };
            let text = scenario(cluster, Some(clients), &fault).replace("spares: 1,", "");
            let effect = effect(&plan(&text), name);
            assert_eq!(effect.took_effect, acts, "{effect:?}");
        }
    }
}

#[test]
fn a_leader_that_resigns_for_another_reason_is_no_effect_of_check_quorum() {
    for action in ["StepDown(Leader)", "Remove(Leader)", "Demote(Leader)", "Transfer(Node(2))"] {
        let text = scenario("raft: (check_quorum: true)", None, &format!(r#"(at: "1s", do: {action})"#));
        assert!(!effect(&plan(&text), "check-quorum").took_effect, "{action}");
    }
}

#[test]
fn each_corrupted_message_is_counted_as_rejected_and_for_its_own_fault() {
    let faults = r#"(id: "busy", at: "1s", for: "1s", do: Corrupt(cut: ["1-2"], rate: 0.1, kind: Garbage)),
        (id: "unused", at: "1s", for: "1s", do: Corrupt(cut: ["2-3"], rate: 0.1, kind: Garbage))"#;
    let plan = plan(&scenario("", Some(""), faults));
    let corrupted = report_of(&plan).counters.frame_faults.corrupted;

    assert_eq!(effect(&plan, "busy").text, format!("{corrupted} messages corrupted"));
    assert_eq!(
        effect(&plan, "validation").text,
        format!("{corrupted} invalid messages rejected, none accepted")
    );
    assert!(!effect(&plan, "unused").took_effect);
}

#[test]
fn the_check_and_the_report_name_the_same_lacking_setting() {
    let flood = r#"(id: "it", at: "1s", for: "1s", do: Flood(target: Leader, rate: 100))"#;
    let retries = r#"retry_after: "50ms", sessions: true, backoff: (base: "50ms")"#;
    for (text, name, setting) in [
        (scenario("", Some(""), flood), "it", "cost_per_frame"),
        (scenario("", Some(retries), ""), "backoff after silence", "after_silence: true"),
        (scenario("", Some("backoff: (after_silence: true)"), ""), "backoff after silence", "retry_after"),
    ] {
        let (plan, warnings) = squall_language::scenario::read(&text).expect("valid");
        assert!(format!("{warnings:?}").contains(setting), "{warnings:?}");
        let effect = effect(&plan, name);
        assert!(!effect.took_effect && effect.text.contains(setting), "{effect:?}");
    }
}

/// What nodes and clients did in a run without these faults.
fn behaviour(plan: &Plan, left_out: &[FaultSource]) -> Vec<(Time, Body)> {
    let mut records: Vec<Record> = Vec::new();
    let mut world =
        World::new(plan, squall_language::adapters::of(plan.cluster.implementation), plan.seed, &mut records);
    left_out.iter().for_each(|source| world.leave_out(*source, Time::ZERO));
    world.run();

    records.retain(|record| {
        matches!(record.body, Body::Sent { .. } | Body::Applied { .. } | Body::Returned { .. })
    });
    records.iter().map(|record| (record.time, record.body)).collect()
}

/// The simulator is the judge here: a fault that had no effect can be left out.
#[test]
fn a_random_run_is_the_same_without_a_fault_that_is_called_idle() {
    let (profile, mut tried) = (shipped("broad"), 0);
    for seed in some_of(0..100) {
        let mut plan = draw(&profile, seed);
        // The random core for which a run settles depends on the faults that have hit its nodes.
        plan.settle = None;
        let report = report_of(&plan);

        let mut idle = Vec::new();
        for fault in report.faults.iter().filter(|fault| fault.from_ns.is_some()) {
            // A flood that overloads nothing still writes, and a refused request is still a step of its node.
            let leaves_traces = fault.action == ActionKind::Flood || fault.outcome.is_some();
            let is_idle =
                report.effects.iter().any(|effect| effect.name == fault.name && !effect.took_effect);
            idle.extend((is_idle && !leaves_traces).then_some(fault.source));
        }

        if !idle.is_empty() {
            tried += 1;
            assert!(behaviour(&plan, &idle) == behaviour(&plan, &[]), "seed {seed}: {idle:?}");
        }
    }
    assert!(tried > 0);
}

#[test]
fn a_hunt_has_not_tested_a_fault_that_began_but_was_idle() {
    for (target, wanted) in [("Leader", &[][..]), ("Follower(1)", &["step-down"])] {
        let profile = profile(&format!(
            r#"(format: 1, name: "orders", duration: "4s", settle: "2s",
                cluster: (voters: [(3, 1)], heartbeat: ("50ms", "50ms"), election_timeout: (3, 3),
                    timeout_spread: (2, 2), max_batch_bytes: (1000, 1000)),
                network: (latency: ("1ms", "2ms")),
                faults: [(likely: 1.0, count: (1, 1), elected: (1, 1), after: ("1ms", "2ms"),
                    for: ("50ms", "60ms"), do: StepDown({target}))])"#
        ));
        assert!(draw(&profile, 0).actions().any(|action| matches!(action, Action::StepDown(_))));
        let hunt = Hunt::new(&profile, Strategy::Blind);
        let reached: BTreeSet<_> = (0..4).flat_map(|seed| hunt.hunter().run(seed).effects).collect();
        assert_eq!(hunt.untested(&reached), wanted);
    }
}
