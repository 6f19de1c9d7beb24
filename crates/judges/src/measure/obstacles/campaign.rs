//! A candidacy: the state of the candidate's request to each voter.

use super::{Cause, Delays};
use crate::measure::leadership::Places;
use serde::Serialize;
use squall_core::collections::SortedMap;
use squall_core::ids::{CallId, NodeId, RecordId, Term};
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
    /// Its call, which its answer names; none until it is sent.
    call: Option<CallId>,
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
    /// Calls from nodes that it has not asked yet. Its answers to these are no requests.
    received: Vec<(NodeId, CallId)>,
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
        let Some(request) = self.requests.get_mut(&voter) else {
            if by_candidate {
                self.begin(voter, record);
            }
            return false;
        };
        let follows = |cause: RecordId| cause == request.last || request.held_back.contains(&cause);
        // A voter that waits for its write by itself answers in a later step.
        let is_late_answer = !by_candidate
            && matches!(record.body, Body::Sent { grants_vote, term, .. } if match grants_vote {
                true => Some(term) == self.term && (request.is_writing() || request.has_answered_late),
                false => self.term.is_some_and(|own| term >= own) && request.is_writing(),
            });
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
            Body::Sent { call, .. } if !by_candidate && !is_late_answer && request.call != Some(call) => {
                return false;
            }
            Body::Sent { grants_vote, call, .. } => {
                if let Some(since) = request.held_since.take() {
                    request.held = request.held + record.time.since(since);
                }
                if by_candidate {
                    request.call = Some(call);
                    request.answer = Answer::Awaited;
                } else if !refuses {
                    request.grants = grants_vote || self.term.is_none();
                    request.answer = Answer::Underway;
                }
            }
            Body::Delivered { .. } if by_candidate && !refuses => {
                request.answer = if request.grants { Answer::Granted } else { Answer::Refused(None) };
            }
            Body::Delivered { .. } => {}
            Body::Lost { why, .. } => request.answer = Answer::Lost(why),
            Body::Rejected { .. } => request.answer = Answer::Rejected,
            _ => return false,
        }
        (request.last, self.news) = (record.id, record.time);
        true
    }

    fn begin(&mut self, voter: NodeId, record: &Record) {
        let is_first_step = record.cause.is_some() && record.cause == self.event;
        let is_request = |call, term| Some(term) == self.term && !self.received.contains(&(voter, call));
        let (answer, held_since, call) = match record.body {
            Body::Held { .. } if is_first_step => (Answer::Unsent, Some(record.time), None),
            Body::Sent { call, term, .. } if is_first_step || is_request(call, term) => {
                (Answer::Awaited, None, Some(call))
            }
            Body::Delivered { call, .. } => return self.received.push((voter, call)),
            _ => return,
        };
        let request = Request {
            answer,
            grants: false,
            has_answered_late: false,
            call,
            last: record.id,
            held_back: Vec::new(),
            held_since,
            held: record.time.since(self.from),
            waited: Duration::ZERO,
        };
        self.requests.insert(voter, request);
    }

    /// Adds the time that the last delivered message waited in an inbox.
    pub(super) fn waited(&mut self, voter: NodeId, waited: Duration) {
        if let Some(request) = self.requests.get_mut(&voter) {
            request.waited = request.waited + waited;
        }
    }

    /// A voter writes its term or its vote.
    pub(super) fn written(&mut self, voter: NodeId, record: &Record) {
        if let Some(request) = self.requests.get_mut(&voter)
            && request.answer == Answer::Awaited
            && record.cause == Some(request.last)
        {
            (request.answer, request.held_since) = (Answer::Held, Some(record.time));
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
        if self.waited_for_own_vote(places) {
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
    fn waited_for_own_vote(&self, places: &Places) -> bool {
        let granted = self.requests.iter().filter(|(_, request)| request.answer == Answer::Granted);
        let voters = granted.map(|(voter, _)| *voter).chain([self.node]).collect();
        self.term.is_some()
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
