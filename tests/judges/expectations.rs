//! Expectations of whole runs.

use super::twin;
use crate::common;
use squall_core::ids::NodeId;
use squall_core::plan::{
    Action, Arrival, End, Event, Expectation, Fault, Goodput, Mix, Moment, Operations, Plan, Property,
    Settle, Shape, Span, Start, Target,
};
use squall_core::replica::{Bug, ReadBy};
use squall_core::rng::{Rate, Stream, below};
use squall_core::time::{Duration, Time};
use squall_judges::{Excuse, Judgement, RunVerdict};
use squall_report::Report;

fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn report(plan: &Plan) -> Report {
    common::report(plan, plan.seed)
}

/// A loaded cluster with consecutive and overlapping faults, to which every kind of expectation applies.
fn storm(seed: u64) -> Plan {
    let mut plan = common::loaded(r#"default: (loss: 0.01, duplicate: 0.01)"#, "");
    (plan.seed, plan.duration) = (seed, Duration::from_secs(8));
    plan.settle = Some(Settle::at(Time::ZERO + ms(6500)));
    let mut stream = Stream::new(seed, "expectations", 0, 0);
    let mut draw = |bound: u64| below(stream.word(), bound);
    plan.cluster.raft.reads.by = [ReadBy::Log, ReadBy::Index][draw(2) as usize];
    if let Some(clients) = &mut plan.clients {
        clients.timeout = [ms(500), Duration::from_secs(10)][draw(2) as usize];
        clients.retry_after = [None, Some(ms(200))][draw(2) as usize];
        if draw(3) == 0 {
            clients.arrival = Arrival::ClosedLoop { think: ms(10 + draw(300)) };
        }
        if draw(4) == 0 {
            clients.mix = Mix { put: 0, get: 1, cas: 0 };
        }
    }
    for place in 0..8 {
        // Whole tenths of a second: many faults begin and end at one instant.
        let at = Time::ZERO + ms(100 * draw(60));
        let target = if draw(2) == 0 { Target::Leader } else { Target::Node(NodeId(1 + draw(5) as u32)) };
        let action = match draw(3) {
            0 => Action::Crash(target),
            1 => Action::Pause(target),
            _ => Action::Partition(Shape::Isolate(target)),
        };
        let (start, spread, end) = (Start::At(at), Duration::ZERO, End::Until(at + ms(100 + 100 * draw(10))));
        let id = Some(format!("fault {place}"));
        plan.faults.push(Fault { id, start, spread, end, action, refused: false });
    }
    expect_everything(&mut plan, draw);
    plan
}

fn expect_everything(plan: &mut Plan, mut draw: impl FnMut(u64) -> u64) {
    let at_least = Rate::new(0.9).expect("a rate");
    let (bound, clients) = (ms(300), None);
    let goodput = Goodput { share: at_least, before: Moment::At(Time::ZERO + ms(2500)) };
    for span in (0..8).map(Span::Fault).chain([Span::Run, Span::Settle]) {
        plan.expectations.extend([
            Expectation::Progress { during: span },
            Expectation::NoProgress { during: span },
            Expectation::Availability { at_least: Some(at_least), at_most: None, during: span },
            Expectation::Availability { at_least: None, at_most: Some(at_least), during: span },
            Expectation::LeaderChanges { at_least: Some(1), at_most: Some(2), during: span },
            Expectation::Latency {
                of: Operations::All,
                clients,
                thousandths: 90_000,
                at_least: None,
                at_most: Some(ms(9)),
                during: span,
            },
            Expectation::Downtime {
                clients,
                of: Operations::All,
                at_least: Some(ms(10)),
                at_most: Some(bound),
                during: span,
            },
            Expectation::Lag { node: None, at_least: Some(5), at_most: Some(draw(100)), during: span },
            Expectation::Count {
                node: None,
                event: squall_core::plan::Event::Candidacy,
                at_least: Some(1),
                at_most: Some(2),
                during: span,
            },
        ]);
    }
    for moment in (0..8).flat_map(|place| [Moment::Fault(place), Moment::End(place)]).chain([Moment::Settle])
    {
        plan.expectations.extend([
            Expectation::LeaderWithin { bound, after: moment },
            Expectation::LeaderWithin { bound: Duration::ZERO, after: moment },
            Expectation::Returns { within: bound, after: moment, to: None },
            Expectation::Returns { within: bound, after: moment, to: Some(goodput) },
        ]);
    }
    plan.expectations.extend([3, 6, 9].map(Expectation::TermAtMost));
}

#[test]
#[ignore = "volume"]
fn a_naive_twin_judges_alike() {
    let mut verdicts = twin::Verdicts::new();
    let differences: Vec<String> =
        (0..40).flat_map(|seed| twin::compare(&storm(seed), &mut verdicts)).collect();
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    // Each both held and failed at times, so the comparison with the twin is meaningful.
    for name in [
        "LeaderWithin",
        "Progress",
        "NoProgress",
        "Returns",
        "Availability",
        "LeaderChanges",
        "TermAtMost",
        "Latency",
        "Downtime",
        "Lag",
        "Count",
    ] {
        for verdict in ["Held", "Failed"] {
            assert!(verdicts.contains_key(&(name.to_owned(), verdict.to_owned())), "{name}: {verdicts:?}");
        }
    }
}

/// Followers acknowledge before their disks have flushed.
fn planted(bug: Option<Bug>, expectations: &[Expectation]) -> Report {
    let mut plan = common::plan(include_str!("../fixtures/ack-before-flush.ron"));
    plan.cluster.raft.bug = bug;
    plan.expectations = expectations.to_vec();
    report(&plan)
}

#[test]
fn a_scenario_that_shows_a_planted_bug_passes_and_fails_without_the_bug() {
    let shown =
        [Expectation::Violates(Property::DurableCommit), Expectation::Sometimes(Event::LeaderElected)];
    assert_eq!(planted(Some(Bug::AckBeforeFlush), &[]).verdict, RunVerdict::Safety);
    let report = planted(Some(Bug::AckBeforeFlush), &shown);
    assert_eq!(report.verdict, RunVerdict::Pass, "{:?}", report.expectations);
    let check = |check: &&squall_core::check::Check| check.name == Property::DurableCommit.name();
    assert_eq!(report.excuse(report.checks.iter().find(check).expect("a check")), Some(Excuse::Expected));
    let report = planted(None, &shown);
    assert_eq!(report.verdict, RunVerdict::Expectation);
    let verdicts: Vec<Judgement> = report.expectations.iter().map(|expected| expected.verdict).collect();
    assert_eq!(verdicts, [Judgement::Failed, Judgement::Held]);
}

#[test]
fn reports_and_scenarios_write_expectations_alike() {
    let mut plan = storm(1);
    plan.duration = ms(1);
    plan.expectations.extend(Event::ALL.iter().copied().map(Expectation::Sometimes));
    plan.expectations.extend(Event::ALL.iter().copied().map(Expectation::Never));
    plan.expectations.extend(Property::ALL.map(Expectation::Violates));
    plan.expectations.extend([Expectation::Linearizable, Expectation::ExactlyOnce]);
    let scenario = squall_language::scenario::write(&plan);
    for expected in report(&plan).expectations {
        assert!(scenario.contains(&expected.text), "{} is not in\n{scenario}", expected.text);
    }
}

/// The program on a scenario that expects these: its exit code and what it prints.
fn squall(expect: &str, bug: &str, arguments: &[&str]) -> (Option<i32>, String) {
    let text = format!(
        r#"(format: 1, name: "expecting", seed: 3, duration: "3s",
            cluster: (voters: 3, disk: (flush: Constant("20ms")){bug}),
            clients: (count: 2, arrival: OpenLoop(rate: 100.0)),
            faults: [(id: "late", when: Elected(50), for: "10ms", do: Crash(Leader)),
                (at: "2900ms", for: "1ms", do: Partition(isolate: Node(3)))],
            expect: [{expect}])"#
    );
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("expecting.ron");
    std::fs::write(&file, text).expect("written");
    let mut command = common::program();
    let output = command.arg("run").arg(&file).args(arguments).output().expect("the program runs");
    let printed = String::from_utf8(output.stdout).expect("text");
    (output.status.code(), printed + &String::from_utf8_lossy(&output.stderr))
}

#[test]
fn the_exit_code_tells_whether_the_run_did_as_was_expected() {
    let held = r#"LeaderWithin(bound: "1s", after: Start)"#;
    let failed = "Sometimes(EntryTruncated)";
    let vacuous = r#"Progress(during: Fault("late"))"#;
    for (expect, code, verdict) in [
        (held.to_owned(), 0, "pass"),
        (format!("{held}, Linearizable"), 0, "pass"),
        ("ExactlyOnce".to_owned(), 4, "vacuous"),
        (format!("{held}, {failed}"), 3, "expectation failed"),
        (format!("{held}, {vacuous}"), 4, "vacuous"),
        (format!("{vacuous}, {failed}"), 3, "expectation failed"),
    ] {
        let (status, text) = squall(&expect, "", &[]);
        assert_eq!(status, Some(code), "{text}");
        assert!(text.contains(&format!("\nverdict: {verdict}\n")), "{text}");
        assert_eq!(text.contains("\nreplay: squall run "), code != 0, "{text}");
    }
    let (status, text) = squall("Linearizable", ", raft: (read: Local), first_leader: 1", &[]);
    assert!(status == Some(0) || status == Some(1), "{text}");
    assert!(!text.contains("reads need not be current"), "they have to: {text}");
    let shown = "Violates(DurableCommit)";
    let (status, text) = squall(shown, ", bug: AckBeforeFlush", &[]);
    assert_eq!(status, Some(0), "{text}");
    assert!(text.contains("Expected violation of durable commit at "), "{text}");
    assert_eq!(squall(shown, "", &[]).0, Some(3), "without the bug");
    assert_eq!(squall("", ", bug: AckBeforeFlush", &[]).0, Some(1), "not expected");
    let (status, text) = squall(&format!("{held}, {failed}"), "", &["--json"]);
    assert_eq!(status, Some(3));
    let document: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let run = &document["runs"][0];
    assert_eq!(run["verdict"], "expectation");
    assert_eq!(
        (&run["expectations"][0]["expect"], &run["expectations"][0]["verdict"]),
        (&held.into(), &"held".into())
    );
    assert_eq!(run["expectations"][1]["verdict"], "failed");
}

#[test]
fn expectations_leave_the_run_as_it_is() {
    let with = storm(3);
    let without = Plan { expectations: vec![], ..with.clone() };
    assert_eq!(report(&with).digest, report(&without).digest);
    assert_eq!(report(&without).expectations, []);
}
