//! The reactions that the contracts demand, compared with the records that follow.
//!
//! A defence reacts within the event that calls for it. So demands are met in order, and one that is still
//! open at the next event was ignored.

use super::defence::Defence;
use super::journal::{Journal, Rank};
use squall_core::check::mistake::Wrong;
use squall_core::ids::{Address, RecordId};
use squall_core::trace::{Body, BreakerState, Denial, Loss, Record, Rejection};
use std::collections::VecDeque;
use std::fmt;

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
    of: Defence,
    reaction: Reaction,
    because: &'static str,
}

/// The open demands, and the first breach until it is reported.
#[derive(Clone, Debug, Default)]
pub(super) struct Reactions {
    demands: VecDeque<Demand>,
    breach: Option<Box<(Defence, Wrong)>>,
    /// `None` unless the run is repeated for an explanation.
    pub(super) journal: Option<Box<Journal>>,
}

impl Reactions {
    /// Demands a reaction of a defence, after those that are demanded already.
    pub(super) fn demand(&mut self, of: Defence, reaction: Reaction, because: &'static str) {
        self.demands.push_back(Demand { of, reaction, because });
    }

    /// Adds an event to the history of a defence, if a journal is kept.
    #[inline(always)]
    pub(super) fn note(&mut self, defence: Defence, rank: Rank, what: impl FnOnce() -> String) {
        if let Some(journal) = &mut self.journal {
            journal.add(defence, rank, what());
        }
    }

    /// Takes the last demand back, if it is for this reaction.
    pub(super) fn withdraw(&mut self, reaction: Reaction) {
        self.demands.pop_back_if(|last| last.reaction == reaction);
    }

    /// Notes a breach. `deed` continues a sentence about the owner of the defence.
    #[cold]
    pub(super) fn object(&mut self, defence: Defence, deed: String) {
        self.breach.get_or_insert(Box::new((defence, defence.breach(deed))));
    }

    /// Whether the next records matter: a demand is open, or a breach needs a record to be reported at.
    #[inline(always)]
    pub(super) fn are_awaited(&self) -> bool {
        !self.demands.is_empty() || self.breach.is_some()
    }

    pub(super) fn take_breach(&mut self) -> Option<(Defence, Wrong)> {
        self.breach.take().map(|breach| *breach)
    }

    pub(super) fn clear(&mut self) {
        self.demands.clear();
        self.breach = None;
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
            (Some(Demand { of, reaction, because }), Some((who, shown)))
                if of.owner() == who && shown.meets(reaction) =>
            {
                let rank = if let Reaction::Switch(..) = shown { Rank::Change } else { Rank::Routine };
                self.note(of, rank, || format!("was right to {shown}: {because}"));
            }
            (Some(demand), _) => self.object_to_unmet(demand, shown),
            (None, Some((who, shown))) => {
                if let Some(defence) = shown.needs_demand_of(who, record) {
                    self.note(defence, Rank::Change, || format!("was wrong to {shown}"));
                    self.object(defence, format!("had no reason to {shown}"));
                }
            }
            (None, None) => {}
        }
    }

    #[cold]
    fn object_to_unmet(
        &mut self,
        Demand { of, reaction, because }: Demand,
        shown: Option<(Address, Reaction)>,
    ) {
        let instead = shown.filter(|(who, _)| *who == of.owner()).map(|(_, shown)| shown);
        let is_rejected = instead.is_some_and(|instead| instead.meets(Reaction::Reject(None)));
        self.note(of, Rank::Change, || match instead {
            Some(_) if is_rejected && reaction.meets(Reaction::Reject(None)) => {
                format!("had to {reaction} because {because}, but gave another reason")
            }
            Some(instead) => format!("had to {reaction}, but went on to {instead}"),
            None => format!("had to {reaction} before this, but did not"),
        });

        let deed = match of {
            Defence::Validation(_) if is_rejected => {
                format!("rejected a message for a later flaw, and missed that {because}")
            }
            _ => format!("did not {reaction}, although {because}"),
        };
        self.object(of, deed);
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

    /// The only defence that can allow `who` this reaction; `None` if there are other reasons for it.
    fn needs_demand_of(self, who: Address, record: &Record) -> Option<Defence> {
        match (self, record.body) {
            (Self::Switch(to, _), _) => Some(Defence::Breaker((who, to))),
            // A breaker that is asked always has a demand.
            (_, Body::Shed { to, .. }) if who.as_node().is_some() => Some(Defence::SendQueue((who, to))),
            (Self::Drop(_) | Self::TurnAway(_), _) => Some(Defence::Inbox(who)),
            (Self::Ignore, _) => Some(Defence::Rights(who)),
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
