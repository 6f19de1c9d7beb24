//! The reactions that the contracts demand, compared with the records that follow.
//!
//! A defence reacts within the event that calls for it. So demands are met in order, and one that is still
//! open at the next event was ignored.

use squall_core::check::mistake::Wrong;
use squall_core::ids::{Address, RecordId};
use squall_core::trace::{Body, BreakerState, Denial, Loss, Record, Rejection};
use std::collections::VecDeque;
use std::fmt;

/// A contract. Each is a rule of its own in reports.
#[derive(Clone, Copy, Debug)]
pub(super) enum Contract {
    Breaker,
    Backoff,
    Inbox,
    Validation,
    Rights,
}

/// Something that a defence does. A message in an inbox is known by the record of its sending.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reaction {
    Switch(Address, BreakerState),
    Send(Address),
    Withhold,
    Drop(Option<RecordId>),
    TurnAway(Option<RecordId>),
    /// Rejects a message; without a reason, for any.
    Reject(Option<Rejection>),
    Deny(Denial),
    Accept,
    Ignore,
    Refuse,
    /// Sends a message to anybody.
    Answer,
    /// Drops the message, or turns it away.
    GiveUp(Option<RecordId>),
}

#[derive(Clone, Copy, Debug)]
struct Demand {
    contract: Contract,
    of: Address,
    reaction: Reaction,
    because: &'static str,
}

/// The open demands, and the first breach until it is reported.
#[derive(Clone, Debug, Default)]
pub(super) struct Reactions {
    demands: VecDeque<Demand>,
    breach: Option<Box<Wrong>>,
}

impl Reactions {
    /// Demands a reaction `of` a node or a client, after those that are demanded already.
    pub(super) fn demand(
        &mut self,
        contract: Contract,
        of: Address,
        reaction: Reaction,
        because: &'static str,
    ) {
        self.demands.push_back(Demand { contract, of, reaction, because });
    }

    /// Takes the last demand back, if it is for this reaction.
    pub(super) fn withdraw(&mut self, reaction: Reaction) {
        self.demands.pop_back_if(|last| last.reaction == reaction);
    }

    /// Notes a breach that a contract has found by itself. `deed` continues a sentence about `who`.
    #[cold]
    pub(super) fn object(&mut self, contract: Contract, who: Address, deed: String) {
        self.breach.get_or_insert(Box::new(match contract {
            Contract::Breaker => Wrong::BreakerFailed { who, deed },
            Contract::Backoff => Wrong::BackoffFailed { who, deed },
            Contract::Inbox => Wrong::InboxFailed { who, deed },
            Contract::Validation => Wrong::ValidationFailed { who, deed },
            Contract::Rights => Wrong::RightsFailed { who, deed },
        }));
    }

    /// Whether the next records matter: a demand is open, or a breach needs a record to be reported at.
    #[inline(always)]
    pub(super) fn are_awaited(&self) -> bool {
        !self.demands.is_empty() || self.breach.is_some()
    }

    pub(super) fn take_breach(&mut self) -> Option<Wrong> {
        self.breach.take().map(|breach| *breach)
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// Compares a record with the first open demand.
    pub(super) fn compare(&mut self, record: &Record) {
        let shown = Reaction::shown_by(record);
        let is_new_event =
            matches!(record.body, Body::Delivered { .. } | Body::Woke | Body::FinalNode { .. });
        if shown.is_none() && !is_new_event {
            return;
        }

        match (self.demands.pop_front(), shown) {
            (Some(demand), Some((who, shown))) if demand.of == who && shown.meets(demand.reaction) => {}
            (Some(Demand { contract: Contract::Validation, of, because, .. }), Some((_, shown)))
                if shown.meets(Reaction::Reject(None)) =>
            {
                self.object(
                    Contract::Validation,
                    of,
                    format!("rejected a message for a later flaw, and missed that {because}"),
                );
            }
            (Some(Demand { contract, of, reaction, because }), _) => {
                self.object(contract, of, format!("did not {reaction}, although {because}"));
            }
            (None, Some((who, shown))) => {
                if let Some(contract) = shown.needs_demand_of() {
                    self.object(contract, who, format!("had no reason to {shown}"));
                }
            }
            (None, None) => {}
        }
    }
}

impl Reaction {
    /// The reaction that a record shows, and whose it is.
    fn shown_by(record: &Record) -> Option<(Address, Self)> {
        let reaction = match record.body {
            Body::Lost { to, why: Loss::InboxFull, .. } => return Some((to, Self::Drop(record.cause))),
            Body::Breaker { to, is, .. } => Self::Switch(to, is),
            Body::Sent { to, .. } => Self::Send(to),
            Body::Shed { .. } => Self::Withhold,
            Body::TurnedAway { .. } => Self::TurnAway(record.cause),
            Body::Rejected { why, .. } => Self::Reject(Some(why)),
            Body::Denied { why, .. } => Self::Deny(why),
            Body::Believed { .. } => Self::Accept,
            Body::Stale { .. } => Self::Ignore,
            Body::Refused { .. } => Self::Refuse,
            _ => return None,
        };
        Some((record.node, reaction))
    }

    fn meets(self, demanded: Self) -> bool {
        match (self, demanded) {
            (Self::Send(_), Self::Answer) | (Self::Reject(_) | Self::Deny(_), Self::Reject(None)) => true,
            (Self::Drop(message) | Self::TurnAway(message), Self::GiveUp(meant)) => message == meant,
            _ => self == demanded,
        }
    }

    /// The only contract that can allow this reaction; `None` if there are other reasons for it.
    const fn needs_demand_of(self) -> Option<Contract> {
        match self {
            Self::Switch(..) => Some(Contract::Breaker),
            Self::Drop(_) | Self::TurnAway(_) => Some(Contract::Inbox),
            Self::Ignore => Some(Contract::Rights),
            _ => None,
        }
    }
}

impl fmt::Display for Reaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Switch(to, BreakerState::Open) => write!(f, "open its breaker for {to}"),
            Self::Switch(to, BreakerState::HalfOpen) => write!(f, "make its breaker for {to} half-open"),
            Self::Switch(to, BreakerState::Closed) => write!(f, "close its breaker for {to}"),
            Self::Send(to) => write!(f, "send its request to {to}"),
            Self::Withhold => f.write_str("withhold its request"),
            Self::Drop(sent) | Self::GiveUp(sent) => write!(f, "drop {}", message(sent)),
            Self::TurnAway(sent) => write!(f, "refuse {}", message(sent)),
            Self::Reject(_) | Self::Deny(_) => f.write_str("reject a message"),
            Self::Accept => f.write_str("accept a message"),
            Self::Ignore => f.write_str("ignore a reply"),
            Self::Refuse => f.write_str("redirect a request"),
            Self::Answer => f.write_str("answer"),
        }
    }
}

/// A message in words, by the record of its sending.
pub(super) fn message(sent: Option<RecordId>) -> String {
    sent.map_or("a message".into(), |sent| format!("the message of record {sent}"))
}
