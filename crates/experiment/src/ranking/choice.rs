//! Applies the `rules` to many values: which are fit for use, which of these is best, and at what cost.

use super::loads::{served_loads, with_load_of};
use super::rules::{beats, is_near, rank_one_of};
use super::{Advantage, Choice, Combination, PairRanking, Sweep, SweepConclusion};
use crate::metric::{
    BUSY, CLIENT_AVAILABILITY, COLD_START, DOWNTIME, FAILED_RUNS, FAILOVER, FIRST_ELECTION,
    LEADER_AVAILABILITY, LEADERLESS, LONGEST_OUTAGE, MEAN_LATENCY, MEAN_WAIT, MESSAGES, MISSED_GOAL,
    NEEDLESS_FAILOVERS, NOT_RECOVERED, SPLIT_ELECTIONS, TAIL_LATENCY, THROUGHPUT, TIME_WITH_SERVICE,
    UNFINISHED_FAILOVERS, WORST_GROUP,
};
use crate::{Change, FEWEST, Metric, Ruling, Wish};
use std::cmp::Ordering;
use std::collections::BTreeSet;

/// The columns of a sweep's table.
pub const SWEPT_METRICS: [Metric; 17] = [
    FAILED_RUNS,
    DOWNTIME,
    WORST_GROUP,
    FAILOVER,
    FIRST_ELECTION,
    SPLIT_ELECTIONS,
    NEEDLESS_FAILOVERS,
    CLIENT_AVAILABILITY,
    TAIL_LATENCY,
    THROUGHPUT,
    BUSY,
    MEAN_LATENCY,
    COLD_START,
    MESSAGES,
    MEAN_WAIT,
    LEADERLESS,
    LEADER_AVAILABILITY,
];

/// These mostly repeat others, so a table shows them only if no earlier column differs, apart from messages.
const REDUNDANT: [Metric; 3] = [MEAN_WAIT, LEADERLESS, LEADER_AVAILABILITY];

/// The metrics that can be a gain or a cost, the most telling first. This order also settles a trade-off.
const TELLING: [Metric; 20] = [
    MISSED_GOAL,
    DOWNTIME,
    WORST_GROUP,
    LONGEST_OUTAGE,
    CLIENT_AVAILABILITY,
    TIME_WITH_SERVICE,
    FAILOVER,
    FIRST_ELECTION,
    NEEDLESS_FAILOVERS,
    MEAN_LATENCY,
    TAIL_LATENCY,
    MEAN_WAIT,
    THROUGHPUT,
    NOT_RECOVERED,
    UNFINISHED_FAILOVERS,
    LEADERLESS,
    LEADER_AVAILABILITY,
    COLD_START,
    MESSAGES,
    SPLIT_ELECTIONS,
];

/// A large study can't compare all pairs. Only this many of the most promising combinations can be best.
const MOST_CONTENDERS: usize = 24;

/// Whether runs with this many seeds can be compared.
pub const fn has_enough_seeds(seeds: usize) -> bool {
    seeds >= FEWEST
}

/// What a sweep shows, in the order in which a reader should learn it.
pub fn rank_sweep(sweep: &Sweep) -> Vec<SweepConclusion> {
    Ranker::new(sweep).conclusions()
}

/// The columns of a sweep's table in which some combinations clearly differ.
pub fn differing_metrics(sweep: &Sweep) -> Vec<Metric> {
    let (ranker, mut differing) = (Ranker::new(sweep), Vec::new());
    for metric in SWEPT_METRICS {
        let counts = !REDUNDANT.contains(&metric) || differing.iter().all(|one| *one == MESSAGES);
        if counts && ranker.differs(metric, &ranker.all) {
            differing.push(metric);
        }
    }
    differing
}

/// Its methods take and return combinations by their indices.
struct Ranker<'a> {
    sweep: &'a Sweep,
    /// In an order that depends only on their figures, so that even a tie is broken without names or places.
    all: Vec<usize>,
    /// The number of pairs that could be picked for a comparison.
    pairs: usize,
}

impl<'a> Ranker<'a> {
    fn new(sweep: &'a Sweep) -> Self {
        let count = sweep.combinations.len();
        Self { sweep, all: sweep.in_order_of_figures(), pairs: count * count.saturating_sub(1) / 2 }
    }

    fn conclusions(&self) -> Vec<SweepConclusion> {
        let is_ranked = self.all.len() > 1 && has_enough_seeds(self.sweep.seeds());
        let mut conclusions = match self.all.len() {
            0 | 1 => Vec::new(),
            _ if is_ranked => self.answer(),
            _ => self.goal_alone().into_iter().chain([SweepConclusion::TooFewSeeds]).collect(),
        };

        // The answer is the first sentence, and the reasons for which values are out follow it at once.
        let place = usize::from(matches!(conclusions.first(), Some(SweepConclusion::Choice(_))));
        let best = conclusions.iter().find_map(|conclusion| match conclusion {
            SweepConclusion::Choice(choice) => choice.best.as_ref()?.first().or(choice.fit.first()).copied(),
            _ => None,
        });
        conclusions.splice(place..place, self.exclusions(best));

        // The table counts failed runs, which need not be those that miss the goal.
        let with_failures = |order: Ordering| {
            self.all_that(|one| {
                let shares = one.mean(FAILED_RUNS).zip(one.mean(MISSED_GOAL)).filter(|_| !one.is_unsafe());
                shares.is_some_and(|(failed, missed)| failed.total_cmp(&missed) == order)
            })
        };
        conclusions.extend(with_failures(Ordering::Greater).map(SweepConclusion::FailsBesideGoal));
        conclusions.extend(with_failures(Ordering::Less).map(SweepConclusion::PassesBySlowness));

        if is_ranked {
            let leaderless = self.all_that(|one| one.mean(UNFINISHED_FAILOVERS) >= Some(1.0));
            conclusions.extend(leaderless.map(SweepConclusion::EndsLeaderless));
            conclusions.extend(self.field_without_effect().map(SweepConclusion::FieldWithoutEffect));
        }
        conclusions
    }

    /// The combinations that can't be used, whatever their figures are.
    fn exclusions(&self, best: Option<usize>) -> Vec<SweepConclusion> {
        let mut exclusions = Vec::from_iter(self.all_that(Combination::is_unsafe).map(|combinations| {
            let is_allowed =
                combinations.iter().all(|index| self.sweep[*index].mean(FAILED_RUNS) == Some(0.0));
            SweepConclusion::Unsafe { combinations, is_allowed }
        }));

        exclusions.extend(self.lesser_guarantees(best));

        let reason = |index: &usize| self.sweep[*index].setup.refused.map(|it| (it.system.name(), it.rule));
        let mut refused = self.all_that(|one| one.setup.refused.is_some()).unwrap_or_default();
        refused.sort_by_key(reason);
        let alike = refused.chunk_by(|one, next| reason(one) == reason(next));
        exclusions.extend(alike.map(|alike| SweepConclusion::Refused(alike.to_vec())));
        exclusions
    }

    /// For each guarantee, the combinations that give it up, unless their runs have shown the harm already.
    fn lesser_guarantees(&self, best: Option<usize>) -> Vec<SweepConclusion> {
        let safe = self.sweep.combinations.iter().filter(|one| !one.is_unsafe());
        let guarantees = BTreeSet::from_iter(safe.flat_map(|one| one.given_up.iter().copied()));

        let is_faster = |one: &usize| {
            let beats_best = |metric| best.is_some_and(|best| self.advantage(metric, *one, best).is_some());
            [MEAN_LATENCY, TAIL_LATENCY, MEAN_WAIT].into_iter().any(beats_best)
        };
        let conclusion = |guarantee| {
            let combinations = self.all_that(|one| one.given_up.contains(&guarantee))?;
            let is_faster = combinations.iter().all(is_faster);
            Some(SweepConclusion::GivesUp { combinations, guarantee, is_faster })
        };
        guarantees.into_iter().filter_map(conclusion).collect()
    }

    /// Which values to take; or which loads are served, and which cluster to take for the heaviest of them.
    fn answer(&self) -> Vec<SweepConclusion> {
        let loads = served_loads(self.sweep);
        let Some(&SweepConclusion::Loads { served, overloaded }) = loads.first() else {
            return self.choose(&self.all);
        };
        let rivals = served.or(overloaded).map_or(Vec::new(), |one| with_load_of(self.sweep, one));
        let rivals = Vec::from_iter(self.all.iter().copied().filter(|index| rivals.contains(index)));
        let choice = if rivals.len() > 1 { self.choose(&rivals) } else { Vec::new() };

        // The goal comes first only where it limits the load: a lighter load that misses it is not worse.
        let (fit, unfit): (Vec<_>, Vec<_>) = self.sweep.combinations.iter().partition(|one| one.is_fit());
        let is_lighter = |one: &&Combination| fit.iter().any(|other| other.setup.is_heavier_than(&one.setup));
        let limits_load = !unfit.is_empty() && !unfit.iter().any(is_lighter);

        let mut answer = [loads, choice].concat();
        let place = if limits_load { 0 } else { answer.len() };
        answer.splice(place..place, self.goal_alone());
        answer
    }

    /// Which values meet the goal, if there is one.
    fn goal_alone(&self) -> Option<SweepConclusion> {
        let has_goal = self.sweep.combinations.iter().any(|one| one.meets_goal.is_some());
        has_goal.then(|| self.choice(&self.all, None))
    }

    fn choice(&self, among: &[usize], best: Option<Vec<usize>>) -> SweepConclusion {
        let mut among = among.to_vec();
        among.sort_unstable();
        let fit = among.iter().copied().filter(|&index| self.sweep[index].is_fit()).collect();
        SweepConclusion::Choice(Choice { among, fit, best })
    }

    /// The best of these combinations, with its gain and its cost.
    fn choose(&self, among: &[usize]) -> Vec<SweepConclusion> {
        let those = |keep: fn(&Combination) -> bool| {
            Vec::from_iter(among.iter().copied().filter(|&index| keep(&self.sweep[index])))
        };
        let (usable, fit) = (those(Combination::is_usable), those(Combination::is_fit));
        let candidates = self.best_first(if fit.is_empty() { &usable } else { &fit });
        if candidates.is_empty() {
            return vec![self.choice(among, None)];
        }

        let best = self.best_of(&candidates);
        let mut conclusions = vec![self.choice(among, Some(best.clone()))];
        conclusions.extend(self.smallest(&fit).map(SweepConclusion::Smallest));
        let Some(&first) = best.first() else {
            conclusions.extend(self.saving(&candidates).map(SweepConclusion::Saving));
            return conclusions;
        };

        // The only value that meets the goal is set against those that miss it.
        let rivals = if candidates.len() > 1 { candidates } else { self.best_first(&usable) };
        let figures =
            Vec::from_iter(TELLING.into_iter().filter(|metric| *metric != MISSED_GOAL || fit.is_empty()));
        let mut beaten = rivals.iter().filter(|rival| !best.contains(rival));
        let gain =
            beaten.find_map(|&rival| figures.iter().find_map(|&metric| self.advantage(metric, first, rival)));
        conclusions.extend(gain.map(SweepConclusion::Gain));

        let cost = figures.iter().find_map(|&metric| {
            let mut far =
                rivals.iter().filter(|&&rival| !is_near(metric, &self.sweep[rival], &self.sweep[first]));
            far.find_map(|&rival| self.advantage(metric, rival, first))
        });
        conclusions.extend(cost.map(SweepConclusion::Cost));
        conclusions
    }

    /// The best of the smallest of these fit combinations; none without a goal, or if all have one size.
    fn smallest(&self, fit: &[usize]) -> Option<usize> {
        let size = |index: &usize| self.sweep[*index].setup.size;
        let smallest = self.best_first(fit).into_iter().min_by_key(size)?;
        let has_larger = fit.iter().any(|other| size(other) > size(&smallest));
        (has_larger && self.sweep[smallest].meets_goal.is_some()).then_some(smallest)
    }

    /// The first candidate that beats another and is itself unbeaten, and its equals. Empty if all tie.
    fn best_of(&self, candidates: &[usize]) -> Vec<usize> {
        if candidates.len() == 1 {
            return candidates.to_vec();
        }
        let rank = |one: usize, other: usize| rank_one_of(self.pairs, &self.sweep[other], &self.sweep[one]);
        let ranks_against_any = |one: usize, wanted: &[PairRanking]| {
            candidates.iter().any(|&other| other != one && wanted.contains(&rank(one, other)))
        };
        let is_unbeaten = |one: &usize| !ranks_against_any(*one, &[PairRanking::Worse]);
        let contenders = candidates.iter().copied().take(MOST_CONTENDERS);

        // Values can beat each other in a circle, since small differences are ties.
        let mut winners = contenders
            .clone()
            .filter(|&one| ranks_against_any(one, &[PairRanking::Better, PairRanking::Mixed]));
        let Some(best) = winners.clone().find(is_unbeaten).or_else(|| winners.next()) else {
            return Vec::new();
        };

        // Few seeds may hide a difference, but they make no equal of a far worse value, nor of one behind a
        // loser.
        let lead = TELLING.into_iter().find(|&metric| self.has_winner(metric, candidates));
        let is_equal = |other: &usize| {
            rank(best, *other) == PairRanking::Neither
                && lead.is_none_or(|lead| is_near(lead, &self.sweep[best], &self.sweep[*other]))
                && is_unbeaten(other)
        };
        let is_ahead_of_beaten =
            |&other: &usize| lead.is_none_or(|lead| self.advantage(lead, best, other).is_none());
        let equals =
            contenders.take_while(is_ahead_of_beaten).filter(|other| *other != best && is_equal(other));
        let mut all = self.best_first(&Vec::from_iter([best].into_iter().chain(equals)));

        // Among equals, even what clients don't notice is a reason to prefer one, unless it is only traffic.
        let first = all[0];
        let loses =
            |other: usize, metric| metric != MESSAGES && self.advantage(metric, first, other).is_some();
        all.retain(|&other| !TELLING.into_iter().any(|metric| loses(other, metric)));
        all
    }

    /// The widest advantage in the first metric that has one, among candidates that tie.
    fn saving(&self, candidates: &[usize]) -> Option<Advantage> {
        TELLING.into_iter().find_map(|metric| self.widest_advantage(metric, candidates))
    }

    fn has_winner(&self, metric: Metric, candidates: &[usize]) -> bool {
        self.widest_advantage(metric, candidates).is_some()
    }

    /// The candidate with the best mean, against the worst one that it beats.
    fn widest_advantage(&self, metric: Metric, candidates: &[usize]) -> Option<Advantage> {
        let order = self.sorted_by(&[metric], candidates);
        order.iter().rev().find_map(|&worse| self.advantage(metric, order[0], worse))
    }

    fn advantage(&self, metric: Metric, better: usize, worse: usize) -> Option<Advantage> {
        beats(metric, &self.sweep[better], &self.sweep[worse], self.pairs).then_some(Advantage {
            metric,
            better,
            worse,
        })
    }

    /// The candidates in the order of the metrics in which one of them beats another.
    fn best_first(&self, candidates: &[usize]) -> Vec<usize> {
        let metrics =
            Vec::from_iter(TELLING.into_iter().filter(|&metric| self.has_winner(metric, candidates)));
        self.sorted_by(&metrics, candidates)
    }

    /// The candidates by their means, the best first. A lower bound comes after all means.
    fn sorted_by(&self, metrics: &[Metric], candidates: &[usize]) -> Vec<usize> {
        let key = |one: &Combination, metric: Metric| {
            // Means are not negative, so their bits have their order.
            let values = one.pairs(one, metric);
            let bits = values.means()[0].to_bits();
            let is_unknown = one.is_lower_bound(metric) || values.count() == 0;
            (is_unknown, if metric.wish == Wish::More { !bits } else { bits })
        };
        let mut order = candidates.to_vec();
        order.sort_by_cached_key(|&index| {
            Vec::from_iter(metrics.iter().map(|&metric| key(&self.sweep[index], metric)))
        });
        order
    }

    /// Whether a column of the table clearly differs between its best value and another, for good or ill.
    fn differs(&self, metric: Metric, candidates: &[usize]) -> bool {
        let order = self.sorted_by(&[metric], candidates);
        order.iter().skip(1).rev().take(MOST_CONTENDERS).any(|&other| {
            let pairs_of = |metric| self.sweep[order[0]].pairs(&self.sweep[other], metric);
            let change = Change::new(metric, &pairs_of, self.pairs, None).filter(Change::is_notable);
            change.is_some_and(|it| {
                matches!(it.values.ruling, Ruling::Better | Ruling::Worse | Ruling::Changed)
            })
        })
    }

    /// The field whose values change nothing, if those of another one do.
    fn field_without_effect(&self) -> Option<usize> {
        if self.sweep.fields.len() < 2 || self.all.len() > MOST_CONTENDERS {
            return None;
        }
        let shows_effect = |line: &Vec<usize>| {
            let line = Vec::from_iter(self.all.iter().copied().filter(|index| line.contains(index)));
            line.len() == 1
                || line.iter().any(|&index| self.sweep[index].is_fit() != self.sweep[line[0]].is_fit())
                || TELLING.into_iter().chain([BUSY]).any(|metric| self.differs(metric, &line))
        };
        let fields = 0..self.sweep.fields.len();
        let idle =
            Vec::from_iter(fields.filter(|&field| !self.sweep.lines_along(field).iter().any(shows_effect)));
        idle.first().copied().filter(|_| idle.len() < self.sweep.fields.len())
    }

    /// The combinations with a property, in the order of the table; none if there are none.
    fn all_that(&self, has_property: impl Fn(&Combination) -> bool) -> Option<Vec<usize>> {
        let found = (0..self.all.len()).filter(|&index| has_property(&self.sweep[index]));
        Some(Vec::from_iter(found)).filter(|found| !found.is_empty())
    }
}
