//! The members that may count at a moment of a run, and the smallest quorums that satisfy all of them.

use squall_core::ids::{Index, NodeId, NodeSet, Term};
use squall_core::plan::Plan;
use squall_core::replica::{ChangeStep, Members};
use squall_core::trace::{Body, MembersPart, Record};

/// Maximum number of quorums that are tried from one moment: all those of five voters.
const QUORUMS: usize = 10;

/// Follows the entries that name members.
pub(super) struct PossibleMembers {
    /// The last two that are committed, and all that may follow them. Where members count once they are
    /// applied, a node may still go by those before the last.
    named: Vec<Named>,
    /// The parts of the members that are being recorded. Their voters come last.
    parts: Members,
    /// The term of the entry that was appended last, anywhere.
    appended: Term,
    /// The leaders that are making a change.
    changing: NodeSet,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Named {
    entry: (Index, Term),
    members: Members,
    is_committed: bool,
}

impl PossibleMembers {
    pub(super) fn new(plan: &Plan) -> Self {
        let initial =
            Named { entry: Default::default(), members: plan.cluster.members(), is_committed: true };
        Self {
            named: vec![initial],
            parts: Members::default(),
            appended: Term::ZERO,
            changing: NodeSet::EMPTY,
        }
    }

    #[inline]
    pub(super) fn observe(&mut self, node: NodeId, record: &Record) {
        match record.body {
            Body::Appended { term, .. } => self.appended = term,
            Body::MembersWritten { part, index, nodes, in_snapshot: false } => {
                self.written(part, index, nodes)
            }
            Body::Committed { index, term, .. } if self.named.len() > 1 => self.committed((index, term)),
            Body::Change { step: ChangeStep::Begun, .. } => self.changing.insert(node),
            Body::Change { step: ChangeStep::Done | ChangeStep::Aborted(_), .. } | Body::Crashed => {
                self.changing.remove(node);
            }
            _ => {}
        }
    }

    fn written(&mut self, part: MembersPart, index: Index, nodes: NodeSet) {
        match part {
            MembersPart::Learners => self.parts.learners = nodes,
            MembersPart::Outgoing => self.parts.outgoing = nodes,
            MembersPart::Voters => {
                let members = Members { voters: nodes, ..std::mem::take(&mut self.parts) };
                let entry = (index, self.appended);
                let is_known = self.named.iter().any(|named| named.entry == entry);
                if !is_known && index > self.named[0].entry.0 {
                    self.named.push(Named { entry, members, is_committed: false });
                }
            }
        }
    }

    fn committed(&mut self, entry: (Index, Term)) {
        let is_new = |named: &Named| named.entry == entry && !named.is_committed;
        let Some(place) = self.named.iter().position(is_new) else { return };

        let before = self.named.iter().rfind(|named| named.is_committed).copied();
        let latest = Named { is_committed: true, ..self.named[place] };
        self.named.retain(|named| named.entry.0 > entry.0);
        self.named.splice(..0, before.into_iter().chain([latest]));
    }

    /// All members that may count now; `None` if a leader may still go on to others.
    pub(super) fn now(&self) -> Option<Vec<Members>> {
        self.changing.is_empty().then(|| self.named.iter().map(|named| named.members).collect())
    }
}

/// Sets of nodes that are a quorum of all these members, and have no node to spare. For up to five voters
/// that are always the same these are all such sets; otherwise some that depend on `turn`.
pub(super) fn bare_quorums(possible: &[Members], turn: u64) -> Vec<NodeSet> {
    let of_each = possible.iter().map(|members| members.voters.union(members.outgoing));
    let voters: Vec<NodeId> = of_each.fold(NodeSet::EMPTY, NodeSet::union).iter().collect();
    let is_quorum = |nodes: NodeSet| possible.iter().all(|members| members.is_quorum(nodes));

    // Each voter in turn is left out if the rest is still a quorum.
    let pared = |order: &mut dyn Iterator<Item = usize>| {
        let mut quorum: NodeSet = voters.iter().copied().collect();
        for place in order {
            let mut rest = quorum;
            rest.remove(voters[place % voters.len()]);
            quorum = if is_quorum(rest) { rest } else { quorum };
        }
        quorum
    };

    // Steps of one and of two around the voters reach every pair of five.
    let count = voters.len();
    let first = (turn % count.max(1) as u64) as usize;
    let mut quorums = Vec::new();
    for stride in [1, 2] {
        for start in first..first + count {
            let quorum = pared(&mut (0..count).map(|step| start + step * stride).chain(0..count));
            if quorums.len() < QUORUMS && !quorums.contains(&quorum) {
                quorums.push(quorum);
            }
        }
    }
    quorums
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(ids: impl IntoIterator<Item = u32>) -> Members {
        Members::of_voters(ids.into_iter().map(NodeId))
    }

    #[test]
    fn each_bare_quorum_comes_once() {
        for (size, count) in [(1, 1), (2, 1), (3, 3), (4, 4), (5, 10), (7, QUORUMS), (31, QUORUMS)] {
            let all = bare_quorums(&[voters(1..=size)], 12);
            assert_eq!(all.len(), count, "{size} voters");
            for (place, quorum) in all.iter().enumerate() {
                assert_eq!(quorum.len(), size / 2 + 1);
                assert!(quorum.iter().all(|node| node.0 <= size) && !all[..place].contains(quorum));
            }
        }
    }

    #[test]
    fn during_a_change_a_quorum_satisfies_the_old_voters_and_the_new() {
        let (old, new) = (voters([1, 2, 3]), voters([3, 4, 5]));
        let all = bare_quorums(&[old, new], 0);
        assert!(all.iter().all(|quorum| old.is_quorum(*quorum) && new.is_quorum(*quorum)));

        let sizes = || all.iter().map(|quorum| quorum.len());
        assert_eq!((sizes().min(), sizes().max()), (Some(3), Some(4)));
    }
}
