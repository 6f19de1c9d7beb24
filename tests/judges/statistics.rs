//! How often intervals are right, over figures that real runs have. The seeds are fixed, so nothing here
//! passes or fails by luck.

use crate::common;
use squall_core::plan::Plan;
use squall_core::rng::{Stream, below};
use squall_core::statistics::{FEWEST, FEWEST_FOR_MEDIAN, Interval};
use squall_judges::Metrics;

/// Three nodes of which the leader crashes, in a network that loses some frames.
fn crash() -> Plan {
    common::plan(
        r#"(format: 1, name: "x", duration: "4s", network: (default: (loss: 0.002)),
            cluster: (voters: 3, raft: (heartbeat: "50ms", election_timeout: ("150ms", "300ms"))),
            clients: (count: 2, arrival: OpenLoop(rate: 20.0)), faults: [(at: "2s", do: Crash(Leader))])"#,
    )
}

/// Five nodes in a storm of crashes.
fn storm() -> Plan {
    common::plan(
        r#"(format: 1, name: "x", duration: "4s", cluster: (voters: 5),
            clients: (count: 2, arrival: OpenLoop(rate: 20.0)),
            storm: [(every: Exponential(mean: "1s"), for: Uniform("100ms", "1s"), do: Crash(Random))])"#,
    )
}

/// What a run showed.
#[derive(Clone, Copy, Debug)]
struct Ran {
    simulated: u64,
    without: u64,
    spans: u64,
    elections: u64,
    done: u64,
    invoked: u64,
}

fn runs(plan: &Plan, seeds: u64) -> Vec<Ran> {
    let run = |seed| {
        let mut metrics = Metrics::new(plan);
        let end = common::run(plan, seed, &mut metrics).time;
        let (spans, service) = (metrics.elections(end), metrics.service(end));
        Ran {
            simulated: end.nanos(),
            without: spans.iter().map(|span| span.vacant.nanos()).sum(),
            spans: spans.len() as u64,
            elections: metrics.counters().elections,
            done: service.done,
            invoked: service.invoked,
        }
    };
    (0..seeds).map(run).collect()
}

/// A sample of these runs, with replacement.
fn some(all: &[Ran], count: usize, stream: &mut Stream) -> Vec<Ran> {
    (0..count).map(|_| all[below(stream.word(), all.len() as u64) as usize]).collect()
}

/// Enough draws to tell 93 % from 94 %.
const DRAWS: u64 = 8_000;

/// The percentage of samples of a given size whose interval contains the true value, among those that have an
/// interval.
fn held(all: &[Ran], count: usize, of: impl Fn(&[Ran]) -> Option<bool>) -> f64 {
    let held: Vec<bool> = (0..DRAWS)
        .filter_map(|seed| of(&some(all, count, &mut Stream::new(seed, "samples", 0, 0))))
        .collect();
    assert!(held.len() as u64 > DRAWS * 19 / 20, "only {} of {DRAWS} have an interval", held.len());
    100.0 * held.iter().filter(|held| **held).count() as f64 / held.len() as f64
}

#[test]
#[ignore = "volume"]
fn intervals_hold_what_real_runs_have_from_the_least_number_of_seeds_on() {
    type Figure = (&'static str, fn(&Ran) -> (u64, u64));
    // Where all wholes are the same the ratio is a mean.
    let figures: [Figure; 5] = [
        ("time without a leader", |run| (run.without, 1)),
        ("elections", |run| (run.elections, 1)),
        ("span without a leader", |run| (run.without, run.spans)),
        ("leader availability", |run| (run.simulated - run.without, run.simulated)),
        ("client availability", |run| (run.done, run.invoked)),
    ];
    for (name, plan) in [("crash", crash()), ("storm", storm())] {
        let all = runs(&plan, 1_500);
        for (figure, of) in figures {
            let is_the_same = all.iter().filter(|run| of(run) == of(&all[0])).count() * 10 > all.len() * 9;
            if is_the_same {
                continue;
            }
            let sum = all.iter().map(of).fold((0, 0), |sum, it| (sum.0 + it.0, sum.1 + it.1));
            let truth = sum.0 as f64 / sum.1 as f64;
            let means = held(&all, FEWEST, |runs| {
                Some(Interval::of_ratio(&runs.iter().map(of).collect::<Vec<_>>())?.holds(truth))
            });
            assert!((93.0..=97.0).contains(&means), "mean {figure} of {name}: {means} %");

            let ratios = |runs: &[Ran]| -> Vec<f64> {
                runs.iter().map(of).map(|(part, whole)| part as f64 / whole as f64).collect()
            };
            let mut sorted = ratios(&all);
            sorted.sort_by(f64::total_cmp);
            let truth = sorted[sorted.len() / 2];
            let medians =
                held(&all, FEWEST_FOR_MEDIAN, |runs| Some(Interval::of_median(&ratios(runs))?.holds(truth)));
            // Where many runs have the median itself it can hardly be missed.
            let most = if sorted.iter().filter(|it| **it == truth).count() > 30 { 100.0 } else { 97.0 };
            assert!((93.0..=most).contains(&medians), "median {figure} of {name}: {medians} %");
        }
    }
}
