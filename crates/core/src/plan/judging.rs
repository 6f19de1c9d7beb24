//! What a verdict depends on besides the expectations. None of it affects a run.

use super::{Action, Integrity, NodeState, Plan};
use crate::action_kind::ActionKind;
use crate::ids::NodeSet;
use crate::time::Time;

/// The assumption that some nodes are in a state throughout a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Premise {
    /// The nodes, at least one.
    pub nodes: NodeSet,
    /// The state of each of them.
    pub state: NodeState,
    /// The period, without its end.
    pub during: (Time, Time),
}

impl Premise {
    /// The premise about these nodes; `None` if there are none.
    pub fn about(nodes: NodeSet, state: NodeState, during: (Time, Time)) -> Option<Self> {
        (!nodes.is_empty()).then_some(Self { nodes, state, during })
    }
}

/// The stricter rules of random runs. Most judge single steps of nodes, before these do any harm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Strict {
    /// Whether nodes may vote, lead, acknowledge, commit and answer reads only as the Raft paper allows.
    pub steps: bool,
    /// Whether nodes have to keep the promises of their options: timeouts, pre-vote, stickiness, transfers,
    /// changes of members and limits of flow.
    pub options: bool,
    /// Whether circuit breakers, backoff, inboxes, validation and access by role have to keep their
    /// contracts.
    pub defences: bool,
    /// Whether no fault or setting waives a safety rule, except that reads may be stale.
    pub safety: bool,
}

impl Plan {
    /// The real system whose own reactions Squall's Raft imitates. A library has only its own.
    pub fn imitated_system(&self) -> Option<super::System> {
        self.cluster.system.filter(|_| self.cluster.implementation == super::Implementation::Squall)
    }

    /// Whether this is a `StepDown` that its system takes for a transfer, or refuses like one.
    pub fn resigns_by_transfer(&self, action: ActionKind) -> bool {
        let is_refused = self.cluster.system.is_some_and(|system| system.missing_call(action).is_some());
        action == ActionKind::StepDown && (is_refused || self.imitated_system().is_some())
    }

    /// Whether it breaks a rule of Raft on purpose, by a planted bug or by votes that ignore logs.
    pub const fn breaks_raft(&self) -> bool {
        self.cluster.raft.bug.is_some() || self.cluster.raft.quirks.vote_ignores_logs
    }

    /// Whether its faults or settings can make even a correct Raft lose acknowledged writes, or apply
    /// different commands on two replicas.
    pub fn can_lose_data(&self) -> bool {
        let integrity = &self.cluster.integrity;
        let destroys_data = |action: &Action| match action {
            Action::Corrupt { .. } => *integrity == Integrity::Unchecked,
            Action::Forge { .. } => !matches!(integrity, Integrity::Keyed { .. }),
            Action::ForceVoters(_) => true,
            // The node stops, so nobody acts on what its disk has lost.
            Action::Rot(_) | Action::RotIn { .. } => false,
            _ => action.kind().leaves_damage(),
        };
        self.initial_members_differ() || self.actions().any(destroys_data)
    }

    /// Undoes whatever [breaks a rule of Raft](Self::breaks_raft) on purpose.
    pub const fn restore_raft(&mut self) {
        self.cluster.raft.bug = None;
        self.cluster.raft.quirks.vote_ignores_logs = false;
    }
}
