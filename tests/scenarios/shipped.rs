//! Each shipped scenario has its golden digest and meets its expectations. It would fail them if something
//! else happened.

use crate::common;
use crate::hunt::report;
use common::{path, scenarios};
use squall_core::ids::NodeId;
use squall_core::plan::{
    Action, End, Event, Expectation, Fault, Integrity, Jitter, Plan, Shape, Start, Target,
};
use squall_core::replica::ReadBy;
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_judges::{FaultSpan, RunVerdict};
use squall_language::scenario::{read, write};
use std::fmt::Write;
use std::path::Path;

/// All that are shipped, with their paths in the repository.
fn shipped() -> Vec<(String, Plan)> {
    let plan = |file: &Path| {
        let name = file.strip_prefix(path("")).expect("in the repository").display().to_string();
        let text = std::fs::read_to_string(file).expect("a scenario");
        match read(&text) {
            // A scenario may show an outage that a warning predicts.
            Ok((plan, warnings)) if warnings.is_empty() || name.contains("/outages/") => (name, plan),
            Ok((_, warnings)) => panic!("{name}: {warnings:?}"),
            Err(errors) => panic!("{}", errors.render(&name, &text, false)),
        }
    };
    scenarios().iter().map(|file| plan(file)).collect()
}

/// Which expectations a run of this plan holds.
fn held(plan: &Plan) -> Vec<bool> {
    report(plan)
        .expectations
        .iter()
        .map(|expected| expected.verdict == squall_judges::Judgement::Held)
        .collect()
}

#[test]
fn each_event_that_can_be_expected_is_expected_of_some_scenario() {
    let all = shipped();
    let expected = |event: &Event| {
        let is_it = |expectation: &Expectation| *expectation == Expectation::Sometimes(*event);
        all.iter().any(|(_, plan)| plan.expectations.iter().any(is_it))
    };
    let missed: Vec<&Event> = Event::ALL.iter().filter(|event| !expected(event)).collect();
    assert!(missed.is_empty(), "no scenario has {missed:?}");
}

#[test]
fn every_scenario_explains_itself_and_reads_back() {
    let all = shipped();
    assert!(all.len() >= 25, "{} scenarios", all.len());
    for (name, plan) in &all {
        let sentences = plan.about.matches(['.', '?']).count();
        assert!((2..=8).contains(&sentences), "{name} explains itself in {sentences} sentences");
        assert!(name.ends_with(&format!("/{}.ron", plan.name)), "{name} is named after its file");
        assert!(!plan.expectations.is_empty(), "{name} expects nothing");
        let again = read(&write(plan)).map(|(plan, _)| plan);
        assert_eq!(again.as_ref(), Ok(plan), "{name} written and read again");
    }
}

/// One run of each scenario serves both claims. A change of simulated behaviour shows in the digests; it
/// needs its reason in the commit that makes it. With `UPDATE=1` the test rewrites their file.
#[test]
fn every_scenario_holds_what_it_expects_and_its_digest_is_golden() {
    let mut digests = String::new();
    for (name, plan) in shipped() {
        let report = report(&plan);
        writeln!(digests, "{}  {name}", report.digest).expect("a string takes all");

        assert_eq!(report.verdict, RunVerdict::Pass, "{name}: {:#?}", report.expectations);
        let forgets_nothing = report.mistakes.iter().all(|it| it.contains("refused to start"));
        assert!(forgets_nothing, "{name}: {:?}", report.mistakes);
        let is_drawn = |fault: &FaultSpan| matches!(fault.source, FaultSource::Storm(_));
        let happened = report.faults.iter().all(|fault| fault.from_ns.is_some() || is_drawn(fault));
        assert!(happened, "{name}: {:?}", report.faults);
    }

    let golden = path("tests/determinism/digests.txt");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&golden, &digests).expect("written");
    }
    let expected = std::fs::read_to_string(&golden).expect("the golden digests");
    assert_eq!(digests, expected, "simulated behaviour has changed");
}

/// Makes all faults harmless.
fn calm(plan: &mut Plan) {
    let harmless = || Action::Partition(Shape::Isolate(Target::Random));
    let soon = End::For(Duration::from_nanos(1));
    for fault in &mut plan.faults {
        (fault.action, fault.end) = (harmless(), soon);
    }
    plan.storms.clear();
    plan.cluster.raft.bug = None;
    (plan.network.default.loss, plan.network.default.duplicate) = Default::default();
    plan.cluster.logs = squall_core::plan::Logs::Same;
}

/// Links are whole; the rest of the faults stays.
fn linked(plan: &mut Plan) {
    for fault in plan.faults.iter_mut().filter(|fault| matches!(fault.action, Action::Partition(_))) {
        fault.action = Action::Partition(Shape::Isolate(Target::Random));
        fault.end = End::For(Duration::from_nanos(1));
    }
}

/// All machines lose power at this time, for good.
fn blackout(plan: &mut Plan, at: Time) {
    plan.settle = None;
    plan.faults.push(Fault {
        id: None,
        start: Start::At(at),
        spread: Duration::ZERO,
        end: End::Never,
        action: Action::Crash(Target::All),
        refused: false,
    });
}

/// Followers hardly wait, so leaders come and go.
fn restless(plan: &mut Plan) {
    let heartbeat = plan.cluster.raft.heartbeat;
    plan.cluster.raft.election_timeout = (Duration::from_millis(5), heartbeat);
}

/// The leader is troubled all the time.
fn hunted(plan: &mut Plan) {
    plan.settle = None;
    for millis in (200..plan.duration.nanos() / 1_000_000).step_by(400) {
        plan.faults.push(Fault {
            id: None,
            start: Start::At(Time::ZERO + Duration::from_millis(millis)),
            spread: Duration::ZERO,
            end: End::For(Duration::from_millis(350)),
            action: Action::Partition(Shape::Isolate(Target::Leader)),
            refused: false,
        });
    }
}

/// Frames take half a second.
fn slow(plan: &mut Plan) {
    plan.network.default.latency = squall_core::rng::Distribution::Constant(Duration::from_millis(500));
}

/// Reads are answered in another way.
fn read_by(plan: &mut Plan, by: ReadBy) {
    plan.cluster.raft.reads.by = by;
}

/// Each expectation must be able to fail: it does in at least one of these altered runs.
#[test]
#[ignore = "volume"]
fn every_expectation_could_fail() {
    let mut idle = Vec::new();
    for (name, plan) in shipped() {
        let changes: [&dyn Fn(&mut Plan); 12] = [
            &calm,
            &linked,
            &|plan| blackout(plan, Time::ZERO),
            &restless,
            &hunted,
            &slow,
            &|plan| plan.cluster.first_leader = Some(NodeId(2)),
            &|plan| plan.cluster.disk.blocking = false,
            &|plan| read_by(plan, ReadBy::Index),
            &|plan| read_by(plan, ReadBy::Local),
            &|plan| plan.cluster.integrity = Integrity::Unchecked,
            &|plan| plan.clients.iter_mut().for_each(|clients| clients.backoff.jitter = Jitter::Full),
        ];
        let mut fails = vec![false; plan.expectations.len()];
        for change in changes {
            if fails.iter().all(|fails| *fails) {
                break;
            }
            let mut other = plan.clone();
            change(&mut other);
            for (fails, held) in fails.iter_mut().zip(held(&other)) {
                *fails |= !held;
            }
        }
        let always = plan.expectations.iter().zip(fails).filter(|(_, fails)| !fails);
        idle.extend(always.map(|(expectation, _)| format!("{name}: {expectation:?}")));
    }
    assert!(idle.is_empty(), "{idle:#?}");
}

/// Without the planted bug the rule holds.
#[test]
fn without_its_bug_a_scenario_violates_nothing() {
    let mut planted = 0;
    for (name, mut plan) in shipped() {
        if plan.cluster.raft.bug.take().is_some() {
            planted += 1;
            plan.expectations.clear();
            plan.allows_data_loss = plan.can_lose_data();
            assert_eq!(report(&plan).verdict, RunVerdict::Pass, "{name}");
        }
    }
    assert!(planted >= 3, "{planted} scenarios with a planted bug");
}
