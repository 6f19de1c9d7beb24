//! Quirks: where Squall's Raft imitates other implementations. [`Quirks`](crate::replica::Quirks) lists them.
//!
//! Each is one line in the rule that it bends. Whatever needs more is here, in `changes`, `pauses` or
//! `timers`, or in `snapshot/large.rs`.

mod changes;
mod pauses;
mod timers;

pub(super) use timers::Timer;

use super::membership_change::OpenChange;
use super::message::Message;
use super::node::Raft;
use super::progress::Progress;
use crate::ids::{Index, NodeId};
use crate::replica::{Change, Members, NoChange, Role, VoteRefusal};

/// An imitation of another implementation. Skip these lines to read Squall's own Raft.
///
/// `quirk!(condition => statement)` runs the statement if the condition holds, and `Some(name) = option` if
/// there is a value. A `let` replaces the value of the variable before it.
macro_rules! quirk {
    (Some($some:ident) = $option:expr => let $name:ident = $value:expr) => {
        let $name = if let Some($some) = $option { $value } else { $name };
    };
    (Some($some:ident) = $option:expr => $action:expr) => {
        if let Some($some) = $option {
            $action;
        }
    };
    ($when:expr => let $name:ident = $value:expr) => {
        let $name = if $when { $value } else { $name };
    };
    ($when:expr => $action:expr) => {
        if $when {
            $action;
        }
    };
}

impl Raft {
    /// Whether the message asks for a vote or a pre-vote, and its sender is no voter as far as this server
    /// knows.
    pub(super) fn is_unknown_candidate(&self, from: NodeId, message: &Message<'_>) -> bool {
        matches!(message, Message::RequestVote(_) | Message::PreVote(_)) && !self.members().votes(from)
    }

    /// Whether this server lets its timer run out without a campaign: as a witness, or by
    /// `only_voters_campaign`.
    pub(super) fn abstains(&self) -> bool {
        self.options.quirks.is_witness
            || self.options.quirks.only_voters_campaign && !self.members().votes(self.id)
    }

    /// `resend_lost_entries`: if a follower refuses an entry that it has acknowledged, the leader forgets
    /// what it knew of that log. Returns whether it did.
    pub(super) fn forgets_lost_entries(&mut self, place: usize, refused: Index) -> bool {
        let forgets =
            self.options.quirks.resend_lost_entries && self.progress[place].refusal_shows_loss(refused);
        if forgets {
            self.progress[place].lost(self.log.last(), self.now);
            self.restart_tally();
        }
        forgets
    }

    /// `keep_log_for_followers`: how far the log may be cut, at most to `to`, so that no member needs a
    /// snapshot.
    pub(super) fn held_by_all(&self, to: Index) -> Index {
        if self.role != Role::Leader {
            return to;
        }
        self.progress.iter().map(Progress::matched).fold(to, Index::min).max(self.log.base())
    }

    /// Why `max_learners` or `refuse_early_promotion` refuses a change from `members` to `after`, if one
    /// does.
    pub(super) fn stricter_refusal(
        &self,
        members: Members,
        change: Change,
        after: Members,
    ) -> Option<NoChange> {
        let learners = peak_learners(members, change, after);
        if learners > members.learners.len()
            && self.options.quirks.max_learners.is_some_and(|most| learners > most)
        {
            return Some(NoChange::TooManyLearners);
        }
        let (Change::Promote(node), true) = (change, self.options.quirks.refuse_early_promotion) else {
            return None;
        };
        let matched = self.peers.place(node).map_or(0, |place| self.progress[place].matched().0);
        (matched < self.log.last().0 - self.log.last().0 / 10).then_some(NoChange::LearnerBehind)
    }

    /// `demote_old_voters`: these members, with the voters that leave as learners, unless their removal was
    /// asked for.
    pub(super) fn with_old_voters_as_learners(&self, members: Members) -> Members {
        if matches!(self.memberships.open, Some(OpenChange { change: Change::Remove(_), .. })) {
            return members;
        }
        let all = self.memberships.latest().members.all().union(members.all());
        Members { learners: all.iter().filter(|node| !members.votes(*node)).collect(), ..members }
    }
}

/// `pre_vote_ignores_logs`: a refusal stands only if it has another reason than the log.
pub(super) fn unless_log_behind(refusal: Option<VoteRefusal>) -> Option<VoteRefusal> {
    refusal.filter(|why| *why != VoteRefusal::LogBehind)
}

/// The greatest number of learners during a change. New voters are learners first, except with `AddVoter`.
fn peak_learners(members: Members, change: Change, after: Members) -> u32 {
    let joining =
        after.voters.iter().filter(|node| !members.votes(*node) && change != Change::AddVoter(*node));
    after.learners.union(joining.collect()).len()
}
