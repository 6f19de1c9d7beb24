//! A candidacy: the state of the candidate's request to each voter.

use super::{Cause, Delays};
use crate::measure::leadership::Places;
use serde::Serialize;
use squall_core::collections::SortedMap;
use squall_core::ids::{CallId, NodeId, RecordId, Term, WriteId};
use squall_core::replica::VoteRefusal;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Loss, Record};
use std::fmt;

/// The outcome of a candidate's request to a voter, as far as it got.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(tag = "answer", content = "why", rename_all = "snake_case")]
pub enum Answer {
    /// It waits for the candidate's own disk.
    Unsent,
    /// It is on its way.
    Awaited,
    /// The voter has it, and its answer waits for the voter's disk.
    Held,
    /// The voter has answered, and the answer is on its way.
    Underway,
    /// The vote or pre-vote arrived.
    Granted,
    /// The voter refuses.
    Refused(Option<VoteRefusal>),
    /// It got lost, or the answer did.
    Lost(Loss),
    /// The request or the answer was altered on its way, and rejected.
    Rejected,
    /// The voter's software panicked over it.
    Panicked,
}

/// The outcome of a candidate's request to this voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Reply {
    /// The voter.
    pub voter: NodeId,
    /// The outcome.
    #[serde(flatten)]
    pub answer: Answer,
}

/// A request to one voter.
#[derive(Clone, Debug)]
struct Request {
    answer: Answer,
    /// Whether an answer on its way says yes.
    grants: bool,
    /// Whether the voter sent something after its write. That counts as a refusal, unless a vote follows.
    has_answered_late: bool,
    /// Its call, which its answer names, and its kind of message; none until it is sent.
    call: Option<(CallId, u8)>,
    /// When the voter got it.
    delivered_at: Option<Time>,
    /// How long the candidate took to send it, and the voter to answer it, for other reasons than disks.
    processed: Duration,
    /// Its latest record, which the next one names as its cause.
    last: RecordId,
    /// Records of messages that the voter has held back since the request came. They cause the later sends;
    /// one may be the answer.
    held_back: Vec<RecordId>,
    /// Since when it has waited for a disk.
    held_since: Option<Time>,
    /// How long it has waited for disks.
    held: Duration,
    /// How long it has waited in inboxes.
    waited: Duration,
}

impl Request {
    /// Whether the voter has begun a write for it, and has not made its answer yet.
    fn is_writing(&self) -> bool {
        self.answer == Answer::Held && self.held_back.is_empty()
    }

    /// Since when the voter has had it, if nothing has come of that yet.
    fn unanswered_since(&self) -> Option<Time> {
        self.delivered_at.filter(|_| self.answer == Answer::Awaited)
    }

    /// Whether this message of the voter names its call. Each node numbers its own calls, so the voter's
    /// request for a vote may have the same number.
    fn is_named_by(&self, call: CallId, kind: u8) -> bool {
        self.call.is_some_and(|(own_call, own_kind)| call == own_call && kind != own_kind)
    }

    /// The time up to `now` that it has spent in the software of the two nodes.
    fn time_in_software(&self, now: Time) -> Duration {
        self.processed + self.unanswered_since().map_or(Duration::ZERO, |since| now.since(since))
    }
}

/// The candidate's writes of its term and its vote.
#[derive(Clone, Copy, Debug, Default)]
struct OwnWrites {
    /// The last one, if it is not durable yet, and since when some write has been waiting.
    pending: Option<(WriteId, Time)>,
    /// When the last one became durable.
    durable_at: Time,
    /// How long those that are durable have taken.
    time: Duration,
}

/// A candidacy or a pre-vote.
#[derive(Clone, Debug)]
pub(super) struct Campaign {
    pub(super) node: NodeId,
    /// Its term; none for a pre-vote.
    pub(super) term: Option<Term>,
    pub(super) from: Time,
    /// The part of the span attributed to it.
    pub(super) time: Duration,
    /// The part of that time after its last answer.
    idle: Duration,
    /// When something last happened to one of its requests.
    news: Time,
    /// The event that began it: its requests name this as their cause, unless they are made after a write.
    event: Option<RecordId>,
    requests: SortedMap<NodeId, Request>,
    /// Calls from nodes that it has not asked yet, with their kinds. Its answers to these are no requests.
    received: Vec<(NodeId, CallId, u8)>,
    /// The kind of its messages that name no term. They may only open a connection for the real request.
    kind_without_term: Option<u8>,
    own_writes: OwnWrites,
}

/// How a candidacy ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// The candidate leads, or won its pre-vote and stands for election.
    Won,
    /// Its time was up.
    TimedOut,
    /// It gave up for a later term, or for a leader; or it went down, or the span was over.
    Overtaken,
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unsent => f.write_str("not asked: its request waited for the candidate's disk"),
            Self::Awaited => f.write_str("request on its way"),
            Self::Held => f.write_str("its answer waited for its disk"),
            Self::Underway => f.write_str("answer on its way"),
            Self::Granted => f.write_str("yes"),
            Self::Refused(Some(why)) => write!(f, "no: {why}"),
            Self::Refused(None) => f.write_str("no"),
            Self::Lost(why) => write!(f, "lost: {why}"),
            Self::Rejected => f.write_str("rejected: not what had been sent"),
            Self::Panicked => f.write_str("its software panicked"),
        }
    }
}

impl Campaign {
    /// A candidacy that begins with this record, with `time` already attributed to it.
    pub(super) fn new(node: NodeId, term: Option<Term>, time: Duration, record: &Record) -> Self {
        Self {
            node,
            term,
            from: record.time,
            time,
            idle: Duration::ZERO,
            news: record.time,
            event: record.cause,
            requests: SortedMap::new(),
            received: Vec::new(),
            kind_without_term: None,
            own_writes: OwnWrites::default(),
        }
    }

    /// Whether the candidacy began in another event than this wake-up of the candidate.
    pub(super) fn is_older_than(&self, event: RecordId) -> bool {
        self.event != Some(event)
    }

    /// The candidacy was the obstacle from `since` to `now`.
    pub(super) fn pass(&mut self, since: Time, now: Time) {
        self.time = self.time + now.since(since);
        let is_final =
            |it: &Request| matches!(it.answer, Answer::Granted | Answer::Refused(_) | Answer::Lost(_));
        if self.requests.values().all(is_final) {
            self.idle = self.idle + now.since(since.max(self.news).min(now));
        }
    }

    /// The part of its time in which it had been refused, and the cluster only waited for the timer of a
    /// voter that could win.
    pub(super) fn time_after_refusal(&self, places: &Places) -> Duration {
        let can_win = |(voter, request): &(NodeId, Request)| {
            matches!(request.answer, Answer::Refused(Some(VoteRefusal::LogBehind | VoteRefusal::Outranked)))
                && places.reaches_quorum(*voter, places.members(*voter))
        };
        if self.requests.iter().any(can_win) { self.idle.min(self.time) } else { Duration::ZERO }
    }

    /// The outcome of each request.
    pub(super) fn replies(&self) -> Vec<Reply> {
        self.requests.iter().map(|(voter, request)| Reply { voter: *voter, answer: request.answer }).collect()
    }

    /// Handles a record of a message between the candidate and this voter. Returns whether it belongs to this
    /// candidacy, so that the receiver's reaction matters.
    pub(super) fn frame(&mut self, voter: NodeId, record: &Record) -> bool {
        let by_candidate = record.node.as_node() == Some(self.node);
        let is_doubtful =
            |request: &Request| request.call.is_some_and(|(_, kind)| Some(kind) == self.kind_without_term);
        let may_begin = by_candidate && self.requests.get(&voter).is_none_or(is_doubtful);
        if may_begin && self.begin(voter, record) {
            return false;
        }

        let Some(request) = self.requests.get_mut(&voter) else { return false };
        let follows = |cause: RecordId| cause == request.last || request.held_back.contains(&cause);

        // A voter that waits for its write by itself, or for a lock, answers in a later step.
        let is_late_answer = match record.body {
            Body::Sent { grants_vote, term, call, kind, .. } if !by_candidate => {
                let names_request = request.unanswered_since().is_some() && request.is_named_by(call, kind);
                let is_due = request.is_writing() || names_request && !record.cause.is_some_and(follows);
                if grants_vote {
                    Some(term) == self.term && (is_due || request.has_answered_late)
                } else {
                    self.term.is_some_and(|own| term >= own) && is_due
                }
            }
            _ => false,
        };

        // A request is finished once its vote has arrived.
        if request.answer == Answer::Granted || !(is_late_answer || record.cause.is_some_and(follows)) {
            return false;
        }
        request.has_answered_late |= is_late_answer;
        let refuses = !is_late_answer && matches!(request.answer, Answer::Refused(_));
        match record.body {
            Body::Held { .. } => {
                request.held_since = Some(record.time);
                if !by_candidate {
                    if !refuses {
                        request.answer = Answer::Held;
                    }
                    request.held_back.push(record.id);
                    return true;
                }
                request.answer = Answer::Unsent;
            }
            // The request may also cause messages other than the answer.
            Body::Sent { call, .. }
                if !by_candidate && !is_late_answer && request.call.is_none_or(|(own, _)| own != call) =>
            {
                return false;
            }
            Body::Sent { grants_vote, call, kind, .. } => {
                request.processed = request.time_in_software(record.time);
                if let Some(since) = request.held_since.take() {
                    request.held = request.held + record.time.since(since);
                }
                if by_candidate {
                    (request.call, request.delivered_at) = (Some((call, kind)), None);
                    request.answer = Answer::Awaited;
                } else if !refuses {
                    request.grants = grants_vote || self.term.is_none();
                    request.answer = Answer::Underway;
                }
            }
            Body::Delivered { .. } if by_candidate && !refuses => {
                request.answer = if request.grants { Answer::Granted } else { Answer::Refused(None) };
            }
            Body::Delivered { .. } if by_candidate => {}
            Body::Delivered { .. } => request.delivered_at = Some(record.time),
            Body::Lost { why, .. } => request.answer = Answer::Lost(why),
            Body::Rejected { .. } => request.answer = Answer::Rejected,
            _ => return false,
        }
        (request.last, self.news) = (record.id, record.time);
        true
    }

    /// Takes a record of the candidate for its request to this voter, if it is one. Returns whether it is.
    fn begin(&mut self, voter: NodeId, record: &Record) -> bool {
        if let (Body::Sent { term: Term::ZERO, kind, .. }, Some(_)) = (record.body, self.term) {
            self.kind_without_term = Some(kind);
        }

        let is_first_step =
            record.cause.is_some() && record.cause == self.event && self.requests.get(&voter).is_none();
        let is_request = |call, term| {
            let mut calls = self.received.iter().filter(|(.., kind)| Some(*kind) != self.kind_without_term);
            Some(term) == self.term && !calls.any(|&(caller, number, _)| (caller, number) == (voter, call))
        };
        let (answer, held_since, call) = match record.body {
            Body::Held { .. } if is_first_step => (Answer::Unsent, Some(record.time), None),
            Body::Sent { call, kind, term, .. } if is_first_step || is_request(call, term) => {
                (Answer::Awaited, None, Some((call, kind)))
            }
            Body::Delivered { call, kind, .. } => {
                self.received.push((voter, call, kind));
                return false;
            }
            _ => return false,
        };

        let held = self.own_writes.time;
        let request = Request {
            answer,
            grants: false,
            has_answered_late: false,
            call,
            delivered_at: None,
            processed: record.time.since(self.from + held),
            last: record.id,
            held_back: Vec::new(),
            held_since,
            held,
            waited: Duration::ZERO,
        };
        self.requests.insert(voter, request);
        true
    }

    /// Adds the time that the last delivered message waited in an inbox.
    pub(super) fn waited(&mut self, voter: NodeId, waited: Duration) {
        if let Some(request) = self.requests.get_mut(&voter) {
            request.waited = request.waited + waited;
        }
    }

    /// A voter writes its term or its vote. That may be the candidate.
    pub(super) fn written(&mut self, voter: NodeId, write: WriteId, record: &Record) {
        if voter == self.node {
            let since = self.own_writes.pending.map_or(record.time, |(_, since)| since);
            self.own_writes.pending = Some((write, since));
        } else if let Some(request) = self.requests.get_mut(&voter)
            && request.answer == Answer::Awaited
            && record.cause == Some(request.last)
        {
            (request.answer, request.held_since) = (Answer::Held, Some(record.time));
        }
    }

    /// The candidate's writes up to this one are durable.
    pub(super) fn flushed(&mut self, write: WriteId, now: Time) {
        let own = &mut self.own_writes;
        if let Some((_, since)) = own.pending.take_if(|(last, _)| *last <= write) {
            (own.durable_at, own.time) = (now, own.time + now.since(since));
        }
    }

    /// A voter refuses.
    pub(super) fn refused(&mut self, voter: NodeId, why: VoteRefusal, record: &Record) {
        if let Some(request) = self.requests.get_mut(&voter)
            && (record.cause == Some(request.last) || request.is_writing())
        {
            request.answer = Answer::Refused(Some(why));
        }
    }

    /// The voter's software panicked.
    pub(super) fn panicked(&mut self, voter: NodeId, record: &Record) {
        if let Some(request) = self.requests.get_mut(&voter)
            && record.cause == Some(request.last)
        {
            request.answer = Answer::Panicked;
        }
    }

    /// The cause that hindered this candidacy; none if it only had to leave the election to others. Votes
    /// that went to others count only if its term `is_split`.
    pub(super) fn hindrance(
        &self,
        ending: Ending,
        is_split: bool,
        now: Time,
        places: &Places,
        delays: &Delays,
    ) -> Option<Cause> {
        if self.waited_for_own_vote(now, places) {
            return Some(Cause::DiskStalled);
        }
        if ending == Ending::Won {
            return self.delay(now);
        }
        let is_overloaded = |node| delays.is_overloaded(node, now);
        let mut missing: SortedMap<Cause, u32> = SortedMap::new();
        for (voter, request) in self.requests.iter() {
            let why = match request.answer {
                Answer::Granted => None,
                _ if !places.can_act(*voter) || !places.is_linked(self.node, *voter) => None,
                // The entries that it lacks, or the news of a leader, were kept from it.
                Answer::Refused(Some(VoteRefusal::LogBehind))
                    if delays.is_behind_slow_link(self.node, now) =>
                {
                    Some(Cause::SlowLink)
                }
                Answer::Refused(_) if is_split => Some(Cause::SplitVote),
                Answer::Refused(why) => why.and_then(refusal),
                Answer::Lost(Loss::InboxFull) => Some(Cause::Overload),
                Answer::Lost(Loss::ReceiverDown) | Answer::Panicked => {
                    self.found_too_few_up(places).then_some(Cause::NoQuorumUp)
                }
                // It was cut off and could not win: another node has to campaign.
                Answer::Lost(Loss::CutAtSending | Loss::CutAtArrival) => None,
                Answer::Lost(_) | Answer::Rejected => Some(Cause::FramesLost),
                Answer::Unsent | Answer::Held => Some(Cause::DiskStalled),
                Answer::Awaited if delays.is_frozen(*voter, now) => Some(Cause::DiskStalled),
                Answer::Underway if delays.is_frozen(self.node, now) => Some(Cause::DiskStalled),
                Answer::Awaited | Answer::Underway if is_overloaded(*voter) || is_overloaded(self.node) => {
                    Some(Cause::Overload)
                }
                Answer::Awaited if delays.is_behind_slow_link(*voter, now) => Some(Cause::SlowLink),
                Answer::Underway if delays.is_behind_slow_link(self.node, now) => Some(Cause::SlowLink),
                // A longer timer would not help a node that keeps a request to itself.
                _ if request.time_in_software(now).saturating_mul(2) > now.since(self.from) => None,
                Answer::Awaited | Answer::Underway => {
                    (ending == Ending::TimedOut).then_some(Cause::RoundTrip)
                }
            };
            if let Some(why) = why {
                *missing.get_or_default(why) += 1;
            }
        }
        // A vote that got lost might have been a refusal as well.
        let most = missing.into_iter().max_by_key(|(why, voters)| (*voters, *why != Cause::FramesLost));
        most.map(|(why, _)| why)
    }

    /// Whether the voters that were up when its requests came were no quorum. A voter that could not be
    /// reached was up all the same.
    fn found_too_few_up(&self, places: &Places) -> bool {
        let was_up = |voter: &NodeId| match self.requests.get(voter).map(|request| request.answer) {
            Some(Answer::Lost(Loss::ReceiverDown) | Answer::Panicked) => false,
            Some(Answer::Granted | Answer::Refused(_)) => true,
            _ => places.can_act(*voter),
        };
        let members = places.members(self.node);
        !members.is_quorum(members.all().iter().filter(was_up).collect())
    }

    /// Whether it had enough votes for most of its time, so that only its own had yet to be durable.
    fn waited_for_own_vote(&self, now: Time, places: &Places) -> bool {
        let OwnWrites { pending, durable_at, .. } = self.own_writes;
        let was_writing = pending.is_some()
            || durable_at > self.news && durable_at.since(self.news) > now.since(durable_at);

        let granted = self.requests.iter().filter(|(_, request)| request.answer == Answer::Granted);
        let voters = granted.map(|(voter, _)| *voter).chain([self.node]).collect();
        self.term.is_some()
            && was_writing
            && self.idle.saturating_mul(2) > self.time
            && places.members(self.node).is_quorum(voters)
    }

    /// The cause that took most of the time of a successful candidacy, unless that was the network.
    fn delay(&self, now: Time) -> Option<Cause> {
        let most =
            |part: fn(&Request) -> Duration| self.requests.values().map(part).max().unwrap_or_default();
        let half = Duration::from_nanos(now.since(self.from).nanos() / 2);
        if half == Duration::ZERO {
            None
        } else if most(|request| request.held) >= half {
            Some(Cause::DiskStalled)
        } else {
            (most(|request| request.waited) >= half).then_some(Cause::Overload)
        }
    }
}

/// The cause behind a refusal; none if the voter had only moved on to another candidate.
const fn refusal(why: VoteRefusal) -> Option<Cause> {
    match why {
        VoteRefusal::LogBehind => Some(Cause::LogsBehind),
        VoteRefusal::Outranked | VoteRefusal::LeaderCurrent | VoteRefusal::Lease => Some(Cause::VotesRefused),
        VoteRefusal::Voted | VoteRefusal::TermPast => None,
    }
}

#[cfg(test)]
mod tests;
