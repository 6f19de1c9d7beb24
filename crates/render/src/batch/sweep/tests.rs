//! What `rank_sweep` concludes from a table, in the words of a report.

use super::{SweepReport, sentences};
use crate::page::{FILED, Form, Page};
use squall_experiment::Metric;
use squall_experiment::metric::{
    BUSY, CLIENT_AVAILABILITY as SERVED, COLD_START, DOWNTIME, FAILED_RUNS, FAILOVER, LEADERLESS,
    MEAN_LATENCY, MEAN_WAIT, MESSAGES, MISSED_GOAL, SPLIT_ELECTIONS, TAIL_LATENCY, THROUGHPUT,
    TIME_WITH_SERVICE, UNFINISHED_FAILOVERS, UNSAFE_RUNS,
};
use squall_experiment::ranking::examples::{NONE, etcd_refusal, table};
use squall_experiment::ranking::{Checked, Sweep, differing_metrics};

const TIE: &str = "No clear difference in service between the values of a.";

fn text(sweep: &Sweep) -> String {
    sentences(sweep).join(" ")
}

#[track_caller]
fn says(sweep: Sweep, expected: &str) {
    assert_eq!(text(&sweep), expected);
}

#[track_caller]
fn begins(sweep: Sweep, expected: &str) {
    assert!(text(&sweep).starts_with(expected), "{}", text(&sweep));
}

/// The values 0, 1, 2 and so on, with these figures of one metric.
fn line(metric: Metric, figures: &[f64]) -> Sweep {
    let values = Vec::from_iter((0..figures.len()).map(|value| value.to_string()));
    table([metric], &Vec::from_iter(values.iter().zip(figures).map(|(value, figure)| (&**value, [*figure]))))
}

/// All combinations of this many values of `a` and `b`, with a downtime that depends only on `a`.
fn grid([of_a, of_b]: [usize; 2]) -> Sweep {
    let row = |a, b| (format!("{a} {b}"), [if a == 0 { 100.0 } else { 900.0 }]);
    let rows = Vec::from_iter((0..of_a).flat_map(|a| (0..of_b).map(move |b| row(a, b))));
    table([DOWNTIME], &Vec::from_iter(rows.iter().map(|(values, figures)| (&**values, *figures))))
}

#[test]
fn a_ranking_needs_two_values_and_ten_seeds() {
    says(line(DOWNTIME, &[]), "");
    says(line(DOWNTIME, &[100.0]), "");
    says(line(DOWNTIME, &[100.0, 900.0]).with_seeds(9), "A comparison needs at least 10 seeds.");
    begins(line(DOWNTIME, &[100.0, 900.0]).with_seeds(10), "a=0 is best.");
    begins(line(MISSED_GOAL, &[100.0, 0.0]).with_seeds(3), "Only a=1 meets the goal. A comparison needs");
}

#[test]
fn the_best_value_is_set_against_the_next_that_it_clearly_beats() {
    let sweep = || line(DOWNTIME, &[400.0, 300.0, 500.0]);
    says(sweep(), "a=1 is best. a=1 has a shorter downtime than a=0: 300ms against 400ms.");
    says(
        sweep().with_noise(0, DOWNTIME, 400.0),
        "a=1 is best. a=1 has a shorter downtime than a=2: 300ms against 500ms.",
    );
    begins(line(SERVED, &[95.0, 99.0]), "a=1 is best. a=1 has a higher client availability than a=0");
}

#[test]
fn luck_and_slight_differences_name_no_winner() {
    says(line(DOWNTIME, &[100.0, 100.0]), TIE);
    says(line(DOWNTIME, &[100.0, 104.0]), TIE);
    says(line(DOWNTIME, &[100.0, 130.0]).with_noise(1, DOWNTIME, 100.0), TIE);
    says(line(MEAN_WAIT, &[1.0, 1.2]), TIE);
    says(line(COLD_START, &[180.0, 200.0]), TIE);
    says(line(THROUGHPUT, &[100.0, 200.0]), TIE);
    begins(line(MEAN_WAIT, &[10.0, 12.0]), "a=0 is best.");
    begins(line(MEAN_WAIT, &[0.3, 1.2]), "a=0 is best.");
}

#[test]
fn more_values_need_more_evidence() {
    let noisy_last = |figures: &[f64]| line(DOWNTIME, figures).with_noise(figures.len() - 1, DOWNTIME, 100.0);
    begins(noisy_last(&[100.0, 180.0]), "a=0 is best.");
    says(noisy_last(&[100.0, 100.0, 100.0, 100.0, 100.0, 100.0, 100.0, 180.0]), TIE);
}

#[test]
fn the_first_sentence_says_which_values_meet_the_goal_and_which_of_them_is_best() {
    let sweep = |[first, second, third]: [f64; 3], downtime| {
        let rows = [("0", [first, 10.0]), ("1", [second, 200.0]), ("2", [third, downtime])];
        table([MISSED_GOAL, DOWNTIME], &rows)
    };
    says(
        sweep([100.0, 0.0, 100.0], 900.0),
        "Only a=1 meets the goal. a=1 has a shorter downtime than a=2: 200ms against 900ms. But a=1 has a longer \
         downtime than a=0: 200ms against 10.0ms.",
    );
    begins(sweep([100.0, 0.0, 0.0], 900.0), "Only a=1 and a=2 meet the goal, and a=1 is best.");
    says(
        sweep([100.0, 0.0, 0.0], 200.0),
        "Only a=1 and a=2 meet the goal, with no clear difference in service.",
    );
    begins(sweep([0.0; 3], 10.0), "All values meet the goal, and a=0 and a=2 are best.");
    begins(sweep([100.0; 3], 900.0), "No value meets the goal; apart from that, a=0 is best.");
    says(line(MISSED_GOAL, &[100.0; 2]), "No value meets the goal, and none is clearly better.");
    begins(
        line(MISSED_GOAL, &[100.0, 20.0]),
        "No value meets the goal; apart from that, a=1 is best. a=1 misses the goal less often",
    );
}

#[test]
fn failed_runs_that_differ_from_missed_goals_are_explained() {
    let sweep =
        |failed, missed| table([FAILED_RUNS, MISSED_GOAL], &[("0", [failed, missed]), ("1", [0.0, 0.0])]);
    assert!(text(&sweep(100.0, 0.0)).contains("With a=0, runs fail by something that is no goal"));
    assert!(text(&sweep(0.0, 100.0)).contains("With a=0, some runs pass only because"));
}

#[test]
fn unsafe_values_and_refused_timers_are_named_after_the_answer() {
    let sweep = |failed, others| {
        let rows = [("0", [10.0, failed, 100.0]), ("1", [100.0, 0.0, others]), ("2", [900.0, 0.0, others])];
        table([DOWNTIME, FAILED_RUNS, UNSAFE_RUNS], &rows)
    };
    begins(
        sweep(100.0, 0.0),
        "Only a=1 and a=2 are safe, and a=1 is best. Safety rules broke with a=0. a=1 has",
    );
    says(
        sweep(0.0, 100.0),
        "No value is safe. Safety rules broke with a=0, a=1 and a=2, as the scenario allows.",
    );
    begins(sweep(100.0, 0.0).with_seeds(3), "Safety rules broke with a=0. A comparison needs");

    let mut timers = line(DOWNTIME, &[100.0, 900.0]);
    timers.combinations[0].setup.refused = etcd_refusal();
    begins(timers, "Only a=1 has valid timers. etcd refuses the timers of a=0: its election timeout");
}

const LOCAL: [&str; 2] = ["raft: (read: Local)", ""];
const RETRYING: [&str; 2] = ["", r#"retry_after: "100ms""#];
const USUAL: [&str; 2] = ["", ""];

#[test]
fn a_value_that_gives_up_a_guarantee_is_named_with_its_risk_and_is_not_best() {
    let sweep = |settings| line(MEAN_LATENCY, &[1.0, 10.0, 20.0]).with_settings(settings);
    begins(
        sweep(&[LOCAL, USUAL, USUAL]),
        "Only a=1 and a=2 keep all guarantees, and a=1 is best. a=0 is faster, but may read stale values. a=1 has",
    );
    says(sweep(&[USUAL, LOCAL, LOCAL]), "Only a=0 keeps all guarantees. a=1 and a=2 may read stale values.");
    begins(sweep(&[LOCAL; 3]), "a=0 is best.");
    begins(
        sweep(&[LOCAL, RETRYING, LOCAL]),
        "No value keeps all guarantees. a=0 and a=2 may read stale values. a=1 may",
    );

    begins(
        line(MISSED_GOAL, &[0.0, 100.0]).with_settings(&[LOCAL, USUAL]),
        "No value keeps all guarantees and meets the goal; apart from the goal, a=1 is best.",
    );
    begins(
        grid([2, 2]).with_settings(&[LOCAL, LOCAL, RETRYING, USUAL]),
        "Only a=1, b=1 keeps all guarantees. a=0 may read stale values. a=1, b=0 may apply a write twice",
    );
}

#[test]
fn runs_that_end_early_call_nothing_safe_and_say_so_beside_the_best() {
    let early = |sweep| Sweep { checked: Checked::UntilElection, ..sweep };
    begins(
        early(line(FAILOVER, &[200.0, 900.0])),
        "a=0 is best as far as the election goes; the runs end too early to check safety.",
    );
    begins(early(line(UNSAFE_RUNS, &[100.0, 0.0])), "Only a=1 broke no rule as far as the election goes;");
}

#[test]
fn the_most_telling_metric_decides_and_a_wide_gap_in_another_is_its_cost() {
    let sweep = |latency| table([DOWNTIME, TAIL_LATENCY], &[("0", [100.0, 50.0]), ("1", [900.0, latency])]);
    let gain = "a=0 is best. a=0 has a shorter downtime than a=1: 100ms against 900ms.";
    says(sweep(10.0), &format!("{gain} But a=0 has a longer p99 latency than a=1: 50.0ms against 10.0ms."));
    says(sweep(45.0), gain);
    says(sweep(90.0), gain);
}

#[test]
fn what_clients_do_not_notice_names_no_winner() {
    let sweep = table([SPLIT_ELECTIONS, MEAN_LATENCY], &[("0", [10.0, 20.0]), ("1", [50.0, 10.0])]);
    assert!(
        text(&sweep).starts_with("a=1 is best.") && text(&sweep).contains("But a=1 has more split votes")
    );
    says(line(MESSAGES, &[100.0, 125.0]), TIE);
    says(
        line(MESSAGES, &[100.0, 126.0]),
        &format!("{TIE} a=0 has fewer messages than a=1: 100 against 126."),
    );
}

#[test]
fn a_narrow_table_keeps_the_figure_that_decides() {
    let metrics =
        [DOWNTIME, FAILOVER, SPLIT_ELECTIONS, SERVED, TAIL_LATENCY, THROUGHPUT, MEAN_LATENCY, COLD_START];
    let row = |cold_start| [50.0, 50.0, 5.0, 99.0, 10.0, 100.0, 5.0, cold_start];
    let poor = [900.0, 900.0, 50.0, 60.0, 90.0, 60.0, 77.0, 9_000.0];
    let sweep = table(metrics, &[("150ms..300ms", row(222.0)), ("1s..2s", row(888.0)), ("9s..10s", poor)]);

    let form = Form { width: 80, ..FILED };
    let mut page = Page::new(&form);
    SweepReport::new(String::new(), sweep).add_table(&mut page, 3);
    assert!(page.text.contains("888ms") && !page.text.contains("77.0ms"), "{}", page.text);
}

#[test]
fn a_column_that_repeats_others_is_shown_only_if_they_do_not_differ() {
    let differing =
        |first| differing_metrics(&table([first, LEADERLESS], &[("0", [100.0; 2]), ("1", [900.0; 2])]));
    assert_eq!(differing(DOWNTIME), [DOWNTIME]);
    assert_eq!(differing(MESSAGES), [MESSAGES, LEADERLESS]);
}

#[test]
fn noise_hides_a_difference_but_makes_no_far_worse_value_an_equal() {
    let sweep = |second| line(DOWNTIME, &[100.0, second, 900.0]).with_noise(1, DOWNTIME, 100.0);
    begins(sweep(120.0), "a=0 and a=1 are best.");
    begins(sweep(130.0), "a=0 is best.");

    begins(line(DOWNTIME, &[100.0, 110.0, 120.0]).with_noise(2, DOWNTIME, 100.0), "a=0 is best.");

    let rows = [("0", [100.0, 90.0]), ("1", [101.0, 5.0]), ("2", [900.0, 5.0])];
    begins(table([DOWNTIME, SPLIT_ELECTIONS], &rows), "a=1 is best.");

    // Availabilities are near by what they lack.
    let sweep = |second| line(SERVED, &[96.0, second, 80.0]).with_noise(1, SERVED, 4.0);
    begins(sweep(95.5), "a=0 and a=1 are best.");
    begins(sweep(94.5), "a=0 is best.");
}

#[test]
fn no_failover_is_best_and_one_that_never_ends_is_not() {
    let rows = [("0", [90.0, 1.0]), ("1", [100.0, 0.0]), ("2", [900.0, 0.0]), ("3", [NONE, 0.0])];
    let sweep = |count| table([FAILOVER, UNFINISHED_FAILOVERS], &rows[..count]);
    says(
        sweep(4),
        "a=3 is best. a=3 has no failover, against 100ms with a=1. With a=0, each run ends without a leader.",
    );
    begins(sweep(3), "a=1 is best. a=1 has shorter failovers than a=2: 100ms against 900ms.");
}

#[test]
fn loads_are_not_ranked_but_said_to_be_served_or_not() {
    let sweep = |[light, middle, heavy]: [f64; 3], busy| {
        let rows = [("30", [heavy, 100.0]), ("10", [light, busy]), ("20", [middle, 80.0])];
        table([TIME_WITH_SERVICE, BUSY], &rows).with_loads_in(0)
    };
    says(
        sweep([100.0, 96.0, 60.0], 40.0),
        "The cluster serves a=20, but not a=30: clients have service for 60.00 % of the time instead of 96.00 %.",
    );
    begins(sweep([100.0, 60.0, 100.0], 40.0), "The cluster serves a=10, but not a=20");
    begins(sweep([80.0, 82.0, 79.0], 40.0), "All loads are served: even with a=30");
    begins(sweep([80.0, 82.0, 79.0], 100.0), "No load is served: even with a=10");
}

#[test]
fn a_goal_leads_the_loads_only_if_the_heavier_ones_miss_it() {
    let sweep = |light, heavy| {
        table([MISSED_GOAL, TIME_WITH_SERVICE], &[("10", [light, 100.0]), ("20", [heavy, 100.0])])
            .with_loads_in(0)
    };
    begins(sweep(0.0, 100.0), "Only a=10 meets the goal.");
    begins(sweep(100.0, 0.0), "All loads are served");
    begins(sweep(0.0, 0.0), "All loads are served");
}

#[test]
fn clusters_are_ranked_at_the_heaviest_load_that_one_serves() {
    let rows = [
        ("slow 1", [100.0]),
        ("slow 2", [10.0]),
        ("slow 3", [10.0]),
        ("fast 1", [100.0]),
        ("fast 2", [100.0]),
        ("fast 3", [10.0]),
    ];
    let text = text(&table([TIME_WITH_SERVICE], &rows).with_loads_in(1));
    assert!(text.starts_with("The cluster serves a=fast, b=2, but not b=3"), "{text}");
    assert!(
        text.contains("serves a=slow, b=1, but not b=2") && text.contains("With b=2, a=fast is best."),
        "{text}"
    );
}

#[test]
fn a_field_without_effect_is_named_unless_it_has_one_value_or_the_sweep_is_large() {
    let is_named = |sweep: Sweep| text(&sweep).ends_with("b makes no clear difference.");
    begins(grid([2, 2]), "a=0 is best. a=0, b=0 has");
    assert!(is_named(grid([2, 2])) && is_named(grid([12, 2])));
    assert!(!is_named(grid([13, 2])) && !is_named(grid([2, 1])));

    let mut refused = grid([2, 2]);
    refused.combinations[3].setup.refused = etcd_refusal();
    assert!(!is_named(refused));
}

#[test]
fn runs_without_a_failover_do_not_shorten_the_mean_and_are_counted() {
    let mut sweep =
        table([FAILOVER, UNFINISHED_FAILOVERS], &[("rare", [200.0, 0.0]), ("usual", [200.0, 0.0])]);
    let (_, failovers) = &mut sweep.combinations[0].columns[0];
    failovers[1..].fill(None);
    let rare = format!("200ms in 1 of {} runs", failovers.len());
    assert!(text(&sweep).contains(&rare), "{}", text(&sweep));

    let mut page = Page::new(&FILED);
    SweepReport::new(String::new(), sweep).fill(&mut page, usize::MAX);
    let row = page.text.lines().find(|line| line.trim_start().starts_with("rare"));
    assert!(row.is_some_and(|row| row.ends_with("200ms in 1")), "{}", page.text);
}
