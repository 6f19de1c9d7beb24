//! Turns records into happenings, which expectations count.

use super::requests::Requests;
use crate::words::format::rounded;
use squall_core::ids::{Address, Epoch, Index, RecordId, Term};
use squall_core::plan::Event;
use squall_core::replica::{ChangeStep, Members, ReadRight, Refusal, Role, TransferStep};
use squall_core::time::Time;
use squall_core::trace::{
    Body, BreakerState, Forgone, Loss, MembersPart, Outcome, Record, Rejection, StopReason,
};
use squall_core::view::Process;
use std::collections::VecDeque;
use std::fmt;

/// Something that an expectation may count.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Happening {
    /// The record's time.
    pub(super) time: Time,
    /// The record that shows it.
    pub(super) record: RecordId,
    /// The node or client concerned.
    pub(super) node: Address,
    /// The kind of happening.
    pub(crate) what: What,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum What {
    /// One of the events that scenarios name.
    Event(Event),
    /// A node is in a higher term than any before.
    Term(Term),
    /// The cluster is asked for a command.
    Asked,
    /// A client asks once more for a command.
    AskedAgain,
    /// A request for a command arrives at the node.
    Reached,
    /// An entry that was accepted as a request is known to be committed, by the first node to know it.
    Committed { index: Index, accepted: Time },
}

/// Finds happenings in records, and keeps the state needed for that.
#[derive(Clone, Debug)]
pub(crate) struct Happenings {
    nodes: Vec<NodeHistory>,
    highest: Term,
    /// Entries that were accepted as requests, and are neither committed nor overtaken. A cluster that has
    /// lost its disks uses indexes again, so they may lie below `committed`. They are sorted, and nearly
    /// always join at the back and leave at the front.
    accepted: VecDeque<((Index, Term), Time)>,
    committed: Index,
    /// The clients' operations and requests.
    requests: Requests,
}

#[derive(Clone, Copy, Debug)]
struct NodeHistory {
    process: Process,
    /// The last term that it led.
    led: Option<Term>,
}

impl Happenings {
    /// The initial state for a cluster of this size. `logs_reads` is whether reads go through the log.
    pub(crate) fn new(voters: u32, logs_reads: bool) -> Self {
        let standing = NodeHistory { process: Process::new(Members::default()), led: None };
        Self {
            nodes: vec![standing; voters as usize],
            highest: Term::ZERO,
            accepted: VecDeque::new(),
            committed: Index::ZERO,
            requests: Requests::new(logs_reads),
        }
    }

    /// Sets whether the arrivals of requests are happenings. Following them takes time.
    pub(super) const fn with_arrivals(mut self, follows_arrivals: bool) -> Self {
        self.requests.follows_arrivals = follows_arrivals;
        self
    }

    /// Whether records of this kind can show a happening or a moment. The most common kinds can't. The kind
    /// is known where a record is made, so this check compiles away.
    #[inline(always)]
    #[expect(clippy::too_many_lines, reason = "one flat match over all bodies")]
    pub(crate) fn concern(body: &Body) -> bool {
        match body {
            Body::Proposed { .. }
            | Body::Invoked { .. }
            | Body::Returned { .. }
            | Body::CallFailed { .. }
            | Body::FaultStarted { .. }
            | Body::FaultEnded { .. }
            | Body::FaultSkipped { .. }
            | Body::Crashed
            | Body::TailCut { .. }
            | Body::Booted { .. }
            | Body::Stopped { .. }
            | Body::Lost { .. }
            | Body::Duplicated { .. }
            | Body::Rejected { .. }
            | Body::Denied { .. }
            | Body::Shed { .. }
            | Body::Breaker { .. }
            | Body::Forgone { .. }
            | Body::Corrupted { .. }
            | Body::Misdirected { .. }
            | Body::Replayed { .. }
            | Body::Delayed { .. }
            | Body::Forged { .. }
            | Body::Believed { .. }
            | Body::Truncated { .. }
            | Body::SnapshotTaken { .. }
            | Body::SnapshotSent { .. }
            | Body::Restored { .. }
            | Body::Accepted { .. }
            | Body::Refused { .. }
            | Body::Committed { .. }
            | Body::Transfer { .. }
            | Body::Membership { .. }
            | Body::Change { .. }
            | Body::TurnedAway { .. }
            | Body::SessionOpened { .. }
            | Body::Repeated { .. }
            | Body::ReadRound { .. }
            | Body::Served { .. }
            | Body::RoleChanged { .. } => true,
            Body::Sent { .. } | Body::Delivered { .. } => Requests::concern(body),
            Body::Woke
            | Body::Waited { .. }
            | Body::Flushed { .. }
            | Body::Settled
            | Body::SettledFor { .. }
            | Body::Beset { .. }
            | Body::Cut { .. }
            | Body::HitAlready { .. }
            | Body::Healed { .. }
            | Body::Clogged { .. }
            | Body::Unclogged { .. }
            | Body::Afflicted { .. }
            | Body::Relieved { .. }
            | Body::Wiped
            | Body::DiskReplaced { .. }
            | Body::StateChanged { .. }
            | Body::Panicked { .. }
            | Body::Rotted { .. }
            | Body::ClockRate { .. }
            | Body::ClockStepped { .. }
            | Body::Paused
            | Body::Resumed
            | Body::Preloaded { .. }
            | Body::Held { .. }
            | Body::Stale { .. }
            | Body::VoteRefused { .. }
            | Body::Appended { .. }
            | Body::SnapshotWritten { .. }
            | Body::Compacted { .. }
            | Body::FilesSynced { .. }
            | Body::BootRefused { .. }
            | Body::MembersWritten { .. }
            | Body::HardStateWritten { .. }
            | Body::Applied { .. }
            | Body::Executed { .. }
            | Body::Disowned { .. }
            | Body::Acknowledged { .. }
            | Body::FinalNode { .. }
            | Body::FinalStreams { .. } => false,
        }
    }

    /// Whether a record adds nothing: it commits an entry once more, or is an arrival that nobody follows.
    #[inline(always)]
    pub(super) fn knows(&self, body: &Body) -> bool {
        let is_awaited = |index| self.accepted.front().is_some_and(|((first, _), _)| *first <= index);
        match *body {
            Body::Committed { index, .. } => index <= self.committed && !is_awaited(index),
            Body::Delivered { .. } => !self.requests.follows_arrivals,
            _ => false,
        }
    }

    /// Adds this record's happenings to `found`.
    pub(crate) fn take(&mut self, record: &Record, found: &mut Vec<Happening>) {
        let now = |what| Happening { time: record.time, record: record.id, node: record.node, what };
        let event = |event| now(What::Event(event));
        found.extend(plain(record).map(event));
        match record.body {
            Body::Proposed { .. } => found.push(now(What::Asked)),
            Body::Invoked { operation, request } => {
                found.extend(self.requests.begin(operation, request, record).then(|| now(What::Asked)));
            }
            Body::Returned { operation, .. } => self.requests.end(operation, record.node),
            Body::Sent { .. } => found.extend(self.requests.sent(record).map(now)),
            Body::Delivered { .. } => found.extend(self.requests.arrives(record).then(|| now(What::Reached))),
            Body::Lost { why: Loss::InboxFull, .. } => found.push(event(Event::InboxOverflowed)),
            Body::Refused { reason: Refusal::Busy, .. } => found.push(event(Event::RequestPutOff)),
            Body::Rejected { why, .. } => found.push(event(rejected(why))),
            Body::Accepted { index, term, .. } => match self.place((index, term)) {
                Ok(place) => self.accepted[place].1 = record.time,
                Err(place) => self.accepted.insert(place, ((index, term), record.time)),
            },
            Body::Committed { index, term, .. } if index > self.committed => {
                found.extend(self.commits(index, term).map(now));
            }
            Body::Committed { index, term, .. } => {
                let accepted = self.place((index, term)).ok().and_then(|place| self.accepted.remove(place));
                found.extend(accepted.map(|(_, accepted)| now(What::Committed { index, accepted })));
            }
            Body::Booted { .. } | Body::Crashed | Body::Stopped { .. } | Body::RoleChanged { .. } => {
                let events = self.standing(record.node).map(|standing| standing.follow(record.body));
                found.extend(events.into_iter().flatten().flatten().map(event));
                if let Body::Booted { term, .. } | Body::RoleChanged { term, .. } = record.body {
                    found.extend(self.reaches(term).map(now));
                }
            }
            _ => {}
        }
    }

    /// The role of the node at this address after the latest record.
    pub(crate) fn role(&self, node: Address) -> Option<Role> {
        Some(self.nodes.get(node.as_node()?.slot())?.process.role)
    }

    /// Handles the first commit of an entry. Returns a happening if the entry was accepted as a request.
    fn commits(&mut self, index: Index, term: Term) -> Option<What> {
        self.committed = index;
        let mut committed = None;
        while let Some((entry, accepted)) = self.accepted.pop_front_if(|((first, _), _)| *first <= index) {
            if entry == (index, term) {
                committed = Some(What::Committed { index, accepted });
            }
        }
        committed
    }

    /// Where an entry is among the accepted ones, or else where it belongs.
    fn place(&self, entry: (Index, Term)) -> Result<usize, usize> {
        if self.accepted.back().is_none_or(|(last, _)| *last < entry) {
            return Err(self.accepted.len());
        }
        self.accepted.binary_search_by_key(&entry, |(other, _)| *other)
    }

    fn reaches(&mut self, term: Term) -> Option<What> {
        let is_higher = term > self.highest;
        self.highest = term.max(self.highest);
        is_higher.then_some(What::Term(term))
    }

    fn standing(&mut self, node: Address) -> Option<&mut NodeHistory> {
        self.nodes.get_mut(node.as_node()?.slot())
    }
}

impl NodeHistory {
    /// Takes a record of its process. Returns the events for the end of the old role and the start of the new
    /// one. A node that goes down loses its role, but is not deposed.
    fn follow(&mut self, body: Body) -> [Option<Event>; 2] {
        let before = self.process;
        self.process.follow(body);
        let (role, term) = match body {
            Body::RoleChanged { role, term, .. } => (role, term),
            Body::Booted { blank: true, .. } => return [None, Some(Event::NodeBlank)],
            _ => return [None, None],
        };

        let deposed = before.role == Role::Leader && role != Role::Leader;
        let ended = if before.term == term { Event::LeaderSteppedDown } else { Event::LeaderDeposed };
        let begins = match role {
            Role::Leader if self.led != Some(term) => {
                self.led = Some(term);
                Some(Event::LeaderElected)
            }
            Role::PreCandidate if before.role != role => Some(Event::PreCandidacy),
            Role::Candidate if (before.role, before.term) != (role, term) => Some(Event::Candidacy),
            _ => None,
        };
        [deposed.then_some(ended), begins]
    }
}

/// The event that this record alone shows. Role changes are left out: they depend on the previous role.
fn plain(record: &Record) -> Option<Event> {
    let with = |other: Address| record.node.as_node().and(other.as_node());
    match record.body {
        Body::Truncated { .. } => Some(Event::EntryTruncated),
        Body::SnapshotTaken { .. } => Some(Event::SnapshotTaken),
        Body::SnapshotSent { .. } => Some(Event::SnapshotSent),
        Body::Restored { at_start: false, .. } => Some(Event::SnapshotInstalled),
        Body::Lost { to, .. } => with(to).map(|_| Event::FrameLost),
        Body::Duplicated { to, .. } => with(to).map(|_| Event::FrameDuplicated),
        Body::Denied { .. } => Some(Event::AccessDenied),
        Body::Shed { .. } => Some(Event::FrameShed),
        Body::Breaker { was, is, .. } => match (was, is) {
            (BreakerState::Closed, _) => Some(Event::BreakerOpened),
            (_, BreakerState::Open) => Some(Event::ProbeFailed),
            (_, BreakerState::Closed) => Some(Event::ProbeSucceeded),
            (_, BreakerState::HalfOpen) => None,
        },
        Body::Forgone { why: Forgone::Budget, .. } => Some(Event::RetryBudgetSpent),
        Body::Rejected { .. } => Some(Event::FrameRejected),
        Body::Corrupted { .. } => Some(Event::FrameCorrupted),
        Body::Misdirected { .. } => Some(Event::FrameMisdirected),
        Body::Replayed { .. } => Some(Event::FrameReplayed),
        Body::Delayed { .. } => Some(Event::FrameDelayed),
        Body::Forged { .. } => Some(Event::FrameForged),
        Body::Believed { .. } => Some(Event::FrameBelieved),
        Body::TurnedAway { .. } => Some(Event::InboxOverflowed),
        Body::CallFailed { to, .. } => with(to).map(|_| Event::CallFailed),
        Body::Refused { .. } => Some(Event::RequestRefused),
        Body::Transfer { step, .. } => Some(match step {
            TransferStep::Begun => Event::TransferBegun,
            TransferStep::Asked => Event::TransferAsked,
            TransferStep::Aborted => Event::TransferAborted,
            TransferStep::Refused(_) => Event::TransferRefused,
        }),
        Body::Membership { part: MembersPart::Voters, .. } => Some(Event::MembersChanged),
        Body::Change { step, .. } => Some(match step {
            ChangeStep::Begun => Event::ChangeBegun,
            ChangeStep::CaughtUp { .. } => Event::LearnerCaughtUp,
            ChangeStep::Done => Event::ChangeDone,
            ChangeStep::Aborted(_) => Event::ChangeAborted,
            ChangeStep::Refused(_) => Event::ChangeRefused,
        }),
        Body::Returned { outcome: Outcome::Done { .. }, .. } => Some(Event::OperationDone),
        Body::Returned { outcome: Outcome::Unknown, .. } => Some(Event::OperationUnknown),
        Body::Repeated { .. } => Some(Event::RepeatAnswered),
        Body::SessionOpened { dropped: Some(_), .. } => Some(Event::SessionExpired),
        Body::ReadRound { .. } => Some(Event::ReadRound),
        Body::Served { right, .. } => Some(match right {
            ReadRight::Index => Event::IndexRead,
            ReadRight::Lease => Event::LeaseRead,
            ReadRight::Follower => Event::FollowerRead,
            ReadRight::Local => Event::LocalRead,
        }),
        Body::Crashed => Some(Event::NodeCrashed),
        Body::Booted { epoch, .. } if epoch > Epoch(1) => Some(Event::NodeRestarted),
        Body::TailCut { .. } => Some(Event::TornTailCut),
        Body::Stopped { reason: StopReason::DiskFull } => Some(Event::DiskFilled),
        Body::Stopped { reason: StopReason::Unrecoverable } => Some(Event::NodeStopped),
        Body::FaultSkipped { .. } => Some(Event::FaultSkipped),
        _ => None,
    }
}

/// The event of a message that was refused for this reason.
#[cold]
const fn rejected(why: Rejection) -> Event {
    match why {
        Rejection::Length => Event::LengthWrong,
        Rejection::Checksum => Event::ChecksumWrong,
        Rejection::Magic => Event::MagicWrong,
        Rejection::Address => Event::AddressWrong,
        Rejection::Undecodable => Event::MessageUndecodable,
        Rejection::Cluster => Event::ClusterWrong,
        Rejection::Late => Event::ReplyLate,
        Rejection::Indexes => Event::IndexesWrong,
        Rejection::Entries => Event::EntriesWrong,
        Rejection::TermJump => Event::TermImpossible,
        Rejection::TooLong => Event::FrameTooLong,
    }
}

impl fmt::Display for Happening {
    /// The node, time and record: `n2 at 5.2s, record #17`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.node != Address::WORLD {
            write!(f, "{} ", self.node)?;
        }
        write!(f, "at {}, record {}", rounded(self.time), self.record)
    }
}
