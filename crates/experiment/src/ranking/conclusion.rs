//! What a ranking concludes, as values for a report to word.

use crate::Metric;
use crate::guarantees::Guarantee;
use squall_core::plan::System;

/// One thing that a sweep shows. A combination or a field is given by its index in the sweep.
#[derive(Clone, Debug, PartialEq)]
pub enum SweepConclusion {
    /// The answer to "which value?".
    Choice(Choice),
    /// The best of the smallest clusters that meet the goal, if larger ones do too.
    Smallest(usize),
    /// Where the best combination beats the next one.
    Gain(Advantage),
    /// What the best combination gives up: a rival is far better in this metric.
    Cost(Advantage),
    /// No combination is best, but one has far less of something that clients don't notice.
    Saving(Advantage),
    /// The heaviest load that a cluster serves, and the next one. At least one of them exists.
    Loads { served: Option<usize>, overloaded: Option<usize> },
    /// These combinations broke safety rules. That `is_allowed` if none of their runs failed.
    Unsafe { combinations: Vec<usize>, is_allowed: bool },
    /// These combinations lack a guarantee that another keeps. `is_faster` if each is, against the best.
    GivesUp { combinations: Vec<usize>, guarantee: Guarantee, is_faster: bool },
    /// The real system refuses the timers of these combinations, all by the same rule.
    Refused(Vec<usize>),
    /// Runs of these combinations fail by expectations that are no goal.
    FailsBesideGoal(Vec<usize>),
    /// Runs of these combinations miss the goal, and pass only because their latency hides outages.
    PassesBySlowness(Vec<usize>),
    /// There are too few seeds to compare any figures.
    TooFewSeeds,
    /// With these combinations, each run ends without a leader.
    EndsLeaderless(Vec<usize>),
    /// The values of this field make no clear difference.
    FieldWithoutEffect(usize),
}

/// Which of some combinations to take.
#[derive(Clone, Debug, PartialEq)]
pub struct Choice {
    /// All combinations, or those with one load.
    pub among: Vec<usize>,
    /// Those that are safe, give up no guarantee, have timers that their system accepts, and meet any goal.
    pub fit: Vec<usize>,
    /// The best one and its equals; empty if nothing tells them apart, and none if figures were not compared.
    pub best: Option<Vec<usize>>,
}

/// A combination that is clearly better than another in one metric.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Advantage {
    pub metric: Metric,
    pub better: usize,
    pub worse: usize,
}

/// How a new variant ranks against an old one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PairRanking {
    Safer,
    LessSafe,
    /// Only the new one has this guarantee.
    Keeps(Guarantee),
    /// Only the old one has it.
    GivesUp(Guarantee),
    /// Each has a guarantee that the other lacks.
    Trades {
        kept: Guarantee,
        given_up: Guarantee,
    },
    /// This system refuses only the timers of the old one.
    Accepted(System),
    /// It refuses only those of the new one.
    Refused(System),
    Better,
    Worse,
    /// Partly better and partly worse.
    Mixed,
    /// Neither is clearly more available.
    Neither,
}
