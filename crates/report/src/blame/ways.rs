//! The ways in which something awaited could have come, each as the set of sources that stood in it.
//!
//! A source is a fault or a setting. Say that a leader needs the answer of one of two followers, that a crash
//! hinders the first, and that a cut and a slow disk hinder the second. Then there are two ways: `{crash}`
//! and `{cut, slow disk}`. A way without sources is *clear*.

use super::sources::Sources;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::Members;

/// Maximum number of ways that are kept: those with the fewest sources. A large cluster has too many quorums
/// to keep a way for each.
const MAX_WAYS: usize = 24;

/// The alternative ways to a goal. The goal is reached if any one of them is clear.
///
/// - The ways are sorted by their numbers of sources, the smallest first.
/// - No way has all the sources of another one: it could only be clear if the other were.
/// - So a clear way is always the only one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Ways(Vec<Sources>);

impl Ways {
    /// No way at all. Nothing can be blamed for that, so it does not count as blocked.
    pub(super) const NONE: Self = Self(Vec::new());

    /// A single way that all these sources hinder.
    pub(super) fn one(sources: Sources) -> Self {
        Self(vec![sources])
    }

    /// A single way that nothing hinders.
    pub(super) fn clear() -> Self {
        Self::one(Sources::NONE)
    }

    /// Whether there is a way, and each way is hindered.
    pub(super) fn are_blocked(&self) -> bool {
        self.0.first().is_some_and(|smallest| !smallest.is_empty())
    }

    /// Whether some way is clear.
    pub(super) fn has_clear(&self) -> bool {
        self.0.first().is_some_and(|smallest| smallest.is_empty())
    }

    /// These ways if they are blocked, and otherwise no way at all.
    pub(super) fn only_if_blocked(mut self) -> Self {
        if self.has_clear() {
            self.0.clear();
        }
        self
    }

    /// Whether a way is clear once these sources are gone.
    pub(super) fn open_without(&self, gone: Sources) -> bool {
        self.0.iter().any(|way| gone.contains_all(*way))
    }

    /// The sources that stand in any of the ways.
    pub(super) fn sources(&self) -> Sources {
        self.0.iter().copied().collect()
    }

    /// The sources that stand in those ways in which no `known` source stands.
    ///
    /// For the ways `{a, b}` and `{c}`, with `a` known, this is `{c}`.
    pub(super) fn sources_unexplained_by(&self, known: Sources) -> Sources {
        self.0.iter().copied().filter(|way| !way.intersects(known)).collect()
    }

    /// Keeps only the ways that meet a condition.
    pub(super) fn retain(&mut self, keep: impl Fn(Sources) -> bool) {
        self.0.retain(|way| keep(*way));
    }

    /// Adds an alternative.
    pub(super) fn add(&mut self, way: Sources) {
        // If one way has all the sources of another, only the smaller way matters.
        if self.0.iter().any(|known| way.contains_all(*known)) {
            return;
        }
        self.0.retain(|known| !known.contains_all(way));

        let place = self.0.partition_point(|known| known.len() <= way.len());
        self.0.insert(place, way);
        self.0.truncate(MAX_WAYS);
        debug_assert!(!way.is_empty() || self.0.len() == 1, "a clear way replaces all others");
    }

    /// Adds these alternatives.
    pub(super) fn add_all(&mut self, others: &Self) {
        self.add_all_with(others, Sources::NONE);
    }

    /// Adds these alternatives, with the `extra` sources standing in each of them.
    pub(super) fn add_all_with(&mut self, others: &Self, extra: Sources) {
        for way in &others.0 {
            self.add(*way | extra);
        }
    }

    /// The ways to reach both goals: each of these ways combined with each of the others.
    ///
    /// The ways `{a}` or `{b}`, combined with the way `{c}`, give `{a, c}` or `{b, c}`.
    pub(super) fn and(&self, others: &Self) -> Self {
        let mut both = Self::NONE;
        for way in &self.0 {
            both.add_all_with(others, *way);
        }
        both
    }

    /// The ways to hear from a quorum. `hindering` returns the sources that hinder a voter, or `None` if that
    /// voter can't count at all.
    pub(super) fn to_quorum(members: &Members, hindering: impl Fn(NodeId) -> Option<Sources>) -> Self {
        let ways = Self::to_majority(members.voters, &hindering);
        if !members.is_joint() {
            return ways;
        }

        // A joint membership needs a majority of the old voters too.
        ways.and(&Self::to_majority(members.outgoing, &hindering))
    }

    /// The ways to hear from a majority of these voters. `hindering` is as in [`Self::to_quorum`].
    fn to_majority(voters: NodeSet, hindering: &impl Fn(NodeId) -> Option<Sources>) -> Self {
        let mut missing = voters.len() as usize / 2 + 1;

        // Count the voters that nothing hinders, and group the others by what hinders them.
        let mut groups: Vec<HinderedVoters> = Vec::new();
        for sources in voters.iter().filter_map(hindering) {
            if sources.is_empty() {
                missing -= 1;
                if missing == 0 {
                    return Self::clear();
                }
            } else if let Some(group) = groups.iter_mut().find(|group| group.sources == sources) {
                group.count += 1;
            } else {
                groups.push(HinderedVoters { sources, count: 1 });
            }
        }

        Self::to_gain_voters(missing, &groups)
    }

    /// The ways to gain at least `missing` voters from these groups.
    ///
    /// This is a knapsack problem: a group is gained as a whole, at the price of its sources. Say that two
    /// voters are missing, that a cut hinders two, and that a crash and a pause hinder one each. The ways are
    /// `{cut}` and `{crash, pause}`.
    fn to_gain_voters(missing: usize, groups: &[HinderedVoters]) -> Self {
        // At index N, the ways to gain at least N voters from the groups that have been seen.
        let mut table = vec![Self::NONE; missing + 1];
        table[0] = Self::clear();

        for group in groups {
            // Going downwards, the entries below `wanted` don't use this group yet, so it counts only once.
            for wanted in (1..=missing).rev() {
                let (below, from_wanted) = table.split_at_mut(wanted);
                let ways_to_the_rest = &below[wanted.saturating_sub(group.count)];
                from_wanted[0].add_all_with(ways_to_the_rest, group.sources);
            }
        }

        table.swap_remove(missing)
    }
}

/// A number of voters that exactly the same sources hinder.
struct HinderedVoters {
    sources: Sources,
    count: usize,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::{set, ways};
    use squall_core::rng::{Stream, below};

    #[test]
    fn two_of_three_voters_are_awaited() {
        let members = Members::of_voters((1..=3).map(NodeId));
        let to_quorum =
            |hindering: [&[usize]; 3]| Ways::to_quorum(&members, |node| Some(set(hindering[node.slot()])));

        assert_eq!(to_quorum([&[], &[], &[0]]), Ways::clear(), "one voter is not missed");
        assert_eq!(to_quorum([&[], &[0], &[1]]).0, [set(&[0]), set(&[1])], "either would do");
        assert_eq!(to_quorum([&[], &[0], &[0, 1]]).0, [set(&[0])], "the second source changes nothing");
        let pairs = [set(&[0, 1]), set(&[0, 2]), set(&[1, 2])];
        assert_eq!(to_quorum([&[0], &[1], &[2]]).0, pairs, "any two have to go");
    }

    #[test]
    fn a_smaller_way_replaces_those_that_contain_it() {
        assert_eq!(ways(&[&[0, 1], &[2, 3], &[1], &[1, 4]]).0, [set(&[1]), set(&[2, 3])]);
        assert_eq!(ways(&[&[0], &[1], &[]]), Ways::clear());
    }

    #[test]
    fn only_the_smallest_ways_are_kept() {
        let mut ways = ways(&[&[62, 63]]);
        for number in 0..MAX_WAYS {
            ways.add(Sources::single(number));
        }
        assert_eq!(ways.0.len(), MAX_WAYS);
        assert!(!ways.sources().contains(63));
    }

    #[test]
    fn no_way_is_neither_blocked_nor_clear() {
        assert!(!Ways::NONE.are_blocked() && !Ways::NONE.has_clear());
        assert_eq!(Ways::clear().only_if_blocked(), Ways::NONE);
        assert_eq!(ways(&[&[1]]).only_if_blocked(), ways(&[&[1]]));
    }

    #[test]
    fn a_way_opens_exactly_if_a_quorum_is_clear() {
        // The set of those of five sources whose bits are 1.
        let of_bits = |bits: u64| (0..5).filter(|bit| bits >> bit & 1 == 1).map(Sources::single).collect();

        for seed in 0..2_000 {
            let mut stream = Stream::new(seed, "ways", 0, 0);
            let mut some = || (1..=6).filter(|_| stream.word() & 1 == 1).map(NodeId).collect::<NodeSet>();
            let members = Members { voters: some(), outgoing: some(), ..Members::default() };
            if members.voters.is_empty() {
                continue;
            }

            // A source hinders one voter in four, and one voter in eight can't count at all.
            let hindering: [Option<Sources>; 6] = [(); 6].map(|()| {
                let sources = of_bits(stream.word() & stream.word());
                (below(stream.word(), 8) > 0).then_some(sources)
            });
            let ways = Ways::to_quorum(&members, |node| hindering[node.slot()]);

            for gone in (0..32).map(of_bits) {
                let is_clear =
                    |node: &NodeId| hindering[node.slot()].is_some_and(|way| gone.contains_all(way));
                let has_quorum = members.is_quorum((1..=6).map(NodeId).filter(is_clear).collect());
                assert_eq!(ways.open_without(gone), has_quorum, "seed {seed}, without {gone:?}");
            }
        }
    }
}
