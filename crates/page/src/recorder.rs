//! The records of a run, packed for the page.
//!
//! **What the page draws is stored as numbers**, by kind. Any other record is a text whose numbers are taken
//! out, so that a thousand records which say the same are one text.

use super::gauges::Gauges;
use super::lab;
use super::meanings::Meaning;
use super::node_facts::NodeFacts;
use super::origins::Origins;
use super::packed::{Effort, Streams};
use squall_core::check::Trail;
use squall_core::collections::{IdMap, SharedSort};
use squall_core::ids::{Address, NodeId, RecordId};
use squall_core::replica::{Change, Content, ReadRight, Role, Software, TransferStep};
use squall_core::time::Time;
use squall_core::trace::{
    Backlog, Body, BreakerState, Loss, MembersPart, Observer, Operation, Outcome, Record, Rejection, digest,
};
use squall_runner::kind_name;
use std::collections::BTreeMap;
use std::num::NonZeroU64;

macro_rules! kinds {
    ($($kind:ident $name:literal)*) => {
        /// What the page tells apart.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        enum Kind { $($kind),* }

        /// Their names in `code/records.js`, in the order of their numbers.
        pub(super) const KINDS: &[&str] = &[$($name),*];
    };
}

kinds! {
    Other "other"
    Notable "notable"
    Woke "woke"
    Delivered "delivered"
    Flushed "flushed"
    Sent "sent"
    Held "held"
    Lost "lost"
    Again "again"
    Altered "altered"
    Appended "appended"
    Truncated "truncated"
    Committed "committed"
    Applied "applied"
    Compacted "compacted"
    Restored "restored"
    Preloaded "preloaded"
    Voted "voted"
    Became "became"
    Booted "booted"
    Crashed "crashed"
    Stopped "stopped"
    Paused "paused"
    Resumed "resumed"
    Cut "cut"
    CutAgain "cutAgain"
    Healed "healed"
    FaultStarted "faultStarted"
    FaultEnded "faultEnded"
    Invoked "invoked"
    Returned "returned"
    Accepted "accepted"
    Acknowledged "acknowledged"
    Voters "voters"
    ReadRound "readRound"
    Served "served"
    VoteRefused "voteRefused"
    NewLearner "newLearner"
    Promotion "promotion"
    Handover "handover"
    Believed "believed"
    CallFailed "callFailed"
    Breaker "breaker"
    Shed "shed"
    Unexecuted "unexecuted"
    Afflicted "afflicted"
    Rejected "rejected"
    Late "late"
    TurnedAway "turnedAway"
}

/// Runs with more records get an excerpt. This many take 2 to 3 MB.
pub(super) const MOST_RECORDS: u64 = 450_000;

/// The time of one record in this many is noted, to choose an excerpt by.
pub(super) const BLOCK: u64 = 1_024;

/// Larger numbers from messages, which only corruption makes, are shown as this. Differences stay exact in
/// JavaScript.
const LARGEST: u64 = 1 << 50;

/// How many numbers a record has at most, beside time, node and cause.
const NUMBERS: usize = 4;

/// How many numbers a [`Content`] has at most, with its kind.
const FIELDS: usize = 5;

/// Where the streams are: first those that every record has, then what else it builds upon, then the readings
/// of gauges, then the fields of each message sent, then the numbers of records by kind.
const KIND: usize = 0;
const NODE: usize = 1;
const TIME: usize = 2;
const CAUSE: usize = 3;
const LATER: usize = 4;
const EARLIER: usize = 5;
const GAUGE: usize = 6;
const READING_TIME: usize = 7;
const READING: usize = 8;
const FIRST_FIELD: usize = 9;
const FIRST_NUMBER: usize = FIRST_FIELD + FIELDS;
const STREAMS: usize = FIRST_NUMBER + KINDS.len() * NUMBERS;

/// Packs each record as it is made.
#[derive(Debug)]
pub struct Recorder {
    streams: Streams,
    /// The last numbers of each node by the stream that they went into: the next ones are close to them.
    last: IdMap<u32, Vec<u64>>,
    /// The fields of messages, by their kind and the hash of their payload.
    fields: IdMap<(u8, u64), Content>,
    time: u64,
    texts: BTreeMap<String, u64>,
    /// What messages say, by the hash of their payload, if their software describes them.
    descriptions: IdMap<u64, String>,
    /// The same by the number of the record that sent them.
    contents: BTreeMap<u64, String>,
    /// By the number of the kind of message.
    pub(super) meanings: BTreeMap<u8, Meaning>,
    trail: Trail,
    origins: Origins,
    pub(super) gauges: Gauges,
    pub(super) facts: NodeFacts,
    most: u64,
    count: u64,
    block_times: Vec<u64>,
    /// Whether the run is one of a solution of the Raft lab.
    pub(super) is_for_lab: bool,
    /// The time at which the page of such a run opens.
    pub(super) opens_at: Option<Time>,
}

impl Default for Recorder {
    fn default() -> Self {
        Self::new(MOST_RECORDS)
    }
}

impl Recorder {
    /// A recorder for a solution of the Raft lab. Its [`Sheet`](crate::Sheet) is in the terms of the lab.
    pub fn for_lab() -> Self {
        Self { is_for_lab: true, ..Self::default() }
    }

    /// Lets the page of a lab's run open at this time, and not at its first broken rule.
    #[must_use]
    pub fn opening_at(self, opens_at: Option<Time>) -> Self {
        Self { opens_at, ..self }
    }

    /// An empty recorder for the same kind of page, which takes any number of records.
    pub(super) fn without_limit(&self) -> Self {
        Self { is_for_lab: self.is_for_lab, opens_at: self.opens_at, ..Self::new(u64::MAX) }
    }

    /// A recorder for at most `most` records.
    fn new(most: u64) -> Self {
        Self {
            fields: IdMap::default(),
            streams: Streams::new(STREAMS),
            last: IdMap::default(),
            time: 0,
            texts: BTreeMap::new(),
            descriptions: IdMap::default(),
            meanings: BTreeMap::new(),
            contents: BTreeMap::new(),
            origins: Origins::default(),
            gauges: Gauges::default(),
            facts: NodeFacts::default(),
            trail: Trail::of(RecordId(NonZeroU64::MAX)),
            most,
            count: 0,
            block_times: Vec::new(),
            is_for_lab: false,
            opens_at: None,
        }
    }

    /// Whether the run had more records than the recorder takes.
    pub(super) fn has_overflowed(&self) -> bool {
        self.count > self.most
    }

    /// The nanosecond at which each [`BLOCK`] of records began, over the whole run.
    pub(super) fn block_times(&self) -> &[u64] {
        &self.block_times
    }

    /// The texts of records, in the order of their numbers.
    pub(super) fn texts(&self) -> Vec<&str> {
        let mut texts: Vec<(&String, &u64)> = self.texts.iter().collect();
        texts.sort_shared_by_key(|(_, place)| **place);
        texts.into_iter().map(|(text, _)| text.as_str()).collect()
    }

    /// What messages say, by the number of the record that sent them.
    pub(super) fn contents(&self) -> &BTreeMap<u64, String> {
        &self.contents
    }

    /// All records behind this text.
    pub(super) fn pack(mut self, head: &str, effort: Effort) -> String {
        let mut before = 0;
        for (later, earlier) in self.trail.links() {
            let (later, earlier) = (later.0.get(), earlier.0.get());
            self.streams.push(LATER, later - before);
            self.streams.push(EARLIER, later - earlier);
            before = later;
        }

        let mut before = Time::ZERO;
        for reading in self.gauges.readings() {
            self.streams.push(GAUGE, reading.gauge as u64);
            self.streams.push(GAUGE, reading.owner.into());
            self.streams.push(READING_TIME, reading.time.since(before).nanos());
            self.streams.push(READING, reading.value);
            before = reading.time;
        }
        self.streams.pack(head, effort)
    }

    fn text(&mut self, text: String) -> u64 {
        let next = self.texts.len() as u64;
        *self.texts.entry(text).or_insert(next)
    }

    /// A record in words: a text with gaps, and what fills the first of them.
    fn as_text(&mut self, record: &Record, kind: Kind) -> (Kind, [u64; NUMBERS]) {
        let line = if self.is_for_lab {
            lab::line(&record.body)
        } else {
            record.body.line_without_hashes(&|kind| kind_name(kind).to_owned())
        };
        let (text, [one, two, three]) = with_gaps(&line);
        (kind, [self.text(text), one, two, three])
    }

    fn numbers(&mut self, record: &Record) -> (Kind, [u64; NUMBERS]) {
        let wire = |address: Address| u64::from(address.to_wire());
        let node = |node: Option<NodeId>| node.map_or(0, |node| u64::from(node.0));
        match record.body {
            Body::Woke => (Kind::Woke, [0; 4]),
            Body::Delivered { from, kind, .. } => (Kind::Delivered, [wire(from), kind.into(), 0, 0]),
            Body::Flushed { write } => (Kind::Flushed, [write.0, 0, 0, 0]),
            Body::Sent { to, kind, bytes, term, grants_vote, .. } => {
                let kind = u64::from(kind) << 1 | u64::from(grants_vote);
                (Kind::Sent, [wire(to), kind, term.0, bytes.into()])
            }
            Body::Held { to, kind, .. } => (Kind::Held, [wire(to), kind.into(), 0, 0]),
            Body::Lost { to, kind, why } => {
                (Kind::Lost, [wire(to), kind.into(), self.text(why.to_string()), obstacle(why)])
            }
            Body::Duplicated { to, kind } | Body::Replayed { to, kind } => {
                (Kind::Again, [wire(to), kind.into(), 0, 0])
            }
            Body::Corrupted { .. } | Body::Misdirected { .. } => self.as_text(record, Kind::Altered),
            Body::Acknowledged { index, term, .. } => (Kind::Acknowledged, [index.0, term.0, 0, 0]),
            Body::RoleChanged { role, term, leader } => {
                let role = match role {
                    Role::Follower => 0,
                    Role::PreCandidate => 1,
                    Role::Candidate => 2,
                    Role::Leader => 3,
                };
                (Kind::Became, [role, term.0, node(leader), 0])
            }
            Body::VoteRefused { .. } => self.as_text(record, Kind::VoteRefused),
            Body::Breaker { to, is, .. } => {
                let state = match is {
                    BreakerState::Closed => 0,
                    BreakerState::Open => 1,
                    BreakerState::HalfOpen => 2,
                };
                (Kind::Breaker, [wire(to), state, 0, 0])
            }
            Body::Crashed => (Kind::Crashed, [0; 4]),
            Body::Paused => (Kind::Paused, [0; 4]),
            Body::Resumed => (Kind::Resumed, [0; 4]),
            Body::Cut { to } => (Kind::Cut, [wire(to), 0, 0, 0]),
            Body::Clogged { to } => (Kind::Cut, [wire(to), 1, 0, 0]),
            Body::Afflicted { to } => (Kind::Afflicted, [wire(to), 0, 0, 0]),
            Body::HitAlready { to } => (Kind::CutAgain, [wire(to), 0, 0, 0]),
            Body::Healed { to } => (Kind::Healed, [wire(to), 0, 0, 0]),
            Body::Unclogged { to } => (Kind::Healed, [wire(to), 1, 0, 0]),
            Body::FaultStarted { fault, .. } => (Kind::FaultStarted, [fault.into(), 0, 0, 0]),
            Body::FaultEnded { fault, .. } => (Kind::FaultEnded, [fault.into(), 0, 0, 0]),
            Body::Stopped { reason } => {
                let why = self.text(reason.to_string());
                (Kind::Stopped, [why, 0, 0, 0])
            }
            _ => self.state_numbers(record).unwrap_or_else(|| self.as_text(record, text_kind(&record.body))),
        }
    }

    /// The numbers of a record about an operation, or a node's log, vote, members or reads.
    fn state_numbers(&mut self, record: &Record) -> Option<(Kind, [u64; NUMBERS])> {
        Some(match record.body {
            Body::Invoked { operation, request } => {
                let kind = match request {
                    Operation::Get { .. } => 0,
                    Operation::Put { .. } => 1,
                    Operation::Cas { .. } => 2,
                    Operation::Delete { .. } => 3,
                };
                (Kind::Invoked, [operation.0, kind, request.key().into(), 0])
            }
            Body::Returned { operation, outcome } => {
                let (outcome, found, has_written) = match outcome {
                    Outcome::Done { previous, written, .. } => (0, previous, written),
                    Outcome::Refused => (1, None, false),
                    Outcome::Unknown => (2, None, false),
                };
                (
                    Kind::Returned,
                    [operation.0, outcome, found.map_or(0, |value| value.min(LARGEST)), has_written.into()],
                )
            }
            Body::Accepted { request, index, term } => {
                let operation = self.origins.operation(record).map_or(0, |operation| operation.0);
                (Kind::Accepted, [index.0, term.0, request.0, operation])
            }
            Body::Appended { write, index, term, hash } => {
                let differs = self.origins.differs(index, term, hash);
                (Kind::Appended, [write.0, index.0, term.0, differs.into()])
            }
            Body::Truncated { write, from } => (Kind::Truncated, [write.0, from.0, 0, 0]),
            Body::Committed { index, term, .. } => (Kind::Committed, [index.0, term.0, 0, 0]),
            Body::Applied { index, term, .. } => (Kind::Applied, [index.0, term.0, 0, 0]),
            Body::Compacted { index, term, .. } => (Kind::Compacted, [index.0, term.0, 0, 0]),
            Body::Restored { index, term, at_start, .. } => {
                (Kind::Restored, [index.0, term.0, at_start.into(), 0])
            }
            Body::Preloaded { index, term, .. } => (Kind::Preloaded, [index.0, term.0, 0, 0]),
            Body::HardStateWritten { write, term, vote } => {
                (Kind::Voted, [write.0, term.0, vote.map_or(0, |vote| vote.0.into()), 0])
            }
            Body::Booted { term, vote, last, epoch, .. } => {
                (Kind::Booted, [term.0, vote.map_or(0, |vote| vote.0.into()), last.0, epoch.0])
            }
            Body::Membership { part: MembersPart::Voters, nodes, .. } => {
                (Kind::Voters, [nodes.len().into(), 0, 0, 0])
            }
            Body::ReadRound { reads, .. } => (Kind::ReadRound, [reads.into(), 0, 0, 0]),
            Body::Served { applied, right, .. } => {
                let right = match right {
                    ReadRight::Index => 0,
                    ReadRight::Lease => 1,
                    ReadRight::Follower => 2,
                    ReadRight::Local => 3,
                };
                (Kind::Served, [applied.0, right, 0, 0])
            }
            _ => return None,
        })
    }
}

impl Observer for Recorder {
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        if self.has_overflowed() {
            return;
        }
        if let Some(class) = software.classify(kind, payload) {
            self.meanings.entry(kind).or_default().add(class);
        }
        let hash = digest::content(payload);
        if let Some(text) = software.describe(kind, payload) {
            self.descriptions.insert(hash, text);
        }
        self.fields.extend(software.content(kind, payload).map(|content| ((kind, hash), content)));
    }

    fn backlog(&mut self, time: Time, backlog: Backlog) {
        if !self.has_overflowed() {
            self.gauges.note_backlog(time, backlog);
        }
    }

    fn observe(&mut self, record: &Record) {
        if self.count.is_multiple_of(BLOCK) {
            self.block_times.push(record.time.nanos());
        }
        self.count += 1;
        if self.has_overflowed() {
            return;
        }
        self.trail.observe(record);
        self.origins.observe(record);
        self.gauges.note_record(record.time, record);
        self.facts.observe(record);
        if let Body::Sent { hash, .. } = record.body
            && let Some(text) = self.descriptions.get(&hash)
        {
            self.contents.insert(record.id.0.get(), text.clone());
        }
        let (kind, numbers) = self.numbers(record);
        let (node, time) = (record.node.to_wire(), record.time.nanos());
        self.streams.push(KIND, kind as u64);
        self.streams.push(NODE, node.into());
        self.streams.push(TIME, time - self.time);
        self.streams.push(CAUSE, record.cause.map_or(0, |cause| record.id.0.get() - cause.0.get()));
        self.time = time;
        let last = self.last.entry(node).or_insert_with(|| vec![0; STREAMS]);
        let mut push = |first: usize, numbers: &[u64]| {
            for (stream, number) in (first..).zip(numbers) {
                self.streams.push_difference(stream, *number, std::mem::replace(&mut last[stream], *number));
            }
        };
        push(FIRST_NUMBER + kind as usize * NUMBERS, &numbers);
        if let Body::Sent { kind, hash, .. } = record.body {
            push(FIRST_FIELD, &fields(self.fields.get(&(kind, hash))).map(|field| field.min(LARGEST)));
        }
    }
}

/// What a message says: the number of its form in `FORMS` of the page's code, and then its fields.
fn fields(content: Option<&Content>) -> [u64; FIELDS] {
    match content {
        Some(Content::Candidacy(index, term)) => [1, index.0, term.0, 0, 0],
        Some(Content::Vote(is_granted)) => [2, u64::from(*is_granted), 0, 0, 0],
        Some(Content::Entries { after: (index, term), count, commit }) => {
            [3, index.0, term.0, *count, commit.0]
        }
        Some(Content::Acknowledgement(index)) => [4, index.0, 0, 0, 0],
        Some(Content::Refusal(index)) => [5, index.0, 0, 0, 0],
        Some(Content::Snapshot(index)) => [6, index.0, 0, 0, 0],
        _ => [0; FIELDS],
    }
}

/// The kind of a record that is stored as a text.
const fn text_kind(body: &Body) -> Kind {
    match body {
        Body::Change { change: Change::AddLearner(_), .. } => Kind::NewLearner,
        Body::Change { change: Change::Promote(_), .. } => Kind::Promotion,
        Body::Transfer { step: TransferStep::Begun, .. } => Kind::Handover,
        Body::Transfer { .. }
        | Body::Change { .. }
        | Body::Panicked { .. }
        | Body::Wiped
        | Body::DiskReplaced { .. } => Kind::Notable,
        Body::Rejected { why: Rejection::Late, .. } => Kind::Late,
        Body::Rejected { .. } | Body::Denied { .. } => Kind::Rejected,
        Body::Believed { .. } => Kind::Believed,
        Body::CallFailed { .. } => Kind::CallFailed,
        Body::TurnedAway { .. } => Kind::TurnedAway,
        Body::Shed { .. } => Kind::Shed,
        Body::SessionOpened { .. } | Body::Repeated { .. } | Body::Disowned { .. } => Kind::Unexecuted,
        _ => Kind::Other,
    }
}

/// What a lost message ran into: 1 is a cut link, 2 a receiver that is down, and 0 anything else.
const fn obstacle(loss: Loss) -> u64 {
    match loss {
        Loss::CutAtSending | Loss::CutAtArrival => 1,
        Loss::ReceiverDown => 2,
        _ => 0,
    }
}

/// A line without its first three numbers, and these.
fn with_gaps(line: &str) -> (String, [u64; 3]) {
    let (mut text, mut numbers, mut taken) = (String::new(), [0; 3], 0);
    let mut rest = line;
    while let Some(start) = rest.find(|c: char| c.is_ascii_digit()) {
        let digits = rest[start..].find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len() - start);
        let (number, end) = (&rest[start..start + digits], start + digits);
        text += &rest[..start];
        // With a leading zero, or too long for the browser, it is part of the text.
        let is_plain = digits < 16 && (digits == 1 || !number.starts_with('0'));
        match (numbers.get_mut(taken), number.parse()) {
            (Some(place), Ok(value)) if is_plain => {
                *place = value;
                taken += 1;
                text.push(GAP);
            }
            _ => text += number,
        }
        rest = &rest[end..];
    }
    (text + rest, numbers)
}

/// Where a number is to stand in a text.
const GAP: char = '\u{1}';

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_that_differ_in_numbers_are_one() {
        let gaps = "n\u{1} gives \u{1} to n\u{1} in 4 steps, 0.05 s each".to_owned();
        assert_eq!(with_gaps("n1 gives 20 to n3 in 4 steps, 0.05 s each"), (gaps, [1, 20, 3]));
        assert_eq!(with_gaps("no number"), ("no number".into(), [0; 3]));
    }
}
