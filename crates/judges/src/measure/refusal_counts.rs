//! Refused and aborted leadership transfers and membership changes, counted by reason.

use serde::Serialize;
use squall_core::replica::{Abort, NoChange, NoTransfer};

/// Leadership transfers that were not begun, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NoTransfers {
    /// The node did not lead.
    pub not_leader: u64,
    /// The node did not run.
    pub down: u64,
    /// Another transfer was under way.
    pub handing_over: u64,
    /// The target was the leader already.
    pub leads: u64,
    /// The target was not a voter.
    pub no_voter: u64,
    /// The imitated system has no such call.
    #[serde(skip_serializing_if = "is_zero")]
    pub no_such_call: u64,
    /// The imitated system found the target down or behind.
    #[serde(skip_serializing_if = "is_zero")]
    pub not_ready: u64,
}

/// Membership changes that were not begun, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NoChanges {
    /// The node did not lead.
    pub not_leader: u64,
    /// The node did not run.
    pub down: u64,
    /// Another change was open, or there were as many learners as `max_learners` allows.
    pub another_open: u64,
    /// The leader had committed no entry of its term.
    pub no_own_commit: u64,
    /// A leadership transfer was under way.
    pub handing_over: u64,
    /// There is no such node.
    pub unknown: u64,
    /// The node to add was a member already.
    pub is_member: u64,
    /// The node was no member.
    pub no_member: u64,
    /// The node to promote was a voter already.
    pub no_learner: u64,
    /// The outgoing node was not a voter.
    pub no_voter: u64,
    /// No voter would have been left.
    pub nobody_left: u64,
    /// Too few of the remaining voters answered to form a quorum.
    pub no_quorum: u64,
    /// The imitated system has no such call.
    #[serde(skip_serializing_if = "is_zero")]
    pub no_such_call: u64,
    /// Too few voters had been connected for as long as etcd requires.
    #[serde(skip_serializing_if = "is_zero")]
    pub too_soon: u64,
    /// A leader of TiKV would have lost its own vote.
    #[serde(skip_serializing_if = "is_zero")]
    pub own_vote: u64,
}

/// Only a real system has some of the reasons, so other reports leave them out.
const fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// Membership changes that were given up, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Aborts {
    /// The new node did not catch up.
    pub too_slow: u64,
    /// The new node did not answer.
    pub silent: u64,
    /// The leader was deposed. The change may still have taken effect.
    pub deposed: u64,
    /// The members had changed in the meantime.
    pub overtaken: u64,
}

impl NoTransfers {
    pub(crate) fn count(&mut self, why: NoTransfer) {
        *match why {
            NoTransfer::NotLeader => &mut self.not_leader,
            NoTransfer::Down => &mut self.down,
            NoTransfer::HandingOver => &mut self.handing_over,
            NoTransfer::Leads => &mut self.leads,
            NoTransfer::NoVoter => &mut self.no_voter,
            NoTransfer::NoSuchCall => &mut self.no_such_call,
            NoTransfer::NotReady => &mut self.not_ready,
        } += 1;
    }

    /// Each reason with its count.
    pub fn by_reason(&self) -> [(NoTransfer, u64); 7] {
        [
            (NoTransfer::NotLeader, self.not_leader),
            (NoTransfer::Down, self.down),
            (NoTransfer::HandingOver, self.handing_over),
            (NoTransfer::Leads, self.leads),
            (NoTransfer::NoVoter, self.no_voter),
            (NoTransfer::NoSuchCall, self.no_such_call),
            (NoTransfer::NotReady, self.not_ready),
        ]
    }
}

impl NoChanges {
    pub(crate) fn count(&mut self, why: NoChange) {
        *match why {
            NoChange::NotLeader => &mut self.not_leader,
            NoChange::Down => &mut self.down,
            // A learner is a join that is still open.
            NoChange::AnotherOpen | NoChange::TooManyLearners | NoChange::LearnerBehind => {
                &mut self.another_open
            }
            NoChange::NoOwnCommit => &mut self.no_own_commit,
            NoChange::HandingOver => &mut self.handing_over,
            NoChange::Unknown => &mut self.unknown,
            NoChange::IsMember => &mut self.is_member,
            NoChange::NoMember => &mut self.no_member,
            NoChange::NoLearner => &mut self.no_learner,
            NoChange::NoVoter => &mut self.no_voter,
            NoChange::NobodyLeft => &mut self.nobody_left,
            NoChange::NoQuorum => &mut self.no_quorum,
            NoChange::NoSuchCall => &mut self.no_such_call,
            NoChange::TooSoon => &mut self.too_soon,
            NoChange::OwnVote => &mut self.own_vote,
        } += 1;
    }

    /// Each reason with its count.
    pub fn by_reason(&self) -> [(NoChange, u64); 15] {
        [
            (NoChange::NotLeader, self.not_leader),
            (NoChange::Down, self.down),
            (NoChange::AnotherOpen, self.another_open),
            (NoChange::NoOwnCommit, self.no_own_commit),
            (NoChange::HandingOver, self.handing_over),
            (NoChange::Unknown, self.unknown),
            (NoChange::IsMember, self.is_member),
            (NoChange::NoMember, self.no_member),
            (NoChange::NoLearner, self.no_learner),
            (NoChange::NoVoter, self.no_voter),
            (NoChange::NobodyLeft, self.nobody_left),
            (NoChange::NoQuorum, self.no_quorum),
            (NoChange::NoSuchCall, self.no_such_call),
            (NoChange::TooSoon, self.too_soon),
            (NoChange::OwnVote, self.own_vote),
        ]
    }
}

impl Aborts {
    pub(crate) fn count(&mut self, why: Abort) {
        *match why {
            Abort::TooSlow => &mut self.too_slow,
            Abort::Silent => &mut self.silent,
            Abort::Deposed => &mut self.deposed,
            Abort::Overtaken => &mut self.overtaken,
        } += 1;
    }

    /// Each reason with its count.
    pub fn by_reason(&self) -> [(Abort, u64); 4] {
        [
            (Abort::TooSlow, self.too_slow),
            (Abort::Silent, self.silent),
            (Abort::Deposed, self.deposed),
            (Abort::Overtaken, self.overtaken),
        ]
    }
}
