//! Leadership transfer: a leader makes another server its successor (thesis 3.10).
//!
//! The successor can win only if its log is as good as any, so it needs all of the leader's entries. During a
//! transfer the leader therefore appends nothing: it refuses commands and new membership changes, and a
//! change under way waits (`Raft::append_members`), as in etcd's raft. If the transfer succeeds, the
//! successor completes a joint configuration. If not, the old leader goes on with the change.

use super::message::{Message, TimeoutNow};
use super::node::Raft;
use super::progress::Peers;
use crate::ids::NodeId;
use crate::replica::{Effect, Effects, NoTransfer, Role, TransferStep};
use crate::time::LocalTime;

/// A leadership transfer under way.
#[derive(Clone, Copy, Debug)]
pub(super) struct Transfer {
    /// The place of the successor.
    target: usize,
    /// When the leader gives the transfer up.
    pub(super) due: LocalTime,
    /// Whether the successor was asked to campaign.
    asked: bool,
    /// The time before which an imitated system does not ask it.
    pub(super) drains_until: Option<LocalTime>,
}

impl Raft {
    /// Starts a transfer to `to`. The leader refuses commands from here on, so that the successor can catch
    /// up. If it still leads after the minimum election timeout it gives up and accepts commands again.
    pub(super) fn begin_transfer(&mut self, to: NodeId, out: &mut Effects) {
        let target = match self.successor(to) {
            Ok(target) => target,
            Err(why) => return out.push(Effect::Transfer { to, step: TransferStep::Refused(why) }),
        };
        let due = self.now + self.options.election_timeout.0;
        self.transfer = Some(Transfer { target, due, asked: false, drains_until: self.end_of_drain() });
        out.push(Effect::Transfer { to, step: TransferStep::Begun });
        self.ask_target_if_ready(out);
    }

    /// The place of `to`, if this server can transfer leadership to it.
    fn successor(&self, to: NodeId) -> Result<usize, NoTransfer> {
        if self.role != Role::Leader {
            return Err(NoTransfer::NotLeader);
        }
        if self.transfer.is_some() {
            return Err(NoTransfer::HandingOver);
        }
        if to == self.id {
            return Err(NoTransfer::Leads);
        }
        self.peers.place(to).filter(|_| self.members().voters_hold(to)).ok_or(NoTransfer::NoVoter)
    }

    /// Asks the successor to campaign as soon as it has all entries. It does not wait for its election timer,
    /// so it is likely to win before any other server campaigns.
    pub(super) fn ask_target_if_ready(&mut self, out: &mut Effects) {
        let Some(transfer) = &mut self.transfer else { return };
        quirk!(transfer.drains_until.is_some() => return);
        let is_behind = self.progress[transfer.target].matched() < self.log.last();
        quirk!(self.options.quirks.unchecked_transfers => let is_behind = false);
        if transfer.asked || is_behind {
            return;
        }
        transfer.asked = true;
        self.reads.hand_over();
        let to = self.peers.ids()[transfer.target];
        out.push(Effect::Transfer { to, step: TransferStep::Asked });
        self.send(to, Message::TimeoutNow(TimeoutNow { term: self.term }), out);
    }

    /// The members have changed by an entry from before the transfer: the successor has another place, or is
    /// no longer a voter.
    pub(super) fn redirect_transfer(&mut self, before: &Peers, out: &mut Effects) {
        let Some(transfer) = &mut self.transfer else { return };
        let to = before.ids()[transfer.target];
        let voters = self.memberships.in_force.members.voters;
        match self.peers.place(to).filter(|_| voters.contains(to)) {
            Some(place) => transfer.target = place,
            None => {
                self.transfer = None;
                out.push(Effect::Transfer { to, step: TransferStep::Aborted });
            }
        }
    }

    /// Whether the successor still lacks entries.
    pub(super) fn is_updating_successor(&self) -> bool {
        self.transfer.is_some_and(|transfer| !transfer.asked)
    }

    /// Gives up a transfer that took too long.
    pub(super) fn abort_overdue_transfer(&mut self, out: &mut Effects) {
        if let Some(Transfer { target, .. }) = self.transfer.take_if(|transfer| self.now >= transfer.due) {
            out.push(Effect::Transfer { to: self.peers.ids()[target], step: TransferStep::Aborted });
            // A membership change may have waited for this.
            self.memberships.due = true;
        }
    }
}
