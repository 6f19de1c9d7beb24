//! Builds sweeps from constructed figures, for the tests of the ranking and of its words.

use super::setup::OfferedLoad;
use super::{Combination, Sweep};
use crate::Metric;
use crate::guarantees::Guarantees;
use crate::metric::{MISSED_GOAL, Unit, WHOLE};
use squall_core::plan::System;
use squall_core::time::Duration;
use squall_language::scenario::{RealTimers, RefusedTimers};

pub(super) const SEEDS: usize = 20;

/// Stands for a figure that no run has.
pub const NONE: f64 = f64::NAN;

/// A sweep in which all seeds have the figures of their row: times in milliseconds, shares in percent, and
/// rates per second. A row begins with its values of the fields `a` and `b`, such as `"3"` or `"3 on"`.
pub fn table<const N: usize>(metrics: [Metric; N], rows: &[(&str, [f64; N])]) -> Sweep {
    let column = |(metric, figure): (Metric, f64)| {
        (metric, vec![(!figure.is_nan()).then(|| in_own_unit(metric, figure)); SEEDS])
    };
    let combination = |(values, figures): &(&str, [f64; N])| Combination {
        values: values.split(' ').map(String::from).collect(),
        columns: metrics.into_iter().zip(*figures).map(column).collect(),
        meets_goal: metrics
            .iter()
            .position(|metric| *metric == MISSED_GOAL)
            .map(|place| figures[place] == 0.0),
        ..Combination::default()
    };

    let combinations = Vec::from_iter(rows.iter().map(combination));
    let fields = ["a", "b"].into_iter().take(combinations.first().map_or(0, |first| first.values.len()));
    Sweep::new(fields.map(String::from).collect(), combinations)
}

pub(super) fn in_own_unit(metric: Metric, figure: f64) -> u64 {
    let factor = match metric.unit {
        Unit::Time => 1e6,
        Unit::Count => 1.0,
        Unit::Share => WHOLE / 100.0,
        Unit::Rate => 1e3,
    };
    (figure * factor).round() as u64
}

/// The reason why etcd refuses some timers.
pub fn etcd_refusal() -> Option<RefusedTimers> {
    let millis = Duration::from_millis;
    RealTimers::new(millis(100), (millis(200), millis(400))).refusal(System::Etcd)
}

/// The guarantees of a scenario with these further fields of its cluster, of its clients, and of its own.
pub(crate) fn guarantees_with([cluster, clients, rest]: [&str; 3]) -> Guarantees {
    let text = format!(
        r#"(format: 1, name: "x", duration: "5s", cluster: (voters: 3, {cluster}),
            clients: (count: 3, {clients}), {rest})"#
    );
    let read = squall_language::scenario::read(&text);
    Guarantees::of(&read.unwrap_or_else(|errors| panic!("{}", errors.render("x", &text, false))).0)
}

impl Sweep {
    /// Takes the values of a field for rates, and those of the other one for clusters.
    pub fn with_loads_in(mut self, field: usize) -> Self {
        for Combination { values, setup, .. } in &mut self.combinations {
            let cluster = values.get(1 - field).map_or(0, |name| name.bytes().map(u64::from).sum());
            setup.load = Some(OfferedLoad { cluster, rate: values[field].parse().unwrap() });
        }
        self
    }

    /// Gives each combination the guarantees of a scenario with these fields of its cluster and its clients.
    pub fn with_settings(mut self, settings: &[[&str; 2]]) -> Self {
        for (combination, [cluster, clients]) in self.combinations.iter_mut().zip(settings) {
            combination.setup.guarantees = guarantees_with([cluster, clients, ""]);
        }
        Self::new(self.fields, self.combinations)
    }

    /// Keeps only the first seeds.
    pub fn with_seeds(mut self, seeds: usize) -> Self {
        let columns = self.combinations.iter_mut().flat_map(|row| &mut row.columns);
        columns.for_each(|(_, values)| values.truncate(seeds));
        self
    }

    /// Keeps the mean of a figure, but puts the seeds above and below it in turn, by this much.
    pub fn with_noise(mut self, row: usize, metric: Metric, by: f64) -> Self {
        let by = in_own_unit(metric, by);
        let (_, values) = self.combinations[row].columns.iter_mut().find(|(own, _)| *own == metric).unwrap();
        for (seed, value) in values.iter_mut().flatten().enumerate() {
            *value = if seed % 2 == 0 { *value + by } else { *value - by };
        }
        self
    }
}
