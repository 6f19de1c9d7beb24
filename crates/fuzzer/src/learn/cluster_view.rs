//! What the records of a run have shown of its nodes, and the circumstances of situations that follow from
//! it.
//!
//! Circumstances are coarse on purpose. They name no node, term or index, so that different runs can have the
//! same ones. Each is a [`Code`]: a few small facts, packed into one number.

use super::code::Code;
use squall_core::ids::{Index, NodeId, NodeSet, Term, WriteId};
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, MembersPart, Record};

/// The state of a cluster, as far as records have shown it.
pub(super) struct ClusterView {
    /// Each node, by its slot.
    pub(super) nodes: Vec<NodeView>,
    /// The shortest election timeout, against which all times are measured.
    timeout: Duration,
    /// The highest term that had a leader.
    highest_led_term: Term,
    /// The highest index that any node has committed.
    highest_commit: Index,
}

/// The state of a node, as far as records have shown it.
#[derive(Clone, Copy, Default)]
pub(super) struct NodeView {
    pub(super) role: Role,
    pub(super) term: Term,
    /// The index of its last entry.
    pub(super) last_index: Index,
    /// The term of its last entry.
    pub(super) last_term: Term,
    commit: Index,
    /// Its latest write, while that is not durable.
    pub(super) unflushed: Option<WriteId>,
    /// The voters that it goes by.
    pub(super) voters: NodeSet,
    /// The index of the entry that names these voters.
    voters_index: Index,
    /// When it last got a message from another node.
    pub(super) heard_at: Time,
    /// When it last answered a client.
    pub(super) answered_at: Time,
}

/// The order of magnitude of a time, relative to the shortest election timeout. It is 0 below a sixteenth of
/// the timeout, and grows by one each time that the time doubles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Magnitude(pub(super) u64);

impl Magnitude {
    /// The magnitude that begins at a quarter of the timeout.
    pub(super) const QUARTER_TIMEOUT: Self = Self(3);
    /// The magnitude that begins at half of the timeout.
    pub(super) const HALF_TIMEOUT: Self = Self(4);
    /// The greatest magnitude: that of all times from twice the timeout on.
    const TWO_TIMEOUTS: Self = Self(6);

    /// The magnitude of `time` if this is the shortest election timeout.
    fn new(time: Duration, timeout: Duration) -> Self {
        let sixteenth = (timeout.nanos() / 16).max(1);
        match (time.nanos() / sixteenth).checked_ilog2() {
            None => Self(0),
            Some(doublings) => Self(u64::from(doublings) + 1).min(Self::TWO_TIMEOUTS),
        }
    }
}

impl ClusterView {
    pub(super) fn new(plan: &Plan) -> Self {
        let (shortest_timeout, _) = plan.cluster.raft.election_timeout;
        Self {
            nodes: vec![NodeView::default(); plan.cluster.nodes() as usize],
            timeout: shortest_timeout,
            highest_led_term: Term::default(),
            highest_commit: Index::default(),
        }
    }

    /// Brings the view up to date with a record of the node `id`.
    pub(super) fn update(&mut self, id: NodeId, record: &Record) {
        let node = &mut self.nodes[id.slot()];
        match record.body {
            // Contact with other nodes and with clients.
            Body::Delivered { from, .. } if from.as_node().is_some() => node.heard_at = record.time,
            Body::Served { .. } | Body::Acknowledged { .. } => node.answered_at = record.time,

            // The disk. A flush makes all writes up to its own durable.
            Body::Flushed { write } => node.unflushed = node.unflushed.filter(|latest| *latest > write),
            Body::HardStateWritten { write, .. } | Body::SnapshotWritten { write, .. } => {
                node.unflushed = Some(write);
            }

            // The log. A snapshot may commit more than the log has, and then replaces its end.
            Body::Appended { write, index, term, .. } => {
                node.unflushed = Some(write);
                node.last_index = index;
                node.last_term = term;
            }
            Body::Committed { index, term, .. } | Body::Restored { index, term, .. } => {
                node.commit = index;
                if index > node.last_index {
                    node.last_index = index;
                    node.last_term = term;
                }
                self.highest_commit = self.highest_commit.max(index);
            }

            // A node that goes down loses what is not durable, and boots with the rest.
            Body::Crashed | Body::Stopped { .. } => {
                node.role = Role::Follower;
                node.unflushed = None;
                node.commit = Index::ZERO;
            }
            Body::Booted { term, last, .. } => {
                node.term = term;
                node.last_index = last;
            }

            // Its place in the cluster.
            Body::Membership { part: MembersPart::Voters, index, nodes } => {
                node.voters = nodes;
                node.voters_index = index;
            }
            Body::RoleChanged { role, term, .. } => {
                node.role = role;
                node.term = term;
                if role == Role::Leader {
                    self.highest_led_term = self.highest_led_term.max(term);
                }
            }
            _ => {}
        }
    }

    /// The order of magnitude of a time in this cluster.
    pub(super) fn magnitude(&self, time: Duration) -> Magnitude {
        Magnitude::new(time, self.timeout)
    }

    /// Whether a term after the node's own has had a leader.
    pub(super) fn is_superseded(&self, node: &NodeView) -> bool {
        node.term < self.highest_led_term
    }

    /// A node's *standing*: its role, and the ways in which it is behind the cluster or unsure.
    pub(super) fn standing(&self, node: &NodeView) -> Code {
        let lacks_committed_entries = node.last_index < self.highest_commit;
        let ends_with_uncommitted_old_entry = node.last_index > node.commit && node.last_term < node.term;
        let has_uncommitted_voters = node.voters_index > node.commit;

        Code(node.role as u64)
            .and_flag(self.is_superseded(node))
            .and_flag(lacks_committed_entries)
            .and_flag(ends_with_uncommitted_old_entry)
            .and_flag(has_uncommitted_voters)
    }

    /// The *constellation* around a node: how much all nodes disagree, and how many have this node's log.
    ///
    /// Say n1 still leads in term 2, n2 leads n3 in term 3, and only n2 and n3 have the latest entry, of
    /// term 3. For n2 this gives: two terms, two logs, two leaders, and a majority with its log.
    pub(super) fn constellation(&self, node: &NodeView) -> Code {
        let different_terms = self.count_distinct(|other| other.term);
        let different_logs = self.count_distinct(|other| other.last_term);
        let leaders = self.nodes.iter().filter(|other| other.role == Role::Leader).count();

        // The node's log is that of a minority (0), of a majority (1), or of all nodes (2).
        let has_same_log =
            |other: &&NodeView| other.last_term == node.last_term && other.last_index == node.last_index;
        let alike = self.nodes.iter().filter(has_same_log).count();
        let support = if alike == self.nodes.len() { 2 } else { usize::from(alike > self.nodes.len() / 2) };

        Code::EMPTY.and_count(different_terms).and_count(different_logs).and_count(leaders).and_count(support)
    }

    /// The number of different values that `term_of` has among the nodes. It stops at three, since a code
    /// does not tell higher counts apart.
    fn count_distinct(&self, term_of: impl Fn(&NodeView) -> Term) -> usize {
        let mut count = 0;
        for (slot, node) in self.nodes.iter().enumerate() {
            let is_new = self.nodes[..slot].iter().all(|earlier| term_of(earlier) != term_of(node));
            count += usize::from(is_new);
            if count == 3 {
                break;
            }
        }
        count
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn magnitudes_begin_where_their_names_say() {
        let magnitude = |millis| Magnitude::new(Duration::from_millis(millis), Duration::from_millis(160));
        assert_eq!(magnitude(9), Magnitude(0));
        assert_eq!(magnitude(10), Magnitude(1));

        let named =
            [(40, Magnitude::QUARTER_TIMEOUT), (80, Magnitude::HALF_TIMEOUT), (320, Magnitude::TWO_TIMEOUTS)];
        for (millis, expected) in named {
            assert!(magnitude(millis - 1) < expected);
            assert_eq!(magnitude(millis), expected);
        }
        assert_eq!(magnitude(100_000), Magnitude::TWO_TIMEOUTS);
    }
}
