//! The laws of the ranking, each on thousands of drawn results.

#[path = "../../../../../tests/common/seeds.rs"]
mod seeds;

use crate::Metric;
use crate::guarantees::Guarantees;
use crate::metric::{
    BUSY, CLIENT_AVAILABILITY, COLD_START, DOWNTIME, FAILOVER, MEAN_WAIT, MESSAGES, MISSED_GOAL,
    TAIL_LATENCY, THROUGHPUT, TIME_WITH_SERVICE, UNFINISHED_FAILOVERS, UNSAFE_RUNS,
};
use crate::ranking::PairRanking::{
    Accepted, Better, GivesUp, Keeps, LessSafe, Mixed, Neither, Refused, Safer, Trades, Worse,
};
use crate::ranking::examples::{SEEDS, etcd_refusal, guarantees_with, in_own_unit};
use crate::ranking::setup::OfferedLoad;
use crate::ranking::{Combination, PairRanking, Sweep, SweepConclusion, rank_pair, rank_sweep};
use squall_core::rng::{Stream, below};

const CASES: u64 = 2_000;

/// Draws the results of values. Figures come from a few levels, so that ties are as common as gaps.
struct Draw(Stream);

fn for_all(law: impl Fn(&mut Draw) -> bool) {
    for_cases(CASES, law);
}

/// Checks a law this often, and names the case in which it fails.
fn for_cases(count: u64, law: impl Fn(&mut Draw) -> bool) {
    for case in seeds::some_of(0..count) {
        assert!(law(&mut Draw(Stream::new(case, "ranking", 0, 0))), "case {case}");
    }
}

impl Draw {
    fn below(&mut self, count: usize) -> usize {
        below(self.0.word(), count as u64) as usize
    }

    fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    fn column(&mut self, metric: Metric, levels: &[f64]) -> (Metric, Vec<Option<u64>>) {
        let (level, noise) = (self.one_of(levels), self.one_of(&[0.0, 0.02, 0.3]));
        let mut value = || level * (1.0 - noise * self.below(101) as f64 / 100.0);
        (metric, (0..SEEDS).map(|_| Some(in_own_unit(metric, value()))).collect())
    }

    /// A safe value with accepted timers and without a goal.
    fn value(&mut self) -> Combination {
        let columns = vec![
            self.column(DOWNTIME, &[0.0, 200.0, 210.0, 3_000.0]),
            self.column(CLIENT_AVAILABILITY, &[100.0, 100.0, 99.0, 60.0]),
            self.column(TIME_WITH_SERVICE, &[100.0, 100.0, 90.0, 40.0]),
            self.column(MEAN_WAIT, &[5.0, 5.0, 50.0]),
            self.column(THROUGHPUT, &[100.0, 100.0, 200.0]),
            self.column(TAIL_LATENCY, &[10.0, 100.0]),
            self.column(FAILOVER, &[200.0, 2_000.0]),
            self.column(UNFINISHED_FAILOVERS, &[0.0]),
            self.column(COLD_START, &[200.0, 200.0, 600.0, 9_000.0]),
            self.column(MESSAGES, &[1_000.0, 5_000.0]),
            self.column(BUSY, &[30.0, 100.0]),
        ];
        Combination { columns, ..Combination::default() }.unsafe_in(0).missing_in(None)
    }

    /// A value whose runs may miss a goal.
    fn with_goal(&mut self) -> Combination {
        let missed = self.one_of(&[0, 0, 1, 8, SEEDS]);
        self.value().missing_in(Some(missed))
    }

    /// A value that may also be unsafe, or have refused timers.
    fn any(&mut self) -> Combination {
        let mut value = self.with_goal().unsafe_in(self.one_of(&[0, 0, 0, 0, 1, SEEDS]));
        value.setup.refused = etcd_refusal().filter(|_| self.below(5) == 0);
        value
    }

    /// These values among up to two others, in any order.
    fn sweep(&mut self, values: &[&Combination], other: fn(&mut Self) -> Combination) -> Sweep {
        let mut all = Vec::from_iter(values.iter().map(|value| (*value).clone()));
        all.extend((0..self.below(3)).map(|_| other(self)));
        all.iter_mut().enumerate().for_each(|(number, value)| value.values = vec![number.to_string()]);
        self.shuffled(Sweep::new(vec!["a".into()], all))
    }

    fn shuffled(&mut self, mut sweep: Sweep) -> Sweep {
        for last in 1..sweep.combinations.len() {
            sweep.combinations.swap(last, self.below(last + 1));
        }
        sweep
    }
}

impl Combination {
    fn with(mut self, (metric, values): (Metric, Vec<Option<u64>>)) -> Self {
        self.columns.retain(|(own, _)| *own != metric);
        self.columns.push((metric, values));
        self
    }

    fn unsafe_in(self, runs: usize) -> Self {
        self.with(Self::share_of_runs(UNSAFE_RUNS, (0..SEEDS).map(|seed| seed < runs)))
    }

    fn missing_in(self, runs: Option<usize>) -> Self {
        let column = Self::share_of_runs(MISSED_GOAL, (0..SEEDS).map(|seed| Some(seed) < runs));
        Self { meets_goal: runs.map(|runs| runs == 0), ..self.with(column) }
    }

    fn promising(mut self, guarantees: &Guarantees) -> Self {
        self.setup.guarantees = guarantees.clone();
        self
    }

    fn at_load(mut self, rate: u64) -> Self {
        self.setup.load = Some(OfferedLoad { cluster: 0, rate });
        self
    }
}

/// The usual guarantees, and then two sets that each lack another one of them.
fn offers() -> [Guarantees; 3] {
    [["", "", ""], ["raft: (read: Local)", "", ""], ["", r#"retry_after: "100ms""#, ""]].map(guarantees_with)
}

/// The values that a sweep names best.
fn best(sweep: &Sweep) -> Vec<&Combination> {
    let named = rank_sweep(sweep).into_iter().filter_map(|conclusion| match conclusion {
        SweepConclusion::Choice(choice) => choice.best,
        _ => None,
    });
    named.flatten().map(|index| &sweep[index]).collect()
}

#[test]
fn safe_comes_before_unsafe() {
    for_all(|draw| {
        let (safe, broken) = (draw.any().unsafe_in(0), draw.any().unsafe_in(1 + draw.below(SEEDS)));
        let sweep = draw.sweep(&[&safe, &broken], Draw::any);
        rank_pair(&broken, &safe) == Safer && !best(&sweep).iter().any(|value| value.is_unsafe())
    });
}

#[test]
fn a_value_that_gives_up_a_guarantee_never_wins() {
    let offers = offers();
    for_all(|draw| {
        let other = draw.any().promising(&offers[draw.one_of(&[0, 2])]);
        let stale = draw.any().promising(&offers[1]);
        let sweep = draw.sweep(&[&other, &stale], Draw::any);
        matches!(rank_pair(&other, &stale), GivesUp(_) | Trades { .. } | LessSafe | Mixed)
            && best(&sweep).iter().all(|value| value.values != ["1"])
    });
}

#[test]
fn refused_timers_are_marked_and_do_not_win() {
    for_all(|draw| {
        let (accepted, mut refused) = (draw.with_goal(), draw.with_goal());
        refused.setup.refused = etcd_refusal();
        let sweep = draw.sweep(&[&accepted, &refused], Draw::any);

        let place = sweep.combinations.iter().position(|value| value.values == ["1"]).unwrap();
        let marks =
            |one: &SweepConclusion| matches!(one, SweepConclusion::Refused(all) if all.contains(&place));
        matches!(rank_pair(&accepted, &refused), Refused(_))
            && rank_sweep(&sweep).iter().any(marks)
            && best(&sweep).iter().all(|value| value.setup.refused.is_none())
    });
}

#[test]
fn a_value_comes_before_one_that_clearly_misses_the_goal_more_often() {
    for_all(|draw| {
        let missed = draw.below(4);
        let (seldom, often) = (draw.value().missing_in(Some(missed)), draw.value().missing_in(Some(16)));
        let sweep = draw.sweep(&[&seldom, &often], Draw::any);
        rank_pair(&often, &seldom) == Better && best(&sweep).iter().all(|value| value.values != ["1"])
    });
}

#[test]
fn a_value_that_misses_the_goal_never_wins_against_one_that_meets_it() {
    for_all(|draw| {
        let missed = 1 + draw.below(5);
        let (meets, misses) = (draw.value().missing_in(Some(0)), draw.value().missing_in(Some(missed)));
        let sweep = draw.sweep(&[&meets, &misses], Draw::any);
        rank_pair(&meets, &misses) != Better
            && best(&sweep).iter().all(|value| value.meets_goal == Some(true))
    });
}

#[test]
fn no_outage_is_better_than_the_shortest_and_no_failover_too() {
    for_all(|draw| {
        let (metric, none) = draw.one_of(&[(DOWNTIME, Some(0)), (FAILOVER, None)]);
        let mut base = draw.with_goal();
        base.meets_goal = base.meets_goal.filter(|meets| *meets);
        if draw.below(2) == 0 {
            base.columns.retain(|(own, _)| *own != CLIENT_AVAILABILITY);
        }

        let spared = base.clone().with((metric, vec![none; SEEDS]));
        let short = base.clone().with(draw.column(metric, &[1.0, 30.0, 200.0]));
        let long = base.with(draw.column(metric, &[900.0, 5_000.0]));
        let mut sweep = Sweep::new(vec!["a".into()], vec![spared.clone(), short.clone(), long]);
        sweep
            .combinations
            .iter_mut()
            .zip(["none", "short", "long"])
            .for_each(|(one, name)| one.values = vec![name.into()]);

        let sweep = draw.shuffled(sweep);
        rank_pair(&short, &spared) == Better && matches!(best(&sweep)[..], [only] if only.values == ["none"])
    });
}

#[test]
fn the_order_of_two_values_does_not_matter() {
    let opposite = |ranking: PairRanking| match ranking {
        Safer => LessSafe,
        LessSafe => Safer,
        Keeps(guarantee) => GivesUp(guarantee),
        GivesUp(guarantee) => Keeps(guarantee),
        Trades { kept, given_up } => Trades { kept: given_up, given_up: kept },
        Accepted(system) => Refused(system),
        Refused(system) => Accepted(system),
        Better => Worse,
        Worse => Better,
        Mixed | Neither => ranking,
    };
    let offers = offers();
    for_all(|draw| {
        let [one, other] = [(); 2].map(|()| draw.any().promising(&offers[draw.below(offers.len())]));
        rank_pair(&one, &other) == opposite(rank_pair(&other, &one))
    });
}

#[test]
fn the_order_and_the_names_of_many_values_do_not_matter() {
    // Values are known by their figures, so that a new name or place can't hide a change.
    let answer = |sweep: &Sweep| {
        let figures = |index: usize| sweep[index].columns.clone();
        let parts = rank_sweep(sweep).into_iter().flat_map(|conclusion| match conclusion {
            SweepConclusion::Choice(choice) => {
                choice.best.unwrap_or_default().into_iter().map(|one| (None, figures(one))).collect()
            }
            SweepConclusion::Gain(it) | SweepConclusion::Cost(it) | SweepConclusion::Saving(it) => {
                vec![(Some(it.metric), figures(it.better)), (None, figures(it.worse))]
            }
            _ => Vec::new(),
        });
        Vec::from_iter(parts)
    };

    // Each case ranks two sweeps.
    for_cases(CASES / 2, |draw| {
        // These two differ by too little to matter, so that there are ties to break.
        let one = draw.with_goal();
        let twin = one.clone().with(draw.column(BUSY, &[50.0]));
        let sweep = draw.sweep(&[&one, &twin], Draw::any);

        let mut other = draw.shuffled(sweep.clone());
        other.combinations.iter_mut().for_each(|value| value.values = vec![draw.below(1_000).to_string()]);
        answer(&sweep) == answer(&other)
    });
}

#[test]
fn a_lighter_load_is_never_worse_and_a_heavier_one_never_better() {
    for_all(|draw| {
        let (light, heavy) =
            (draw.with_goal().at_load(100), draw.with_goal().at_load(101 + draw.below(900) as u64));
        matches!(rank_pair(&light, &heavy), Worse | Neither)
    });
}

#[test]
fn loads_have_no_best_and_those_that_are_served_are_the_lightest() {
    for_all(|draw| {
        let (light, heavy) = (draw.with_goal().at_load(100), draw.with_goal().at_load(200));
        let sweep =
            draw.sweep(&[&light, &heavy], |draw| draw.with_goal().at_load(300 + draw.below(1 << 30) as u64));
        let rate = |index: usize| sweep[index].setup.load.unwrap().rate;
        let share = |index: usize| sweep[index].mean(TIME_WITH_SERVICE).unwrap();

        let is_true = |conclusion: &SweepConclusion| {
            let &SweepConclusion::Loads { served, overloaded } = conclusion else { return false };
            let all = 0..sweep.combinations.len();
            let usual = share(all.clone().min_by_key(|index| rate(*index)).unwrap());
            let mut lighter = all.clone().filter(|&index| Some(rate(index)) <= served.map(rate));
            let next =
                all.filter(|&index| Some(rate(index)) > served.map(rate)).min_by_key(|index| rate(*index));
            lighter.all(|index| share(index) >= 0.95 * usual)
                && next == overloaded
                && overloaded.is_none_or(|index| share(index) < 0.95e9)
        };
        best(&sweep).is_empty() && rank_sweep(&sweep).iter().any(is_true)
    });
}

#[test]
fn of_two_values_a_sweep_names_the_one_that_the_pair_ranks_better() {
    for_all(|draw| {
        let [mut old, mut new] = [draw.with_goal(), draw.with_goal()];
        (old.values, new.values) = (vec!["old".into()], vec!["new".into()]);
        let (ranking, is_level) = (rank_pair(&old, &new), old.meets_goal == new.meets_goal);

        let sweep = Sweep::new(vec!["a".into()], vec![old, new]);
        let names = Vec::from_iter(best(&sweep).into_iter().map(|value| &*value.values[0]));
        match ranking {
            Better => names == ["new"],
            Worse => names == ["old"],
            _ => names.len() == usize::from(ranking == Mixed || !is_level),
        }
    });
}
