//! The figures that a ranking takes: each metric, by combination of values and by seed.

use crate::experiment::metric::{BUSY, CONTEXT, FAILED_RUNS};
use crate::experiment::{Metric, Pairs, Trial, Trials};
use squall_core::statistics::mean;
use std::collections::BTreeMap;
use std::ops::Index;

/// The runs for all combinations of the values of some fields, each with the same seeds.
#[derive(Clone, Debug)]
pub(crate) struct Sweep {
    pub(crate) fields: Vec<String>,
    pub(crate) combinations: Vec<Combination>,
}

/// The runs for one value of each field.
#[derive(Clone, Debug)]
pub(crate) struct Combination {
    /// In the order of the fields.
    pub(crate) values: Vec<String>,
    /// The values of each metric, by seed.
    pub(crate) columns: Vec<(Metric, Vec<Option<u64>>)>,
    /// Operations a second, if that is known.
    pub(crate) capacity: Option<u64>,
    /// Whether any run panicked or broke a safety rule, even one that the scenario expects or waives.
    pub(crate) is_unsafe: bool,
}

impl Sweep {
    /// The number of seeds that all combinations have.
    pub(crate) fn seeds(&self) -> usize {
        let columns = self.combinations.iter().flat_map(|combination| &combination.columns);
        columns.map(|(_, values)| values.len()).min().unwrap_or(0)
    }

    /// Whether a metric is above 0 in any run.
    pub(crate) fn has(&self, metric: Metric) -> bool {
        self.combinations.iter().any(|combination| combination.mean(metric) > Some(0.0))
    }

    /// The groups of combinations that differ only in one field, each in the order of its values.
    pub(crate) fn lines_along(&self, field: usize) -> Vec<Vec<usize>> {
        let (mut lines, mut places) = (Vec::<Vec<usize>>::new(), BTreeMap::new());
        for (index, Combination { values, .. }) in self.combinations.iter().enumerate() {
            let place = *places.entry((&values[..field], &values[field + 1..])).or_insert(lines.len());
            lines.resize_with(lines.len().max(place + 1), Vec::new);
            lines[place].push(index);
        }
        lines
    }

    /// The first of the fields with the most values.
    pub(crate) fn main_field(&self) -> Option<usize> {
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
    pub(crate) fn of_runs(values: Vec<String>, trials: &Trials, capacity: Option<u64>) -> Self {
        let column = |metric: Metric| (metric, trials.0.iter().map(metric.value).collect());
        let is_unsafe = |trial: &Trial| trial.is_unsafe() || !trial.broken_rules.is_empty();
        Self {
            values,
            columns: Metric::all().chain(CONTEXT).chain([BUSY, FAILED_RUNS]).map(column).collect(),
            capacity,
            is_unsafe: trials.0.iter().any(is_unsafe),
        }
    }

    pub(crate) fn column(&self, metric: Metric) -> &[Option<u64>] {
        self.columns.iter().find(|(own, _)| *own == metric).map_or(&[], |(_, values)| values)
    }

    pub(super) fn pairs(&self, old: &Self, metric: Metric) -> Pairs {
        Pairs::known(old.column(metric).iter().copied().zip(self.column(metric).iter().copied()))
    }

    pub(crate) fn mean(&self, metric: Metric) -> Option<f64> {
        mean(&Vec::from_iter(self.column(metric).iter().flatten().copied()))
    }

    /// Whether some runs ended too early to show the whole of a figure.
    pub(crate) fn is_lower_bound(&self, metric: Metric) -> bool {
        metric.cut_off_by().is_some_and(|unfinished| self.mean(unfinished) > Some(0.0))
    }
}
