//! The rules that rank values and variants.
//!
//! **Whether two values differ is ruled as in any comparison**, by a [`Change`]. In a sweep, that allows for
//! the number of pairs that could have been picked.

use super::{Advantage, Combination, Lineup, PairRanking, Sweep, SweepConclusion, SweepRanking};
use crate::experiment::change::cold_start_outweighs;
use crate::experiment::metric::{
    BUSY, CLIENT_AVAILABILITY, COLD_START, DOWNTIME, FAILED_RUNS, FAILOVER, FIRST_ELECTION,
    LEADER_AVAILABILITY, LEADERLESS, MEAN_LATENCY, MEAN_WAIT, MESSAGES, NEEDLESS_FAILOVERS, NOT_RECOVERED,
    SERVICE, SPLIT_ELECTIONS, TAIL_LATENCY, THROUGHPUT, UNFINISHED_FAILOVERS, Unit, WHOLE, WORST_GROUP,
};
use crate::experiment::{Change, Comparison, ERROR, FEWEST, Metric, Ruling, Wish};
use squall_core::plan::{Action, Plan};

/// The metrics of a sweep, the most telling first.
pub(crate) const SWEPT_METRICS: [Metric; 17] = [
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

/// These mostly repeat others, so they count only if no earlier metric differs, apart from the messages.
const REDUNDANT: [Metric; 3] = [MEAN_WAIT, LEADERLESS, LEADER_AVAILABILITY];

/// Clients don't notice these by themselves, so they decide last.
const INDIRECT: [Metric; 3] = [SPLIT_ELECTIONS, COLD_START, MESSAGES];

/// Service begins to collapse where clients get less than this share of what they get with the best value.
/// It takes a saturated node to call it that, or a further fall to the second share.
const FAILING: f64 = 0.9;
const COLLAPSED: f64 = 0.5;
const SATURATED: f64 = 0.98 * WHOLE;

/// At most this many collapses are reported.
const MOST_COLLAPSES: usize = 4;

/// Two means are near each other if they differ by less than this share of the better one.
const NEAR: f64 = 0.25;

/// The best combination is tested against this many of the worst, and for its cost against as many of the
/// next best.
const RIVALS: usize = 3;

/// A larger sweep would need too many comparisons for ties and for fields without an effect.
const MOST_COMBINATIONS_COMPARED: usize = 24;

/// More scenarios than this are taken for a test suite. Only their service is shown, and they are not
/// compared with the first one.
pub(crate) const MOST_COMPARED: usize = 5;

/// Whether runs with this many seeds can be compared.
pub(crate) const fn has_enough_seeds(seeds: usize) -> bool {
    seeds >= FEWEST
}

/// Concludes what a sweep shows.
pub(crate) fn rank_sweep(sweep: &Sweep) -> SweepRanking {
    let all = Vec::from_iter(0..sweep.combinations.len());
    let mut ranker = Ranker { sweep, differing: Vec::new() };
    for metric in SWEPT_METRICS {
        let counts = !REDUNDANT.contains(&metric) || ranker.differing.iter().all(|one| *one == MESSAGES);
        if counts && ranker.differs(metric, &all) {
            ranker.differing.push(metric);
        }
    }
    SweepRanking { conclusions: ranker.conclusions(), differing: ranker.differing }
}

/// A sweep, and the metrics in which its combinations clearly differ. Its methods take and return
/// combinations by their indices.
struct Ranker<'a> {
    sweep: &'a Sweep,
    differing: Vec<Metric>,
}

impl Ranker<'_> {
    fn conclusions(&self) -> Vec<SweepConclusion> {
        let mut conclusions = Vec::from_iter(self.broken_safety());
        if self.sweep.combinations.len() < 2 {
            return conclusions;
        }
        if !has_enough_seeds(self.sweep.seeds()) {
            conclusions.push(SweepConclusion::TooFewSeeds);
            return conclusions;
        }

        let collapses = self.collapses();
        if collapses.is_empty() {
            let saturated = self.all_that(is_saturated);
            conclusions.extend(saturated.map(SweepConclusion::Saturated));
            conclusions.extend(self.capacity_range());

            // Wrong answers are no service, however quick they are.
            let safe = self.all_that(|combination| !combination.is_unsafe).unwrap_or_default();
            conclusions.extend(self.best_of(&safe).unwrap_or_else(|| Vec::from_iter(self.range_of(&safe))));
        }
        conclusions.extend(collapses);

        let leaderless = self.all_that(|combination| combination.mean(UNFINISHED_FAILOVERS) >= Some(1.0));
        conclusions.extend(leaderless.map(SweepConclusion::EndsLeaderless));

        if conclusions.is_empty() {
            return vec![SweepConclusion::NoDifference];
        }
        let fields = (0..self.sweep.fields.len()).filter(|field| !self.may_have_effect(*field));
        conclusions.extend(fields.map(SweepConclusion::FieldWithoutEffect));
        conclusions
    }

    fn broken_safety(&self) -> Option<SweepConclusion> {
        let combinations = self.all_that(|combination| combination.is_unsafe)?;
        let is_allowed = combinations.iter().all(|index| self.sweep[*index].mean(FAILED_RUNS) == Some(0.0));
        Some(SweepConclusion::Unsafe { combinations, is_allowed })
    }

    /// Where service collapses from one value of the main field to the next, for each value of the others.
    fn collapses(&self) -> Vec<SweepConclusion> {
        let Some(field) = self.sweep.main_field() else { return Vec::new() };
        let lines = self.sweep.lines_along(field);
        lines.iter().filter_map(|line| self.collapse(field, line)).take(MOST_COLLAPSES).collect()
    }

    /// The collapse among combinations that differ only in `field`, if service fails at one clear edge.
    fn collapse(&self, field: usize, line: &[usize]) -> Option<SweepConclusion> {
        let served = |index: usize| self.sweep[index].mean(CLIENT_AVAILABILITY);
        let best = line.iter().copied().filter_map(served).reduce(f64::max)?;
        let gets = |index: usize, share: f64| served(index) >= Some(best * share);
        if line.iter().all(|&index| gets(index, COLLAPSED) && !is_saturated(&self.sweep[index])) {
            return None;
        }

        let serves = |index: usize| gets(index, FAILING);
        let edges = Vec::from_iter(line.windows(2).filter(|pair| serves(pair[0]) != serves(pair[1])));
        let [&[one, next]] = edges[..] else { return None };
        let (serving, collapsed) = if serves(one) { (one, next) } else { (next, one) };
        let is_clear =
            self.sweep[collapsed].pairs(&self.sweep[serving], CLIENT_AVAILABILITY).fell(0.0, ERROR);
        is_clear.then_some(SweepConclusion::Collapse { field, serving, collapsed })
    }

    /// The ends of the capacity, if they are far apart.
    fn capacity_range(&self) -> Option<SweepConclusion> {
        let all = self.sweep.combinations.iter().enumerate();
        let known = all.filter_map(|(index, combination)| Some((combination.capacity?, index)));
        let (lowest, highest) = known.clone().min().zip(known.max())?;
        let are_far_apart = highest.0 as f64 > lowest.0 as f64 * (1.0 + NEAR);
        are_far_apart.then_some(SweepConclusion::CapacityRange { highest, lowest })
    }

    /// The best candidate by the most telling metric that has one, its equals, and what it gives up.
    fn best_of(&self, candidates: &[usize]) -> Option<Vec<SweepConclusion>> {
        let mut metrics = self.deciding_metrics(candidates).into_iter();
        let lead = metrics.find_map(|metric| {
            let order = self.best_first(metric, candidates);
            let worse = worst_rivals(&order).find(|&worse| self.is_better(metric, order[0], worse))?;
            Some(Advantage { metric, better: order[0], worse })
        })?;
        let best = lead.better;

        let mut conclusions =
            Vec::from_iter(self.has_same_downtime().then_some(SweepConclusion::SameDowntime));
        conclusions.push(SweepConclusion::Best(lead));
        if self.sweep[best].mean(FAILED_RUNS) > self.sweep[lead.worse].mean(FAILED_RUNS) {
            conclusions.push(SweepConclusion::BestFailsMoreOften);
        }

        let rivals = self.best_first(lead.metric, candidates).split_off(1);
        let equals = rivals.iter().copied().take(MOST_COMBINATIONS_COMPARED);
        let equals = Vec::from_iter(equals.filter(|&rival| self.is_about_as_good(rival, lead)));
        conclusions.extend((!equals.is_empty()).then_some(SweepConclusion::AboutAsGood(equals)));

        // Only the next best are worth a trade, and only in the metrics that have not been looked at.
        let cost = metrics.find_map(|metric| {
            let is_far_better =
                |&rival: &usize| self.is_better(metric, rival, best) && !self.is_near(metric, rival, best);
            let better = rivals.iter().copied().take(RIVALS).find(is_far_better)?;
            Some(Advantage { metric, better, worse: best })
        });
        conclusions.extend(cost.map(SweepConclusion::CostOfBest));
        Some(conclusions)
    }

    /// Whether there is downtime that does not differ. If nobody was served, failovers say more than it does.
    fn has_same_downtime(&self) -> bool {
        let is_telling = self.sweep.has(THROUGHPUT) || !self.sweep.has(FAILOVER);
        is_telling && self.sweep.has(DOWNTIME) && !self.differing.contains(&DOWNTIME)
    }

    /// Whether a rival is near the best in the deciding metric, and clearly worse in none that matters.
    fn is_about_as_good(&self, rival: usize, lead: Advantage) -> bool {
        let loses_in = |metric: &Metric| {
            ![FAILED_RUNS, MESSAGES, COLD_START].contains(metric)
                && ruling(*metric, &self.sweep[rival], &self.sweep[lead.better], 1) == Some(Ruling::Better)
        };
        self.sweep[rival].values != self.sweep[lead.worse].values
            && self.is_near(lead.metric, lead.better, rival)
            && !self.differing.iter().any(loses_in)
    }

    /// The ends of the first metric that differs, for candidates without a best, such as different loads.
    fn range_of(&self, candidates: &[usize]) -> Option<SweepConclusion> {
        let mut metrics = self.deciding_metrics(candidates).into_iter().chain([FAILED_RUNS]);
        let metric = metrics.find(|metric| self.differs(*metric, candidates))?;
        let order = self.best_first(metric, candidates);
        Some(SweepConclusion::Range { metric, from: order[0], to: order[order.len() - 1] })
    }

    /// The metrics that may rank these candidates, the most telling first. A scenario may well expect the
    /// trouble that it shows, so failed runs are not among them.
    fn deciding_metrics(&self, candidates: &[usize]) -> Vec<Metric> {
        let is_slight = |metric: Metric| {
            let order = self.best_first(metric, candidates);
            INDIRECT.contains(&metric) && order.iter().all(|&other| self.is_near(metric, order[0], other))
        };
        let mut metrics = self.differing.clone();
        metrics.retain(|metric| *metric != FAILED_RUNS && !is_slight(*metric));
        metrics.sort_by_key(|metric| INDIRECT.contains(metric));
        metrics
    }

    /// False only if the field has several values, and none clearly changes anything.
    fn may_have_effect(&self, field: usize) -> bool {
        let shows_effect = |line: &Vec<usize>| {
            line.len() == 1
                || line.iter().any(|&index| self.sweep[index].is_unsafe != self.sweep[line[0]].is_unsafe)
                || self.differing.iter().any(|metric| self.differs(*metric, line))
        };
        self.sweep.combinations.len() > MOST_COMBINATIONS_COMPARED
            || self.sweep.lines_along(field).iter().any(shows_effect)
    }

    /// Whether the best of these candidates clearly differs from one of the worst.
    fn differs(&self, metric: Metric, candidates: &[usize]) -> bool {
        let order = self.best_first(metric, candidates);
        worst_rivals(&order).any(|worse| self.ruling(metric, worse, order[0]).is_some())
    }

    fn is_better(&self, metric: Metric, one: usize, other: usize) -> bool {
        self.ruling(metric, other, one) == Some(Ruling::Better)
    }

    /// The [`ruling`] on one of all the pairs of the sweep.
    fn ruling(&self, metric: Metric, old: usize, new: usize) -> Option<Ruling> {
        let count = self.sweep.combinations.len();
        ruling(metric, &self.sweep[old], &self.sweep[new], count * (count - 1) / 2)
    }

    /// Whether two means are [`NEAR`]. An availability counts by what it lacks to 100 %.
    fn is_near(&self, metric: Metric, better: usize, other: usize) -> bool {
        let (better, other) = (&self.sweep[better], &self.sweep[other]);
        let means = better.mean(metric).zip(other.mean(metric)).filter(|_| !other.is_lower_bound(metric));
        let is_availability = metric.unit == Unit::Share && metric.wish == Wish::More;
        means.is_some_and(|(better, other)| {
            (other - better).abs() <= NEAR * if is_availability { WHOLE - better } else { better }
        })
    }

    /// The candidates that have a metric, the best first. Those with only a lower bound come last.
    fn best_first(&self, metric: Metric, candidates: &[usize]) -> Vec<usize> {
        let sign = if metric.wish == Wish::More { -1.0 } else { 1.0 };
        let with_key = |&index: &usize| {
            Some((self.sweep[index].is_lower_bound(metric), sign * self.sweep[index].mean(metric)?, index))
        };
        let mut known = Vec::from_iter(candidates.iter().filter_map(with_key));
        known.sort_by(|one, other| one.0.cmp(&other.0).then(one.1.total_cmp(&other.1)));
        known.into_iter().map(|(.., index)| index).collect()
    }

    /// The combinations with a property; none if there are none.
    fn all_that(&self, has_property: fn(&Combination) -> bool) -> Option<Vec<usize>> {
        let found = (0..self.sweep.combinations.len()).filter(|&index| has_property(&self.sweep[index]));
        Some(Vec::from_iter(found)).filter(|found| !found.is_empty())
    }
}

/// The last few of an order, the worst first. The best is never among them.
fn worst_rivals(order: &[usize]) -> impl Iterator<Item = usize> {
    order.iter().copied().skip(1).rev().take(RIVALS)
}

fn is_saturated(combination: &Combination) -> bool {
    combination.mean(BUSY) >= Some(SATURATED)
}

/// How a metric changes from `old` to `new`, as one of this many `pairs` that are tested together. None
/// unless the change is clear, and large enough to be mentioned.
fn ruling(metric: Metric, old: &Combination, new: &Combination, pairs: usize) -> Option<Ruling> {
    let change =
        Change::new(metric, &|metric| new.pairs(old, metric), pairs, None).filter(Change::is_notable)?;
    Some(change.values.ruling)
        .filter(|ruling| matches!(ruling, Ruling::Better | Ruling::Worse | Ruling::Changed))
}

/// How scenarios relate, given for each whether it and the first [are variants](are_variants).
pub(crate) fn lineup(mut are_variants_of_first: impl ExactSizeIterator<Item = bool>) -> Lineup {
    if !(2..=MOST_COMPARED).contains(&are_variants_of_first.len()) {
        Lineup::Suite
    } else if are_variants_of_first.all(|is_variant| is_variant) {
        Lineup::Variants
    } else {
        Lineup::Unrelated
    }
}

/// Whether two scenarios face the same test, or say by their name that they are meant to be compared.
pub(crate) fn are_variants(one: &Plan, other: &Plan) -> bool {
    let has_same_faults = one.actions().map(Action::kind).eq(other.actions().map(Action::kind));
    one.name == other.name || (has_same_faults && one.duration == other.duration)
}

/// How the new variant of a comparison ranks against the old one.
pub(crate) fn rank_pair(comparison: &Comparison) -> PairRanking {
    let has_clients = comparison.metrics.iter().any(|change| SERVICE.contains(&change.metric));
    let deciding = if has_clients { SERVICE } else { &[LEADER_AVAILABILITY] };
    let decides = |change: &Change| {
        change.is_notable()
            && (deciding.contains(&change.metric)
                || [NOT_RECOVERED, UNFINISHED_FAILOVERS].contains(&change.metric))
    };
    let judged_by = |counts: &dyn Fn(&Change) -> bool| {
        (comparison.notable(Ruling::Better).any(counts), comparison.notable(Ruling::Worse).any(counts))
    };
    let (serves_better, serves_worse) = judged_by(&decides);
    let fails_more = comparison.new_failures.iter().any(|failure| failure.is_clear);

    // Each criterion only breaks a tie of those before it.
    let criteria = [
        (serves_better || comparison.fails_less, serves_worse || fails_more),
        // Clients that are stuck on both sides can't tell for how long the cluster was down.
        judged_by(&|change| change.is_noticeable(LEADERLESS) || change.metric == NEEDLESS_FAILOVERS),
        judged_by(&|change| {
            change.is_noticeable(COLD_START) || (!has_clients && change.metric == COLD_START)
        }),
    ];
    let (gains, loses) = criteria.into_iter().find(|(gains, loses)| *gains || *loses).unwrap_or_default();

    let [cold_start, downtime, leaderless] =
        [COLD_START, DOWNTIME, LEADERLESS].map(|metric| clear_rise(comparison, metric));
    let loses = loses || cold_start_outweighs(cold_start, -downtime.min(leaderless));
    let gains = gains || cold_start_outweighs(-cold_start, downtime.max(leaderless));

    // A slightly longer wait or a rare violation names no winner, but keeps its side from winning.
    let new_cannot_win =
        comparison.metrics.iter().any(Change::is_longer_wait) || comparison.is_ever_unsafe == [false, true];
    let old_cannot_win = comparison.is_ever_unsafe == [true, false];

    match (gains, loses) {
        // Wrong answers are no service, however many there are.
        _ if comparison.is_safer => PairRanking::Safer,
        _ if comparison.is_less_safe => PairRanking::LessSafe,
        (false, false) => PairRanking::Neither,
        (true, false) if !new_cannot_win => PairRanking::Better,
        (false, true) if !old_cannot_win => PairRanking::Worse,
        _ => PairRanking::Mixed,
    }
}

/// By how much a metric rose; 0 unless it clearly got better or worse.
fn clear_rise(comparison: &Comparison, metric: Metric) -> f64 {
    let mut clear = comparison.notable(Ruling::Better).chain(comparison.notable(Ruling::Worse));
    clear.find(|change| change.metric == metric).map_or(0.0, |change| change.values.difference)
}
