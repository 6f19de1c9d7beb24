//! The results of each implementation.

use serde::Serialize;
use squall_core::statistics::{Interval, mean};
use squall_experiment::batch::seed_as_text;
use squall_experiment::metric::{CLIENT_AVAILABILITY, LEADER_AVAILABILITY, LEADERLESS, LONGEST_LEADERLESS};
use squall_experiment::{Change, Metric, Pairs, Ruling, Tested, Trials, Values};
use squall_judges::RunVerdict;
use squall_render::batch::Lacking;
use std::collections::BTreeMap;

/// The metrics that each cell shows with their intervals, and their names in JSON.
pub(super) const FIGURES: [(Metric, &str); 4] = [
    (LEADER_AVAILABILITY, "leader_availability"),
    (LEADERLESS, "without_leader"),
    (LONGEST_LEADERLESS, "longest_span"),
    (CLIENT_AVAILABILITY, "client_availability"),
];

/// Scenarios and implementations side by side.
#[derive(Debug, Serialize)]
pub(crate) struct Comparison {
    /// The names of the implementations, in the order of the cells.
    pub(super) implementations: Vec<&'static str>,
    /// Their packages and versions.
    pub(super) packages: Vec<&'static str>,
    /// The command that repeats the comparison.
    pub(super) command: String,
    /// Number of runs to make.
    pub(super) planned: u64,
    /// Number of runs made; fewer after an interrupt.
    pub(crate) runs: u64,
    /// The scenarios, in the order of the command; after an interrupt only seeds that all implementations
    /// have run.
    pub(super) scenarios: Vec<OfScenario>,
    /// Files of scenarios without results because of an interrupt.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) not_reached: Vec<String>,
    /// Each further implementation against the first one, in each scenario.
    pub(super) against_first: Vec<AgainstFirst>,
}

/// An implementation against the first one in one scenario, by all metrics.
#[derive(Debug, Serialize)]
pub(super) struct AgainstFirst {
    pub(super) file: String,
    pub(super) implementation: &'static str,
    #[serde(flatten)]
    pub(super) comparison: squall_experiment::Comparison,
    #[serde(skip)]
    pub(super) ranking: squall_experiment::ranking::PairRanking,
}

/// The results of a scenario.
#[derive(Clone, Debug, Serialize)]
pub(super) struct OfScenario {
    /// Its name.
    pub(super) scenario: String,
    /// Its description.
    pub(super) about: String,
    /// The file that it was read from.
    pub(super) file: String,
    /// The first seed; serialized as text, since it may be large.
    #[serde(serialize_with = "seed_as_text")]
    pub(super) first_seed: u64,
    /// Number of seeds that each implementation has run.
    pub(super) seeds: u64,
    /// Which implementations meet the goal, and which is best.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) conclusion: Option<String>,
    /// The results of each implementation.
    pub(super) cells: Vec<Cell>,
    /// Its settings, whatever the implementation.
    #[serde(skip)]
    pub(super) tested: Tested,
}

/// The results of a scenario with one implementation.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Cell {
    /// Not run: the implementation lacks these features.
    CannotExpress(Vec<Lacking>),
    /// The results of its runs.
    Runs(OfRuns),
}

/// The results of some runs.
#[derive(Clone, Debug, Serialize)]
pub(super) struct OfRuns {
    /// The verdicts, most serious first.
    pub(super) verdicts: Vec<VerdictCount>,
    /// The figures that any run has.
    pub(super) figures: Vec<OfFigure>,
}

/// The runs with the same verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct VerdictCount {
    /// The verdict.
    pub(super) verdict: RunVerdict,
    /// Number of runs.
    pub(super) runs: u64,
    /// Their seeds, in order; serialized as text.
    #[serde(serialize_with = "as_texts")]
    pub(super) seeds: Vec<u64>,
    /// The reason for the first one's verdict; none if it passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reason: Option<String>,
    /// The command that repeats the first one; none if it passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) replay: Option<String>,
}

/// A figure over some runs.
#[derive(Clone, Debug, Serialize)]
pub(super) struct OfFigure {
    #[serde(skip)]
    pub(super) metric: Metric,
    /// The metric's name in JSON.
    figure: &'static str,
    /// Number of runs that have it.
    pub(super) runs: u64,
    /// Its mean.
    pub(super) mean: f64,
    /// 95 % confidence interval of the mean; none with fewer than [`FEWEST`](squall_core::statistics::FEWEST)
    /// runs, or if all are the same.
    pub(super) interval: Option<Interval>,
    /// 95 % confidence interval of the median; none with fewer than
    /// [`FEWEST_FOR_MEDIAN`](squall_core::statistics::FEWEST_FOR_MEDIAN) runs.
    pub(super) median_interval: Option<Interval>,
    /// The difference from the first implementation; none for that one itself, or without a common seed.
    pub(super) against: Option<Against>,
}

/// The difference from the first implementation, seed by seed.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Against {
    /// Number of seeds for which both have the figure.
    pub(super) pairs: u64,
    /// The mean of the paired differences.
    pub(super) difference: f64,
    /// 95 % confidence interval of the difference; none with fewer than [`FEWEST`](squall_experiment::FEWEST)
    /// pairs, or if all differ by the same.
    pub(super) interval: Option<Interval>,
    /// The conclusion.
    pub(super) ruling: Ruling,
}

fn as_texts<S: serde::Serializer>(seeds: &[u64], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(seeds.iter().map(u64::to_string))
}

impl OfScenario {
    /// Whether any implementation is compared with the first.
    pub(super) fn is_held_against_the_first(&self) -> bool {
        let figures = self.cells.iter().flat_map(|cell| FIGURES.map(|(metric, _)| cell.figure(metric)));
        figures.flatten().any(|figure| figure.against.is_some())
    }
}

impl Cell {
    /// A figure; none if no run has it, or there are no runs.
    pub(super) fn figure(&self, metric: Metric) -> Option<&OfFigure> {
        match self {
            Self::Runs(runs) => runs.figure(metric),
            Self::CannotExpress(_) => None,
        }
    }
}

impl OfRuns {
    /// The results of these runs from `first_seed` on, compared with the `first` implementation's runs of the
    /// same seeds. `replay` gives the command that repeats the run of a seed, if that run fails.
    pub(super) fn new(
        runs: &Trials,
        first: &Trials,
        first_seed: u64,
        replay: &dyn Fn(u64) -> Option<String>,
    ) -> Self {
        let mut verdicts: BTreeMap<RunVerdict, VerdictCount> = BTreeMap::new();
        for (run, seed) in runs.0.iter().zip(first_seed..=u64::MAX) {
            let came = verdicts.entry(run.verdict).or_insert_with(|| VerdictCount {
                verdict: run.verdict,
                runs: 0,
                seeds: Vec::new(),
                reason: run.failure.clone(),
                replay: replay(seed),
            });
            came.runs += 1;
            came.seeds.push(seed);
        }

        let figures = FIGURES.into_iter().filter_map(|figure| OfFigure::new(figure, runs, first));
        Self { verdicts: verdicts.into_values().rev().collect(), figures: figures.collect() }
    }

    /// A figure; none if no run has it.
    pub(super) fn figure(&self, metric: Metric) -> Option<&OfFigure> {
        self.figures.iter().find(|result| result.metric == metric)
    }
}

impl Against {
    /// How `runs` differ from `first` in a metric, in view of the other [`FIGURES`]. None if no seed has it
    /// in both.
    fn new(metric: Metric, runs: &Trials, first: &Trials) -> Option<Self> {
        let pairs_of = |other: Metric| match FIGURES.iter().any(|(figure, _)| *figure == other) {
            true => runs.pairs(first, other),
            false => Pairs::new(&[], &[]),
        };
        let Values { pairs, difference, interval, ruling, .. } =
            Change::new(metric, &pairs_of, 1, None)?.values;
        Some(Self { pairs, difference, interval, ruling })
    }
}

impl OfFigure {
    /// One of the [`FIGURES`]; none if no run has it.
    fn new((metric, figure): (Metric, &'static str), runs: &Trials, first: &Trials) -> Option<Self> {
        let known: Vec<u64> = runs.0.iter().filter_map(metric.value).collect();
        Some(Self {
            metric,
            figure,
            runs: known.len() as u64,
            mean: mean(&known)?,
            interval: Interval::of_mean(&known),
            median_interval: Interval::of_median(&Vec::from_iter(known.iter().map(|value| *value as f64))),
            against: Against::new(metric, runs, first),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_experiment::Trial;

    fn runs(without: impl Fn(u64) -> u64, seeds: u64) -> Trials {
        let run = |seed: u64| Trial {
            verdict: if seed == 3 { RunVerdict::Expectation } else { RunVerdict::Pass },
            leaderless: without(seed),
            ..Trial::default()
        };
        Trials((0..seeds).map(run).collect())
    }

    fn results_of(runs: &Trials, first: &Trials) -> OfRuns {
        OfRuns::new(runs, first, 0, &|_| None)
    }

    #[test]
    fn pairing_by_seed_removes_the_variation_between_seeds() {
        // Seeds differ by far more than the implementations do.
        let (first, second) = (runs(|seed| seed * 1_000, 120), runs(|seed| seed * 1_000 + 5 + seed % 2, 120));
        let results = results_of(&second, &first);
        let figure = results.figure(LEADERLESS).expect("every run has it");
        let against = figure.against.expect("held against the first");
        assert_eq!((against.pairs, against.difference, against.ruling), (120, 5.5, Ruling::Worse));
        let interval = against.interval.expect("enough pairs");
        assert!(interval.low >= 5.0 && interval.high <= 6.0, "{interval:?}");
        let own = figure.interval.expect("enough runs");
        assert!(own.high - own.low > 1_000.0, "{own:?}");
        assert!(results.figure(CLIENT_AVAILABILITY).is_none(), "there were no operations");
    }

    #[test]
    fn few_seeds_give_no_interval() {
        let (first, same) = (runs(|_| 7, 3), runs(|_| 7, 3));
        let results = results_of(&runs(|_| 9, 3), &first);
        let figure = results.figure(LEADERLESS).expect("every run has it");
        assert_eq!(figure.interval, None);
        assert_eq!(figure.against.expect("held against the first").ruling, Ruling::TooFew);
        let results = results_of(&same, &first);
        let figure = results.figure(LEADERLESS).expect("every run has it");
        assert_eq!(figure.against.expect("held against the first").ruling, Ruling::Same);
    }

    #[test]
    fn the_most_serious_verdict_comes_first() {
        let results = results_of(&runs(|_| 0, 12), &Trials::default());
        let verdicts: Vec<_> = results.verdicts.iter().map(|it| (it.verdict, it.runs, it.seeds[0])).collect();
        assert_eq!(verdicts, [(RunVerdict::Expectation, 1, 3), (RunVerdict::Pass, 11, 0)]);
    }
}
