//! Expected violations, and the verdict of a run.

use super::*;

/// At 300 ms n2 leads the term that n1 leads; at 400 ms n1 overwrites its own log.
fn two_violations() -> RecordBuilder {
    let mut s = RecordBuilder::of(3);
    s.ms(100).wakes(1).appends(1, 1, "a").leads(1, 1);
    s.ms(300).wakes(2).leads(2, 1);
    s.ms(400).wakes(1).truncates(1, 1).ms(500).wakes(1);
    s
}

#[test]
fn a_violation_that_is_expected_is_no_failure_nor_is_what_follows() {
    let s = two_violations();
    let violates = Expectation::Violates;
    let both = [Property::ElectionSafety, Property::LeaderAppendOnly];
    assert_eq!(report(&s, &[]).verdict, RunVerdict::Safety);
    let excuses = |expectations: &[Expectation]| {
        let report = report(&s, expectations);
        let check = |property: Property| {
            report.checks.iter().find(|check| check.name == property.name()).expect("a check")
        };
        (report.verdict, both.map(|property| report.excuse(check(property))))
    };
    let (expected, consequence) = (Some(Excuse::Expected), Some(Excuse::Consequence));
    assert_eq!(excuses(&[]), (RunVerdict::Safety, [None, None]));
    assert_eq!(excuses(&[violates(both[0])]), (RunVerdict::Pass, [expected, consequence]));
    assert_eq!(excuses(&[violates(both[1])]), (RunVerdict::Safety, [None, expected]), "one came before");
    assert_eq!(excuses(&both.map(violates)), (RunVerdict::Pass, [expected, expected]));
    // The expected violation did not happen, so nothing is excused.
    let other = violates(Property::LogMatching);
    assert_eq!(excuses(&[other]), (RunVerdict::Safety, [None, None]));
}

#[test]
fn a_violation_expected_in_vain_fails_and_what_was_not_examined_is_vacuous() {
    let violates = Expectation::Violates(Property::ElectionSafety);
    is(&two_violations(), violates, Held, "once, first at 300ms, record #8");
    is(&two_reigns(), violates, Failed, "it held each time that it was examined: 2 times");
    is(&RecordBuilder::of(3), violates, Vacuous, "it was never examined");
    assert_eq!(report(&two_reigns(), &[violates]).verdict, RunVerdict::Expectation);
    assert_eq!(report(&RecordBuilder::of(3), &[violates]).verdict, RunVerdict::Vacuous);
}

/// A history with too many writes of unknown outcome to decide whether one explains the final value.
fn in_doubt() -> RecordBuilder {
    let mut s = RecordBuilder::of(3);
    for operation in 1..200 {
        s.turns_to(1, operation, 3, true).returns(1, operation, Returned::Unknown);
    }
    s.turns_to(1, 300, 3, false).is_told(1, 300, 9, false);
    s
}

#[test]
fn what_can_not_be_decided_is_no_pass_and_no_failure() {
    let undecided = report(&in_doubt(), &[]);
    assert_eq!(undecided.verdict, RunVerdict::Undecided);
    assert!(undecided.failed());
    assert_eq!(undecided.reason().as_deref(), Some(Property::Linearizability.name()));
    let violates = Expectation::Violates(Property::Linearizability);
    is(&in_doubt(), violates, Vacuous, "it could not be decided whether it held");
    let failed = Expectation::Sometimes(Event::NodeCrashed);
    assert_eq!(report(&in_doubt(), &[failed]).verdict, RunVerdict::Expectation, "which is graver");
    // A waived rule need not be decided.
    let mut plan = expecting(&[]);
    plan.cluster.raft.reads.by = ReadBy::Local;
    let judges = in_doubt().play(squall_judges::Judges::new(&plan));
    let waived = Report::new(&plan, &judges, &Outcome { end: at(10_000), ..Outcome::default() });
    assert_ne!(waived.verdict, RunVerdict::Undecided);
}

#[test]
fn what_is_expected_to_hold_has_to_be_examined() {
    let ordered = Expectation::Linearizable;
    let mut s = RecordBuilder::of(3);
    is(&s, ordered, Vacuous, "it was never examined");
    s.turns_to(1, 1, 3, true).is_told(1, 1, 0, true).turns_to(1, 2, 3, false).is_told(1, 2, 0, false);
    let report = report(&s, &[ordered]);
    assert_eq!((report.verdict, report.expectations[0].verdict), (RunVerdict::Safety, Failed));
    is(&in_doubt(), ordered, Vacuous, "it could not be decided whether it held");
    is(&in_doubt(), Expectation::ExactlyOnce, Vacuous, "it was never examined");
    let mut plan = expecting(&[ordered]);
    plan.cluster.raft.reads.by = ReadBy::Local;
    let local = Report::new(
        &plan,
        &s.play(squall_judges::Judges::new(&plan)),
        &Outcome { end: at(10_000), ..Outcome::default() },
    );
    assert_eq!(
        (local.verdict, local.waivers.len()),
        (RunVerdict::Safety, 0),
        "it is owed since it is expected"
    );
    let mut s = RecordBuilder::of(3);
    s.turns_to(1, 1, 3, false).is_told(1, 1, 0, false);
    is(&s, ordered, Held, "it held each time that it was examined: once");
}

#[test]
fn of_verdicts_the_gravest_counts() {
    let s = two_reigns();
    let (held, failed, vacuous) =
        (within(500, Moment::Start), within(5, Moment::Start), within(500, Moment::Fault(1)));
    let verdict = |s, expectations: &[Expectation]| report(s, expectations).verdict;
    assert_eq!(verdict(&s, &[held]), RunVerdict::Pass);
    assert_eq!(verdict(&s, &[held, vacuous]), RunVerdict::Vacuous);
    assert_eq!(verdict(&s, &[failed, held, vacuous]), RunVerdict::Expectation);
    assert_eq!(verdict(&two_violations(), &[failed]), RunVerdict::Safety);
    let order = [
        RunVerdict::Pass,
        RunVerdict::Vacuous,
        RunVerdict::Undecided,
        RunVerdict::Expectation,
        RunVerdict::Livelock,
        RunVerdict::Panicked,
        RunVerdict::Safety,
        RunVerdict::Nondeterminism,
    ];
    assert!(order.is_sorted());
}
