//! The laws by which one value comes before another. `docs/reference/comparisons.md` states them for users.
//!
//! 1. Safe comes before unsafe.
//! 2. A value comes before one that lacks one of its guarantees about reads or writes.
//! 3. Timers that the real system accepts come before those that it refuses.
//! 4. A value comes before one that clearly misses the goal more often.
//! 5. Only then do figures decide: each of the [`CRITERIA`] breaks a tie of those before it.
//! 6. For the same cluster, a heavier load wins by neither goal nor figures.
//!
//! Each rule asks whether one side beats the other, and is then asked the other way round. So neither the
//! order nor the names of values can matter.

use super::{Combination, PairRanking};
use crate::change::cold_start_outweighs;
use crate::metric::{
    CLIENT_AVAILABILITY, COLD_START, DOWNTIME, FAILOVER, FIRST_ELECTION, LATENCY, LEADER_AVAILABILITY,
    LEADERLESS, LONGEST_OUTAGE, MEAN_LATENCY, MEAN_WAIT, MESSAGES, MISSED_GOAL, NEEDLESS_FAILOVERS,
    NOT_RECOVERED, SPLIT_ELECTIONS, TAIL_LATENCY, THROUGHPUT, TIME_WITH_SERVICE, UNFINISHED_FAILOVERS,
    UNSAFE_RUNS, Unit, WHOLE, WORST_GROUP,
};
use crate::{Change, Metric, Pairs, Ruling, SIDE_EFFECT_ERROR, Wish};
use squall_judges::NOTICEABLE_WAIT;

/// What decides: the goal, service, leadership, latency, and the cold start.
const CRITERIA: [&[Metric]; 5] = [
    &[MISSED_GOAL],
    &[
        DOWNTIME,
        WORST_GROUP,
        LONGEST_OUTAGE,
        CLIENT_AVAILABILITY,
        TIME_WITH_SERVICE,
        MEAN_WAIT,
        THROUGHPUT,
        NOT_RECOVERED,
        UNFINISHED_FAILOVERS,
        LEADER_AVAILABILITY,
    ],
    &[FAILOVER, FIRST_ELECTION, NEEDLESS_FAILOVERS, LEADERLESS],
    LATENCY,
    &[COLD_START],
];

/// Two means are near each other if they differ by at most this share of the better one.
const NEAR: f64 = 0.25;

/// Mean waits that are near each other have to differ by more than this many nanoseconds.
const SLIGHT_WAIT: f64 = 1e6;

/// How a new variant ranks against an old one.
pub fn rank_pair(old: &Combination, new: &Combination) -> PairRanking {
    rank_one_of(1, old, new)
}

/// The same for one of this many `pairs` that are tested together.
pub(super) fn rank_one_of(pairs: usize, old: &Combination, new: &Combination) -> PairRanking {
    if let Some(ranking) = rank_by_safety(old, new) {
        return ranking;
    }
    match (old.setup.refused, new.setup.refused) {
        (Some(refused), None) => return PairRanking::Accepted(refused.system),
        (None, Some(refused)) => return PairRanking::Refused(refused.system),
        _ => {}
    }

    for criterion in CRITERIA {
        let wins = |one, other| criterion.iter().any(|metric| beats(*metric, one, other, pairs));
        let is_decisive = |one, other| criterion == [MISSED_GOAL] || !has_handicap(one, other);
        return match (wins(new, old), wins(old, new)) {
            (false, false) => continue,
            (true, false) if is_decisive(new, old) => PairRanking::Better,
            (false, true) if is_decisive(old, new) => PairRanking::Worse,
            // A lighter load is not even partly worse.
            _ if new.setup.differs_only_in_load(&old.setup) => PairRanking::Neither,
            _ => PairRanking::Mixed,
        };
    }
    PairRanking::Neither
}

/// The ranking by what runs broke and by what settings promise; none if these don't tell both apart.
fn rank_by_safety(old: &Combination, new: &Combination) -> Option<PairRanking> {
    let lacks = |one: &Combination, other: &Combination| {
        one.setup.guarantees.given_up([&other.setup.guarantees]).first().copied()
    };
    let (kept, given_up) = (lacks(old, new), lacks(new, old));

    // Wrong answers are no service, however quick they are. But a side that promises less may only have had
    // more luck.
    if is_safer(&new.pairs(old, UNSAFE_RUNS)) {
        return Some(if given_up.is_none() { PairRanking::Safer } else { PairRanking::Mixed });
    }
    if is_safer(&old.pairs(new, UNSAFE_RUNS)) {
        return Some(if kept.is_none() { PairRanking::LessSafe } else { PairRanking::Mixed });
    }

    match (kept, given_up) {
        (Some(kept), Some(given_up)) => Some(PairRanking::Trades { kept, given_up }),
        _ => kept.map(PairRanking::Keeps).or(given_up.map(PairRanking::GivesUp)),
    }
}

/// Whether only old runs are unsafe, or clearly more of them. One run shows that a rule can break.
pub(crate) fn is_safer(unsafe_runs: &Pairs) -> bool {
    let [old, new] = unsafe_runs.means();
    (old > 0.0 && new == 0.0) || unsafe_runs.fell(0.0, SIDE_EFFECT_ERROR)
}

/// Whether better figures make `one` only partly better: it alone misses the goal, however rarely, or it
/// starts so late that it has less of the run in which to fail.
fn has_handicap(one: &Combination, other: &Combination) -> bool {
    let rise = |metric| one.pairs(other, metric).difference();
    (one.meets_goal, other.meets_goal) == (Some(false), Some(true))
        || cold_start_outweighs(rise(COLD_START), -rise(DOWNTIME).min(rise(LEADERLESS)))
}

/// Whether `one` is clearly better in a metric, by enough to matter, as one of this many `pairs`.
pub(super) fn beats(metric: Metric, one: &Combination, other: &Combination, pairs: usize) -> bool {
    if one.setup.is_heavier_than(&other.setup) {
        return false;
    }
    if metric == MISSED_GOAL {
        let error = SIDE_EFFECT_ERROR / pairs as f64;
        return other.meets_goal == Some(false) && one.pairs(other, metric).fell(0.0, error);
    }

    // A `Change` discounts gains and losses that are only apparent, so it has to agree in both directions.
    let is = |ruling, change: &Change| change.values.ruling == ruling;
    matters(metric, one, other)
        && change(metric, other, one, pairs)
            .is_some_and(|gain| is(Ruling::Better, &gain) && gain.is_notable())
        && change(metric, one, other, pairs).is_some_and(|loss| is(Ruling::Worse, &loss))
}

fn change(metric: Metric, old: &Combination, new: &Combination, pairs: usize) -> Option<Change> {
    // A lighter load has less throughput, and yet does not serve less.
    let ignores_throughput = new.setup.differs_only_in_load(&old.setup);
    let pairs_of = |metric| match metric == THROUGHPUT && ignores_throughput {
        true => Pairs::new(&[], &[]),
        false => new.pairs(old, metric),
    };
    Change::new(metric, &pairs_of, pairs, None)
}

/// Whether `one` has the better mean, by so much that somebody would choose by it.
fn matters(metric: Metric, one: &Combination, other: &Combination) -> bool {
    let [others, own] = one.pairs(other, metric).means();
    let gain = if metric.wish == Wish::More { own - others } else { others - own };
    let has_clients = || one.mean(CLIENT_AVAILABILITY).is_some() || other.mean(CLIENT_AVAILABILITY).is_some();

    // A leader is only a means to serve, so clients have to be able to notice the time without one.
    let is_without_leader = [FAILOVER, LEADERLESS, COLD_START].contains(&metric);
    let needs_wide_margin =
        [TAIL_LATENCY, MEAN_LATENCY, COLD_START, MESSAGES, SPLIT_ELECTIONS].contains(&metric);
    match metric {
        _ if gain <= 0.0 => false,
        _ if metric == LEADER_AVAILABILITY => !has_clients(),
        _ if is_without_leader && has_clients() => own == 0.0 || gain > NOTICEABLE_WAIT.nanos() as f64,
        _ if metric == MEAN_WAIT => gain > SLIGHT_WAIT || !is_near(metric, one, other),
        _ => !needs_wide_margin || !is_near(metric, one, other),
    }
}

/// Whether two means are [`NEAR`]. An availability counts by what it lacks to 100 %.
pub(super) fn is_near(metric: Metric, better: &Combination, other: &Combination) -> bool {
    let [others, own] = better.pairs(other, metric).means();
    let is_availability = metric.unit == Unit::Share && metric.wish == Wish::More;
    !other.is_lower_bound(metric)
        && (others - own).abs() <= NEAR * if is_availability { WHOLE - own } else { own }
}
