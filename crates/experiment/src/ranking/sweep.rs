//! The figures that a ranking takes: each metric, by combination of values and by seed.

use super::Setup;
use crate::guarantees::Guarantee;
use crate::metric::{
    BUSY, CLIENT_AVAILABILITY, CONTEXT, FAILED_RUNS, FAILOVER, MISSED_GOAL, TIME_WITH_SERVICE,
    UNFINISHED_FAILOVERS, UNSAFE_RUNS, WHOLE,
};
use crate::{Metric, Pairs, Trials};
use squall_core::statistics::mean;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Index;

/// The runs for all combinations of the values of some fields, each with the same seeds.
#[derive(Clone, Debug)]
pub struct Sweep {
    pub fields: Vec<String>,
    pub combinations: Vec<Combination>,
    pub checked: Checked,
    /// What its combinations are, such as "value" or "scenario".
    pub noun: &'static str,
}

/// For how long the safety rules were checked in each run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Checked {
    Never,
    /// Runs end with the election that they measure, which is too early to call anything safe.
    UntilElection,
    Throughout,
}

/// The runs for one value of each field, or those of one of several scenarios.
#[derive(Clone, Debug, Default)]
pub struct Combination {
    /// In the order of the fields.
    pub values: Vec<String>,
    /// The values of each metric, by seed.
    pub columns: Vec<(Metric, Vec<Option<u64>>)>,
    /// Operations a second, if that is known.
    pub capacity: Option<u64>,
    /// Whether no more runs miss the goal than are allowed to; none without a goal.
    pub meets_goal: Option<bool>,
    pub setup: Setup,
    /// The guarantees that it lacks although another combination keeps them. [`Sweep::new`] finds them.
    pub given_up: Vec<Guarantee>,
}

impl Sweep {
    /// A sweep of whole runs.
    pub fn new(fields: Vec<String>, mut combinations: Vec<Combination>) -> Self {
        // Even a large study has only a few different sets of guarantees.
        let offered = BTreeSet::from_iter(combinations.iter().map(|one| one.setup.guarantees.clone()));
        for combination in &mut combinations {
            combination.given_up = combination.setup.guarantees.given_up(&offered);
        }
        Self { fields, combinations, checked: Checked::Throughout, noun: "value" }
    }

    /// A sweep of things that have names instead of fields.
    pub fn of_named<'a>(noun: &'static str, sides: impl IntoIterator<Item = (&'a str, Combination)>) -> Self {
        let named = |(name, side): (&str, Combination)| Combination { values: vec![name.into()], ..side };
        Self { noun, ..Self::new(vec![String::new()], sides.into_iter().map(named).collect()) }
    }

    /// The number of seeds that all combinations have.
    pub fn seeds(&self) -> usize {
        let columns = self.combinations.iter().flat_map(|combination| &combination.columns);
        columns.map(|(_, values)| values.len()).min().unwrap_or(0)
    }

    /// Whether a metric is above 0 in any run.
    pub fn has(&self, metric: Metric) -> bool {
        self.combinations.iter().any(|combination| combination.mean(metric) > Some(0.0))
    }

    /// The groups of combinations that differ only in one field, each in the order of its values.
    pub fn lines_along(&self, field: usize) -> Vec<Vec<usize>> {
        let (mut lines, mut places) = (Vec::<Vec<usize>>::new(), BTreeMap::new());
        for (index, Combination { values, .. }) in self.combinations.iter().enumerate() {
            let place = *places.entry((&values[..field], &values[field + 1..])).or_insert(lines.len());
            lines.resize_with(lines.len().max(place + 1), Vec::new);
            lines[place].push(index);
        }
        lines
    }

    /// All combinations, in an order that depends on neither their places nor their names.
    pub(super) fn in_order_of_figures(&self) -> Vec<usize> {
        let figures = |index: usize| self[index].columns.iter().map(|(_, values)| values);
        let mut order = Vec::from_iter(0..self.combinations.len());
        order.sort_by(|&one, &other| figures(one).cmp(figures(other)));
        order
    }

    /// The first of the fields with the most values.
    pub fn main_field(&self) -> Option<usize> {
        (0..self.fields.len()).min_by_key(|field| self.lines_along(*field).len())
    }
}

impl Index<usize> for Sweep {
    type Output = Combination;

    fn index(&self, index: usize) -> &Combination {
        &self.combinations[index]
    }
}

impl Combination {
    /// The runs of one of these `sides`, which all have one yardstick. It has no values yet.
    pub fn of_runs(trials: &Trials, sides: &[&Trials], setup: Setup) -> Self {
        let column = |metric: Metric| (metric, trials.0.iter().map(metric.value).collect());
        let metrics = Metric::all().chain(CONTEXT).chain([BUSY, FAILED_RUNS, UNSAFE_RUNS]);
        let mut columns = Vec::from_iter(metrics.map(column));

        let missed = trials.missed_goal(sides);
        let meets_goal = missed.as_ref().map(|missed| !missed.contains(&true));
        columns.push(Self::share_of_runs(MISSED_GOAL, missed.unwrap_or_else(|| vec![false; trials.0.len()])));
        Self { columns, meets_goal, setup, ..Self::default() }
    }

    /// The same, but meeting any goal if its failed runs `are_allowed`.
    pub fn allowing(self, are_allowed: bool) -> Self {
        Self { meets_goal: self.meets_goal.map(|meets| meets || are_allowed), ..self }
    }

    /// The column of a metric that is the share of runs with a property.
    pub fn share_of_runs(metric: Metric, runs: impl IntoIterator<Item = bool>) -> (Metric, Vec<Option<u64>>) {
        (metric, runs.into_iter().map(|has_it| Some(u64::from(has_it) * WHOLE as u64)).collect())
    }

    /// Whether any run panicked or broke a safety rule, even one that the scenario expects or waives.
    pub fn is_unsafe(&self) -> bool {
        self.mean(UNSAFE_RUNS) > Some(0.0)
    }

    /// Whether it may be named best.
    pub(super) fn is_usable(&self) -> bool {
        !self.is_unsafe() && self.given_up.is_empty() && self.setup.refused.is_none()
    }

    /// Whether it is usable, and meets any goal.
    pub(super) fn is_fit(&self) -> bool {
        self.is_usable() && self.meets_goal != Some(false)
    }

    /// The metric that says whether its load is served.
    pub fn service(&self) -> Metric {
        if self.mean(TIME_WITH_SERVICE).is_some() { TIME_WITH_SERVICE } else { CLIENT_AVAILABILITY }
    }

    pub fn column(&self, metric: Metric) -> &[Option<u64>] {
        self.columns.iter().find(|(own, _)| *own == metric).map_or(&[], |(_, values)| values)
    }

    pub(super) fn pairs(&self, old: &Self, metric: Metric) -> Pairs {
        Pairs::known(old.ranked_values(metric).zip(self.ranked_values(metric)))
    }

    /// A run without a failover has no such figure, but it ranks as if its failover took no time.
    fn ranked_values(&self, metric: Metric) -> impl Iterator<Item = Option<u64>> {
        let unfinished = if metric == FAILOVER { self.column(UNFINISHED_FAILOVERS) } else { &[] };
        let values = self.column(metric).iter().enumerate();
        values.map(move |(seed, value)| value.or((unfinished.get(seed) == Some(&Some(0))).then_some(0)))
    }

    pub fn mean(&self, metric: Metric) -> Option<f64> {
        mean(&Vec::from_iter(self.column(metric).iter().flatten().copied()))
    }

    /// Whether some runs ended too early to show the whole of a figure.
    pub fn is_lower_bound(&self, metric: Metric) -> bool {
        metric.cut_off_by().is_some_and(|unfinished| self.mean(unfinished) > Some(0.0))
    }
}
