//! How long members take to catch up after they are back.
//!
//! Reports and the table of failure modes both take that figure from here. `docs/reference/metrics.md`
//! defines it.

use super::lags::Lags;
use super::leadership::Places;
use squall_core::collections::SharedSort;
use squall_core::ids::{Index, NodeId, NodeSet};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Record};

/// The time from a member's return until it had applied all that was committed by then.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CatchUp {
    /// The member.
    pub node: NodeId,
    /// When it was back.
    pub from: Time,
    /// When it had caught up, or the run ended.
    pub to: Time,
    /// False if the run ended first.
    pub is_finished: bool,
    /// The number of committed entries that it had missed.
    pub entries: u64,
    /// Whether it installed a snapshot meanwhile.
    pub by_snapshot: bool,
}

impl CatchUp {
    /// How long it took; a lower bound if it is unfinished.
    pub const fn length(&self) -> Duration {
        self.to.since(self.from)
    }
}

/// The cluster at one moment.
#[derive(Clone, Copy)]
pub(super) struct Cluster<'a> {
    /// The effective leader, or else the last one.
    pub(super) leader: NodeId,
    pub(super) places: &'a Places,
    pub(super) lags: &'a Lags,
}

impl Cluster<'_> {
    /// Whether a node is a member whose process runs, and which the leader's messages can reach.
    fn is_present(&self, node: NodeId) -> bool {
        self.lags.is_member(node) && self.places.can_act(node) && self.places.is_linked(self.leader, node)
    }

    /// The nodes for which this record ends some trouble: their own, or that of their link to the leader.
    fn relieved_by(&self, record: &Record) -> NodeSet {
        match record.body {
            Body::Booted { .. } | Body::Resumed => record.node.as_node().into_iter().collect(),
            Body::FaultEnded { action, nodes, .. } if !action.is_done_at_once() => nodes,
            Body::Healed { to } | Body::Unclogged { to } | Body::Relieved { to } => {
                match record.node.as_node().zip(to.as_node()) {
                    Some((one, other) | (other, one)) if one == self.leader => NodeSet::from_iter([other]),
                    _ => NodeSet::EMPTY,
                }
            }
            _ => NodeSet::EMPTY,
        }
    }
}

/// Follows the members that are catching up.
#[derive(Clone, Debug, Default)]
pub(super) struct CatchUps {
    finished: Vec<CatchUp>,
    /// Each with the entry that its member has to apply.
    open: Vec<(CatchUp, Index)>,
}

impl CatchUps {
    /// Handles a record by which members may be back. `cluster` has taken that record already.
    pub(super) fn take(&mut self, record: &Record, cluster: Cluster<'_>) {
        let now = record.time;
        for node in cluster.relieved_by(record).iter().filter(|node| cluster.is_present(*node)) {
            // Only its last return counts, since the time before was not all its own.
            self.open.retain(|(open, _)| open.node != node);

            if let Some((entries, last)) = cluster.lags.missed(now, node) {
                let open =
                    CatchUp { node, from: now, to: now, is_finished: false, entries, by_snapshot: false };
                self.open.push((open, last));
            }
        }
    }

    /// A node has applied this entry.
    #[inline(always)]
    pub(super) fn applied(&mut self, now: Time, node: NodeId, index: Index) {
        if !self.open.is_empty() {
            self.finish(now, node, index);
        }
    }

    /// A node installs a leader's snapshot up to this entry.
    pub(super) fn installed(&mut self, now: Time, node: NodeId, index: Index) {
        for (open, _) in self.open.iter_mut().filter(|(open, _)| open.node == node) {
            open.by_snapshot = true;
        }
        self.finish(now, node, index);
    }

    #[cold]
    fn finish(&mut self, now: Time, node: NodeId, index: Index) {
        let done = self.open.extract_if(.., |(open, last)| open.node == node && *last <= index);
        self.finished.extend(done.map(|(open, _)| CatchUp { to: now, is_finished: true, ..open }));
    }

    /// All of a run that ended at `end`, in the order in which they began. A member that is away again at the
    /// end has no unfinished one.
    pub(super) fn all(&self, end: Time, cluster: Cluster<'_>) -> Vec<CatchUp> {
        let open = self.open.iter().map(|(open, _)| CatchUp { to: end, ..*open });
        let open = open.filter(|open| open.from < end && cluster.is_present(open.node));

        let mut all: Vec<CatchUp> = self.finished.iter().copied().chain(open).collect();
        all.sort_shared_by_key(|catch_up| (catch_up.from, catch_up.node));
        all
    }
}
