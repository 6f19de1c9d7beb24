//! The smallest quorums that satisfy all memberships that the next leader may go by at a moment of a run.
//!
//! A membership is stored in a log entry, and nodes have different logs. So until a change is committed,
//! a set of nodes can be relied on to recover only if it is a quorum of both the old and the new members.
//! After that any quorum of the new members has to, also if some of its nodes have not learned them.

use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{NodeState, Premise};
use squall_core::replica::Members;
use squall_core::time::Time;

/// The most quorums that are tried from one moment. Five voters have this many bare quorums.
const MOST_QUORUMS: usize = 10;

/// What these memberships agree on, as premises: which of `count` nodes are voters, learners and no members.
pub(crate) fn premises(memberships: &[Members], count: u32, during: (Time, Time)) -> Vec<Premise> {
    let part = |members: &Members, node| match (members.votes(node), members.contains(node)) {
        (true, _) => NodeState::Voter,
        (false, true) => NodeState::Learner,
        (false, false) => NodeState::NoMember,
    };

    let mut premises = Vec::new();
    for state in [NodeState::Voter, NodeState::Learner, NodeState::NoMember] {
        let is_agreed = |node: &NodeId| memberships.iter().all(|members| part(members, *node) == state);
        premises.extend(Premise::about((1..=count).map(NodeId).filter(is_agreed).collect(), state, during));
    }
    premises
}

/// Sets of nodes that are a quorum of each of these memberships, and have no node to spare.
///
/// For one membership of up to five voters these are all such sets. Otherwise they are a selection that
/// depends on `turn`, so that different runs try different ones.
pub(super) fn bare_quorums(memberships: &[Members], turn: u64) -> Vec<NodeSet> {
    let mut all_voters = NodeSet::EMPTY;
    for members in memberships {
        all_voters = all_voters.union(members.voters).union(members.outgoing);
    }
    let voters: Vec<NodeId> = all_voters.iter().collect();
    let count = voters.len();
    let first_start = (turn % count.max(1) as u64) as usize;

    // Each order in which voters are left out gives a quorum. Of five voters, starting at n1, a stride of one
    // leaves out n1 and n2, and a stride of two n1 and n3. All starts together give all ten pairs.
    let mut quorums = Vec::new();
    for stride in [1, 2] {
        for start in first_start..first_start + count {
            // A stride of two misses half of an even number of voters, so all of them follow once more.
            let around = (0..count).map(|step| voters[(start + step * stride) % count]);
            let order = around.chain(voters.iter().copied());

            let quorum = pare_down(all_voters, order, memberships);
            if quorums.len() < MOST_QUORUMS && !quorums.contains(&quorum) {
                quorums.push(quorum);
            }
        }
    }
    quorums
}

/// Removes nodes from `quorum` in this order, except those without which it would be no quorum of one of the
/// memberships.
fn pare_down(mut quorum: NodeSet, order: impl Iterator<Item = NodeId>, memberships: &[Members]) -> NodeSet {
    for node in order {
        let mut rest = quorum;
        rest.remove(node);
        if memberships.iter().all(|members| members.is_quorum(rest)) {
            quorum = rest;
        }
    }
    quorum
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(ids: impl IntoIterator<Item = u32>) -> Members {
        Members::of_voters(ids.into_iter().map(NodeId))
    }

    #[test]
    fn each_bare_quorum_comes_once() {
        for (size, count) in [(1, 1), (2, 1), (3, 3), (4, 4), (5, 10), (7, MOST_QUORUMS), (31, MOST_QUORUMS)]
        {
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
