//! The results of each implementation.

use crate::compare::diff::{Figure, Ruling, Values};
use crate::experiment::batch::seed_as_text;
use crate::experiment::{self, Change, Metric, Pairs, Trial};
use crate::render::batch::Lacking;
use serde::Serialize;
use squall_core::statistics::{Interval, mean};
use squall_judges::report::{Report, RunVerdict, arguments_for, program_for, shell_word};
use std::collections::BTreeMap;

/// The figures that are compared.
pub const FIGURES: [Figure; 4] =
    [Figure::LeaderAvailability, Figure::WithoutLeader, Figure::LongestSpan, Figure::ClientAvailability];

/// The part of a run's report that is compared.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ran {
    /// The seed.
    pub seed: u64,
    /// The verdict.
    pub verdict: RunVerdict,
    /// The reason for it; none if the run passed.
    pub reason: Option<String>,
    /// The command that repeats the run; none if it passed or has no file.
    pub replay: Option<String>,
    /// Its figures, in the order of [`FIGURES`].
    pub figures: [Option<u64>; FIGURES.len()],
}

impl Ran {
    /// Takes it from a report.
    pub fn of(report: &Report) -> Self {
        let trial = Trial::of_plain(report);
        let figures = FIGURES.map(|figure| (figure.metric().value)(&trial));

        let file = report.file.as_ref().filter(|_| report.failed());
        let replay = file.map(|file| {
            let program = program_for(report.implementation);
            let file = arguments_for(file);
            let seed = report.seed;
            let name = shell_word(report.implementation.name());
            // The file may name another implementation.
            format!("{program} run {file} --seed {seed} --implementation {name}")
        });

        Self { seed: report.seed, verdict: report.verdict, reason: report.reason(), replay, figures }
    }
}

/// Scenarios and implementations side by side.
#[derive(Clone, Debug, Serialize)]
pub struct Comparison {
    /// The names of the implementations, in the order of the cells.
    pub implementations: Vec<&'static str>,
    /// Their packages and versions.
    pub packages: Vec<&'static str>,
    /// The command that repeats the comparison.
    pub command: String,
    /// Number of runs to make.
    pub planned: u64,
    /// Number of runs made; fewer after an interrupt.
    pub runs: u64,
    /// The scenarios, in the order of the command; after an interrupt only seeds that all implementations
    /// have run.
    pub scenarios: Vec<OfScenario>,
    /// Files of scenarios without results because of an interrupt.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_reached: Vec<String>,
}

/// An implementation against the first one in one scenario, by all metrics. A [`Comparison`] has room only
/// for the [`FIGURES`].
#[derive(Debug, Serialize)]
pub(crate) struct Verdict {
    pub(super) file: String,
    pub(super) implementation: &'static str,
    #[serde(flatten)]
    pub(super) comparison: experiment::Comparison,
    #[serde(skip)]
    pub(super) ranking: experiment::ranking::PairRanking,
}

/// The results of a scenario.
#[derive(Clone, Debug, Serialize)]
pub struct OfScenario {
    /// Its name.
    pub scenario: String,
    /// Its description.
    pub about: String,
    /// The file that it was read from.
    pub file: String,
    /// The first seed; serialized as text, since it may be large.
    #[serde(serialize_with = "seed_as_text")]
    pub first_seed: u64,
    /// Number of seeds that each implementation has run.
    pub seeds: u64,
    /// The results of each implementation.
    pub cells: Vec<Cell>,
}

/// The results of a scenario with one implementation.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Cell {
    /// Not run: the implementation lacks these features.
    CannotExpress(Vec<Lacking>),
    /// The results of its runs.
    Runs(OfRuns),
}

/// The results of some runs.
#[derive(Clone, Debug, Serialize)]
pub struct OfRuns {
    /// The verdicts, most serious first.
    pub verdicts: Vec<Came>,
    /// The figures that any run has.
    pub figures: Vec<OfFigure>,
}

/// The runs with the same verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Came {
    /// The verdict.
    pub verdict: RunVerdict,
    /// Number of runs.
    pub runs: u64,
    /// Their seeds, in order; serialized as text.
    #[serde(serialize_with = "as_texts")]
    pub seeds: Vec<u64>,
    /// The reason for the first one's verdict; none if it passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The command that repeats the first one; none if it passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replay: Option<String>,
}

/// A figure over some runs.
#[derive(Clone, Debug, Serialize)]
pub struct OfFigure {
    /// The figure.
    pub figure: Figure,
    /// Number of runs that have it.
    pub runs: u64,
    /// Its mean.
    pub mean: f64,
    /// 95 % confidence interval of the mean; none with fewer than [`FEWEST`](squall_core::statistics::FEWEST)
    /// runs, or if all are the same.
    pub interval: Option<Interval>,
    /// 95 % confidence interval of the median; none with fewer than
    /// [`FEWEST_FOR_MEDIAN`](squall_core::statistics::FEWEST_FOR_MEDIAN) runs.
    pub median_interval: Option<Interval>,
    /// The difference from the first implementation; none for that one itself, or without a common seed.
    pub against: Option<Against>,
}

/// The difference from the first implementation, seed by seed.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Against {
    /// Number of seeds for which both have the figure.
    pub pairs: u64,
    /// The mean of the paired differences.
    pub difference: f64,
    /// 95 % confidence interval of the difference; none with fewer than [`FEWEST`](crate::diff::FEWEST)
    /// pairs, or if all differ by the same.
    pub interval: Option<Interval>,
    /// The conclusion.
    pub ruling: Ruling,
}

fn as_texts<S: serde::Serializer>(seeds: &[u64], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(seeds.iter().map(u64::to_string))
}

impl OfScenario {
    /// Whether any implementation is compared with the first.
    pub(super) fn is_held_against_the_first(&self) -> bool {
        let figures = self.cells.iter().flat_map(|cell| FIGURES.map(|figure| cell.figure(figure)));
        figures.flatten().any(|figure| figure.against.is_some())
    }
}

impl Cell {
    /// A figure; none if no run has it, or there are no runs.
    pub(super) fn figure(&self, which: Figure) -> Option<&OfFigure> {
        match self {
            Self::Runs(runs) => runs.figure(which),
            Self::CannotExpress(_) => None,
        }
    }
}

impl OfRuns {
    /// The results of these runs, compared with the first implementation's runs of the same seeds, if given.
    pub fn new(runs: &[Ran], first: Option<&[Ran]>) -> Self {
        let mut verdicts: BTreeMap<RunVerdict, Came> = BTreeMap::new();
        for run in runs {
            let came = verdicts.entry(run.verdict).or_insert_with(|| Came {
                verdict: run.verdict,
                runs: 0,
                seeds: Vec::new(),
                reason: run.reason.clone(),
                replay: run.replay.clone(),
            });
            came.runs += 1;
            came.seeds.push(run.seed);
        }

        let figures = (0..FIGURES.len()).filter_map(|place| OfFigure::new(place, runs, first));
        Self { verdicts: verdicts.into_values().rev().collect(), figures: figures.collect() }
    }

    /// A figure; none if no run has it.
    pub fn figure(&self, which: Figure) -> Option<&OfFigure> {
        self.figures.iter().find(|result| result.figure == which)
    }
}

impl Against {
    /// How `runs` differ from `first` in the figure at this place of [`FIGURES`]. Both have the same seeds in
    /// the same order. None if no seed has the figure in both.
    fn new(place: usize, runs: &[Ran], first: &[Ran]) -> Option<Self> {
        let pairs_of = |metric: Metric| {
            let value =
                |run: &Ran| run.figures[FIGURES.iter().position(|figure| figure.metric() == metric)?];
            Pairs::known(first.iter().map(value).zip(runs.iter().map(value)))
        };
        let Values { pairs, difference, interval, ruling, .. } =
            Change::new(FIGURES[place].metric(), &pairs_of, 1, None)?.values;
        Some(Self { pairs, difference, interval, ruling })
    }
}

impl OfFigure {
    /// The figure at this place of [`FIGURES`]; none if no run has it.
    fn new(place: usize, runs: &[Ran], first: Option<&[Ran]>) -> Option<Self> {
        let figure = FIGURES[place];
        let known: Vec<u64> = runs.iter().filter_map(|run| run.figures[place]).collect();
        let against = first.and_then(|first| Against::new(place, runs, first));
        Some(Self {
            figure,
            runs: known.len() as u64,
            mean: mean(&known)?,
            interval: Interval::of_mean(&known),
            median_interval: Interval::of_median(&Vec::from_iter(known.iter().map(|value| *value as f64))),
            against,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn runs(without: impl Fn(u64) -> u64, seeds: u64) -> Vec<Ran> {
        let run = |seed: u64| Ran {
            seed,
            verdict: if seed == 3 { RunVerdict::Expectation } else { RunVerdict::Pass },
            reason: (seed == 3).then(|| "why".into()),
            replay: (seed == 3).then(|| "squall run".into()),
            figures: [None, Some(without(seed)), Some(without(seed)), None],
        };
        (0..seeds).map(run).collect()
    }

    #[test]
    fn pairing_by_seed_removes_the_variation_between_seeds() {
        // Seeds differ by far more than the implementations do.
        let (first, second) = (runs(|seed| seed * 1_000, 120), runs(|seed| seed * 1_000 + 5 + seed % 2, 120));
        let results = OfRuns::new(&second, Some(&first));
        let figure = results.figure(Figure::WithoutLeader).expect("every run has it");
        let against = figure.against.expect("held against the first");
        assert_eq!((against.pairs, against.difference, against.ruling), (120, 5.5, Ruling::Worse));
        let interval = against.interval.expect("enough pairs");
        assert!(interval.low >= 5.0 && interval.high <= 6.0, "{interval:?}");
        let own = figure.interval.expect("enough runs");
        assert!(own.high - own.low > 1_000.0, "{own:?}");
        assert!(results.figure(Figure::ClientAvailability).is_none(), "there were no operations");
    }

    #[test]
    fn few_seeds_give_no_interval() {
        let (first, same) = (runs(|_| 7, 3), runs(|_| 7, 3));
        let results = OfRuns::new(&runs(|_| 9, 3), Some(&first));
        let figure = results.figure(Figure::WithoutLeader).expect("every run has it");
        assert_eq!(figure.interval, None);
        assert_eq!(figure.against.expect("held against the first").ruling, Ruling::TooFew);
        let results = OfRuns::new(&same, Some(&first));
        let figure = results.figure(Figure::WithoutLeader).expect("every run has it");
        assert_eq!(figure.against.expect("held against the first").ruling, Ruling::Same);
    }

    #[test]
    fn the_most_serious_verdict_comes_first() {
        let results = OfRuns::new(&runs(|_| 0, 12), None);
        let verdicts: Vec<_> = results.verdicts.iter().map(|it| (it.verdict, it.runs, it.seeds[0])).collect();
        assert_eq!(verdicts, [(RunVerdict::Expectation, 1, 3), (RunVerdict::Pass, 11, 0)]);
    }
}
