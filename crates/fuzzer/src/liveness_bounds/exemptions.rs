//! Conditions under which a correct Raft may never recover from its faults, so that a run owes less.
//!
//! The functions here look at the kinds of faults in a plan. The other exemptions follow from its timers and
//! its load, when a bound turns out not to exist.

use squall_core::plan::{Action, Integrity, Plan};

/// Why a run owes no leader, or no progress. [`explanation`](Self::explanation) describes each reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exemption {
    Core,
    Disks,
    Forgeries,
    RemovedServers,
    Overload,
    Elections,
    Heartbeats,
    Breakers,
    SendQueues,
    Backlog,
    NoCommands,
}

impl Exemption {
    /// Two texts for the user: the reason, and what to change in the profile.
    pub(crate) const fn explanation(self) -> (&'static str, &'static str) {
        match self {
            Self::Core => ("faults last for ever outside a core of the nodes", "lower `core`"),
            Self::Disks => (
                "no quorum of intact disks may be left",
                "draw no `LoseFlush`, and no lost disks together with `changes`",
            ),
            Self::Forgeries => ("nodes may believe forged or corrupted messages", "raise `keyed`"),
            Self::RemovedServers => {
                ("a removed node may depose every leader", "raise `pre_vote` or `sticky`, or lower `changes`")
            }
            Self::Overload => {
                ("the load may be too much for the hosts", "lower the load, or `cost_per_frame`")
            }
            Self::Elections => (
                "the election timeouts are too close to the delays for any Raft",
                "draw shorter latencies and flushes, or longer timeouts with more spread",
            ),
            Self::Heartbeats => (
                "followers may time out between two heartbeats",
                "draw shorter latencies and flushes, or longer timeouts",
            ),
            Self::Breakers => {
                ("circuit breakers may stay open", "draw shorter latencies, or lower `breakers`")
            }
            Self::SendQueues => ("full send queues may drop heartbeats and votes", "lower `breakers`"),
            Self::Backlog => {
                ("followers may need too long to catch up", "lower the load, or raise `max_batch_bytes`")
            }
            Self::NoCommands => ("no client sends commands", "add `clients` that write"),
        }
    }
}

/// Whether nodes may accept corrupted or forged messages. Then nothing can be expected of them.
pub(crate) fn may_accept_forgeries(plan: &Plan) -> bool {
    // A checksum reveals corruption, but only a key reveals a forgery.
    let integrity = &plan.cluster.integrity;
    plan.actions().any(|action| match action {
        Action::Corrupt { .. } => *integrity == Integrity::Unchecked,
        Action::Forge { .. } => !matches!(integrity, Integrity::Keyed { .. }),
        _ => false,
    })
}

/// Whether the cluster may never have a stable leader again.
pub(super) fn may_stay_leaderless(plan: &Plan) -> bool {
    may_lose_quorum(plan) || may_be_disturbed(plan) || plan.cluster.rpc.send_queue.is_some()
}

/// Whether no quorum of intact disks may be left.
pub(super) fn may_lose_quorum(plan: &Plan) -> bool {
    // A leader removes a node only if enough others have answered lately, but one of their disks may be wiped
    // right after.
    let members_change = plan.actions().any(Action::changes_members);
    let disks_are_lost = plan.actions().any(Action::takes_disks);

    // Disks that lie about flushes may lose anything.
    let disks_lie = plan.actions().any(|action| matches!(action, Action::LoseFlush(_)));

    (members_change && disks_are_lost) || disks_lie
}

/// Whether a server that does not know of its removal may depose one leader after the other. Sticky servers
/// and pre-votes prevent that (thesis, section 4.2.3).
pub(crate) fn may_be_disturbed(plan: &Plan) -> bool {
    let raft = &plan.cluster.raft;
    let protects_leaders = raft.pre_vote || raft.sticky;
    !protects_leaders && plan.actions().any(Action::changes_members)
}
