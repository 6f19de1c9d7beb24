//! Which records show which events.

use super::*;

/// The events that happen in a run of one step.
fn sighted(step: impl Fn(&mut RecordBuilder) -> &mut RecordBuilder) -> Vec<Event> {
    let mut s = RecordBuilder::of(3);
    s.ms(100);
    step(&mut s);
    let is_sighted = |event: &Event| {
        let (sometimes, never) = (Expectation::Sometimes(*event), Expectation::Never(*event));
        match (judged(&s, sometimes), judged(&s, never)) {
            (Held, Failed) => true,
            (Failed, Held) => false,
            other => panic!("{event:?}: {other:?}"),
        }
    };
    Event::ALL.iter().copied().filter(is_sighted).collect()
}

#[test]
fn each_event_is_told_by_its_record_and_by_no_other() {
    let (n1, n2): (Address, Address) = (NodeId(1).into(), NodeId(2).into());
    let client = Address::client(ClientId(1));
    let one = |node: Address, body: Body| sighted(|s| s.event(node, body));
    let two = |other: Address, body: fn(Address) -> Body, event| {
        assert_eq!(one(n1, body(other)), [event]);
        assert_eq!(one(n1, body(client)), [], "with a client");
        assert_eq!(one(client, body(n2)), [], "of a client's");
    };
    assert_eq!(sighted(|s| s), []);
    two(n2, |to| Body::Lost { to, kind: 1, why: Loss::ReceiverDown }, Event::FrameLost);
    assert_eq!(
        one(n1, Body::Lost { to: n2, kind: 1, why: Loss::InboxFull }),
        [Event::FrameLost, Event::InboxOverflowed]
    );
    assert_eq!(one(n1, Body::TurnedAway { from: client, call: CallId(1) }), [Event::InboxOverflowed]);
    assert_eq!(one(n1, Body::Waited { waited: ms(1), ahead: 1 }), []);
    two(n2, |to| Body::Duplicated { to, kind: 1 }, Event::FrameDuplicated);
    two(n2, |to| Body::CallFailed { to, kind: 1, call: CallId(1) }, Event::CallFailed);
    let reason = Refusal::NotLeader { hint: None };
    assert_eq!(one(n1, Body::Refused { request: RequestId(1), reason }), [Event::RequestRefused]);
    assert_eq!(one(n1, Body::Stopped { reason: StopReason::Unrecoverable }), [Event::NodeStopped]);
    assert_eq!(sighted(|s| s.campaigns(1, 1)), [Event::Candidacy]);
    assert_eq!(sighted(|s| s.leads(1, 1)), [Event::LeaderElected]);
    assert_eq!(sighted(|s| s.appends(1, 1, "a").truncates(1, 1)), [Event::EntryTruncated]);
    assert_eq!(sighted(|s| s.invokes(1, 1).done(1, 1)), [Event::OperationDone]);
    assert_eq!(sighted(|s| s.invokes(1, 1).returns(1, 1, Returned::Unknown)), [Event::OperationUnknown]);
    assert_eq!(sighted(|s| s.invokes(1, 1).returns(1, 1, Returned::Refused)), []);
    let (session, command) = (SessionId(3), CommandId { session: SessionId(3), serial: Serial(1) });
    assert_eq!(one(n1, Body::SessionOpened { session, dropped: None }), []);
    assert_eq!(
        one(n1, Body::SessionOpened { session, dropped: Some(SessionId(2)) }),
        [Event::SessionExpired]
    );
    assert_eq!(one(n1, Body::Repeated { index: Index(4), command }), [Event::RepeatAnswered]);
    assert_eq!(one(n1, Body::Executed { index: Index(4), operation: None, command: Some(command) }), []);
    assert_eq!(sighted(|s| s.crashes(1)), [Event::NodeCrashed]);
    assert_eq!(sighted(|s| s.crashes(1).restarts(1)), [Event::NodeCrashed, Event::NodeRestarted]);
    let blank = [Event::NodeCrashed, Event::NodeRestarted, Event::NodeBlank];
    assert_eq!(sighted(|s| s.crashes(1).wipes(1).restarts(1)), blank);
    assert_eq!(sighted(|s| s.begins(0).ends(0, true)), []);
    assert_eq!(sighted(|s| s.skips(0)), [Event::FaultSkipped]);
}

#[test]
fn what_is_done_to_frames_and_kept_from_them_is_told() {
    let (n1, n2): (Address, Address) = (NodeId(1).into(), NodeId(2).into());
    let client = Address::client(ClientId(1));
    let one = |node: Address, body: Body| sighted(|s| s.event(node, body));
    for (why, event) in [
        (Rejection::Length, Event::LengthWrong),
        (Rejection::Checksum, Event::ChecksumWrong),
        (Rejection::Magic, Event::MagicWrong),
        (Rejection::Address, Event::AddressWrong),
        (Rejection::Undecodable, Event::MessageUndecodable),
        (Rejection::Indexes, Event::IndexesWrong),
        (Rejection::Entries, Event::EntriesWrong),
        (Rejection::TermJump, Event::TermImpossible),
        (Rejection::TooLong, Event::FrameTooLong),
        (Rejection::Cluster, Event::ClusterWrong),
        (Rejection::Late, Event::ReplyLate),
    ] {
        assert_eq!(one(n1, Body::Rejected { from: n2, why }), [Event::FrameRejected, event]);
        assert_eq!(
            one(n1, Body::Rejected { from: client, why }),
            [Event::FrameRejected, event],
            "from a client"
        );
        assert_eq!(
            one(client, Body::Rejected { from: n2, why }),
            [Event::FrameRejected, event],
            "by a client"
        );
    }
    let how = CorruptionKind::BitFlip;
    assert_eq!(one(n1, Body::Corrupted { to: n2, kind: 1, how, count: 3 }), [Event::FrameCorrupted]);
    assert_eq!(one(n1, Body::Misdirected { to: n2, kind: 1, instead: NodeId(3) }), [Event::FrameMisdirected]);
    assert_eq!(one(n1, Body::Replayed { to: n2, kind: 1 }), [Event::FrameReplayed]);
    assert_eq!(one(n1, Body::Delayed { to: n2, kind: 1, by_ns: 9 }), [Event::FrameDelayed]);
    let like = Forgery::Message;
    assert_eq!(one(n1, Body::Forged { from: n2, kind: 1, like, bytes: 40 }), [Event::FrameForged]);
    assert_eq!(one(n1, Body::Believed { from: n2, kind: 1 }), [Event::FrameBelieved]);
    let denied = |from| Body::Denied { from, function: None, why: Denial::Function };
    assert_eq!(
        [one(n1, denied(n2)), one(n1, denied(client))],
        [[Event::AccessDenied], [Event::AccessDenied]]
    );
    assert_eq!(one(n1, Body::Stale { from: n2, kind: 2 }), []);
    for node in [n1, client] {
        use BreakerState::{Closed, HalfOpen, Open};
        assert_eq!(one(node, Body::Shed { to: n2, kind: 3 }), [Event::FrameShed]);
        let turns = |was, is| one(node, Body::Breaker { to: n2, was, is });
        assert_eq!(turns(Closed, Open), [Event::BreakerOpened]);
        assert_eq!(turns(Open, HalfOpen), []);
        assert_eq!(turns(HalfOpen, Open), [Event::ProbeFailed]);
        assert_eq!(turns(HalfOpen, Closed), [Event::ProbeSucceeded]);
    }
    let forgone = |why| one(client, Body::Forgone { operation: OperationId(1), why });
    assert_eq!(forgone(Forgone::Budget), [Event::RetryBudgetSpent]);
    assert_eq!(forgone(Forgone::Attempts), []);
}

#[test]
fn a_leader_is_deposed_when_it_gives_up_its_role_not_when_it_crashes() {
    let deposed = |step: &dyn Fn(&mut RecordBuilder) -> &mut RecordBuilder| {
        sighted(|s| step(s.leads(1, 1))).contains(&Event::LeaderDeposed)
    };
    assert!(deposed(&|s| s.follows(1, 2, None)));
    assert!(deposed(&|s| s.campaigns(1, 2)));
    assert!(!deposed(&|s| s.leads(1, 2)));
    assert!(!deposed(&|s| s.follows(2, 1, Some(1))), "another node's role");
    assert!(!deposed(&|s| s.crashes(1).restarts(1).follows(1, 2, None)));
    let again = [Event::Candidacy, Event::LeaderElected, Event::LeaderDeposed];
    assert_eq!(sighted(|s| s.leads(1, 1).campaigns(1, 2)), again);
}

#[test]
fn a_role_told_twice_is_no_second_candidacy() {
    let mut s = RecordBuilder::of(3);
    s.ms(100).campaigns(1, 1).campaigns(1, 1).ms(200).campaigns(1, 2);
    is(&s, Expectation::Sometimes(Event::Candidacy), Held, "2 times, first n1 at 100ms, record #4");
    is(&s, Expectation::Never(Event::Candidacy), Failed, "2 times, first n1 at 100ms, record #4");
    is(&s, Expectation::Never(Event::NodeBlank), Held, "it never happened");
    is(&s, Expectation::Sometimes(Event::NodeBlank), Failed, "it never happened");
    s.ms(300).skips(1);
    is(&s, Expectation::Sometimes(Event::FaultSkipped), Held, "once, first at 300ms, record #7");
}
