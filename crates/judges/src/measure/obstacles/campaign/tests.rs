//! Candidacies of software that answers in a later step than the one in which it got the request.

use super::*;
use squall_core::ids::{Epoch, Index};
use squall_core::plan::plain::{ms, plain};
use std::num::NonZeroU64;

const CANDIDATE: NodeId = NodeId(1);
const VOTER: NodeId = NodeId(2);
const TERM: Term = Term(2);
const CALL: CallId = CallId(7);

// The kinds of message.
const CONNECT: u8 = 0;
const REQUEST: u8 = 1;
const REPLY: u8 = 2;

/// A candidacy among three voters that began at time 0, in the step of record 1.
struct CandidacyBuilder {
    campaign: Campaign,
    records: u64,
}

impl CandidacyBuilder {
    fn new() -> Self {
        let start = record(2, Some(1), 0, CANDIDATE, Body::Woke);
        Self { campaign: Campaign::new(CANDIDATE, Some(TERM), Duration::ZERO, &start), records: 2 }
    }

    /// Sends a message at this millisecond, and returns its record's number.
    fn send(&mut self, at: u64, from: NodeId, kind: u8, grants_vote: bool, cause: Option<u64>) -> u64 {
        let to = if from == CANDIDATE { VOTER } else { CANDIDATE }.into();
        let term = if kind == CONNECT { Term::ZERO } else { TERM };
        self.add(at, from, cause, Body::Sent { to, kind, call: CALL, bytes: 0, hash: 0, term, grants_vote })
    }

    fn deliver(&mut self, at: u64, to: NodeId, kind: u8, sent: u64) {
        let from = if to == CANDIDATE { VOTER } else { CANDIDATE }.into();
        self.add(at, to, Some(sent), Body::Delivered { from, kind, call: CALL, bytes: 0, hash: 0 });
    }

    fn add(&mut self, at: u64, node: NodeId, cause: Option<u64>, body: Body) -> u64 {
        self.records += 1;
        self.campaign.frame(VOTER, &record(self.records, cause, at, node, body));
        self.records
    }

    /// Sends the request, which arrives a millisecond later.
    fn ask(&mut self, at: u64) {
        let sent = self.send(at, CANDIDATE, REQUEST, false, None);
        self.deliver(at + 1, VOTER, REQUEST, sent);
    }

    /// Sends a message of the voter that no record of the request has caused, and delivers it likewise.
    fn answer(&mut self, at: u64, kind: u8, grants_vote: bool) {
        let sent = self.send(at, VOTER, kind, grants_vote, None);
        self.deliver(at + 1, CANDIDATE, kind, sent);
    }

    fn outcome(&self) -> Answer {
        self.campaign.replies()[0].answer
    }

    fn hindrance(mut self, ending: Ending, at: u64) -> Option<Cause> {
        let (plan, now) = (plain(3), Time::ZERO + ms(at));
        let mut places = Places::new(&plan);
        for node in 1..=3 {
            let (epoch, term, last) = (Epoch(1), Term(1), Index(0));
            let booted = Body::Booted { epoch, blank: false, term, vote: None, last, hash: 0 };
            places.take(&record(1, None, 0, NodeId(node), booted));
        }

        self.campaign.pass(Time::ZERO, now);
        self.campaign.hindrance(ending, false, now, &places, &Delays::new(&plan))
    }
}

fn record(id: u64, cause: Option<u64>, at: u64, node: NodeId, body: Body) -> Record {
    let numbered = |number| RecordId(NonZeroU64::new(number).expect("counted from 1"));
    Record {
        id: numbered(id),
        cause: cause.map(numbered),
        time: Time::ZERO + ms(at),
        node: node.into(),
        body,
    }
}

#[test]
fn an_answer_is_known_by_its_call() {
    for (kind, grants_vote, outcome) in [
        (REPLY, true, Answer::Granted),
        (REPLY, false, Answer::Refused(None)),
        // The voter's own calls may have the same number.
        (REQUEST, false, Answer::Awaited),
        (CONNECT, false, Answer::Awaited),
    ] {
        let mut script = CandidacyBuilder::new();
        script.send(0, CANDIDATE, CONNECT, false, Some(1));
        script.answer(2, CONNECT, false);
        script.ask(5);
        script.answer(20, kind, grants_vote);
        assert_eq!(script.outcome(), outcome, "kind {kind}");
    }
}

#[test]
fn a_round_trip_is_blamed_only_if_the_network_took_the_time() {
    let on_its_way_since = |at| {
        let mut script = CandidacyBuilder::new();
        script.send(at, CANDIDATE, REQUEST, false, None);
        script.hindrance(Ending::TimedOut, 300)
    };
    assert_eq!(on_its_way_since(10), Some(Cause::RoundTrip));
    assert_eq!(on_its_way_since(290), None);

    let mut unanswered = CandidacyBuilder::new();
    unanswered.ask(0);
    assert_eq!(unanswered.hindrance(Ending::TimedOut, 300), None);
}

#[test]
fn a_disk_is_blamed_only_while_the_candidate_writes() {
    let won = |durable_at, asks_at| {
        let mut script = CandidacyBuilder::new();
        script.campaign.written(CANDIDATE, WriteId(1), &record(1, None, 0, CANDIDATE, Body::Woke));
        script.campaign.flushed(WriteId(1), Time::ZERO + ms(durable_at));
        script.ask(asks_at);
        script.answer(asks_at + 2, REPLY, true);
        script.hindrance(Ending::Won, 300)
    };
    assert_eq!(won(290, 290), Some(Cause::DiskStalled), "it asks after its write");
    assert_eq!(won(300, 0), Some(Cause::DiskStalled), "it asks during its write");
    assert_eq!(won(1, 290), None, "it is slow to ask");
    assert_eq!(won(1, 1), None, "it is slow to count its votes");
}
