//! Who may stand, and how a leader may change the voters (Raft thesis, sections 4.1 to 4.3).

use super::{JudgedStep, Wrong};
use crate::ids::{Index, NodeSet};
use crate::replica::Members;
use crate::view::Succession;

/// A node stands for election. A former voter may have to, as long as its removal is not committed (4.2.2).
#[inline(always)]
pub(super) fn stands(step: &mut JudgedStep<'_>) {
    if !step.view.members.ever_voters.contains(step.node.id) {
        step.object(Wrong::StoodWithoutVote { node: step.node.id });
    }
}

/// A node goes by the members of this entry. Premise: it has appended the entry as the leader, and Squall can
/// read the members in it.
pub(super) fn changes(mut step: JudgedStep<'_>, index: Index) {
    let Some(Succession { old, new, is_old_committed }) = step.view.members.succession(step.node, index)
    else {
        return;
    };

    let node = step.node.id;
    if !quorums_meet(old, new) {
        step.object(Wrong::ChangedTooMuch { node, old, new });
    } else if !is_old_committed && (old.voters, old.outgoing) != (new.voters, new.outgoing) {
        step.object(Wrong::ChangedTooSoon { node, old, new });
    }
}

/// Whether all majorities of some set of old voters meet all those of some set of new voters. A quorum of a
/// joint configuration has a majority of each of its two sets, so one such pair is enough.
fn quorums_meet(old: Members, new: Members) -> bool {
    let sets =
        |members: Members| [members.voters, members.outgoing].into_iter().filter(|set| !set.is_empty());
    sets(old).any(|one| sets(new).any(|other| majorities_meet(one, other)))
}

/// Whether every majority of one set has a node in common with every majority of the other.
fn majorities_meet(one: NodeSet, other: NodeSet) -> bool {
    // To avoid each other, both majorities take as few of the shared nodes as they can.
    let shared = one.intersection(other).len();
    let taken = |set: NodeSet| (set.len() / 2 + 1).saturating_sub(set.len() - shared);
    taken(one) + taken(other) > shared
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::NodeId;

    #[test]
    fn majorities_meet_unless_some_division_of_the_nodes_has_both() {
        let set =
            |bits: u32| -> NodeSet { (1..=5).filter(|id| bits >> (id - 1) & 1 == 1).map(NodeId).collect() };
        let is_majority = |part: u32, all: u32| 2 * (part & all).count_ones() > all.count_ones();
        for one in 1..32 {
            for other in 1..32 {
                let can_avoid = (0..32).any(|part| is_majority(part, one) && is_majority(!part, other));
                assert_eq!(majorities_meet(set(one), set(other)), !can_avoid, "{one:b} {other:b}");
            }
        }
    }
}
