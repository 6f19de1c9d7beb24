//! The ways in which something awaited could have come, each as the set of sources that stood in it.

use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::Members;

/// A set of faults and settings, one bit for each.
pub(super) type Sources = u64;

/// Maximum number of ways that are kept: those with the fewest sources.
const KEPT: usize = 24;

/// The alternative ways to a goal. The goal is reached if any one of them is clear.
///
/// A way with all the sources of another one is dropped: it can only be clear if the other is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Ways(Vec<Sources>);

impl Ways {
    /// No way at all.
    pub(super) const NONE: Self = Self(Vec::new());

    /// A single way that all these sources hinder.
    pub(super) fn one(sources: Sources) -> Self {
        Self(vec![sources])
    }

    /// Whether there is a way, and each way is hindered.
    pub(super) fn are_blocked(&self) -> bool {
        self.0.first().is_some_and(|way| *way != 0)
    }

    /// Whether some way is clear.
    pub(super) fn has_clear(&self) -> bool {
        self.0.first() == Some(&0)
    }

    /// Whether a way is clear once these sources are gone.
    pub(super) fn opens_without(&self, gone: Sources) -> bool {
        self.0.iter().any(|way| way & !gone == 0)
    }

    /// The sources in the ways that no `known` source hinders.
    pub(super) fn without(&self, known: Sources) -> Sources {
        self.0.iter().filter(|way| *way & known == 0).fold(0, |all, way| all | way)
    }

    pub(super) fn retain(&mut self, keep: impl Fn(Sources) -> bool) {
        self.0.retain(|way| keep(*way));
    }

    /// Adds an alternative.
    pub(super) fn add(&mut self, way: Sources) {
        if self.0.iter().any(|other| other & !way == 0) {
            return;
        }
        self.0.retain(|other| way & !other != 0);
        let place = self.0.partition_point(|other| other.count_ones() <= way.count_ones());
        self.0.insert(place, way);
        self.0.truncate(KEPT);
    }

    /// Adds these alternatives, each with `also` in its way.
    pub(super) fn or(&mut self, other: &Self, also: Sources) {
        other.0.iter().for_each(|way| self.add(way | also));
    }

    /// The ways to get both.
    pub(super) fn and(&self, other: &Self) -> Self {
        let mut both = Self::NONE;
        self.0.iter().for_each(|way| both.or(other, *way));
        both
    }

    /// The ways to hear from a quorum. `path` returns the sources that hinder a voter, or `None` if that
    /// voter can't count at all.
    pub(super) fn to_quorum(members: &Members, path: impl Fn(NodeId) -> Option<Sources>) -> Self {
        let ways = Self::to_majority(members.voters, &path);
        if members.is_joint() { ways.and(&Self::to_majority(members.outgoing, &path)) } else { ways }
    }

    fn to_majority(voters: NodeSet, path: &impl Fn(NodeId) -> Option<Sources>) -> Self {
        let mut lacking = voters.len() as usize / 2 + 1;
        // Each set of sources, and the number of voters that it hinders.
        let mut hindered: Vec<(Sources, usize)> = Vec::new();
        for sources in voters.iter().filter_map(path) {
            match hindered.iter_mut().find(|it| it.0 == sources) {
                _ if sources == 0 && lacking == 1 => return Self::one(0),
                _ if sources == 0 => lacking -= 1,
                Some((_, count)) => *count += 1,
                None => hindered.push((sources, 1)),
            }
        }
        // At index N, the ways to get at least N more voters.
        let mut more = vec![Self::NONE; lacking + 1];
        more[0] = Self::one(0);
        for (sources, count) in hindered {
            for wanted in (1..=lacking).rev() {
                let (fewer, rest) = more.split_at_mut(wanted);
                rest[0].or(&fewer[wanted.saturating_sub(count)], sources);
            }
        }
        more.swap_remove(lacking)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::rng::{Stream, below};

    #[test]
    fn two_of_three_voters_are_awaited() {
        let members = Members::of_voters((1..=3).map(NodeId));
        let ways = |paths: [Sources; 3]| Ways::to_quorum(&members, |node| Some(paths[node.slot()])).0;
        assert_eq!(ways([0, 0, 1]), [0], "one voter is not missed");
        assert_eq!(ways([0, 1, 2]), [1, 2], "either would do");
        assert_eq!(ways([0, 1, 3]), [1], "the second source changes nothing");
        assert_eq!(ways([1, 2, 4]), [3, 5, 6], "any two have to go");
    }

    #[test]
    fn a_way_opens_exactly_if_a_quorum_is_clear() {
        for seed in 0..2_000 {
            let mut stream = Stream::new(seed, "ways", 0, 0);
            let mut some = || (1..=6).filter(|_| stream.word() & 1 == 1).map(NodeId).collect::<NodeSet>();
            let members = Members { voters: some(), outgoing: some(), ..Members::default() };
            if members.voters.is_empty() {
                continue;
            }
            let paths = [(); 6]
                .map(|()| Some(stream.word() & stream.word() & 31).filter(|_| below(stream.word(), 8) > 0));
            let ways = Ways::to_quorum(&members, |node| paths[node.slot()]);
            for gone in 0..32 {
                let clear = (1..=6)
                    .map(NodeId)
                    .filter(|node| paths[node.slot()].is_some_and(|path| path & !gone == 0));
                assert_eq!(
                    ways.opens_without(gone),
                    members.is_quorum(clear.collect()),
                    "seed {seed}, without {gone:b}"
                );
            }
        }
    }
}
