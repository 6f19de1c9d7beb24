//! The settings that defend a cluster against faults, and the acts by which each takes effect.

use super::{Effect, in_words};
use squall_core::plan::{
    Action, Backoff, Clients, Cpu, Implementation, Integrity, Jitter, Lack, Lanes, Plan, Transport,
};
use squall_core::time::Duration;
use squall_core::trace::Act;
use squall_judges::measure::acts::Acts;

/// A setting that defends a cluster or its clients.
pub(super) struct Defence {
    pub(super) name: &'static str,
    /// Whether a plan has it, also by default.
    pub(super) is_on: fn(&Plan) -> bool,
    /// Whether the author of the plan has asked for it. Nobody needs to hear that a default was idle.
    is_chosen: fn(&Plan) -> bool,
    /// The acts by which it takes effect.
    acts: &'static [Act],
    /// Acts that are counted with these, but are no effect by themselves.
    also: &'static [Act],
    why_idle: fn(&Plan, &Acts) -> String,
}

/// All defences: against corruption, unresponsive peers, overload and partitions.
pub(super) const ALL: &[Defence] = &[
    VALIDATION,
    ACCESS_RIGHTS,
    BREAKERS_OF_LEADERS,
    BREAKERS_OF_CLIENTS,
    SEND_QUEUE,
    RECONNECT_BACKOFF,
    BACKOFF,
    BACKOFF_AFTER_SILENCE,
    RETRY_LIMITS,
    SESSIONS,
    INBOX_LIMIT,
    TWO_LANES,
    BACK_PRESSURE,
    PRE_VOTE,
    CHECK_QUORUM,
    STICKINESS,
];

impl Defence {
    pub(super) fn took_effect(&self, acts: &Acts) -> bool {
        self.acts.iter().any(|act| acts.unclaimed(*act) > 0)
    }

    /// What it did in a run of this plan; none if it is off, or an idle default.
    pub(super) fn effect(&self, plan: &Plan, acts: &Acts) -> Option<Effect> {
        let took_effect = self.took_effect(acts);
        let is_worth_a_line = (self.is_on)(plan) && (took_effect || (self.is_chosen)(plan));
        is_worth_a_line.then(|| {
            let counts: Vec<_> =
                self.acts.iter().chain(self.also).map(|act| (*act, acts.unclaimed(*act))).collect();
            let text = if took_effect { in_words(&counts) } else { (self.why_idle)(plan, acts) };
            Effect { name: self.name.into(), action: None, took_effect, text, counts }
        })
    }
}

const VALIDATION: Defence = Defence {
    name: "validation",
    is_on: |_| true,
    is_chosen: |plan| {
        let is_needed = damages_messages(plan) && plan.network.transport != Transport::Tcp;
        is_needed || matches!(plan.cluster.integrity, Integrity::Keyed { .. })
    },
    acts: &[Act::Rejected],
    also: &[Act::Believed],
    why_idle: |plan, acts| {
        let believed = acts.unclaimed(Act::Believed);
        let help = match plan.cluster.integrity {
            _ if !damages_messages(plan) => {
                return "no fault damages messages; add `Corrupt` or `Forge`".into();
            }
            _ if believed == 0 && plan.network.transport == Transport::Tcp => {
                return "TCP discards damaged packets first; write `transport: ProxiedTcp`".into();
            }
            _ if believed == 0 => return "it found no message to reject".into(),
            Integrity::Unchecked => "set `integrity: Crc32c`",
            _ => "forgers are stopped only by `integrity: Keyed`",
        };
        format!("{}; {help}", in_words(&[(Act::Believed, believed), (Act::Rejected, 0)]))
    },
};

const ACCESS_RIGHTS: Defence = Defence {
    name: "access rights",
    is_on: |_| true,
    is_chosen: |plan| plan.actions().any(|action| matches!(action, Action::Forge { .. })),
    acts: &[Act::Denied],
    also: &[],
    why_idle: |_, _| "no message that passed validation lacked a right".into(),
};

pub(super) const BREAKERS_OF_LEADERS: Defence = Defence {
    name: "breakers of leaders",
    is_on: |plan| plan.cluster.rpc.breaker.is_some(),
    is_chosen: |_| true,
    acts: &[Act::CallSpared],
    also: &[Act::BreakerOpened],
    why_idle: |plan, acts| match acts.unclaimed(Act::BreakerOpened) {
        0 => NEVER_OPENED.into(),
        _ if plan.clients.is_some() => "they opened, but had no entries or snapshots to hold back".into(),
        _ => "they opened, but had no entries or snapshots to hold back; add `clients` that write".into(),
    },
};

const BREAKERS_OF_CLIENTS: Defence = Defence {
    name: "breakers of clients",
    is_on: |plan| has_clients(plan, |clients| clients.breaker.is_some()),
    is_chosen: |_| true,
    acts: &[Act::ClientCallSpared],
    also: &[Act::ClientBreakerOpened],
    why_idle: |_, acts| match acts.unclaimed(Act::ClientBreakerOpened) {
        0 => NEVER_OPENED.into(),
        _ => "they opened, but no client wanted to call those nodes during the `cool_down`".into(),
    },
};

const NEVER_OPENED: &str = "none opened, since too few calls to one node failed for `window` and `open_at`";

const SEND_QUEUE: Defence = Defence {
    name: "send queue",
    is_on: |plan| plan.cluster.rpc.send_queue.is_some(),
    is_chosen: |_| true,
    acts: &[Act::NotQueued],
    also: &[],
    why_idle: |_, _| "no more than `send_queue` requests waited for one peer".into(),
};

const RECONNECT_BACKOFF: Defence = Defence {
    name: "reconnect backoff",
    is_on: |plan| plan.cluster.rpc.reconnect_backoff.is_some(),
    is_chosen: |_| true,
    acts: &[Act::Withheld],
    also: &[],
    why_idle: |_, _| "no node called a peer that had been down or cut off".into(),
};

const BACKOFF: Defence = Defence {
    name: "backoff",
    is_on: |plan| plan.clients.is_some(),
    is_chosen: |plan| has_clients(plan, |clients| has_own_waits(&clients.backoff)),
    acts: &[Act::Waited],
    also: &[],
    why_idle: |plan, _| {
        let why = "no client waited to retry after the cold start";
        match has_clients(plan, |clients| clients.retry_after.is_some()) {
            true => why.into(),
            false => format!("{why}; without `retry_after` clients repeat only refused requests"),
        }
    },
};

/// It has a line of its own, because the waits after refusals would hide that an overload gets none.
const BACKOFF_AFTER_SILENCE: Defence = Defence {
    name: "backoff after silence",
    is_on: |plan| has_clients(plan, |clients| clients.retry_after.is_some() || clients.backoff.after_silence),
    is_chosen: |plan| {
        has_clients(plan, |clients| clients.backoff.after_silence || has_own_waits(&clients.backoff))
    },
    acts: &[Act::NotRepeatedAtOnce],
    also: &[],
    why_idle: |plan, _| match plan.clients.as_ref().and_then(Lack::of_backoff_after_silence) {
        Some(lack) => lack.to_string(),
        None => "no request stayed unanswered for `retry_after`".into(),
    },
};

const RETRY_LIMITS: Defence = Defence {
    name: "retry limits",
    is_on: |plan| {
        has_clients(plan, |clients| clients.backoff.attempts.is_some() || clients.backoff.budget.is_some())
    },
    is_chosen: |_| true,
    acts: &[Act::Forgone],
    also: &[],
    why_idle: |_, _| "no client used up its `attempts` or its `budget`".into(),
};

pub(super) const SESSIONS: Defence = Defence {
    name: "sessions",
    is_on: |plan| has_clients(plan, |clients| clients.sessions.is_some()),
    is_chosen: |_| true,
    acts: &[Act::Deduplicated],
    also: &[],
    why_idle: |plan, _| match has_clients(plan, |clients| clients.retry_after.is_some()) {
        true => "they answered no repeated command".into(),
        false => "they answered no repeated command; clients repeat after `retry_after`".into(),
    },
};

const INBOX_LIMIT: Defence = Defence {
    name: "inbox limit",
    is_on: |_| true,
    is_chosen: |plan| {
        let Cpu { inbox, when_full, .. } = plan.cluster.cpu;
        (inbox, when_full) != (Cpu::FREE.inbox, Cpu::FREE.when_full)
    },
    acts: &[Act::TurnedAway, Act::Overflowed],
    also: &[],
    why_idle: |plan, _| unless_messages_are_free(plan, "no inbox was full; lower `inbox`, or add load"),
};

const TWO_LANES: Defence = Defence {
    name: "two lanes",
    is_on: |plan| plan.cluster.cpu.lanes == Lanes::Two,
    is_chosen: |_| true,
    acts: &[Act::Prioritised],
    also: &[],
    why_idle: |plan, _| {
        unless_messages_are_free(plan, "no message of a node found a client's request waiting")
    },
};

const BACK_PRESSURE: Defence = Defence {
    name: "back-pressure",
    is_on: |plan| plan.cluster.raft.flow.max_uncommitted_bytes.is_some(),
    is_chosen: |_| true,
    acts: &[Act::PutOff],
    also: &[],
    why_idle: |_, _| "no leader refused a request; lower `max_uncommitted_bytes`, or add load".into(),
};

pub(super) const PRE_VOTE: Defence = Defence {
    name: "pre-vote",
    is_on: |plan| plan.cluster.raft.pre_vote,
    is_chosen: imitates_no_system,
    acts: &[Act::PreCandidacy],
    also: &[Act::PreVoteLost],
    why_idle: |_, _| "no node asked for pre-votes after the first election".into(),
};

pub(super) const CHECK_QUORUM: Defence = Defence {
    name: "check-quorum",
    is_on: |plan| plan.cluster.raft.check_quorum,
    is_chosen: imitates_no_system,
    acts: &[Act::Resigned],
    also: &[],
    why_idle: |_, _| "no leader stepped down for lack of a quorum".into(),
};

const STICKINESS: Defence = Defence {
    name: "stickiness",
    // Other software does not say why it ignores a candidate.
    is_on: |plan| plan.cluster.raft.sticky && plan.cluster.implementation == Implementation::Squall,
    is_chosen: imitates_no_system,
    acts: &[Act::VoteIgnored],
    also: &[],
    why_idle: |_, _| "no node ignored a candidate for its leader's sake".into(),
};

fn has_clients(plan: &Plan, condition: fn(&Clients) -> bool) -> bool {
    plan.clients.as_ref().is_some_and(condition)
}

/// A cluster that is like a real system inherits options which its author has not asked for.
const fn imitates_no_system(plan: &Plan) -> bool {
    plan.cluster.system.is_none()
}

fn damages_messages(plan: &Plan) -> bool {
    plan.actions().any(|action| action.kind().falsifies_messages())
}

/// Whether the waits differ from those of a scenario without `backoff`.
fn has_own_waits(backoff: &Backoff) -> bool {
    (backoff.base, backoff.cap, backoff.jitter)
        != (Duration::from_millis(20), Duration::from_secs(2), Jitter::Full)
}

/// This reason for an idle inbox, or the more basic one that no message can wait.
fn unless_messages_are_free(plan: &Plan, why: &str) -> String {
    match plan.machines().any(|machine| machine.has_inbox()) {
        true => why.into(),
        false => "messages cost no time, so none waits; add `cost_per_frame: \"200us\"` to `host`".into(),
    }
}
