//! How a leader of the imitated system judges a membership change. `replica/operations` has the table.

use crate::ids::{Index, NodeId, NodeSet};
use crate::raft::node::Raft;
use crate::raft::quorum;
use crate::replica::{AUTOPILOT_STABILIZATION, Change, ChangeCheck, Members, NoChange};
use crate::time::LocalTime;

impl Raft {
    fn change_check(&self) -> ChangeCheck {
        self.options.quirks.system.map_or(ChangeCheck::None, |system| system.operations().change_check)
    }

    /// The verdict of the system's own check on a change from `members` to `after`; `None` if it has none.
    pub(in crate::raft) fn imitated_check(
        &self,
        members: Members,
        change: Change,
        after: Members,
    ) -> Option<Result<(), NoChange>> {
        match self.change_check() {
            ChangeCheck::None => None,
            // Raft does not see connections, so the world has counted them.
            ChangeCheck::Connections => Some(Ok(())),
            ChangeCheck::Heartbeats => Some(self.check_as_tikv(members, change, after)),
        }
    }

    /// `check_conf_change` and `check_availability_by_last_heartbeats` in TiKV's `util.rs`.
    fn check_as_tikv(&self, members: Members, change: Change, after: Members) -> Result<(), NoChange> {
        if !after.votes(self.id) {
            return Err(NoChange::OwnVote);
        }

        // A voter counts as healthy until it has been silent for twice the longest election timeout.
        let patience = self.options.election_timeout.1.saturating_mul(2);
        let is_slow =
            |node: &NodeId| self.silent_since(*node).is_some_and(|since| self.now > since + patience);
        let slow: NodeSet = members.voters.union(after.voters).iter().filter(is_slow).collect();
        let healthy = |voters: NodeSet| voters.len() - voters.intersection(slow).len();
        let was_healthy = healthy(members.voters) > members.voters.intersection(slow).len();
        if was_healthy && healthy(after.voters) <= slow.len() {
            return Err(NoChange::NoQuorum);
        }

        // A quorum must not have to wait for a snapshot. The other changes let their new voters catch up.
        let waits_for_new = matches!(change, Change::Replace { .. } | Change::SetVoters(_));
        let matched = |node: NodeId| match self.peers.place(node) {
            _ if node == self.id || waits_for_new && !members.votes(node) => self.log.last(),
            Some(place) => self.progress[place].matched(),
            None => Index::ZERO,
        };
        let mut reached: Vec<Index> = after.voters.iter().map(matched).collect();
        let needs_snapshot = quorum::reached_by_majority(&mut reached) < Some(self.log.base());
        if needs_snapshot && members.voters.len() > 1 { Err(NoChange::NoQuorum) } else { Ok(()) }
    }

    /// When this leader last heard from a peer, or else began to wait for it; `None` for any other node.
    fn silent_since(&self, node: NodeId) -> Option<LocalTime> {
        let heard = self.progress[self.peers.place(node)?].last_heard();
        Some(heard.unwrap_or_else(|| self.contact.waits_since(node)))
    }

    /// Starts the silence of a new learner, for a system that judges promotions by it.
    pub(in crate::raft) fn note_new_learner(&mut self, change: Change) {
        if let (Change::AddLearner(node), ChangeCheck::Heartbeats) = (change, self.change_check()) {
            self.contact.added(node, self.now);
        }
    }

    /// The learner that the system promotes without waiting for it, even if it is down.
    ///
    /// etcd's `isLearnerReady` in `server.go` asks only for nine tenths of the log, and TiKV for nothing.
    pub(in crate::raft) fn promoted_at_once(&self, change: Change) -> Option<NodeId> {
        let Change::Promote(node) = change else { return None };
        let is_at_once = match self.change_check() {
            ChangeCheck::None => false,
            ChangeCheck::Connections => self.options.quirks.refuse_early_promotion,
            ChangeCheck::Heartbeats => true,
        };
        is_at_once.then_some(node)
    }

    /// Whether Autopilot still watches the servers that a change has added. A `Promote` has waited for that
    /// before it was asked.
    pub(in crate::raft) fn waits_for_autopilot(&self, change: Change, begun: LocalTime) -> bool {
        let has_autopilot =
            self.options.quirks.system.is_some_and(|system| system.operations().has_autopilot);

        // A scenario may have shorter timers than the system accepts.
        let wait = AUTOPILOT_STABILIZATION.min(self.options.election_timeout.0.saturating_mul(10));
        has_autopilot && !matches!(change, Change::Promote(_)) && self.now < begun + wait
    }
}
