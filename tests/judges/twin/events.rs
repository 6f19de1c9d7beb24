//! Matches records with events.

use super::leaders::Turn;
use squall_core::ids::Epoch;
use squall_core::plan::Event;
use squall_core::replica::{ChangeStep, ReadRight, Refusal, Role, TransferStep};
use squall_core::trace::{
    Body, BreakerState, Forgone, Loss, MembersPart, Outcome, Record, Rejection, StopReason,
};

/// Whether it ever happened.
pub fn happened(event: Event, records: &[Record], turns: &[Turn]) -> bool {
    count(event, turns) > 0 || records.iter().any(|record| tells(event, record))
}

/// How often it happened, if it is a change of role.
pub fn count(event: Event, turns: &[Turn]) -> u64 {
    let is_meant = |turn: &&Turn| {
        let ((role_before, term_before), (role, term)) = (turn.before, turn.now);
        let lost = role_before == Role::Leader && role != Role::Leader;
        match event {
            Event::PreCandidacy => role == Role::PreCandidate,
            Event::Candidacy => role == Role::Candidate,
            Event::LeaderElected => role == Role::Leader,
            Event::LeaderDeposed => lost && term != term_before,
            Event::LeaderSteppedDown => lost && term == term_before,
            _ => false,
        }
    };
    turns.iter().filter(is_meant).count() as u64
}

#[expect(clippy::too_many_lines, reason = "a line for each event")]
pub fn tells(event: Event, record: &Record) -> bool {
    let body = &record.body;
    let of_node = record.node.as_node().is_some();
    let rejected = |why: Rejection| matches!(body, Body::Rejected { why: this, .. } if *this == why);
    let served = |right: ReadRight| matches!(body, Body::Served { right: this, .. } if *this == right);
    let breaker = |was: BreakerState, is: BreakerState| matches!(body, Body::Breaker { was: old, is: new, .. } if (*old, *new) == (was, is));
    match event {
        Event::TransferBegun => matches!(body, Body::Transfer { step: TransferStep::Begun, .. }),
        Event::TransferAsked => matches!(body, Body::Transfer { step: TransferStep::Asked, .. }),
        Event::TransferAborted => matches!(body, Body::Transfer { step: TransferStep::Aborted, .. }),
        Event::TransferRefused => matches!(body, Body::Transfer { step: TransferStep::Refused(_), .. }),
        Event::MembersChanged => matches!(body, Body::Membership { part: MembersPart::Voters, .. }),
        Event::ChangeBegun => matches!(body, Body::Change { step: ChangeStep::Begun, .. }),
        Event::LearnerCaughtUp => matches!(body, Body::Change { step: ChangeStep::CaughtUp { .. }, .. }),
        Event::ChangeDone => matches!(body, Body::Change { step: ChangeStep::Done, .. }),
        Event::ChangeAborted => matches!(body, Body::Change { step: ChangeStep::Aborted(_), .. }),
        Event::ChangeRefused => matches!(body, Body::Change { step: ChangeStep::Refused(_), .. }),
        Event::EntryTruncated => matches!(body, Body::Truncated { .. }),
        Event::SnapshotTaken => matches!(body, Body::SnapshotTaken { .. }),
        Event::SnapshotInstalled => matches!(body, Body::Restored { at_start: false, .. }),
        Event::FrameLost => matches!(body, Body::Lost { to, .. } if of_node && to.as_node().is_some()),
        Event::FrameDuplicated => {
            matches!(body, Body::Duplicated { to, .. } if of_node && to.as_node().is_some())
        }
        Event::FrameRejected => matches!(body, Body::Rejected { .. }),
        Event::FrameCorrupted => matches!(body, Body::Corrupted { .. }),
        Event::FrameMisdirected => matches!(body, Body::Misdirected { .. }),
        Event::FrameReplayed => matches!(body, Body::Replayed { .. }),
        Event::FrameDelayed => matches!(body, Body::Delayed { .. }),
        Event::FrameForged => matches!(body, Body::Forged { .. }),
        Event::FrameBelieved => matches!(body, Body::Believed { .. }),
        Event::LengthWrong => rejected(Rejection::Length),
        Event::ChecksumWrong => rejected(Rejection::Checksum),
        Event::MagicWrong => rejected(Rejection::Magic),
        Event::AddressWrong => rejected(Rejection::Address),
        Event::MessageUndecodable => rejected(Rejection::Undecodable),
        Event::IndexesWrong => rejected(Rejection::Indexes),
        Event::EntriesWrong => rejected(Rejection::Entries),
        Event::TermImpossible => rejected(Rejection::TermJump),
        Event::FrameTooLong => rejected(Rejection::TooLong),
        Event::ClusterWrong => rejected(Rejection::Cluster),
        Event::ReplyLate => rejected(Rejection::Late),
        Event::CallFailed => matches!(body, Body::CallFailed { to, .. } if of_node && to.as_node().is_some()),
        Event::RequestRefused => matches!(body, Body::Refused { .. }),
        Event::RequestPutOff => matches!(body, Body::Refused { reason: Refusal::Busy, .. }),
        Event::OperationDone => matches!(body, Body::Returned { outcome: Outcome::Done { .. }, .. }),
        Event::OperationUnknown => matches!(body, Body::Returned { outcome: Outcome::Unknown, .. }),
        Event::RepeatAnswered => matches!(body, Body::Repeated { .. }),
        Event::SessionExpired => matches!(body, Body::SessionOpened { dropped: Some(_), .. }),
        Event::IndexRead => served(ReadRight::Index),
        Event::LeaseRead => served(ReadRight::Lease),
        Event::FollowerRead => served(ReadRight::Follower),
        Event::LocalRead => served(ReadRight::Local),
        Event::ReadRound => matches!(body, Body::ReadRound { .. }),
        Event::InboxOverflowed => {
            matches!(body, Body::TurnedAway { .. } | Body::Lost { why: Loss::InboxFull, .. })
        }
        Event::NodeCrashed => matches!(body, Body::Crashed),
        Event::NodeRestarted => matches!(body, Body::Booted { epoch, .. } if *epoch > Epoch(1)),
        Event::NodeBlank => matches!(body, Body::Booted { blank: true, .. }),
        Event::NodeStopped => matches!(body, Body::Stopped { reason: StopReason::Unrecoverable }),
        Event::AccessDenied => matches!(body, Body::Denied { .. }),
        Event::BreakerOpened => matches!(body, Body::Breaker { was: BreakerState::Closed, .. }),
        Event::ProbeFailed => breaker(BreakerState::HalfOpen, BreakerState::Open),
        Event::ProbeSucceeded => breaker(BreakerState::HalfOpen, BreakerState::Closed),
        Event::SnapshotSent => matches!(body, Body::SnapshotSent { .. }),
        Event::FrameShed => matches!(body, Body::Shed { .. }),
        Event::RetryBudgetSpent => matches!(body, Body::Forgone { why: Forgone::Budget, .. }),
        Event::TornTailCut => matches!(body, Body::TailCut { .. }),
        Event::DiskFilled => matches!(body, Body::Stopped { reason: StopReason::DiskFull }),
        Event::FaultSkipped => matches!(body, Body::FaultSkipped { .. }),
        Event::PreCandidacy
        | Event::Candidacy
        | Event::LeaderElected
        | Event::LeaderDeposed
        | Event::LeaderSteppedDown => false,
    }
}
