//! What a ranking concludes, as values for a report to word.

use crate::experiment::Metric;

/// What a sweep shows.
#[derive(Debug)]
pub(crate) struct SweepRanking {
    /// The metrics in which some combinations clearly differ, the most telling first.
    pub(crate) differing: Vec<Metric>,
    /// In the order in which a reader should learn them.
    pub(crate) conclusions: Vec<SweepConclusion>,
}

/// One thing that a sweep shows. A combination or a field is given by its index in the sweep.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum SweepConclusion {
    /// These combinations broke safety rules. That `is_allowed` if none of their runs failed.
    Unsafe { combinations: Vec<usize>, is_allowed: bool },
    /// There are too few seeds to compare anything.
    TooFewSeeds,
    /// Service collapses between two combinations that are neighbours in one field.
    Collapse { field: usize, serving: usize, collapsed: usize },
    /// These combinations keep a node busy all the time.
    Saturated(Vec<usize>),
    /// The capacities are far apart. Each end is in operations a second, with its combination.
    CapacityRange { highest: (u64, usize), lowest: (u64, usize) },
    /// There is downtime, but it does not tell the combinations apart.
    SameDowntime,
    /// The best combination, against the worst one that it clearly beats.
    Best(Advantage),
    /// The best combination fails more runs than that other one.
    BestFailsMoreOften,
    /// These combinations are about as good as the best.
    AboutAsGood(Vec<usize>),
    /// What the best combination gives up: a rival beats it in a less telling metric.
    CostOfBest(Advantage),
    /// No combination is best, but a metric differs between these two.
    Range { metric: Metric, from: usize, to: usize },
    /// With these combinations, each run ends without a leader.
    EndsLeaderless(Vec<usize>),
    /// The values of this field make no clear difference.
    FieldWithoutEffect(usize),
    /// Nothing tells the combinations apart.
    NoDifference,
}

/// A combination that is clearly better than another in one metric.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Advantage {
    pub(crate) metric: Metric,
    pub(crate) better: usize,
    pub(crate) worse: usize,
}

/// How the scenarios of one command relate to each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lineup {
    /// A few variants of the first scenario, which are ranked against it.
    Variants,
    /// A few scenarios that face different tests, so that their figures can't rank them.
    Unrelated,
    /// A single scenario, or too many to compare.
    Suite,
}

/// How a new variant ranks against an old one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PairRanking {
    Safer,
    LessSafe,
    Better,
    Worse,
    /// Partly better and partly worse.
    Mixed,
    /// Neither is clearly more available.
    Neither,
}
