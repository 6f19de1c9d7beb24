//! The results of a study.
//!
//! **An unfinished trial counts as longer than all others.** Percentiles include it, and a percentile that
//! falls on one is unknown. The mean is unknown, too, since the finished trials alone would make it too
//! short; instead there is a lower bound.
//!
//! **A report contains the values of single trials**, so that two reports can be compared seed by seed. To
//! keep files small there are at most 300,000 values, or 20 seeds for each cell; the folder of cells has all
//! samples.

use super::quantity::{FAILOVER, Kind, Quantity, TOTAL, quantities};
use super::samples::{Flaw, Samples};
use serde::{Serialize, Serializer};
use squall_core::plan::{Cell, Implementation, Measure, Study};
use squall_core::statistics::{
    FEWEST, FEWEST_FOR_MEDIAN, Interval, Missing, Z_95, has_percentile, mean, nearest_rank,
};
use squall_experiment::ranking::{Checked, Setup};
use squall_experiment::{Tested, tested};
use squall_judges::{RunVerdict, parameters};
use std::collections::BTreeMap;

/// The percentiles in reports, in tenths of a percent.
pub(super) const PERCENTILES: [(&str, u64); 5] =
    [("p10", 100), ("p50", 500), ("p90", 900), ("p99", 990), ("p99.9", 999)];

/// Number of steps of a curve in its body, and in each decade of its tail.
const STEPS: (usize, usize) = (100, 30);

/// Maximum number of values of single trials in a report, and the minimum number of seeds.
const EACH: (u64, u64) = (300_000, 20);

/// The results of a study.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Results {
    /// Its name.
    pub(crate) name: String,
    /// Its description.
    pub(crate) about: String,
    /// The first seed, as text since it may be large.
    pub(crate) first_seed: String,
    /// Number of trials for each cell.
    pub(crate) trials: u64,
    /// The scenario's implementation; in JSON it is among the parameters.
    #[serde(skip)]
    pub(crate) implementation: Implementation,
    /// The names of the axes.
    pub(crate) axes: Vec<String>,
    /// The scenario's parameters; cells differ from them by their values.
    #[serde(serialize_with = "as_map")]
    pub(crate) parameters: Vec<(&'static str, String)>,
    /// The same with its load and its faults, for people.
    #[serde(skip)]
    pub(crate) tested: Tested,
    /// The scenario's text; empty until it is set.
    pub(crate) scenario: String,
    /// Number of cells in the grid.
    pub(crate) planned: u64,
    /// The finished cells, in the order of the grid.
    pub(crate) cells: Vec<CellResult>,
}

/// The results of a cell.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct CellResult {
    /// The name of its value on each axis.
    pub(super) values: Vec<String>,
    /// Number of trials.
    pub(crate) trials: u64,
    /// Number of trials that ended before everything was measured.
    pub(super) unfinished: u64,
    /// Number of trials in which the software under test panicked before that.
    pub(super) panicked: u64,
    /// Number of trials that broke a safety rule before they ended, even one that the scenario waives; none
    /// if that was not checked.
    pub(super) unsafe_trials: Option<u64>,
    /// The figures of each quantity.
    pub(super) figures: Vec<Figures>,
    /// The values of the first trials, for each quantity, as many as fit into a report.
    #[serde(skip)]
    pub(super) each: Vec<Vec<Option<u64>>>,
    /// The flaws, by the number of their trial.
    #[serde(skip)]
    pub(super) flaws: BTreeMap<u64, Flaw>,
    #[serde(skip)]
    pub(super) checked: Checked,
    #[serde(skip)]
    pub(super) setup: Setup,
}

/// The figures of a quantity.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Figures {
    /// The quantity.
    #[serde(flatten)]
    pub(super) quantity: Quantity,
    /// Number of trials that showed it.
    pub(super) count: u64,
    /// Their mean; for yes or no the share of yes. None for times and counts if some trials did not show it:
    /// those that did are the short ones.
    pub(super) mean: Option<f64>,
    /// Lower bound of the mean total time if some trials are unfinished: these count as the longest finished
    /// one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) mean_at_least: Option<f64>,
    /// Lower end of the mean's 95 % confidence interval.
    pub(super) low: Option<f64>,
    /// Its upper end.
    pub(super) high: Option<f64>,
    /// Why there is no interval.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) no_interval: Option<Missing>,
    /// [`PERCENTILES`] by nearest rank. Trials that did not show the quantity count as greater than all
    /// others; a percentile that falls on one is none, as is one beyond which there is no trial. Empty for
    /// yes or no.
    pub(super) percentiles: Vec<Option<u64>>,
    /// Lower end of the median's 95 % confidence interval; none for yes or no.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) p50_low: Option<f64>,
    /// Its upper end; none if that falls on a trial that did not show the quantity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) p50_high: Option<f64>,
    /// The greatest value; none if some trial did not show the quantity.
    pub(super) max: Option<u64>,
    /// The distribution of a time, for charts: times in order, each with the number of trials that took
    /// longer. The last one leaves those that did not show it.
    #[serde(skip)]
    pub(super) steps: Vec<(u64, u64)>,
}

fn as_map<S: Serializer>(pairs: &[(&'static str, String)], to: S) -> Result<S::Ok, S::Error> {
    to.collect_map(pairs.iter().map(|(name, text)| (*name, text)))
}

impl Results {
    /// The results of these cells with their samples, in the order of the grid.
    pub(crate) fn new<'a>(study: &Study, cells: impl IntoIterator<Item = (&'a Cell, &'a Samples)>) -> Self {
        let (values, least) = EACH;
        let columns = study.cells.first().map_or(0, |cell| quantities(cell.measure).len());
        let all = (study.cells.len() * columns).max(1) as u64;
        let told = (values / all).max(least).min(study.trials) as usize;
        Self {
            name: study.name.clone(),
            about: study.about.clone(),
            first_seed: study.first_seed.to_string(),
            trials: study.trials,
            implementation: study.base.as_ref().map(|it| it.cluster.implementation).unwrap_or_default(),
            axes: study.axes.clone(),
            parameters: study.base.as_ref().map_or(Vec::new(), parameters::of),
            tested: study.base.as_ref().map_or(Vec::new(), tested),
            scenario: String::new(),
            planned: study.cells.len() as u64,
            cells: cells.into_iter().map(|(cell, samples)| CellResult::new(cell, samples, told)).collect(),
        }
    }

    /// Number of seeds whose single values are in the report.
    pub(super) fn told(&self) -> usize {
        self.cells.first().and_then(|cell| cell.each.first()).map_or(0, Vec::len)
    }

    /// Whether every cell is finished.
    pub(crate) fn are_complete(&self) -> bool {
        self.cells.len() as u64 == self.planned
    }

    /// The gravest verdict on the safety of a trial.
    pub(crate) fn verdict(&self) -> RunVerdict {
        let flaws = self.cells.iter().flat_map(|cell| cell.flaws.values());
        flaws.map(|flaw| flaw.verdict).max().unwrap_or_default()
    }

    /// Whether any trial is unfinished.
    pub(super) fn some_are_unfinished(&self) -> bool {
        self.cells.iter().any(|cell| cell.unfinished > 0)
    }

    /// Whether there are enough trials for intervals of medians, but not of means.
    pub(super) fn have_medians_alone(&self) -> bool {
        (FEWEST_FOR_MEDIAN as u64..FEWEST as u64).contains(&self.trials)
    }

    /// The quantities with their places; none while no cell is finished.
    pub(super) fn quantities(&self) -> impl Iterator<Item = (usize, Quantity)> {
        let first = self.cells.first().map(|cell| cell.figures.as_slice()).unwrap_or_default();
        first.iter().map(|figures| figures.quantity).enumerate()
    }
}

impl CellResult {
    fn new(cell: &Cell, samples: &Samples, told: usize) -> Self {
        let quantities = quantities(cell.measure);
        let mut columns = samples.columns.clone();

        // A trial in which the leader stayed has no election, neither a quick nor an unfinished one.
        if let Some(place) = quantities.iter().position(|quantity| quantity.name == FAILOVER)
            && let Some(failovers) = samples.columns.get(place)
        {
            for column in &mut columns[..place] {
                let mut failovers = failovers.iter();
                column.retain(|_| failovers.next() != Some(&Some(0)));
            }
        }

        let figures = quantities
            .iter()
            .zip(&columns)
            .map(|(quantity, column)| Figures::new(*quantity, column))
            .collect();
        let unfinished = columns.first().into_iter().flatten().filter(|value| value.is_none());

        let broken =
            |flaws: &BTreeMap<u64, Flaw>| flaws.values().filter(|flaw| flaw.broken_rule.is_some()).count();
        let checked = match cell.measure {
            _ if samples.flaws.is_none() => Checked::Never,
            Measure::Availability => Checked::Throughout,
            Measure::FirstLeader | Measure::StableLeader | Measure::Election { .. } => Checked::UntilElection,
        };
        Self {
            values: cell.values.clone(),
            trials: samples.trials,
            unfinished: unfinished.count() as u64,
            panicked: samples.panicked,
            unsafe_trials: samples.flaws.as_ref().map(|flaws| broken(flaws) as u64),
            flaws: flaws_of_cell(samples),
            checked,
            setup: Setup::of(&cell.plan),
            figures,
            each: samples.columns.iter().map(|column| column[..told.min(column.len())].to_vec()).collect(),
        }
    }

    /// Number of trials in which the leader outlasted the fault.
    pub(super) fn without_election(&self) -> u64 {
        self.figures(FAILOVER).map_or(0, |failovers| failovers.count - failovers.hits())
    }

    /// The figures of the quantity with this name.
    pub(super) fn figures(&self, name: &str) -> Option<&Figures> {
        self.figures.iter().find(|figures| figures.quantity.name == name)
    }
}

impl Figures {
    /// The figures of a quantity over these trials.
    pub(crate) fn new(quantity: Quantity, column: &[Option<u64>]) -> Self {
        let mut known: Vec<u64> = column.iter().flatten().copied().collect();
        let count = known.len() as u64;
        let is_cut = [Kind::Time, Kind::Count].contains(&quantity.kind) && known.len() < column.len();
        let interval = match quantity.kind {
            _ if is_cut => Err(Missing::Unfinished),
            Kind::YesNo if count > 0 => Ok(Interval::of_rate(known.iter().sum(), count, Z_95)),
            _ => Interval::of_mean(&known).ok_or(Missing::of(known.len())),
        };
        let mean = mean(&known).filter(|_| !is_cut);
        known.sort_unstable();
        let at = |rank: usize| known.get(rank.checked_sub(1)?).copied();
        let rank = |tenths: u64| nearest_rank(column.len() as u64, tenths, 1_000) as usize;
        let is_number = quantity.kind != Kind::YesNo;
        let trials = column.len() as u64;
        let at_least = |longest: u64| {
            let sum: u128 = known.iter().map(|value| u128::from(*value)).sum();
            (sum + u128::from(longest) * u128::from(trials - count)) as f64 / trials as f64
        };
        let beyond = |value: &Option<u64>| value.map_or(f64::INFINITY, |value| value as f64);
        let values: Vec<f64> = column.iter().map(beyond).collect();
        let median = Interval::of_median(&values).filter(|_| is_number);
        Self {
            quantity,
            count,
            mean,
            mean_at_least: known.last().filter(|_| is_cut && quantity.name == TOTAL).map(|it| at_least(*it)),
            low: interval.ok().map(|it| it.low),
            high: interval.ok().map(|it| it.high),
            no_interval: interval.err(),
            percentiles: PERCENTILES
                .iter()
                .filter(|_| is_number)
                .map(|(_, tenths)| at(rank(*tenths)).filter(|_| has_percentile(trials, *tenths)))
                .collect(),
            p50_low: median.map(|it| it.low).filter(|low| low.is_finite()),
            p50_high: median.map(|it| it.high).filter(|high| high.is_finite()),
            max: at(column.len()).filter(|_| is_number),
            steps: if quantity.kind == Kind::Time { steps(&known, column.len()) } else { Vec::new() },
        }
    }

    /// Number of trials with yes.
    pub(super) fn hits(&self) -> u64 {
        self.mean.map_or(0, |mean| (mean * self.count as f64).round() as u64)
    }
}

/// The distribution of sorted times, thinned out to [`STEPS`] and the longest.
fn steps(known: &[u64], trials: usize) -> Vec<(u64, u64)> {
    let (body, decade) = STEPS;
    let tail = (0..).map(|nth| libm::pow(10.0, -f64::from(nth) / decade as f64) * trials as f64);
    let mut ranks: Vec<usize> = (1..=body).map(|nth| (trials * nth).div_ceil(body)).collect();
    ranks.extend(tail.take_while(|left| *left >= 1.0).map(|left| trials - left as usize));
    ranks.retain(|rank| (1..known.len()).contains(rank));
    ranks.extend((!known.is_empty()).then_some(known.len()));
    ranks.sort_unstable();
    ranks.dedup();
    ranks.into_iter().map(|rank| (known[rank - 1], (trials - rank) as u64)).collect()
}

/// The flaws of a cell's trials. One that missed its faults by chance has none, as long as another met them.
fn flaws_of_cell(samples: &Samples) -> BTreeMap<u64, Flaw> {
    let mut flaws = samples.flaws.clone().unwrap_or_default();
    let is_vacuous = |flaw: &Flaw| flaw.verdict == RunVerdict::Vacuous;
    if (flaws.values().filter(|flaw| is_vacuous(flaw)).count() as u64) < samples.trials {
        flaws.values_mut().filter(|flaw| is_vacuous(flaw)).for_each(|flaw| flaw.verdict = RunVerdict::Pass);
        flaws.retain(|_, flaw| flaw.verdict != RunVerdict::Pass || flaw.broken_rule.is_some());
    }
    flaws
}

#[cfg(test)]
mod tests {
    use super::*;

    fn figures(kind: Kind, column: &[Option<u64>]) -> Figures {
        let first_of_kind = quantities(Measure::FirstLeader).iter().find(|quantity| quantity.kind == kind);
        Figures::new(*first_of_kind.expect("a quantity"), column)
    }

    #[test]
    fn unfinished_trials_count_as_longer_than_all() {
        let mut column: Vec<Option<u64>> = (1..=80).map(Some).collect();
        column.resize(100, None);
        let told = figures(Kind::Time, &column);
        // The 80 that ended have a mean of 40.5, which is below the median of all.
        assert_eq!((told.count, told.mean, told.no_interval), (80, None, Some(Missing::Unfinished)));
        assert_eq!(told.mean_at_least, Some((80.0 * 40.5 + 20.0 * 80.0) / 100.0));
        assert_eq!(told.percentiles, [Some(10), Some(50), None, None, None]);
        assert_eq!(told.max, None);
        assert_eq!((told.steps.len(), told.steps[0], told.steps[79]), (80, (1, 99), (80, 20)));
        let all = figures(Kind::Time, &column[..80]);
        assert_eq!((all.percentiles[2], all.max), (Some(72), Some(80)));
        assert_eq!((all.percentiles[3], all.percentiles[4]), (None, None), "no trial lies beyond");
        assert_eq!((all.mean, all.mean_at_least, all.no_interval), (Some(40.5), None, Some(Missing::TooFew)));
        assert_eq!(figures(Kind::Time, &[]).mean, None);
        assert_eq!(figures(Kind::Time, &[None]).percentiles, [None; 5]);
    }

    #[test]
    fn a_curve_has_few_steps_and_a_fine_tail() {
        let known: Vec<u64> = (1..=100_000).collect();
        let all = steps(&known, known.len());
        assert!((150..300).contains(&all.len()), "{}", all.len());
        assert!(all.windows(2).all(|pair| pair[0].0 < pair[1].0 && pair[0].1 > pair[1].1));
        assert!(all.iter().all(|(time, longer)| time + longer == 100_000));
        assert_eq!(all[all.len() - 3..], [(99_998, 2), (99_999, 1), (100_000, 0)]);
        assert_eq!(steps(&[7], 4), [(7, 3)]);
        assert_eq!(steps(&[], 4), []);
    }

    #[test]
    fn yes_or_no_has_a_rate() {
        let column: Vec<Option<u64>> = (0..100).map(|n| (n < 90).then_some(u64::from(n < 9))).collect();
        let told = figures(Kind::YesNo, &column);
        assert_eq!((told.count, told.mean, told.hits()), (90, Some(0.1), 9));
        assert!(told.low.is_some_and(|low| low > 0.04) && told.percentiles.is_empty() && told.max.is_none());
    }
}
