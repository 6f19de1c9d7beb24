//! Finds the moment of a run at which the terms, logs and members of its nodes differ most.
//!
//! Recovery from that moment is the hardest, so [probes](super::probes) begin there.

use squall_core::ids::{NodeSet, Term};
use squall_core::plan::Plan;
use squall_core::replica::{ChangeStep, Members, Role};
use squall_core::time::Time;
use squall_core::trace::{Body, Record};
use squall_core::view::{Node, View};

/// Logs that differ count this many times as much as terms that differ. Terms soon become equal again, but
/// logs need repair.
const WEIGHT_OF_LOGS: usize = 2;

/// The same for a voter that does not go by the committed members. That is rare, and outweighs the others.
const WEIGHT_OF_MEMBERS: usize = 8;

/// A moment at which the nodes differ.
pub(super) struct Disarray {
    /// How much they differ: a weighted count of their different terms, logs and members.
    degree: usize,
    pub(super) at: Time,
    /// Each membership that the next leader may go by at that moment.
    pub(super) members: Vec<Members>,
}

/// Observes a run for its greatest disarray.
pub(super) struct DisarrayFinder {
    /// When the faults end. Later moments don't count.
    settles: Time,
    /// The leaders that are making a change of members.
    changing_leaders: NodeSet,
    /// The first of the observed moments that have the highest degree.
    greatest: Option<Disarray>,
}

impl DisarrayFinder {
    pub(super) fn new(plan: &Plan) -> Self {
        Self {
            settles: plan.settle.map_or(Time::ZERO, |settle| settle.from),
            changing_leaders: NodeSet::EMPTY,
            greatest: None,
        }
    }

    /// The greatest disarray before the end of the faults; `None` if no moment was measured.
    pub(super) fn greatest(&self) -> Option<&Disarray> {
        self.greatest.as_ref()
    }

    /// Takes the next record. The view shows the nodes just after it.
    #[inline]
    pub(super) fn observe(&mut self, view: &View, record: &Record) {
        let Some(node) = record.node.as_node() else { return };
        match record.body {
            Body::Change { step: ChangeStep::Begun, .. } => self.changing_leaders.insert(node),

            // Measuring takes time, so only changes, crashes, elections and rewritten logs are measured.
            Body::Change { step: ChangeStep::Done | ChangeStep::Aborted(_), .. } | Body::Crashed => {
                self.changing_leaders.remove(node);
                self.measure(view, record.time);
            }
            Body::RoleChanged { role: Role::Leader, .. }
            | Body::Truncated { .. }
            | Body::SnapshotWritten { .. } => self.measure(view, record.time),
            _ => {}
        }
    }

    /// Remembers this moment if the nodes differ more than at any earlier one.
    ///
    /// Nodes in the terms 3, 4 and 5, whose logs end in the terms 2, 2 and 4, have the degree 3 + 2 * 2 = 7.
    fn measure(&mut self, view: &View, now: Time) {
        // In the middle of a membership change it is unknown which quorums will count.
        if now >= self.settles || !self.changing_leaders.is_empty() {
            return;
        }

        let different_terms = count_distinct(&view.nodes, Node::term);
        let different_logs = count_distinct(&view.nodes, |node| node.last_entry().0);
        let committed = view.members.last_committed();
        let uninformed =
            view.nodes.iter().filter(|node| committed.votes(node.id) && *node.members() != committed);
        let degree =
            different_terms + WEIGHT_OF_LOGS * different_logs + WEIGHT_OF_MEMBERS * uninformed.count();
        if self.greatest.as_ref().is_some_and(|greatest| greatest.degree >= degree) {
            return;
        }

        let members = view.members.possible();
        if members == [committed] || !has_unwitting_voter(&view.nodes) {
            self.greatest = Some(Disarray { degree, at: now, members });
        }
    }
}

/// Whether a node votes by another node's log but not by its own, which ends in a later term. It then neither
/// campaigns nor grants that node's request, so a quorum that needs it may never elect a leader.
/// That is no excuse once the members are committed: the best log of each quorum names them.
fn has_unwitting_voter(nodes: &[Node]) -> bool {
    let is_outdated_for = |other: &Node, node: &Node| {
        other.members().votes(node.id) && other.last_entry().0 < node.last_entry().0
    };
    let mut non_voters = nodes.iter().filter(|node| !node.members().votes(node.id));
    non_voters.any(|node| nodes.iter().any(|other| is_outdated_for(other, node)))
}

/// The number of different values that `term_of` has among the nodes.
fn count_distinct(nodes: &[Node], term_of: impl Fn(&Node) -> Term) -> usize {
    let mut count = 0;
    for (slot, node) in nodes.iter().enumerate() {
        let is_new = nodes[..slot].iter().all(|earlier| term_of(earlier) != term_of(node));
        count += usize::from(is_new);
    }
    count
}
