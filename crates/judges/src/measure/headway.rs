//! The pauses in which a node made no headway, and those in which no client asked it. They tell software that
//! is stuck from software that is slow, or that has nothing to do.
//!
//! Only long pauses are kept, so a busy run needs no memory for them.

use squall_core::ids::{Address, Index, NodeId};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};

/// The long pauses between events of one kind.
#[derive(Clone, Debug, Default)]
pub struct Pauses {
    /// The time of the last event.
    last: Time,
    ended: Vec<(Time, Time)>,
}

impl Pauses {
    #[inline(always)]
    fn note(&mut self, now: Time, least: Duration) {
        if now.since(self.last) > least {
            self.ended.push((self.last, now));
        }
        self.last = now;
    }

    /// The parts of the pauses that lie in this period, in order.
    pub fn during(&self, (from, to): (Time, Time)) -> impl Iterator<Item = (Time, Time)> {
        let first = self.ended.partition_point(|pause| pause.1 <= from);
        let pauses = self.ended[first..].iter().copied().chain([(self.last, to)]);
        pauses.take_while(move |pause| pause.0 < to).map(move |pause| (pause.0.max(from), pause.1.min(to)))
    }
}

#[derive(Clone, Debug, Default)]
struct Node {
    /// The highest entry that it has appended in its present role.
    appended: Index,
    /// The last entry of its log.
    last: Index,
    /// When a leader compacted entries that it lacked, and its last entry then. Repetitions are left out.
    outrun: Vec<(Time, Index)>,
    headway: Pauses,
    requests: Pauses,
}

/// Tracks the pauses of each node.
#[derive(Clone, Debug)]
pub struct Headway {
    nodes: Vec<Node>,
    /// Shorter pauses are left out.
    least: Duration,
}

impl Headway {
    pub(crate) fn new(plan: &Plan) -> Self {
        let least = plan.cluster.raft.election_timeout.1.saturating_mul(2);
        Self { nodes: vec![Node::default(); plan.cluster.nodes() as usize], least }
    }

    /// A node has appended an entry. To append the same entries again and again is no headway.
    #[inline(always)]
    pub(crate) fn appended(&mut self, now: Time, node: Address, index: Index) {
        let Some(node) = node.as_node().and_then(|node| self.nodes.get_mut(node.slot())) else { return };
        node.last = index;
        if index > node.appended {
            node.appended = index;
            node.headway.note(now, self.least);
        }
    }

    /// The log of a node ends with this entry, after a start or a snapshot.
    pub(crate) fn log_ends(&mut self, node: NodeId, last: Index) {
        if let Some(node) = self.nodes.get_mut(node.slot()) {
            node.last = last;
        }
    }

    /// The leader has compacted its log up to this entry.
    pub(crate) fn compacted(&mut self, now: Time, index: Index) {
        for node in self.nodes.iter_mut().filter(|node| node.last < index) {
            if node.outrun.last().is_none_or(|(_, last)| *last != node.last) {
                node.outrun.push((now, node.last));
            }
        }
    }

    /// Whether a leader compacted entries that this node lacked in this period, so that it needed a snapshot.
    pub fn was_outrun(&self, node: NodeId, (from, to): (Time, Time)) -> bool {
        let node = &self.nodes[node.slot()];
        // A new member was outrun before it joined. If its log never grew, it still lacked those entries.
        node.outrun.iter().any(|(at, last)| *at <= to && (from <= *at || *last == node.last))
    }

    /// A node has applied an entry, or installed a snapshot.
    #[inline(always)]
    pub(crate) fn applied(&mut self, now: Time, node: NodeId) {
        if let Some(node) = self.nodes.get_mut(node.slot()) {
            node.headway.note(now, self.least);
        }
    }

    /// A node has another role or another leader, who may replace its entries.
    pub(crate) fn changed_role(&mut self, node: NodeId) {
        if let Some(node) = self.nodes.get_mut(node.slot()) {
            node.appended = Index::ZERO;
        }
    }

    /// A request of a client has reached a node.
    #[inline(always)]
    pub(crate) fn asked(&mut self, now: Time, node: NodeId) {
        if let Some(node) = self.nodes.get_mut(node.slot()) {
            node.requests.note(now, self.least);
        }
    }

    /// The pauses in which this node neither appended a further entry nor applied one.
    pub fn standing(&self, node: NodeId) -> &Pauses {
        &self.nodes[node.slot()].headway
    }

    /// The pauses in which no request of a client reached this node.
    pub fn unasked(&self, node: NodeId) -> &Pauses {
        &self.nodes[node.slot()].requests
    }
}
