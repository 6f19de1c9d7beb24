//! Each expectation on runs in which it holds, fails and is vacuous, and at the borders of spans.

mod events;
mod settled;
mod verdicts;

use crate::Report;
use Judgement::{Failed, Held, Vacuous};
use squall_core::check::record_builder::RecordBuilder;
use squall_core::ids::{
    Address, CallId, ClientId, CommandId, Index, NodeId, OperationId, RequestId, Serial, SessionId, Term,
};
use squall_core::plan::plain::{at, ms, plain as plan};
use squall_core::plan::{
    Action, Arrival, End, Event, Expectation, Fault, Goodput, Moment, Plan, Property, Settle, Shape, Span,
    Start, Target,
};
use squall_core::replica::{ReadBy, Refusal};
use squall_core::rng::Rate;
use squall_core::time::Duration;
use squall_core::trace::{
    Body, BreakerState, CLIENT_REQUEST, CorruptionKind, Denial, Forgery, Forgone, Loss, Outcome as Returned,
    Rejection, StopReason,
};
use squall_judges::{Excuse, Expected, Judgement, Outcome, RunVerdict};

/// A plan with two faults, of which the first is called `split`, and calm from 5 s on.
fn expecting(expectations: &[Expectation]) -> Plan {
    let fault = |id: Option<&str>| Fault {
        id: id.map(String::from),
        start: Start::At(at(1000)),
        spread: Duration::ZERO,
        end: End::Never,
        action: Action::Partition(Shape::Isolate(Target::Leader)),
        refused: false,
    };
    Plan {
        faults: vec![fault(Some("split")), fault(None)],
        settle: Some(Settle::at(at(5000))),
        expectations: expectations.to_vec(),
        ..plan(3)
    }
}

/// The report on a run that ended at 10 s.
fn report(s: &RecordBuilder, expectations: &[Expectation]) -> Report {
    let plan = expecting(expectations);
    let judges = s.play(squall_judges::Judges::new(&plan));
    Report::new(&plan, &judges, &Outcome { end: at(10_000), ..Outcome::default() })
}

fn expected(s: &RecordBuilder, expectation: Expectation) -> Expected {
    report(s, &[expectation]).expectations.remove(0)
}

#[track_caller]
fn is(s: &RecordBuilder, expectation: Expectation, verdict: Judgement, why: &str) {
    let expected = expected(s, expectation);
    assert_eq!((expected.verdict, expected.why.as_str()), (verdict, why), "{}", expected.text);
}

fn judged(s: &RecordBuilder, expectation: Expectation) -> Judgement {
    expected(s, expectation).verdict
}

const SPLIT: u32 = 0;

fn within(bound: u64, after: Moment) -> Expectation {
    Expectation::LeaderWithin { bound: ms(bound), after }
}

fn between(from: u64, to: u64) -> Span {
    Span::Between(at(from), at(to))
}

/// n1 leads from 100 ms on and is down from 2 s on; n2 leads from 3 s on.
fn two_reigns() -> RecordBuilder {
    let mut s = RecordBuilder::of(3);
    s.ms(90).wakes(1).campaigns(1, 1).ms(100).wakes(1).leads(1, 1);
    s.ms(2000).begins(SPLIT).crashes(1).ms(2900).wakes(2).campaigns(2, 2).ms(3000).wakes(2).leads(2, 2);
    s.ms(4000).ends(SPLIT, true).restarts(1);
    s
}

#[test]
fn a_leader_in_time_holds() {
    let s = two_reigns();
    is(
        &s,
        within(100, Moment::Start),
        Held,
        "n1 led term 1 from 0.100s on, 100ms after the wait began at 0.000s",
    );
    is(&s, within(0, Moment::At(at(100))), Held, "n1 led term 1 at 100ms, since 100ms");
    is(
        &s,
        within(1000, Moment::Fault(SPLIT)),
        Held,
        "n2 led term 2 from 3.000s on, 1s after the wait began at 2.000s",
    );
    is(&s, within(0, Moment::End(SPLIT)), Held, "n2 led term 2 at 4s, since 3s");
    is(&s, within(0, Moment::Settle), Held, "n2 led term 2 at 5s, since 3s");
}

#[test]
fn no_leader_in_time_fails_and_one_that_is_lost_at_the_moment_is_none() {
    let mut s = two_reigns();
    is(
        &s,
        within(99, Moment::Start),
        Failed,
        "nobody led until 0.100s, 100ms after the wait began at 0.000s; then n1, in term 1",
    );
    is(
        &s,
        within(999, Moment::At(at(2000))),
        Failed,
        "nobody led until 3.000s, 1s after the wait began at 2.000s; then n2, in term 2",
    );
    s.ms(5000).crashes(2);
    let early = "the run ended at 10s, before 9s had passed since 5s, and nobody led until then";
    is(&s, within(9000, Moment::Settle), Vacuous, early);
    is(&s, within(5000, Moment::Settle), Failed, "nobody led from 5s to the end of the run at 10s");
    // The other way round: lost and won again at one instant.
    let mut s = two_reigns();
    s.ms(4999).wakes(3).campaigns(3, 3).ms(5000).wakes(2).follows(2, 3, None).wakes(3).leads(3, 3);
    is(&s, within(0, Moment::Settle), Held, "n3 led term 3 at 5s, since 5s");
    // A leader that is elected and crashes at one instant does not count.
    let mut s = RecordBuilder::of(3);
    s.ms(500).wakes(1).leads(1, 1).crashes(1).ms(700).wakes(2);
    is(&s, within(600, Moment::Start), Failed, "nobody led from 0s to the end of the run at 10s");
}

#[test]
fn a_moment_that_never_came_shows_nothing() {
    let s = two_reigns();
    let never = Moment::Fault(1);
    is(&s, within(100, never), Vacuous, "the fault faults[1] never began");
    is(&s, within(100, Moment::At(at(10_001))), Vacuous, "the run ended before 10.001s");
    let mut s = RecordBuilder::of(3);
    s.ms(100).begins(1).ms(200).skips(SPLIT);
    let skipped = "the fault split was skipped: what it waited for never came";
    is(&s, within(100, Moment::Fault(SPLIT)), Vacuous, skipped);
    is(&s, within(100, Moment::End(SPLIT)), Vacuous, skipped);
    let goes_on = "the fault faults[1], begun at 100ms, was not over before the end of the run";
    is(&s, within(100, Moment::End(1)), Vacuous, goes_on);
    s.ms(300).ends(1, false);
    is(&s, within(100, Moment::End(1)), Vacuous, goes_on);
    is(&s, Expectation::Progress { during: Span::Fault(SPLIT) }, Vacuous, skipped);
    let calm_never = Plan { settle: None, ..expecting(&[within(1, Moment::Settle)]) };
    let report =
        Report::new(&calm_never, &s.play(squall_judges::Judges::new(&calm_never)), &Outcome::default());
    assert_eq!(report.expectations[0].why, "the run has no time from which on every fault is over");
}

/// n1 leads and commits a no-op and a command at 1 s.
fn one_command() -> RecordBuilder {
    let mut s = RecordBuilder::of(3);
    s.ms(100).wakes(1).appends(1, 1, "no-op").leads(1, 1);
    s.ms(900).invokes(1, 1).wakes(1).appends(1, 1, "a").accepts(1, 2, 1).flushes(1);
    s.ms(950).wakes(2).stores(2, 1, "no-op a");
    s.ms(1000).wakes(1).commits(1, 2).ms(1100).wakes(2).commits(2, 2);
    s
}

#[test]
fn progress_is_a_new_command_committed_in_the_span() {
    let mut s = one_command();
    let during = |from, to| Expectation::Progress { during: between(from, to) };
    let why = "1 new command committed from 900ms to 1.1s, first entry 2 by n1 at 1s, record #18";
    is(&s, during(900, 1100), Held, why);
    assert_eq!(judged(&s, during(901, 1100)), Vacuous, "the command was in flight");
    let late = "clients asked for a command from 900ms to 1s only at 900ms, too late to tell";
    is(&s, during(900, 1000), Vacuous, late);
    s.ms(2000).invokes(1, 2);
    // Another node that learns of it, or one that starts anew, makes no progress.
    s.ms(2100).wakes(3).stores(3, 1, "no-op a").commits(3, 2);
    is(
        &s,
        during(2000, 3000),
        Failed,
        "none of 1 command asked for from 2s to 3s was committed then; the last before was entry 2 by n1 at 1s, \
         record #18",
    );
    is(&s, during(3000, 4000), Vacuous, "no command was asked for from 3s to 4s");
    is(&s, during(11_000, 12_000), Vacuous, "the run ended before 11s");
    s.ms(3500).record(NodeId(1), Body::Proposed { bytes: 9, hash: 1 });
    assert_eq!(judged(&s, during(3500, 4000)), Failed);
    let mut s = RecordBuilder::of(3);
    s.ms(500).invokes(1, 1).ms(700).wakes(1).appends(1, 1, "a").accepts(1, 1, 1).flushes(1).commits(1, 1);
    is(
        &s,
        during(0, 700),
        Failed,
        "none of 1 command asked for from 0s to 700ms was committed then; there was none before",
    );
    s.ms(9900).invokes(1, 2);
    assert_eq!(judged(&s, during(9000, 11_000)), Vacuous, "the run ended too early");
}

/// A client sends a request, which arrives.
fn asks(s: &mut RecordBuilder, client: u32, node: u32) {
    let (from, to): (Address, Address) = (ClientId(client).into(), NodeId(node).into());
    let (kind, call, bytes, hash) = (CLIENT_REQUEST, CallId(1), 40, 7);
    let (term, grants_vote) = (Term::ZERO, false);
    s.record(from, Body::Sent { to, kind, call, bytes, hash, term, grants_vote });
    let sent = s.records().last().map(|record| record.id);
    s.record_of(sent, to, Body::Delivered { from, kind, call, bytes, hash });
}

#[test]
fn to_ask_once_more_is_to_ask() {
    let during = between(2000, 3000);
    let mut s = RecordBuilder::of(3);
    s.ms(500).invokes(1, 1);
    asks(&mut s, 1, 1);
    is(&s, Expectation::NoProgress { during }, Vacuous, "no command was asked for from 2s to 3s");
    for again in [2100, 2200] {
        s.ms(again).event(ClientId(1), Body::Woke);
        asks(&mut s, 1, 2);
    }
    let why = "no new command was committed from 2s to 3s; 2 requests repeated";
    is(&s, Expectation::NoProgress { during }, Held, why);
    let why = "none was committed from 2s to 3s, though clients repeated 2 requests; there was none before";
    is(&s, Expectation::Progress { during }, Failed, why);
}

/// Reads take no entry of the log unless they go through it.
#[test]
fn only_what_takes_an_entry_is_a_command() {
    let during = Span::Between(at(2000), at(3000));
    let expectations = [Expectation::Progress { during }, Expectation::NoProgress { during }];
    let judged = |s: &RecordBuilder, by| {
        let mut plan = expecting(&expectations);
        plan.cluster.raft.reads.by = by;
        let judges = s.play(squall_judges::Judges::new(&plan));
        let report = Report::new(&plan, &judges, &Outcome { end: at(10_000), ..Outcome::default() });
        report.expectations.iter().map(|expected| expected.verdict).collect::<Vec<_>>()
    };
    let mut s = RecordBuilder::of(3);
    s.ms(500).turns_to(1, 1, 3, false);
    asks(&mut s, 1, 1);
    s.ms(2000).turns_to(1, 2, 3, false);
    asks(&mut s, 1, 1);
    s.ms(2100).event(ClientId(1), Body::Woke);
    asks(&mut s, 1, 2);
    assert_eq!(judged(&s, ReadBy::Log), [Failed, Held]);
    assert_eq!(judged(&s, ReadBy::Index), [Vacuous, Vacuous]);
    assert_eq!(judged(&s, ReadBy::Local), [Vacuous, Vacuous]);
    s.ms(2200).turns_to(2, 3, 3, true);
    assert_eq!(judged(&s, ReadBy::Index), [Failed, Held], "a write is a command in any case");
}

#[test]
fn an_entry_of_a_leader_of_its_own_is_no_new_command() {
    let mut s = RecordBuilder::of(3);
    s.ms(100).invokes(1, 1).wakes(1).appends(1, 1, "no-op").leads(1, 1).flushes(1);
    s.wakes(2).stores(2, 1, "no-op").ms(200).wakes(1).commits(1, 1);
    // Accepted in a term that lost its place in the log to another one.
    s.ms(300).wakes(3).accepts(3, 2, 7).ms(400).wakes(1).appends(1, 8, "x").commits(1, 2);
    // Accepted by a node that doesn't know that the index is taken.
    s.ms(500).wakes(3).accepts(3, 2, 7).ms(600).wakes(2).appends(2, 8, "x").commits(2, 2);
    assert_eq!(judged(&s, Expectation::Progress { during: Span::Run }), Failed);
    assert_eq!(judged(&s, Expectation::NoProgress { during: Span::Run }), Held);
}

#[test]
fn no_progress_fails_with_the_first_command_committed() {
    let s = one_command();
    let during = |during| Expectation::NoProgress { during };
    is(
        &s,
        during(between(900, 1000)),
        Held,
        "no new command was committed from 900ms to 1s; 1 command asked for",
    );
    let why = "1 new command committed from 0s to the end, first entry 2 by n1 at 1s, record #18";
    is(&s, during(Span::Run), Failed, why);
    is(&s, during(Span::Settle), Vacuous, "no command was asked for from 5s to the end");
}

/// An instant lies wholly in a span or outside it, whatever the order of its records.
#[test]
fn the_span_of_a_fault_contains_the_instant_of_its_beginning_and_not_that_of_its_end() {
    let during = Expectation::LeaderChanges { at_least: Some(1), at_most: None, during: Span::Fault(SPLIT) };
    let mut led = RecordBuilder::of(3);
    led.ms(500).wakes(2).leads(2, 1);
    let mut early = led.clone();
    early.ms(1000).wakes(1).leads(1, 2).begins(SPLIT).ms(2000).ends(SPLIT, true);
    assert_eq!(judged(&early, during), Held, "at its beginning");
    let mut late = led.clone();
    late.ms(1000).begins(SPLIT).ms(2000).wakes(1).leads(1, 2).ends(SPLIT, true);
    assert_eq!(judged(&late, during), Failed, "at its end");
    let mut later = led.clone();
    later.ms(1000).begins(SPLIT).ms(2000).ends(SPLIT, true).wakes(1).leads(1, 2);
    assert_eq!(judged(&later, during), Failed, "behind its end");
    let mut flapping = led;
    flapping.ms(1000).begins(SPLIT).ms(1100).ends(SPLIT, false).ms(1200).wakes(1).leads(1, 2);
    is(&flapping, during, Held, "the leader changed once from 1s to the end: to n1 in term 2 at 1.2s");
    flapping.ms(1300).begins(SPLIT).ms(1400).ends(SPLIT, true);
    is(&flapping, during, Held, "the leader changed once from 1s to 1.4s: to n1 in term 2 at 1.2s");
}

fn returns(within: u64, after: Moment) -> Expectation {
    Expectation::Returns { within: ms(within), after, to: None }
}

#[test]
fn service_returns_when_all_that_begins_later_is_done() {
    let mut s = RecordBuilder::of(3);
    s.ms(5900).invokes(2, 1).ms(6000).invokes(1, 2).ms(6600).done(2, 1).ms(6900).returns(
        1,
        2,
        Returned::Unknown,
    );
    is(&s, returns(1000, Moment::Settle), Vacuous, "no operation that began after 6s has ended");
    s.ms(7000).invokes(1, 3).ms(7100).done(1, 3);
    is(&s, returns(1000, Moment::Settle), Held, "the one operation that began after 6s succeeded");
    s.ms(7300).invokes(2, 5).ms(7400).done(2, 5);
    is(&s, returns(1000, Moment::Settle), Held, "all 2 operations that began after 6s succeeded");
    is(
        &s,
        returns(999, Moment::Settle),
        Failed,
        "service had to be back by 5.999s, but 1 of 3 operations that began later failed. Client c1 began the first \
         of these at 6s, and it had no answer in time (record #7). All that began after 6s succeeded",
    );
    is(&s, returns(9000, Moment::Start), Vacuous, "no operation that began after 9s has ended");
    is(&s, returns(0, Moment::Fault(SPLIT)), Vacuous, "the fault split never began");
}

/// A cluster that never answers is no better than one that answers too late.
#[test]
fn an_operation_that_waits_when_the_run_ends_was_not_done_unless_it_has_just_begun() {
    let half = Some(Rate::new(0.5).expect("a rate"));
    let available = Expectation::Availability { at_least: half, at_most: None, during: Span::Settle };
    let mut s = RecordBuilder::of(3);
    s.ms(5500).invokes(1, 1).ms(5700).done(1, 1).ms(9801).invokes(1, 2);
    // It has waited for 199 ms, and another one took 200.
    is(&s, returns(100, Moment::Settle), Held, "the one operation that began after 5.1s succeeded");
    let why = "clients had service for 100 % of the time; 1 of 1 operation that began from 5s to the end \
               succeeded (100 %); refused: 0, without answer in time: 0";
    is(&s, available, Held, why);
    let mut dead = RecordBuilder::of(3);
    dead.ms(5500).invokes(1, 1).ms(5700).done(1, 1).ms(5800).invokes(2, 2).ms(9000).invokes(1, 3);
    let why = "service had to be back by 5.1s, but 2 of 3 operations that began later failed. Client c2 began the \
               first of these at 5.8s, and it had no answer when the run ended (record #6). The last that \
               succeeded began at 5.5s";
    is(&dead, returns(100, Moment::Settle), Failed, why);
    let why = "clients had service for 6.67 % of the time; \
               1 of 3 operations that began from 5s to the end succeeded (33.33 %); refused: 0, \
               without answer in time: 0, still without any: 2";
    is(&dead, available, Failed, why);
    // A slow success excuses no backlog.
    let mut backlog = RecordBuilder::of(3);
    backlog.ms(5000).invokes(1, 1).ms(8000).done(1, 1).ms(8200).invokes(1, 2).ms(9500).invokes(1, 3);
    assert!(
        expected(&backlog, available)
            .why
            .ends_with("still without any: 1; succeeded after the `deadline` of 1s: 1")
    );
    // If none was ever done, any noticeable wait counts.
    let mut never = RecordBuilder::of(3);
    never.ms(9849).invokes(1, 1);
    assert_eq!([judged(&never, available), judged(&never, returns(0, Moment::Settle))], [Failed; 2]);
    let mut late = RecordBuilder::of(3);
    late.ms(9850).invokes(1, 1);
    assert_eq!([judged(&late, available), judged(&late, returns(0, Moment::Settle))], [Vacuous; 2]);
}

/// One operation is done each second up to 4 s, and these later.
fn goodput(later: &[u64], arrival: Arrival) -> Expected {
    let mut s = RecordBuilder::of(3);
    for second in [1, 2, 3] {
        s.ms(1000 * second).invokes(1, second).ms(1000 * second + 10).done(1, second);
    }
    for ms in later {
        s.ms(*ms).invokes(1, *ms).ms(*ms + 10).done(1, *ms);
    }
    let to = Some(Goodput { share: Rate::new(0.5).expect("a rate"), before: Moment::At(at(4000)) });
    let mut plan = expecting(&[Expectation::Returns { within: ms(1000), after: Moment::Settle, to }]);
    plan.clients.as_mut().expect("clients").arrival = arrival;
    let judges = s.play(squall_judges::Judges::new(&plan));
    // Not a whole number of milliseconds.
    let end = at(10_000) + Duration::from_nanos(1);
    Report::new(&plan, &judges, &Outcome { end, ..Outcome::default() }).expectations.remove(0)
}

#[test]
fn goodput_is_held_against_what_was_asked_for() {
    let (closed, open) = (&Arrival::ClosedLoop { think: ms(10) }, &Arrival::OpenLoop { mean: ms(1000) });
    let judged = |later: &[u64], arrival: &Arrival| {
        let expected = goodput(later, arrival.clone());
        (expected.verdict, expected.why)
    };
    let none = "no operation that began after 6s has ended";
    assert_eq!(judged(&[5500], open), (Vacuous, none.into()));
    let two = "after 6s, 0.5 operations succeeded per second, which is 66.67 % of the 0.8 before 4s";
    assert_eq!(judged(&[7000, 8000], closed), (Held, two.into()));
    let one = "after 6s, 0.2 operations succeeded per second, which is 33.33 % of the 0.8 before 4s";
    assert_eq!(judged(&[7000], closed), (Failed, one.into()));
    // Open-loop clients that are always served have not asked for more.
    assert_eq!(judged(&[7000], open), (Held, format!("{one}; clients asked for no more")));
}

/// Operations end in another order than they begin.
#[test]
fn the_first_operation_not_done_is_the_first_to_begin() {
    let mut s = RecordBuilder::of(3);
    s.ms(6000).invokes(1, 1).ms(6100).invokes(2, 2).ms(6200).invokes(3, 3);
    s.ms(6300).returns(3, 3, Returned::Refused).ms(6400).done(2, 2).ms(6500).returns(1, 1, Returned::Refused);
    is(
        &s,
        returns(100, Moment::Settle),
        Failed,
        "service had to be back by 5.1s, but 2 of 3 operations that began later failed. Client c1 began the first \
         of these at 6s, and it was refused (record #9). The last that succeeded began at 6.1s",
    );
}

#[test]
fn availability_is_the_share_done_of_what_began_in_the_span() {
    let mut s = RecordBuilder::of(3);
    for operation in 0..10_u64 {
        s.ms(5000 + operation).invokes(1, operation);
    }
    s.ms(5050).invokes(2, 99).ms(5060).done(2, 99);
    for operation in 0..10_u64 {
        let outcome = if operation < 2 { Returned::Refused } else { Returned::Unknown };
        match operation {
            0..3 => s.ms(5100).returns(1, operation, outcome),
            _ => s.ms(5100).done(1, operation),
        };
    }
    s.ms(9900).invokes(2, 100);
    let share = |share, during| {
        let at_least = Some(Rate::new(share).expect("a rate"));
        Expectation::Availability { at_least, at_most: None, during }
    };
    let most = |share, during| {
        let at_most = Some(Rate::new(share).expect("a rate"));
        Expectation::Availability { at_least: None, at_most, during }
    };
    let first = between(5000, 5050);
    // One of two clients is down for 3 of 50 ms.
    let why = "clients had service for 97.00 % of the time; \
               7 of 10 operations that began from 5s to 5.05s succeeded (70.00 %); refused: 2, without answer in time: 1";
    is(&s, share(0.7, first), Held, why);
    is(&s, share(0.700_001, first), Failed, why);
    is(&s, most(0.7, first), Held, why);
    is(&s, most(0.699_999, first), Failed, why);
    assert_eq!(judged(&s, share(0.9, between(5000, 5003))), Failed);
    assert_eq!(judged(&s, share(1.0, between(5003, 5010))), Held, "from 3 to 9");
    assert_eq!(judged(&s, share(1.0, between(5002, 5010))), Failed, "a span contains its beginning");
    assert_eq!(judged(&s, share(0.0, between(5000, 5002))), Held);
    let open = "no operation that began from 9s to 10s has ended";
    is(&s, share(0.0, between(9000, 10_000)), Vacuous, open);
    is(&s, most(1.0, between(9000, 10_000)), Vacuous, open);
    is(&s, share(0.5, Span::Fault(SPLIT)), Vacuous, "the fault split never began");
}

#[test]
fn the_leader_changes_as_often_as_the_report_counts() {
    let changes = |at_least, at_most, during| Expectation::LeaderChanges { at_least, at_most, during };
    let mut s = two_reigns();
    s.ms(3500).wakes(2).leads(2, 2);
    let once = "the leader changed once from 0s to the end: to n2 in term 2 at 3s";
    is(&s, changes(Some(1), Some(1), Span::Run), Held, once);
    assert_eq!(report(&s, &[]).counters.leader_changes, 1);
    // The same leader again is no change, nor is a leader without a quorum; a later term is.
    s.ms(6000).cuts(2, 1).cuts(2, 3).ms(6500).heals(2, 3).ms(7000).wakes(1).leads(1, 1);
    s.ms(8000).wakes(2).campaigns(2, 3).leads(2, 3);
    let why = "the leader changed 2 times from 0s to the end, first to n2 in term 2 at 3s, last to n2 in term 3 at 8s";
    is(&s, changes(Some(2), Some(2), Span::Run), Held, why);
    is(&s, changes(Some(3), None, Span::Run), Failed, why);
    is(&s, changes(None, Some(1), Span::Run), Failed, why);
    assert_eq!(report(&s, &[]).counters.leader_changes, 2);
    is(&s, changes(None, Some(0), between(5000, 8000)), Held, "the leader did not change from 5s to 8s");
    assert_eq!(judged(&s, changes(Some(1), None, between(3000, 3001))), Held, "at the beginning");
    assert_eq!(judged(&s, changes(Some(1), None, between(100, 3000))), Failed, "at the end");
    is(&s, changes(None, Some(0), between(0, 100)), Vacuous, "nobody had led from 0s to 100ms");
    is(&s, changes(None, Some(0), Span::Fault(1)), Vacuous, "the fault faults[1] never began");
}

#[test]
fn terms_are_bounded() {
    let s = two_reigns();
    is(&s, Expectation::TermAtMost(2), Held, "the highest was term 2, reached by n2 at 2.9s, record #11");
    is(
        &s,
        Expectation::TermAtMost(0),
        Failed,
        "term 1 was reached by n1 at 90ms, record #5; the highest was term 2, reached by n2 at 2.9s, record #11",
    );
    is(&s, Expectation::TermAtMost(1), Failed, "the highest was term 2, reached by n2 at 2.9s, record #11");
    is(&RecordBuilder::of(3), Expectation::TermAtMost(1), Vacuous, "no node was in any term");
    let mut recovered = RecordBuilder::of(3);
    recovered.ms(100).crashes(1).finds(1, (9, None), 0).ms(200).restarts(1);
    assert_eq!(judged(&recovered, Expectation::TermAtMost(8)), Failed);
}

#[test]
fn expectations_are_written_as_in_a_scenario() {
    let texts = [
        (within(2000, Moment::Settle), r#"LeaderWithin(bound: "2s", after: Settle)"#),
        (within(1500, Moment::Start), r#"LeaderWithin(bound: "1.5s", after: Start)"#),
        (Expectation::Progress { during: Span::Fault(SPLIT) }, r#"Progress(during: Fault("split"))"#),
        (
            Expectation::NoProgress { during: between(1500, 2000) },
            r#"NoProgress(during: Between("1.5s", "2s"))"#,
        ),
        (returns(10, Moment::End(SPLIT)), r#"Returns(within: "10ms", after: End("split"))"#),
        (returns(10, Moment::Fault(1)), r#"Returns(within: "10ms", after: Fault(faults[1]))"#),
        (returns(10, Moment::At(at(7000))), r#"Returns(within: "10ms", after: At("7s"))"#),
        (
            Expectation::Availability {
                at_least: Some(Rate::new(0.95).expect("a rate")),
                at_most: None,
                during: Span::Settle,
            },
            "Availability(at_least: 0.95, during: Settle)",
        ),
        (
            Expectation::Availability {
                at_least: Some(Rate::ZERO),
                at_most: Some(Rate::new(0.5).expect("a rate")),
                during: Span::Run,
            },
            "Availability(at_least: 0, at_most: 0.5, during: Run)",
        ),
        (
            Expectation::LeaderChanges { at_least: Some(1), at_most: Some(3), during: Span::Run },
            "LeaderChanges(at_least: 1, at_most: 3, during: Run)",
        ),
        (
            Expectation::LeaderChanges { at_least: None, at_most: Some(3), during: Span::Run },
            "LeaderChanges(at_most: 3, during: Run)",
        ),
        (Expectation::Settled { within: ms(1500) }, "Settled(within: \"1.5s\")"),
        (Expectation::TermAtMost(7), "TermAtMost(7)"),
        (Expectation::Sometimes(Event::FrameLost), "Sometimes(FrameLost)"),
        (Expectation::Never(Event::LeaderDeposed), "Never(LeaderDeposed)"),
        (Expectation::Violates(Property::DurableCommit), "Violates(DurableCommit)"),
    ];
    let all: Vec<Expectation> = texts.iter().map(|(expectation, _)| *expectation).collect();
    let report = report(&RecordBuilder::of(3), &all);
    for (expected, (expectation, text)) in report.expectations.iter().zip(texts) {
        assert_eq!((&expected.expectation, expected.text.as_str()), (&expectation, text));
    }
    assert_eq!(report.expectations.len(), texts.len());
}
