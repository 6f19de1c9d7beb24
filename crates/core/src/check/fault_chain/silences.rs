//! The crash, pause or broken link that has left a call unanswered.

use crate::collections::IdMap;
use crate::ids::{Address, RecordId};
use crate::trace::{Body, Record};

/// What keeps calls from being answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Obstacle {
    Node(Address),
    Link(Address, Address),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Silences {
    /// The record at which each obstacle last began, and the one at which it ended.
    periods: IdMap<Obstacle, (RecordId, Option<RecordId>)>,
    /// For each failed call or lost message, the beginning of its obstacle.
    reasons: IdMap<RecordId, RecordId>,
}

impl Silences {
    pub(super) fn reason_for(&self, failure: RecordId) -> Option<RecordId> {
        self.reasons.get(&failure).copied()
    }

    pub(super) fn follow(&mut self, record: &Record) {
        let Record { id, node, .. } = *record;
        match record.body {
            Body::Crashed | Body::Paused => _ = self.periods.insert(Obstacle::Node(node), (id, None)),
            Body::Cut { to } | Body::Clogged { to } => {
                _ = self.periods.insert(Obstacle::Link(node, to), (id, None))
            }
            Body::Booted { .. } | Body::Resumed => self.end(Obstacle::Node(node), id),
            Body::Healed { to } | Body::Unclogged { to } => self.end(Obstacle::Link(node, to), id),
            Body::CallFailed { to, .. } | Body::Lost { to, .. } => {
                // An obstacle counts unless it had ended before the request was sent.
                let obstacles = [Obstacle::Node(to), Obstacle::Link(node, to), Obstacle::Link(to, node)];
                let mut periods = obstacles.iter().filter_map(|obstacle| self.periods.get(obstacle));
                if let Some((began, _)) = periods.find(|(_, ended)| ended.is_none() || *ended > record.cause)
                {
                    self.reasons.insert(id, *began);
                }
            }
            _ => {}
        }
    }

    fn end(&mut self, obstacle: Obstacle, record: RecordId) {
        if let Some((_, ended)) = self.periods.get_mut(&obstacle) {
            ended.get_or_insert(record);
        }
    }
}
