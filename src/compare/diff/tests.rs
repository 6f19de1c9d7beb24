//! The rules of `diff` on constructed trials, and how often they err over the figures of real runs.

use super::compare::{Difference, Outcome};
use super::read::{Document, StoredRun};
use serde_json::{Value, json};
use squall_core::rng::{Stream, below};
use squall_experiment::metric::{CLIENT_AVAILABILITY, DOWNTIME, LEADERLESS, RECOVERY};
use squall_experiment::{FEWEST, Metric, Recovery, Ruling, Trial, Values};
use squall_judges::RunVerdict;
use squall_runner::Run;

const MS: u64 = 1_000_000;

/// A report on these trials of one scenario, with seeds from 0 on. Only equal trials have the same digest.
fn report(trials: impl IntoIterator<Item = Trial>) -> Document {
    let stored = |trial: Trial| StoredRun { digest: format!("{trial:?}"), trial, ..StoredRun::default() };
    let runs = (0..).zip(trials.into_iter().map(stored)).collect();
    Document { version: "0".into(), scenarios: [("x".into(), runs)].into(), study: None, is_complete: true }
}

/// Runs of 10 s that have no leader for about this many milliseconds.
fn leaderless(millis: u64, seeds: u64) -> Vec<Trial> {
    let trial = |seed| Trial { length: 10_000 * MS, leaderless: millis * (MS + seed), ..Trial::default() };
    (0..seeds).map(trial).collect()
}

/// The same trials, of which those with these seeds have this verdict.
fn with_verdict(mut trials: Vec<Trial>, verdict: RunVerdict, seeds: &[usize]) -> Vec<Trial> {
    seeds.iter().for_each(|seed| trials[*seed].verdict = verdict);
    trials
}

fn difference(old: Vec<Trial>, new: Vec<Trial>, tolerated: f64) -> Difference {
    Difference::of(&report(old), &report(new), tolerated).expect("comparable")
}

fn values(difference: &Difference, metric: Metric) -> Option<Values> {
    difference.scenarios[0].changes.iter().find(|change| change.metric == metric).map(|change| change.values)
}

#[test]
fn the_outcome_follows_from_the_figures_and_the_seeds() {
    for (old, new, outcome) in [
        ((200, 20), (200, 20), Outcome::NoChange),
        ((200, 20), (500, 20), Outcome::Regression),
        ((500, 20), (200, 20), Outcome::NoRegression),
        ((200, 9), (200, 9), Outcome::NoChange),
        ((200, 9), (500, 9), Outcome::TooFewSeeds),
        ((200, 20), (200, 15), Outcome::PartMissing),
        ((200, 15), (200, 20), Outcome::NoChange),
        ((200, 20), (500, 15), Outcome::Regression),
    ] {
        let [before, after] = [old, new].map(|(millis, seeds)| leaderless(millis, seeds));
        assert_eq!(difference(before, after, 0.0).outcome(), outcome, "{old:?} -> {new:?}");
    }
}

#[test]
fn an_incomplete_report_has_no_verdict_unless_it_shows_a_regression() {
    let outcome = |millis| {
        let new = Document { is_complete: false, ..report(leaderless(millis, 20)) };
        Difference::of(&report(leaderless(200, 20)), &new, 0.0).expect("comparable").outcome()
    };
    assert_eq!([outcome(200), outcome(500)], [Outcome::Incomplete, Outcome::Regression]);
}

#[test]
fn a_time_may_grow_by_the_tolerated_share_of_the_run() {
    // 300 ms are 3 % of a run.
    let change = |tolerated| {
        let difference = difference(leaderless(200, 20), leaderless(500, 20), tolerated);
        values(&difference, LEADERLESS).map(|values| (values.ruling, values.regressed))
    };
    assert_eq!(change(0.02), Some((Ruling::Worse, true)));
    assert_eq!(change(0.04), Some((Ruling::Worse, false)));
}

#[test]
fn times_of_runs_with_different_lengths_are_no_regression() {
    let longer = leaderless(400, 20).into_iter().map(|trial| Trial { length: 2 * trial.length, ..trial });
    let difference = difference(leaderless(200, 20), longer.collect(), 0.0);
    assert_eq!(values(&difference, LEADERLESS).expect("both have it").ruling, Ruling::Worse);
    assert_eq!(difference.outcome(), Outcome::NoRegression);
}

#[test]
fn a_newly_failing_seed_is_a_regression_unless_luck_also_turns_others() {
    use RunVerdict::{Expectation, Safety};
    let regressions = |old: &[usize], verdict, new: &[usize]| {
        let old = with_verdict(leaderless(200, 20), Expectation, old);
        difference(old, with_verdict(leaderless(200, 20), verdict, new), 0.0).regressions
    };

    let rare = "x: 1 run that passed fails now (expectation failed), the first with seed 3. That may be chance: \
                compare more seeds";
    assert_eq!(regressions(&[], Expectation, &[3]), [rare]);
    assert!(regressions(&[7], Expectation, &[3]).is_empty());

    let clear = "x: 10 runs that passed fail now (expectation failed), the first with seed 10";
    assert_eq!(regressions(&[7], Expectation, &Vec::from_iter(10..20)), [clear]);
    let broken = "x: 1 run that passed fails now (safety violated), the first with seed 3";
    assert_eq!(regressions(&[7], Safety, &[3]), [broken]);
}

/// The account of service of a run of 10 s, as reports store it. 90 operations count.
fn service(downtime_ms: u64) -> Value {
    let downtime = downtime_ms * MS;
    json!({
        "operations": 90, "observed_ns": 10_000 * MS, "uptime_ns": 10_000 * MS - downtime,
        "downtime_ns": downtime, "longest_outage_ns": downtime,
    })
}

/// A run with this downtime by each threshold, both in milliseconds. The last threshold is its own.
fn by_thresholds(downtimes: &[(u64, u64)]) -> Vec<Trial> {
    let by_threshold = Vec::from_iter(downtimes.iter().map(|(threshold, downtime)| {
        let mut figures = service(*downtime);
        (figures["late_after_ns"], figures["done"]) = ((threshold * MS).into(), 90.into());
        figures
    }));
    let comparable =
        json!({"from_ns": 0, "leaderless_ns": 0, "longest_leaderless_ns": 0, "by_threshold": by_threshold});

    let trial = Trial {
        service: serde_json::from_value(by_threshold[downtimes.len() - 1].clone()).expect("figures"),
        comparable: serde_json::from_value(comparable).expect("figures"),
        ..Trial::default()
    };
    vec![trial; FEWEST]
}

#[test]
fn both_sides_are_measured_by_the_threshold_of_the_faster_one() {
    let means = |old: Vec<Trial>, new| {
        values(&difference(old, new, 0.0), DOWNTIME).map(|values| [values.old / 1e6, values.new / 1e6])
    };
    let (fast, slow) = (by_thresholds(&[(150, 400)]), by_thresholds(&[(150, 900), (500, 0)]));
    assert_eq!(means(fast.clone(), slow.clone()), Some([400.0, 900.0]));

    // Each side has its own threshold if one report is too old for a yardstick.
    let older = fast.iter().map(|trial| Trial { comparable: None, ..trial.clone() }).collect();
    assert_eq!(means(older, slow), Some([400.0, 0.0]));
    assert_eq!(means(fast, by_thresholds(&[(500, 0)])), None, "no threshold is in both");
}

#[test]
fn against_a_report_without_an_account_of_service_all_operations_count_and_no_recovery() {
    let recovery = Some(Recovery { time_ns: 5, unfinished: false });
    let old = Trial { invoked: 100, begun: 100, done: 90, recovery, ..Trial::default() };
    let new =
        Trial { begun: 90, service: serde_json::from_value(service(0)).expect("figures"), ..old.clone() };

    let across = difference(vec![old; FEWEST], vec![new.clone(); FEWEST], 0.0);
    assert_eq!(values(&across, CLIENT_AVAILABILITY).map(|values| [values.old, values.new]), Some([9e8; 2]));
    assert_eq!(values(&across, RECOVERY), None);

    let alike = difference(vec![new.clone(); FEWEST], vec![new; FEWEST], 0.0);
    assert_eq!(values(&alike, CLIENT_AVAILABILITY).map(|values| values.new), Some(1e9));
    assert!(values(&alike, RECOVERY).is_some());
}

#[test]
fn a_report_of_the_first_release_gives_trials() {
    let run = json!({
        "scenario": "x", "seed": "7", "digest": "d", "verdict": "pass", "parameters": {}, "checks": [],
        "expectations": [], "simulated_ns": 4_000, "events": 50,
        "elections": [{"vacant_ns": 100}, {"vacant_ns": 300}],
        "liveness": {"leaderless_ns": 400, "operations": {"invoked": 10, "done": 9}},
        "counters": {"elections": 2, "leader_changes": 1, "frames_lost": {"partition": 3}},
    });
    let text = json!({"format": 1, "version": "0.1.0", "runs": [run]}).to_string();
    let StoredRun { trial, counters, .. } = &Document::parse(&text).expect("a report").scenarios["x"][&7];

    let expected = Trial {
        length: 4_000,
        invoked: 10,
        begun: 10,
        done: 9,
        leaderless: 400,
        longest_leaderless: 300,
        elections: 2,
        leader_changes: 1,
        ..Trial::default()
    };
    assert_eq!(*trial, expected);
    assert_eq!(
        Vec::from_iter(counters.keys()),
        ["elections", "events", "frames_lost.partition", "leader_changes"]
    );
}

/// The trials of 1,000 runs of 4 s with these fields, by their own yardstick.
fn real_runs(fields: &str) -> Vec<Trial> {
    let text = format!(
        r#"(format: 1, name: "x", duration: "4s", clients: (count: 2, arrival: OpenLoop(rate: 20.0)), {fields})"#
    );
    let (plan, _) = squall_language::scenario::read(&text).expect("a valid scenario");
    let trial = |seed| Trial::of(&Run::new(&plan).with_seed(seed).one_of_many().judge().report());
    (0..1_000).map(trial).collect()
}

/// Three nodes of which the leader crashes, in a network that loses some messages.
fn crashes(timeouts: &str) -> Vec<Trial> {
    real_runs(&format!(
        r#"cluster: (voters: 3, raft: (heartbeat: "50ms", election_timeout: ({timeouts}))),
        network: (default: (loss: 0.002)), faults: [(at: "2s", do: Crash(Leader))]"#
    ))
}

/// The percentage of comparisons that report a regression, between samples of this many runs.
fn regressions(old: &[Trial], new: &[Trial], seeds: usize) -> f64 {
    let regressed = (0..2_000).filter(|draw| {
        let mut stream = Stream::new(*draw, "halves", 0, 0);
        let [old, new] = [old, new].map(|all| {
            (0..seeds).map(|_| all[below(stream.word(), all.len() as u64) as usize].clone()).collect()
        });
        difference(old, new, 0.0).regressed()
    });
    regressed.count() as f64 / 20.0
}

/// The seeds are fixed, so this does not pass or fail by luck.
#[test]
#[ignore = "volume"]
fn luck_is_seldom_taken_for_a_regression_and_a_worse_cluster_is_found() {
    let usual = crashes(r#""150ms", "300ms""#);
    let storms = real_runs(
        r#"cluster: (voters: 5),
        storm: [(every: Exponential(mean: "1s"), for: Uniform("100ms", "1s"), do: Crash(Random))]"#,
    );

    // Two samples of the same runs differ only by luck. A run without a verdict is no matter of figures.
    for all in [&usual, &storms] {
        let all =
            Vec::from_iter(all.iter().map(|trial| Trial { verdict: RunVerdict::Pass, ..trial.clone() }));
        for seeds in [FEWEST, 40] {
            let wrong = regressions(&all, &all, seeds);
            assert!(wrong <= 5.0, "{wrong} % with {seeds} seeds");
        }
    }

    let found = regressions(&usual, &crashes(r#""300ms", "600ms""#), FEWEST);
    assert!(found >= 95.0, "{found} %");
}
