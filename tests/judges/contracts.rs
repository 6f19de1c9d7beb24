//! Each contract holds for its defence, and fails for one that behaves otherwise than it was set to.
//!
//! A run with other settings than its judges know of stands in for a broken defence.

use crate::common::{plan, report_of, run};
use squall_core::check::Verdict;
use squall_core::check::mistake::Value;
use squall_core::ids::Address;
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::trace::{Observer, Record, Stimulus};
use squall_judges::{Judges, RunVerdict};
use squall_runner::Run;

/// A cluster with all defences, and faults that keep each of them busy.
const GUARDED: &str = r#"(
    format: 1, name: "guarded", seed: 1, duration: "9s", strict: (defences: true),
    cluster: (
        voters: 3, first_leader: 1, bug: None,
        host: (cost_per_frame: "200us", inbox: 20, lanes: Two, when_full: Refuse),
        rpc: (skip_role_checks: false, breaker: (window: 10, open_at: 0.5, cool_down: "300ms", probes: 2)),
    ),
    clients: (
        count: 4, arrival: OpenLoop(rate: 200), timeout: "2s", retry_after: "100ms", sessions: true,
        backoff: (
            base: "10ms", cap: "1s", jitter: Full, after_silence: true,
            attempts: 5, budget: (ratio: 0.5, burst: 90),
        ),
        breaker: (window: 4, cool_down: "200ms", probes: 1),
    ),
    faults: [
        (at: "1s", for: "1500ms", do: Crash(Node(3))),
        (at: "3500ms", for: "300ms", do: Flood(target: Leader, rate: 9000)),
        (at: "4500ms", for: "2s", do: Crash(All)),
        (at: "8s", do: Corrupt(links: All, rate: 0.1, kind: BitFlip(1, 1))),
    ],
)"#;

fn guarded_with(setting: &str, instead: &str) -> Plan {
    assert!(GUARDED.contains(setting), "{setting}");
    plan(&GUARDED.replacen(setting, instead, 1).replace("bug: None,", ""))
}

/// The rules that a run breaks in the eyes of the judges of another plan, with their messages.
fn objections(actual: &Plan, promised: &Plan) -> String {
    let judges = Run::new(actual).judge_with(Judges::new(promised).stopping_at_violation(true)).judges;

    let mut text = String::new();
    for check in judges.verdicts() {
        if let Verdict::Violated(violation) = check.verdict {
            text += &format!("{}: {}\n", check.name, violation.message);
        }
    }
    text
}

#[test]
fn a_defence_that_deviates_from_any_of_its_settings_breaks_its_contract() {
    let promised = guarded_with("", "");
    assert_eq!(objections(&promised, &promised), "");

    let mut complaints = Vec::new();
    for (setting, instead, rule, words) in [
        ("window: 10", "window: 12", "circuit breaker", "did not open its breaker"),
        ("open_at: 0.5", "open_at: 0.4", "circuit breaker", "had no reason to open"),
        (r#"cool_down: "300ms""#, r#"cool_down: "400ms""#, "circuit breaker", "the cool-down is over"),
        ("probes: 2", "probes: 3", "circuit breaker", "its probes have succeeded"),
        ("window: 4", "window: 64", "circuit breaker", "did not open its breaker"),
        (r#"base: "10ms""#, r#"base: "15ms""#, "backoff", "instead of 0"),
        (r#"cap: "1s""#, r#"cap: "10ms""#, "backoff", "lower half"),
        ("jitter: Full", "jitter: NoJitter", "backoff", "upper half"),
        ("after_silence: true", "after_silence: false", "backoff", "without waiting"),
        ("attempts: 5", "attempts: 6", "backoff", "had made all its attempts"),
        ("attempts: 5", "attempts: 4", "backoff", "could still retry"),
        ("burst: 90", "burst: 91", "backoff", "budget was spent"),
        ("ratio: 0.5", "ratio: 0.4", "backoff", "could still retry"),
        ("inbox: 20", "inbox: 21", "inbox", "its inbox is full"),
        ("inbox: 20", "inbox: 19", "inbox", "had no reason to"),
        ("lanes: Two", "lanes: One", "inbox", "was next"),
        ("when_full: Refuse", "when_full: DropOldest", "inbox", "its inbox is full"),
        ("skip_role_checks: false", "skip_role_checks: true", "access by role", "did not ignore a reply"),
    ] {
        let actual = guarded_with(setting, instead);
        assert_eq!(objections(&actual, &actual), "", "{instead}");

        let found = objections(&actual, &promised);
        if !found.starts_with(rule) || !found.contains(words) {
            complaints.push(format!("{instead}: {found}"));
        }
    }
    assert!(complaints.is_empty(), "{complaints:#?}");
}

#[test]
fn a_connection_that_deviates_from_any_of_its_settings_breaks_its_contract() {
    let with = |(queue, first, longest)| {
        plan(&format!(
            r#"(format: 1, name: "connections", duration: "6s", strict: (defences: true),
            cluster: (voters: 3, first_leader: 1,
                rpc: (timeout: "1s", send_queue: {queue}, reconnect_backoff: ("{first}ms", "{longest}ms"))),
            faults: [(at: "1s", for: "3s", do: Crash(Node(3)))])"#
        ))
    };
    let promised = with((18, 120, 300));
    for (settings, expected) in [
        ((19, 120, 300), "send queue: n1 did not withhold"),
        ((17, 120, 300), "send queue: n1 had no reason to withhold"),
        ((18, 60, 300), "reconnect backoff: n1 called n3 before"),
        ((18, 120, 900), "reconnect backoff: n1 held back a call to n3"),
    ] {
        let actual = with(settings);
        assert_eq!(objections(&actual, &actual), "", "{settings:?}");

        let found = objections(&actual, &promised);
        assert!(found.starts_with(expected), "{settings:?}: {found}");
    }
}

/// Shows a run to judges that keep evidence.
struct Witness(Judges);

impl Observer for Witness {
    fn stimulated(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        self.0.stimulated(time, at, stimulus);
    }

    fn observe(&mut self, record: &Record) {
        self.0.keep_evidence(record);
        self.0.observe(record);
    }

    fn is_done(&self) -> bool {
        self.0.violations() > 0
    }
}

#[test]
fn a_broken_contract_hands_over_the_state_of_its_model() {
    for (setting, instead, rule, name, value) in [
        ("probes: 2", "probes: 3", "circuit breaker", "state by contract", Value::from("closed")),
        ("attempts: 5", "attempts: 4", "backoff", "retries", Value::Number(3)),
        ("inbox: 20", "inbox: 19", "inbox", "messages of clients", Value::Number(20)),
        ("bug: None", "bug: ChecksumIgnored", "validation", "integrity", Value::from("Crc32c")),
        ("checks: false", "checks: true", "access by role", "role", Value::from("leader in term 1")),
    ] {
        let mut witness = Witness(Judges::new(&guarded_with("", "")));
        run(&guarded_with(setting, instead), 1, &mut witness);

        let model = witness.0.checkers_mut().mistake(rule).expect(rule).models.remove(0);
        let field = model.settings.iter().chain(&model.state).find(|field| field.name == name);
        assert_eq!(field.map(|field| &field.value), Some(&value), "{model:#?}");
        assert!(!model.history.is_empty(), "{model:#?}");
    }
}

#[test]
fn a_message_with_a_wrong_checksum_may_not_be_accepted() {
    let careless = guarded_with("bug: None", "bug: ChecksumIgnored");
    let found = objections(&careless, &careless);
    assert!(found.starts_with("validation") && found.contains("its checksum is wrong"), "{found}");
}

#[test]
fn no_fault_waives_a_contract() {
    let verdict = |defences: bool| {
        let text = format!(
            r#"(format: 1, name: "waived", duration: "2s", strict: (defences: {defences}),
            cluster: (voters: 3, bug: RetryWithoutBackoff),
            clients: (count: 1, arrival: OpenLoop(rate: 100), backoff: (jitter: Equal)),
            faults: [(at: "0s", do: LoseFlush(Node(1)))])"#
        );
        report_of(&plan(&text)).verdict
    };
    assert_eq!([verdict(false), verdict(true)], [RunVerdict::Pass, RunVerdict::Safety]);
}

#[test]
fn operations_that_waited_for_a_session_may_all_be_given_up_once_it_opens() {
    let impatient = plan(
        r#"(format: 1, name: "impatient", duration: "2s", strict: (defences: true),
        cluster: (voters: 1, first_leader: 1, disk: (flush: "100ms")),
        clients: (
            count: 1, arrival: OpenLoop(rate: 100), timeout: "2s", sessions: true, retry_after: "50ms",
            backoff: (attempts: 1, after_silence: true), breaker: (window: 1, cool_down: "1s"),
        ))"#,
    );
    assert_eq!(report_of(&impatient).ending.message(), None);
}

#[test]
#[ignore = "adapters"]
fn a_strict_run_does_not_hold_omnipaxos_to_the_steps_of_raft() {
    let healthy = plan(
        r#"(format: 1, name: "healthy", duration: "3s", strict: (steps: true, defences: true),
        cluster: (voters: 3, implementation: OmniPaxos), clients: (count: 1, arrival: OpenLoop(rate: 50)))"#,
    );
    assert_eq!(report_of(&healthy).verdict, RunVerdict::Pass);
}
