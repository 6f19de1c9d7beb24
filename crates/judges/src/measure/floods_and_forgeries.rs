//! Messages from outside the cluster and its clients: floods and forgeries. They are counted separately, so
//! that they don't distort the figures of nodes and clients.

use serde::Serialize;
use squall_core::collections::IdMap;
use squall_core::ids::{Address, RecordId, RequestId};
use squall_core::trace::{Body, Record};
use std::collections::BTreeSet;

/// The requests of floods, by outcome. Some have none: they were in an inbox when the run ended or the
/// machine lost power.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Flooded {
    /// How many were sent.
    pub sent: u64,
    /// Those that found their machine down, or no room in its inbox.
    pub lost: u64,
    /// Those that were answered at once, for lack of room.
    pub turned_away: u64,
    /// Those that a node refused, since it did not lead or was busy.
    pub refused: u64,
    /// Those that a leader appended to its log.
    pub accepted: u64,
    /// Those of them that were acknowledged as done.
    pub acknowledged: u64,
}

/// Tracks the requests of floods.
#[derive(Clone, Debug, Default)]
pub(crate) struct Floods {
    pub(crate) counts: Flooded,
    /// The record of the last delivered request. It is the cause of the node's immediate decision.
    taken_up: Option<RecordId>,
    /// Requests that are in a log but not yet acknowledged, by leader.
    open: BTreeSet<(Address, RequestId)>,
}

impl Floods {
    /// Whether any has begun.
    #[inline]
    pub(crate) fn exist(&self) -> bool {
        self.counts.sent > 0
    }

    /// Handles a record of a flood's message, or of an answer to one.
    #[cold]
    pub(crate) fn take(&mut self, record: &Record) {
        let sent_by_them = record.node == Address::CROWD;
        match record.body {
            Body::Sent { .. } => self.counts.sent += u64::from(sent_by_them),
            Body::Lost { .. } => self.counts.lost += 1,
            Body::Delivered { .. } => self.taken_up = Some(record.id),
            Body::TurnedAway { .. } => self.counts.turned_away += 1,
            _ => {}
        }
    }

    /// Counts a node's decision if it is about a flood's request, and returns whether it is.
    #[cold]
    pub(crate) fn decided(&mut self, record: &Record) -> bool {
        let asked = record.cause.is_some() && record.cause == self.taken_up;
        match record.body {
            Body::Refused { .. } if asked => self.counts.refused += 1,
            Body::Accepted { request, .. } if asked => {
                self.counts.accepted += 1;
                self.open.insert((record.node, request));
            }
            Body::Acknowledged { request, .. } if self.open.remove(&(record.node, request)) => {
                self.counts.acknowledged += 1;
            }
            _ => return false,
        }
        true
    }

    /// Forgets the requests of a node that crashed or stopped: it has lost them, and numbers requests anew.
    pub(crate) fn forget(&mut self, node: Address) {
        self.open.retain(|(asked, _)| *asked != node);
    }
}

/// Forged messages that have not arrived yet. They arrive at once, unless they have to wait for the process.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forgeries {
    under_way: IdMap<RecordId, ()>,
}

impl Forgeries {
    /// Whether there are any.
    #[inline]
    pub(crate) fn exist(&self) -> bool {
        !self.under_way.is_empty()
    }

    /// Notes the record in which a stranger sent a message.
    pub(crate) fn begin(&mut self, forged: RecordId) {
        self.under_way.insert(forged, ());
    }

    /// Whether a delivered or lost message was forged, given the record of its sending.
    #[cold]
    pub(crate) fn end(&mut self, sent: Option<RecordId>) -> bool {
        sent.is_some_and(|sent| self.under_way.remove(&sent).is_some())
    }
}
