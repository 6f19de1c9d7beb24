//! The rounds of a run's elections: who campaigned in each term, and whether anybody won.

use squall_core::collections::{SortedMap, SortedSet};
use squall_core::ids::{NodeId, Term};
use squall_core::replica::Role;
use squall_core::time::Time;

/// How the vote of a term ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoundResult {
    /// A node became leader.
    Won,
    /// Several nodes campaigned, and none won.
    Split,
    /// A single node campaigned, and lost.
    LoneLoser,
    /// Nobody has won yet, and no later round has begun.
    Open,
}

/// Some rounds, by their results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RoundCounts {
    /// Number of all rounds.
    pub all: u64,
    /// Number of those with several candidates and no winner.
    pub split_votes: u64,
    /// Number of those whose only candidate lost.
    pub lone_losers: u64,
    /// The result of the first one.
    pub first: Option<RoundResult>,
}

impl FromIterator<RoundResult> for RoundCounts {
    fn from_iter<I: IntoIterator<Item = RoundResult>>(results: I) -> Self {
        let mut counts = Self::default();
        for result in results {
            counts.all += 1;
            counts.split_votes += u64::from(result == RoundResult::Split);
            counts.lone_losers += u64::from(result == RoundResult::LoneLoser);
            counts.first.get_or_insert(result);
        }
        counts
    }
}

/// The campaigns of a run. A *round* is a term that has a candidate or a leader.
#[derive(Clone, Debug, Default)]
pub struct Rounds {
    by_term: SortedMap<Term, Round>,
    /// The term that was won last.
    last_won: Option<Term>,
    /// When each campaign began, in order, and its term. A pre-vote has no term.
    campaigns: Vec<(Time, Option<Term>)>,
}

#[derive(Clone, Copy, Debug)]
struct Round {
    first_candidate: NodeId,
    has_rival: bool,
    has_winner: bool,
}

impl Rounds {
    /// Notes that a node has taken this role in this term.
    pub fn role_changed(&mut self, time: Time, node: NodeId, role: Role, term: Term) {
        let fresh = Round { first_candidate: node, has_rival: false, has_winner: false };
        match role {
            Role::Follower => {}
            Role::PreCandidate => self.campaigns.push((time, None)),
            Role::Candidate => {
                self.campaigns.push((time, Some(term)));
                let round = self.by_term.get_or_insert(term, fresh);

                // A straggler that passes through a term which the cluster has left behind splits nothing.
                round.has_rival |= round.first_candidate != node && Some(term) > self.last_won;
            }
            Role::Leader => {
                self.by_term.get_or_insert(term, fresh).has_winner = true;
                self.last_won = Some(term);
            }
        }
    }

    /// The term and the result of each round, in the order of the terms.
    pub fn results(&self) -> impl Iterator<Item = (Term, RoundResult)> {
        self.by_term.keys().map(|term| (*term, self.result(*term)))
    }

    /// The result of a term's round; open if the term had none.
    pub(crate) fn result(&self, term: Term) -> RoundResult {
        let is_last = self.by_term.keys().next_back() == Some(&term);
        match self.by_term.get(&term) {
            Some(round) if round.has_winner => RoundResult::Won,
            None => RoundResult::Open,
            Some(_) if is_last => RoundResult::Open,
            Some(round) if round.has_rival => RoundResult::Split,
            Some(_) => RoundResult::LoneLoser,
        }
    }

    /// When a node first asked for votes or pre-votes, from this time on.
    pub fn first_campaign(&self, from: Time) -> Option<Time> {
        self.campaigns_since(from).first().map(|(time, _)| *time)
    }

    /// The terms in which a node began to ask for votes between two times, both included.
    pub(crate) fn terms_between(&self, from: Time, to: Time) -> SortedSet<Term> {
        let campaigns = self.campaigns_since(from).iter().take_while(|(time, _)| *time <= to);
        campaigns.filter_map(|(_, term)| *term).collect()
    }

    fn campaigns_since(&self, from: Time) -> &[(Time, Option<Term>)] {
        &self.campaigns[self.campaigns.partition_point(|(time, _)| *time < from)..]
    }
}
