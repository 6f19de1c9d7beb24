//! Majorities: how many servers are one, who voted, and up to where a majority's logs agree.

use crate::ids::{Index, NodeId, NodeSet};
use crate::replica::Members;
use std::collections::VecDeque;

/// The number of voters that are a majority.
pub(super) const fn majority(voters: usize) -> usize {
    voters / 2 + 1
}

/// The highest value that a majority has reached, given the index or time that each voter has reached. `None`
/// without voters.
pub(super) fn reached_by_majority<T: Ord + Copy>(reached: &mut [T]) -> Option<T> {
    if reached.is_empty() {
        return None;
    }
    let place = majority(reached.len()) - 1;
    Some(*reached.select_nth_unstable_by(place, |one, other| other.cmp(one)).1)
}

/// The votes that a candidate got. Duplicates count once, and votes of non-voters don't count.
#[derive(Clone, Debug, Default)]
pub(super) struct Votes {
    granted: NodeSet,
}

impl Votes {
    /// Starts an election.
    pub(super) fn reset(&mut self) {
        self.granted = NodeSet::EMPTY;
    }

    /// Counts the vote of this server.
    pub(super) fn grant(&mut self, voter: NodeId) {
        self.granted.insert(voter);
    }

    /// Whether a majority of the voters has voted for the candidate, and in a joint configuration also one of
    /// the outgoing voters.
    pub(super) fn won(&self, members: &Members) -> bool {
        members.is_quorum(self.granted)
    }
}

/// The highest index that a majority has reached, found by counting instead of sorting.
///
/// For each index above the answer there is a counter of the voters that have reached *exactly* that index.
/// `beyond` is the sum of the counters. Once it is a majority, the answer moves up by one index, and that
/// index's counter leaves the sum. So an acknowledgement changes two counters, and each index is passed once,
/// whatever the number of voters.
///
/// Invariants:
/// - `beyond` is the sum of the counters.
/// - `beyond` is less than a majority.
#[derive(Clone, Debug, Default)]
pub(super) struct Tally {
    majority: usize,
    reached: Index,
    exactly: VecDeque<u32>,
    beyond: usize,
}

impl Tally {
    /// Starts to count `voters` voters, none of which has got beyond `reached`.
    pub(super) fn reset(&mut self, voters: usize, reached: Index) {
        self.majority = majority(voters);
        self.reached = reached;
        self.exactly.clear();
        self.beyond = 0;
    }

    /// Moves one voter from `old` to `new`. Returns what a majority has reached.
    ///
    /// # Panics
    /// If `new` is below `old`.
    #[inline]
    pub(super) fn advance(&mut self, old: Index, new: Index) -> Index {
        assert!(old <= new, "a match index only rises");
        if new > self.reached && new > old {
            if old > self.reached {
                let place = (old.0 - self.reached.0 - 1) as usize;
                self.exactly[place] -= 1;
                self.beyond -= 1;
            }
            let place = (new.0 - self.reached.0 - 1) as usize;
            while place >= self.exactly.len() {
                self.exactly.push_back(0);
            }
            self.exactly[place] += 1;
            self.beyond += 1;
            while self.beyond >= self.majority {
                self.reached = self.reached.next();
                self.beyond -= self.exactly.pop_front().expect("someone is beyond") as usize;
            }
        }
        self.reached
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_majority_is_more_than_half_and_two_always_overlap() {
        for (voters, needed) in [(1, 1), (2, 2), (3, 2), (4, 3), (5, 3), (6, 4), (7, 4), (101, 51)] {
            assert_eq!(majority(voters), needed);
            assert!(2 * needed > voters, "two majorities of {voters} overlap");
        }
    }

    #[test]
    fn a_vote_counts_once_however_often_it_comes() {
        let members: Members = (1..=5).map(NodeId).collect();
        let mut votes = Votes::default();
        for _ in 0..3 {
            votes.grant(NodeId(1));
            votes.grant(NodeId(5));
            votes.grant(NodeId(6));
            assert!(!votes.won(&members), "n6 has no say");
        }
        votes.grant(NodeId(3));
        assert!(votes.won(&members));
        votes.reset();
        assert!(!votes.won(&members));
    }

    #[test]
    fn without_voters_there_is_no_majority() {
        assert!(!Votes::default().won(&Members::default()));
        assert_eq!(reached_by_majority::<Index>(&mut []), None);
    }

    proptest! {
        #[test]
        fn the_tally_agrees_with_sorting(
            voters in 1_usize..10, start in 0_u64..4, acks in proptest::collection::vec((0_usize..10, 0_u64..30), 0..80),
        ) {
            let mut tally = Tally::default();
            tally.reset(voters, Index(start));
            let mut matched = vec![Index::ZERO; voters];
            for (voter, index) in acks {
                let voter = voter % voters;
                let new = matched[voter].max(Index(index));
                let answer = tally.advance(matched[voter], new);
                matched[voter] = new;
                let mut sorted = matched.clone();
                sorted.sort();
                prop_assert_eq!(answer, sorted[voters - majority(voters)].max(Index(start)));
                prop_assert_eq!(reached_by_majority(&mut matched.clone()), Some(sorted[voters - majority(voters)]));
                prop_assert_eq!(tally.beyond, tally.exactly.iter().sum::<u32>() as usize);
                prop_assert!(tally.beyond < tally.majority);
            }
        }
    }
}
