//! What `rank_sweep` concludes from a table. Combinations are counted from 0.

use super::{NONE, table};
use crate::experiment::metric::{
    BUSY, CLIENT_AVAILABILITY as SERVED, DOWNTIME, FAILED_RUNS, FAILOVER, LEADERLESS, MEAN_LATENCY, MESSAGES,
    SPLIT_ELECTIONS, TAIL_LATENCY, THROUGHPUT, UNFINISHED_FAILOVERS,
};
use crate::experiment::ranking::SweepConclusion::{
    self, AboutAsGood, Best, BestFailsMoreOften, CapacityRange, Collapse, CostOfBest, EndsLeaderless,
    FieldWithoutEffect, NoDifference, Range, SameDowntime, Saturated, TooFewSeeds, Unsafe,
};
use crate::experiment::ranking::{Advantage, Combination, Sweep, rank_sweep};
use crate::experiment::{Metric, Trial, Trials};
use squall_judges::report::RunVerdict;

#[track_caller]
fn concludes(sweep: Sweep, expected: &[SweepConclusion]) {
    assert_eq!(rank_sweep(&sweep).conclusions, expected);
}

fn best(metric: Metric, better: usize, worse: usize) -> SweepConclusion {
    Best(Advantage { metric, better, worse })
}

fn cost(metric: Metric, better: usize, worse: usize) -> SweepConclusion {
    CostOfBest(Advantage { metric, better, worse })
}

/// The values 0, 1, 2 and so on, with these figures of one metric.
fn line(metric: Metric, figures: &[f64]) -> Sweep {
    let values = Vec::from_iter((0..figures.len()).map(|value| value.to_string()));
    table([metric], &Vec::from_iter(values.iter().zip(figures).map(|(value, figure)| (&**value, [*figure]))))
}

/// All combinations of this many values of `a` and `b`, with a figure that depends only on `a`.
fn grid([of_a, of_b]: [usize; 2], metric: Metric, figure: fn(usize) -> f64) -> Sweep {
    let rows = (0..of_a).flat_map(|a| (0..of_b).map(move |b| (format!("{a} {b}"), [figure(a)])));
    let rows = Vec::from_iter(rows);
    table([metric], &Vec::from_iter(rows.iter().map(|(values, figures)| (&**values, *figures))))
}

#[test]
fn a_ranking_needs_two_values_and_ten_seeds() {
    concludes(line(DOWNTIME, &[]), &[]);
    concludes(line(DOWNTIME, &[100.0]), &[]);
    concludes(line(DOWNTIME, &[100.0, 900.0]).with_seeds(9), &[TooFewSeeds]);
    concludes(line(DOWNTIME, &[100.0, 900.0]).with_seeds(10), &[best(DOWNTIME, 0, 1)]);
}

#[test]
fn the_best_value_is_set_against_the_worst_that_it_clearly_beats() {
    let sweep = || line(DOWNTIME, &[400.0, 300.0, 500.0]);
    concludes(sweep(), &[best(DOWNTIME, 1, 2)]);
    concludes(sweep().with_noise(2, DOWNTIME, 500.0), &[best(DOWNTIME, 1, 0)]);
    concludes(line(SERVED, &[95.0, 99.0]), &[best(SERVED, 1, 0)]);
}

#[test]
fn luck_and_slight_differences_name_no_winner() {
    concludes(line(DOWNTIME, &[100.0, 100.0]), &[NoDifference]);
    concludes(line(DOWNTIME, &[100.0, 104.0]), &[NoDifference]);
    concludes(line(DOWNTIME, &[100.0, 130.0]).with_noise(1, DOWNTIME, 100.0), &[NoDifference]);
}

#[test]
fn more_values_need_more_evidence() {
    let noisy_last = |figures: &[f64]| line(DOWNTIME, figures).with_noise(figures.len() - 1, DOWNTIME, 100.0);
    concludes(noisy_last(&[100.0, 180.0]), &[best(DOWNTIME, 0, 1)]);
    concludes(noisy_last(&[100.0, 100.0, 100.0, 100.0, 100.0, 100.0, 100.0, 180.0]), &[NoDifference]);
}

#[test]
fn an_unsafe_value_is_named_first_and_does_not_win() {
    let sweep = |failed| {
        table([DOWNTIME, FAILED_RUNS], &[("0", [10.0, failed]), ("1", [100.0, 0.0]), ("2", [900.0, 0.0])])
    };
    let broke = |combinations: &[usize], is_allowed| Unsafe { combinations: combinations.into(), is_allowed };
    concludes(sweep(100.0).unsafe_in(&[0]), &[broke(&[0], false), best(DOWNTIME, 1, 2)]);
    concludes(sweep(0.0).unsafe_in(&[0]), &[broke(&[0], true), best(DOWNTIME, 1, 2)]);
    concludes(sweep(0.0).unsafe_in(&[0, 1, 2]), &[broke(&[0, 1, 2], true)]);
    concludes(sweep(0.0).unsafe_in(&[0]).with_seeds(3), &[broke(&[0], true), TooFewSeeds]);
}

#[test]
fn a_run_is_unsafe_if_it_panics_or_breaks_a_rule_even_with_an_excuse() {
    let is_unsafe =
        |trial| Combination::of_runs(Vec::new(), &Trials(vec![Trial::default(), trial]), None).is_unsafe;
    assert!(is_unsafe(Trial { verdict: RunVerdict::Panicked, ..Trial::default() }));
    assert!(is_unsafe(Trial { broken_rules: vec!["linearizability"], ..Trial::default() }));
    assert!(!is_unsafe(Trial { verdict: RunVerdict::Expectation, ..Trial::default() }));
}

#[test]
fn the_most_telling_metric_decides_and_a_later_one_is_its_cost() {
    let sweep = |latency| table([DOWNTIME, TAIL_LATENCY], &[("0", [100.0, 50.0]), ("1", [900.0, latency])]);
    concludes(sweep(10.0), &[best(DOWNTIME, 0, 1), cost(TAIL_LATENCY, 1, 0)]);
    concludes(sweep(45.0), &[best(DOWNTIME, 0, 1)]);
    concludes(sweep(90.0), &[best(DOWNTIME, 0, 1)]);
}

#[test]
fn only_the_three_next_best_values_show_a_cost() {
    let sweep = |fourth| {
        table(
            [DOWNTIME, MESSAGES],
            &[
                ("0", [100.0, 900.0]),
                ("1", [200.0, 900.0]),
                ("2", [300.0, 900.0]),
                ("3", [400.0, fourth]),
                ("4", [500.0, 100.0]),
            ],
        )
    };
    concludes(sweep(900.0), &[best(DOWNTIME, 0, 4)]);
    concludes(sweep(100.0), &[best(DOWNTIME, 0, 4), cost(MESSAGES, 3, 0)]);
}

#[test]
fn metrics_that_clients_do_not_notice_decide_last_and_only_by_a_wide_margin() {
    let sweep = table([SPLIT_ELECTIONS, MEAN_LATENCY], &[("0", [10.0, 20.0]), ("1", [50.0, 10.0])]);
    concludes(sweep, &[best(MEAN_LATENCY, 1, 0), cost(SPLIT_ELECTIONS, 0, 1)]);
    concludes(line(MESSAGES, &[100.0, 125.0]), &[NoDifference]);
    concludes(line(MESSAGES, &[100.0, 126.0]), &[best(MESSAGES, 0, 1)]);
}

#[test]
fn a_metric_that_repeats_others_counts_only_if_they_do_not_differ() {
    let differing =
        |first| rank_sweep(&table([first, LEADERLESS], &[("0", [100.0; 2]), ("1", [900.0; 2])])).differing;
    assert_eq!(differing(DOWNTIME), [DOWNTIME]);
    assert_eq!(differing(MESSAGES), [MESSAGES, LEADERLESS]);
}

#[test]
fn failed_runs_rank_nothing_but_are_mentioned() {
    let sweep = table([DOWNTIME, FAILED_RUNS], &[("0", [100.0, 100.0]), ("1", [900.0, 0.0])]);
    concludes(sweep, &[best(DOWNTIME, 0, 1), BestFailsMoreOften]);
    concludes(line(FAILED_RUNS, &[100.0, 0.0]), &[Range { metric: FAILED_RUNS, from: 1, to: 0 }]);
}

#[test]
fn a_value_is_about_as_good_if_it_is_near_and_not_clearly_worse() {
    let sweep = |downtime, latency, messages| {
        table(
            [DOWNTIME, TAIL_LATENCY, MESSAGES],
            &[("0", [100.0, 10.0, 100.0]), ("1", [downtime, latency, messages]), ("2", [900.0, 10.0, 100.0])],
        )
    };
    let winner = best(DOWNTIME, 0, 2);
    let (alone, with_equal) = ([winner.clone()], [winner, AboutAsGood(vec![1])]);
    concludes(sweep(102.0, 10.0, 100.0), &with_equal);
    concludes(sweep(102.0, 10.0, 500.0), &with_equal);
    concludes(sweep(102.0, 50.0, 100.0), &alone);
    concludes(sweep(120.0, 10.0, 100.0), &alone);

    // Noise hides a difference, but it makes no far worse value an equal.
    concludes(sweep(120.0, 10.0, 100.0).with_noise(1, DOWNTIME, 100.0), &with_equal);
    concludes(sweep(130.0, 10.0, 100.0).with_noise(1, DOWNTIME, 100.0), &alone);
}

#[test]
fn the_value_that_the_best_is_set_against_is_not_also_its_equal() {
    concludes(line(MESSAGES, &[100.0, 120.0, 200.0]).with_noise(2, MESSAGES, 200.0), &[best(MESSAGES, 0, 1)]);
}

#[test]
fn availabilities_are_near_by_what_they_lack() {
    let sweep = |second| line(SERVED, &[96.0, second, 90.0]).with_noise(1, SERVED, 4.0);
    concludes(sweep(95.5), &[best(SERVED, 0, 2), AboutAsGood(vec![1])]);
    concludes(sweep(94.5), &[best(SERVED, 0, 2)]);
}

#[test]
fn equal_downtime_is_mentioned_unless_nobody_was_served_during_failovers() {
    let sweep = |downtime, throughput, failover| {
        table(
            [DOWNTIME, THROUGHPUT, FAILOVER, MESSAGES],
            &[("0", [downtime, throughput, failover, 100.0]), ("1", [downtime, throughput, failover, 900.0])],
        )
    };
    concludes(sweep(300.0, 50.0, 200.0), &[SameDowntime, best(MESSAGES, 0, 1)]);
    concludes(sweep(300.0, 0.0, NONE), &[SameDowntime, best(MESSAGES, 0, 1)]);
    concludes(sweep(300.0, 0.0, 200.0), &[best(MESSAGES, 0, 1)]);
    concludes(sweep(0.0, 50.0, 200.0), &[best(MESSAGES, 0, 1)]);
}

#[test]
fn a_failover_that_never_ends_is_neither_best_nor_as_good() {
    let sweep = table(
        [FAILOVER, UNFINISHED_FAILOVERS],
        &[("0", [90.0, 1.0]), ("1", [100.0, 0.0]), ("2", [900.0, 0.0]), ("3", [NONE, 0.0])],
    );
    concludes(sweep, &[best(FAILOVER, 1, 2), EndsLeaderless(vec![0])]);
}

#[test]
fn more_offered_load_is_a_range_and_no_gain() {
    concludes(line(THROUGHPUT, &[100.0, 200.0, 400.0]), &[Range { metric: THROUGHPUT, from: 2, to: 0 }]);
}

#[test]
fn service_collapses_at_one_edge_in_either_direction() {
    let collapse = |serving, collapsed| Collapse { field: 0, serving, collapsed };
    concludes(line(SERVED, &[100.0, 90.0, 89.0, 49.0]), &[collapse(1, 2)]);
    concludes(line(SERVED, &[20.0, 100.0, 100.0]), &[collapse(1, 0)]);
    concludes(line(SERVED, &[100.0, 20.0, 100.0]), &[best(SERVED, 0, 1), AboutAsGood(vec![2])]);
}

#[test]
fn a_fall_to_half_is_a_collapse_only_with_a_saturated_node_and_beyond_luck() {
    let sweep = |served, busy| table([SERVED, BUSY], &[("0", [100.0, 60.0]), ("1", [served, busy])]);
    concludes(sweep(50.0, 97.0), &[best(SERVED, 0, 1)]);
    concludes(sweep(50.0, 98.0), &[Collapse { field: 0, serving: 0, collapsed: 1 }]);

    let by_luck =
        table([SERVED, BUSY], &[("0", [60.0, 98.0]), ("1", [53.0, 98.0])]).with_noise(1, SERVED, 40.0);
    concludes(by_luck, &[Saturated(vec![0, 1]), FieldWithoutEffect(0)]);
}

#[test]
fn collapses_are_sought_along_the_field_with_most_values_and_four_are_reported() {
    let sweep = table(
        [SERVED],
        &[
            ("slow 1", [100.0]),
            ("slow 2", [10.0]),
            ("slow 3", [10.0]),
            ("fast 1", [100.0]),
            ("fast 2", [100.0]),
            ("fast 3", [10.0]),
        ],
    );
    let collapse = |field, serving, collapsed| Collapse { field, serving, collapsed };
    concludes(sweep, &[collapse(1, 0, 1), collapse(1, 4, 5)]);

    let first_serves = grid([5, 5], SERVED, |a| if a == 0 { 100.0 } else { 10.0 });
    concludes(first_serves, &[0, 1, 2, 3].map(|b| collapse(0, b, b + 5)));
}

#[test]
fn capacities_are_mentioned_if_they_are_far_apart() {
    let sweep = |rates| line(DOWNTIME, &[0.0; 3]).with_capacities(rates);
    concludes(sweep(&[400, 500, 450]), &[NoDifference]);
    concludes(
        sweep(&[510, 400, 450]),
        &[CapacityRange { highest: (510, 0), lowest: (400, 1) }, FieldWithoutEffect(0)],
    );
}

#[test]
fn a_field_without_effect_is_named_unless_it_has_one_value_or_the_sweep_is_large() {
    let sweep = |size| grid(size, DOWNTIME, |a| if a == 0 { 100.0 } else { 900.0 });
    let is_named = |sweep: Sweep| rank_sweep(&sweep).conclusions.contains(&FieldWithoutEffect(1));
    concludes(sweep([2, 2]), &[best(DOWNTIME, 0, 3), AboutAsGood(vec![1]), FieldWithoutEffect(1)]);
    assert!(is_named(sweep([12, 2])));
    assert!(!is_named(sweep([13, 2])));
    assert!(!is_named(sweep([2, 1])));
    assert!(!is_named(sweep([2, 2]).unsafe_in(&[3])));
}

#[test]
fn a_study_without_fields_has_no_collapse() {
    concludes(Sweep { fields: Vec::new(), ..line(SERVED, &[100.0, 10.0]) }, &[best(SERVED, 0, 1)]);
}
