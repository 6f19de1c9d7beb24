//! What a plan lacks for one of its faults or defences to take effect, whatever the seed.
//!
//! `squall check` warns of a lack, and the report of a run repeats it beside the verdict. So a lack is named
//! only if it is certain.

use super::{Action, Clients, FrameFault, Plan};
use crate::replica::Flow;
use crate::rng::Rate;
use std::fmt;

/// Why a fault or a defence can have no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lack {
    /// The reason.
    pub why: &'static str,
    /// The setting or the fault to add.
    pub help: &'static str,
}

impl fmt::Display for Lack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}; {}", self.why, self.help)
    }
}

impl Lack {
    /// What the plan lacks for a fault with this action.
    pub fn of_fault(plan: &Plan, action: &Action) -> Option<Self> {
        let (why, help) = match action {
            // Without clients, a flood is the way to fill the logs.
            Action::Flood { .. } if plan.clients.is_some() && !has_limited_capacity(plan) => (
                "messages cost no time, so a flood only adds writes and overloads nothing",
                "add `host: (cost_per_frame: \"200us\")` to `cluster`",
            ),
            Action::LoseFlush(_) if !plan.actions().any(ends_processes) => {
                ("a lying disk loses writes only when its node goes down", "add a `Crash` during this fault")
            }
            Action::Rot(_) | Action::RotIn { .. } if !plan.actions().any(ends_processes) => {
                ("a node reads its disk only when it starts", "add a `Crash` with an end after this fault")
            }
            Action::QuotaAlarm(_) | Action::Diverge(_) if !has_load(plan) => {
                ("this fault acts on writes, and nobody writes", "add `clients: (count: 4)`")
            }
            Action::OperatorAt(_) if !plan.actions().any(is_request_of_operator) => {
                ("the operator asks for nothing", "add a `Transfer` or a membership change during this fault")
            }
            Action::Duplicate { .. } | Action::Replay { .. } if plan.network.transport.is_tcp() => (
                "TCP discards copies, so no node sees them",
                "remove this fault, or write `transport: Datagrams`",
            ),
            _ if hits_no_message(action) => ("at a rate of 0 no message is hit", "raise `rate`"),
            _ => return None,
        };
        Some(Self { why, help })
    }

    /// What these clients lack to back off when they get no answer, which is how an overload looks to them.
    pub const fn of_backoff_after_silence(clients: &Clients) -> Option<Self> {
        let (why, help) = match (clients.retry_after.is_some(), clients.backoff.after_silence) {
            (true, false) => (
                "clients wait only after a refusal, and repeat unanswered requests at once",
                "add `after_silence: true` to `backoff`",
            ),
            (false, true) => (
                "clients never repeat an unanswered request",
                "add `retry_after: \"100ms\", sessions: true` to `clients`",
            ),
            _ => return None,
        };
        Some(Self { why, help })
    }
}

/// Whether more load can make anything wait, overflow or fall behind.
fn has_limited_capacity(plan: &Plan) -> bool {
    let sets_limit = |action: &Action| {
        matches!(
            action,
            Action::SlowStateMachine { .. } | Action::Configure { .. } | Action::SizeLimit { .. }
        )
    };

    plan.machines().any(|machine| machine.has_inbox())
        || plan.link_models().any(|link| link.bandwidth.is_some())
        || plan.cluster.raft.flow != Flow::default()
        || plan.cluster.rpc.serial
        || plan.cluster.rpc.send_queue.is_some()
        || plan.takes_snapshots()
        || plan.actions().any(sets_limit)
}

fn has_load(plan: &Plan) -> bool {
    plan.clients.is_some()
        || plan.actions().any(|action| matches!(action, Action::Flood { .. } | Action::Forge { .. }))
}

const fn ends_processes(action: &Action) -> bool {
    action.kind().ends_processes()
}

const fn is_request_of_operator(action: &Action) -> bool {
    action.changes_members() || matches!(action, Action::Transfer(_))
}

fn hits_no_message(action: &Action) -> bool {
    use FrameFault::{Corrupt, Delay, Duplicate, Lose, Misdirect, Replay};
    action.on_frames().is_some_and(|(_, fault)| match fault {
        Lose(rate) | Duplicate(rate) | Corrupt(rate, _) | Misdirect(rate) | Replay(rate) => {
            rate == Rate::ZERO
        }
        Delay(_) => false,
    })
}
