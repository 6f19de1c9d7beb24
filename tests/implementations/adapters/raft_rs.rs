//! The crate `raft` of TiKV under the storm.

use crate::common::{report_of, some_of};
use squall_core::check::Verdict;
use squall_core::plan::{Cell, Implementation, Measure, Plan, Property};
use squall_core::rng::Rate;
use squall_fuzzer::draw;
use squall_judges::RunVerdict;
use squall_language::scenario::{read, read_for, read_profile};
use squall_report::Report;
use std::fs;

/// Shipped scenarios that it has to pass like Squall's Raft: each kind of fault and of request.
const HELD: &[&str] = &[
    "cold-start",
    "leader-crash",
    "majority-partition",
    "rolling-restarts",
    "corruption/mangled",
    "crashes/at-the-thousandth",
    "flow/back-pressure-on",
    "priorities/near-nodes-first",
    "reads/by-index",
    "reads/at-followers",
    "snapshots/by-snapshot",
    "transfer/handed-over-first",
];

fn shipped(name: &str) -> Plan {
    let text = fs::read_to_string(format!("scenarios/{name}.ron")).expect("a shipped scenario");
    match read_for(&text, Some(Implementation::RaftRs)) {
        Ok((plan, _)) => plan,
        Err(errors) => panic!("{}", errors.render(name, &text, false)),
    }
}

/// The properties that a run broke.
fn broken(report: &Report) -> Vec<&'static str> {
    let broken = report.checks.iter().filter(|check| matches!(check.verdict, Verdict::Violated(_)));
    broken.map(|check| check.name).collect()
}

#[test]
#[ignore = "adapters"]
fn shipped_scenarios_hold() {
    for name in HELD {
        let report = report_of(&shipped(name));
        assert_eq!(report.verdict, RunVerdict::Pass, "{name}: {:?}", report.reason());
    }
}

/// The bugs found in the crate still reproduce; their files describe them.
#[test]
#[ignore = "adapters"]
fn what_was_found_is_there_still() {
    for (name, property, verdict) in [
        ("raft-rs-pre-vote-in-term-0", Property::SoundImplementation, RunVerdict::Panicked),
        ("raft-rs-lease-outlived", Property::Linearizability, RunVerdict::Safety),
        ("raft-rs-lease-in-transfer", Property::Linearizability, RunVerdict::Safety),
        ("raft-rs-lease-paused", Property::Linearizability, RunVerdict::Safety),
    ] {
        let report = report_of(&shipped(&format!("findings/{name}")));
        assert_eq!(broken(&report), [property.name()], "{name}");
        assert_eq!(report.verdict, verdict, "{name}");
    }
}

/// A lone voter leads before its term is durable, and may lead the same term twice.
#[test]
#[ignore = "adapters"]
fn a_lone_voter_loses_what_was_committed() {
    let report = report_of(&shipped("findings/raft-rs-lone-voter"));
    assert_eq!(report.verdict, RunVerdict::Safety);
    let broken = broken(&report);
    for property in [Property::LogMatching, Property::CommittedChain, Property::AcknowledgedWrites] {
        assert!(broken.contains(&property.name()), "{broken:?}");
    }
}

#[test]
#[ignore = "adapters"]
fn a_priority_and_a_longer_log_block_the_only_candidate_that_could_win() {
    let report = report_of(&shipped("findings/raft-rs-priority-deadlock"));
    assert_eq!((report.verdict, report.counters.elections), (RunVerdict::Expectation, 0));
    assert!(report.counters.candidacies > 20, "{}", report.counters.candidacies);
}

/// A panic takes one node down. The run continues, and reports the command that repeats it.
#[test]
#[ignore = "adapters"]
fn a_panic_is_a_verdict() {
    let mut plan = shipped("findings/raft-rs-pre-vote-in-term-0");
    plan.cluster.priorities = vec![2, 1, 1];
    let mut report = report_of(&plan);
    report.file = Some("x.ron".into());
    assert_eq!(report.replay().as_deref(), Some("squall run x.ron --seed 1 --implementation RaftRs"));
    let sound = report.checks.last().expect("checks");
    let Verdict::Violated(violation) = &sound.verdict else { panic!("{sound:?}") };
    assert!(violation.message.contains("panicked: term should be set"), "{}", violation.message);
    assert!(report.simulated.nanos() > violation.time.nanos(), "the run goes on");
    assert_eq!(report.reason(), Some(format!("{} at 242ms", violation.message)));
    // A study gives no verdict; it only counts.
    let cell = Cell { values: Vec::new(), plan, measure: Measure::FirstLeader };
    let panicked = |cell: &Cell| squall_runner::watched_trial(cell, 1).expect("no bug of ours").panicked;
    assert!(panicked(&cell) && !panicked(&Cell { plan: shipped("cold-start"), ..cell }));
}

/// Once a corrupted or forged message is accepted, safety is waived. The process must still reject nonsense.
#[test]
#[ignore = "adapters"]
fn a_panic_is_never_waived_for_what_a_process_was_told() {
    let text = r#"(format: 1, name: "x", duration: "6s", cluster: (voters: 3, implementation: RaftRs, integrity: Unchecked),
        clients: (count: 4), faults: [(at: "1s", for: "4s", do: Corrupt(links: All, rate: 0.05, kind: BitFlip(1, 4)))])"#;
    let report = report_of(&read(text).expect("a scenario").0);
    assert!(broken(&report).contains(&Property::SoundImplementation.name()), "{:?}", report.checks);
    assert_eq!(report.verdict, RunVerdict::Panicked, "{:?}", report.reason());
}

#[test]
#[ignore = "adapters"]
fn what_it_can_not_express_is_told_at_its_place() {
    let text = r#"(format: 1, name: "x", duration: "5s", cluster: (voters: 3, implementation: RaftRs,
        raft: (sticky: true, eager_votes: true, max_early_bytes: 1000), bug: AckBeforeFlush),
        clients: (count: 1), faults: [(at: "1s", do: Remove(Node(3)))])"#;
    let shown = read(text).expect_err("too much asked for").render("x.ron", text, false);
    for place in ["raft.sticky", "raft.eager_votes", "raft.max_early_bytes", "cluster.bug", "faults[0].do"] {
        assert!(shown.contains(place), "{place} in\n{shown}");
    }
    assert!(shown.contains("`RaftRs` can't express `eager_votes: true`"), "{shown}");
    // Another implementation can.
    assert!(read_for(&text.replace(", bug: AckBeforeFlush", ""), Some(Implementation::Squall)).is_ok());
}

/// Random runs of all that it can express, except for known bugs: lease reads, and priorities in the first
/// term.
#[test]
#[ignore = "adapters"]
fn random_runs_hold() {
    let text = fs::read_to_string("scenarios/profiles/quick.ron").expect("a profile");
    let (mut profile, _) = read_profile(&text).expect("a sound profile");
    profile.implementation = Implementation::RaftRs;
    (profile.cluster.priorities, profile.cluster.reads.leases) = (Rate::ZERO, Rate::ZERO);
    for seed in some_of(0..60) {
        let plan = draw(&profile, seed);
        let report = report_of(&plan);
        assert_eq!(report.verdict, RunVerdict::Pass, "seed {seed}: {:?}", report.reason());
        // A drawn plan reads back from its own text.
        let written = squall_language::scenario::write(&plan);
        assert_eq!(read(&written).expect("a scenario").0, plan, "seed {seed}");
    }
}

/// The crate uses a thread-local random generator, which differs in each process. It would show in every
/// election, and each of these runs has many.
#[test]
#[ignore = "adapters"]
fn two_processes_make_the_same_runs() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("storm.ron");
    let text = r#"(format: 1, name: "storm", duration: "3s", cluster: (voters: 5, implementation: RaftRs,
        raft: (heartbeat: "20ms", election_timeout: ("60ms", "120ms"), pre_vote: true, check_quorum: true, snapshot_every: 4000)),
        clients: (count: 2, arrival: OpenLoop(rate: 100.0)),
        storm: [(every: Exponential(mean: "300ms"), for: Uniform("50ms", "300ms"), do: Crash(Random)),
                (every: Exponential(mean: "500ms"), for: Uniform("50ms", "300ms"), do: Partition(isolate: Leader))])"#;
    fs::write(&file, text).expect("written");
    let digests = || {
        let mut command = crate::common::program();
        let output = command.arg("run").arg(&file).args(["--seeds", "0..10", "--json"]).output();
        let output = output.expect("the program runs").stdout;
        let text = String::from_utf8(output).expect("text");
        let lines = text.lines().filter(|line| line.contains("\"digest\"")).map(str::to_owned);
        lines.collect::<Vec<_>>()
    };
    let first = digests();
    assert!(first.len() >= 10, "{} digests", first.len());
    assert_eq!(first, digests());
}
