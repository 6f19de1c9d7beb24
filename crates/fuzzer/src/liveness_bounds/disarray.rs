//! Finds the moment of a run at which the terms and the logs of its nodes differ most.
//!
//! Recovery from that moment is the hardest, so [probes](super::probes) begin there.

use super::possible_members::PossibleMembers;
use squall_core::ids::{NodeId, Term};
use squall_core::plan::Plan;
use squall_core::replica::{Members, Role};
use squall_core::time::Time;
use squall_core::trace::{Body, Record};

/// Logs that differ count this many times as much as terms that differ. Terms soon become equal again, but
/// logs need repair.
const WEIGHT_OF_LOGS: usize = 2;

/// A moment at which the nodes differ.
pub(super) struct Disarray {
    /// How much they differ: a weighted count of their different terms and logs.
    degree: usize,
    pub(super) at: Time,
    /// Each membership that a node may go by at that moment.
    pub(super) members: Vec<Members>,
}

/// Observes a run for its greatest disarray.
pub(super) struct DisarrayFinder {
    /// When the faults end. Later moments don't count.
    settles: Time,
    /// The terms of each node, by its slot.
    nodes: Vec<Terms>,
    members: PossibleMembers,
    /// The first of the observed moments that have the highest degree.
    greatest: Option<Disarray>,
}

/// The terms by which nodes are compared.
#[derive(Clone, Copy)]
struct Terms {
    /// The term that the node is in.
    current: Term,
    /// The term of the entry that it appended last.
    of_log: Term,
}

impl DisarrayFinder {
    pub(super) fn new(plan: &Plan) -> Self {
        let initial = Terms { current: Term::ZERO, of_log: Term::ZERO };
        Self {
            settles: plan.settle.map_or(Time::ZERO, |settle| settle.from),
            nodes: vec![initial; plan.cluster.nodes() as usize],
            members: PossibleMembers::new(plan),
            greatest: None,
        }
    }

    /// The greatest disarray before the end of the faults; `None` if no moment was measured.
    pub(super) fn greatest(&self) -> Option<&Disarray> {
        self.greatest.as_ref()
    }

    /// Follows the terms of a node through one of its records.
    #[inline]
    pub(super) fn observe(&mut self, node: NodeId, record: &Record) {
        let Some(terms) = self.nodes.get_mut(node.slot()) else { return };
        self.members.observe(node, record);

        // Measuring takes time, so only elections, crashes and rewritten logs are measured.
        match record.body {
            Body::Appended { term, .. } => terms.of_log = term,
            Body::RoleChanged { role, term, .. } => {
                terms.current = term;
                if role == Role::Leader {
                    self.measure(record.time);
                }
            }
            Body::Crashed | Body::Truncated { .. } | Body::SnapshotWritten { .. } => {
                self.measure(record.time)
            }
            _ => {}
        }
    }

    /// Remembers this moment if the nodes differ more than at any earlier one.
    ///
    /// Nodes in the terms 3, 4 and 5, whose logs end in the terms 2, 2 and 4, have the degree 3 + 2 * 2 = 7.
    fn measure(&mut self, now: Time) {
        if now >= self.settles {
            return;
        }

        let different_terms = self.count_distinct(|terms| terms.current);
        let different_logs = self.count_distinct(|terms| terms.of_log);
        let degree = different_terms + WEIGHT_OF_LOGS * different_logs;
        if self.greatest.as_ref().is_some_and(|greatest| greatest.degree >= degree) {
            return;
        }

        // In the middle of a membership change it is unknown which quorums will count.
        if let Some(members) = self.members.current() {
            self.greatest = Some(Disarray { degree, at: now, members });
        }
    }

    /// The number of different values that `term_of` has among the nodes.
    fn count_distinct(&self, term_of: impl Fn(&Terms) -> Term) -> usize {
        let mut count = 0;
        for (slot, node) in self.nodes.iter().enumerate() {
            let is_new = self.nodes[..slot].iter().all(|earlier| term_of(earlier) != term_of(node));
            count += usize::from(is_new);
        }
        count
    }
}
