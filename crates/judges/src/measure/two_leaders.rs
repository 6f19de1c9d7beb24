//! The periods in which two nodes both acted as leader.
//!
//! That is no violation if their terms differ: a leader that is cut off goes on until it hears of its
//! successor. But it takes requests that it can never commit, and may answer stale reads.

use super::leadership::Places;
use squall_core::ids::NodeSet;
use squall_core::time::{Duration, Time};

/// A period in which the same two or more nodes were running in the role of leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TwoLeaders {
    /// These nodes.
    pub nodes: NodeSet,
    /// The beginning.
    pub from: Time,
    /// The end, or that of the run.
    pub to: Time,
}

impl TwoLeaders {
    /// How long it lasted.
    pub const fn length(&self) -> Duration {
        self.to.since(self.from)
    }
}

/// Records these periods.
#[derive(Clone, Debug, Default)]
pub(crate) struct Overlaps {
    ended: Vec<TwoLeaders>,
    /// Its `to` is not known yet.
    open: Option<TwoLeaders>,
}

impl Overlaps {
    /// Looks at the leaders at the end of an instant.
    pub(crate) fn settle(&mut self, at: Time, places: &Places) {
        let nodes = places.acting_leaders();
        let over = self.open.take_if(|open| open.nodes != nodes);
        self.ended.extend(over.map(|over| TwoLeaders { to: at, ..over }));
        if nodes.len() > 1 {
            self.open.get_or_insert(TwoLeaders { nodes, from: at, to: at });
        }
    }

    /// All periods of a run that ended at `end`, in order.
    pub(crate) fn all(&self, end: Time) -> Vec<TwoLeaders> {
        let open = self.open.filter(|open| open.from < end).map(|open| TwoLeaders { to: end, ..open });
        self.ended.iter().copied().chain(open).collect()
    }
}
