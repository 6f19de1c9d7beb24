//! The figures by which two clusters are compared.
//!
//! **None of them adapts to its cluster.** In a table, operations are late by what their clients are used
//! to, so a slower cluster has fewer outages. Here all clusters have the same threshold.

use super::impact::{Finished, WHOLE, parts};
use super::observation::Observation;
use serde::{Deserialize, Serialize};
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_judges::{NOTICEABLE_WAIT, Window};
use std::iter::zip;

/// A row keeps the figures of this many runs, by which tables are compared.
pub(crate) const KEPT_OUTAGES: usize = 200;

/// What is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Figure {
    /// The longest outage after the warm-up; without clients, the longest time without a leader.
    #[serde(rename = "outage_ns")]
    Outage,
    /// The share of operations that succeed. This and the next two cover the faults and a short time after.
    #[serde(rename = "served_ppb")]
    Served,
    #[serde(rename = "mean_wait_ns")]
    MeanWait,
    #[serde(rename = "done_per_1000_s")]
    Throughput,
    /// The longest time that a member took to catch up after it was back.
    #[serde(rename = "catch_up_ns")]
    CatchUp,
}

/// A figure of some clients: a number for a run, and a list of them for a row.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measurement<Value> {
    pub figure: Figure,
    /// The clients in words, such as "group app"; none for all of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clients: Option<String>,
    pub value: Value,
}

impl Figure {
    pub const fn is_better_when_higher(self) -> bool {
        matches!(self, Self::Served | Self::Throughput)
    }

    /// The mean of these values. A wait just below the threshold is no outage at all, and one just above it
    /// counts in full, so no outage counts as less than that.
    pub fn mean(self, values: &[u64]) -> f64 {
        let floor = if self == Self::Outage { NOTICEABLE_WAIT.nanos() } else { 0 };
        values.iter().map(|value| floor.max(*value) as f64).sum::<f64>() / values.len() as f64
    }

    /// The least difference from a `low` mean to a higher one on which a team would act.
    pub fn material_difference(self, low: f64, is_calm: bool) -> f64 {
        const MILLISECOND: f64 = 1e6;
        let (growth, least): (f64, f64) = match self {
            Self::Outage => (0.25, 50.0 * MILLISECOND),
            Self::Served if is_calm => (0.0, 0.01 * WHOLE as f64),
            Self::Served => (0.0, 0.05 * WHOLE as f64),
            Self::MeanWait if is_calm => (0.25, 2.0 * MILLISECOND),
            // The mean wait grows with the square of an outage.
            Self::MeanWait => (0.5, 10.0 * MILLISECOND),
            Self::Throughput => (0.25, 0.0),
            Self::CatchUp => (1.0, 2_000.0 * MILLISECOND),
        };
        least.max(low * growth)
    }
}

impl<Value> Measurement<Value> {
    /// Whether another one has the same figure of the same clients.
    pub fn is_like<Other>(&self, other: &Measurement<Other>) -> bool {
        self.figure == other.figure && self.clients == other.clients
    }
}

/// How a measurement names the clients of a group, or those in none.
pub fn clients_label(group: Option<&str>) -> String {
    group.map_or("clients in no group".into(), |name| format!("group {name}"))
}

/// The values of each figure in the first of these runs.
pub(crate) fn values_by_figure(runs: &[&Observation]) -> Vec<Measurement<Vec<u64>>> {
    let mut all: Vec<Measurement<Vec<u64>>> = Vec::new();
    for one in runs.iter().take(KEPT_OUTAGES).flat_map(|run| &run.measurements) {
        match all.iter_mut().find(|known| known.is_like(one)) {
            Some(known) => known.value.push(one.value),
            None => all.push(Measurement {
                figure: one.figure,
                clients: one.clients.clone(),
                value: vec![one.value],
            }),
        }
    }
    all
}

impl Finished<'_> {
    /// The figures of all clients, and of each group if there are several.
    pub(crate) fn measurements(&self) -> Vec<Measurement<u64>> {
        let plan = &self.drawn.plan;
        let of_all = |figure, value| Measurement { figure, clients: None, value };
        if plan.clients.is_none() {
            return vec![of_all(Figure::Outage, self.leaderless(self.after_warm_up()).longest_outage)];
        }

        let mut without_groups = plan.clone();
        without_groups.change_clients(|clients| clients.groups.clear());
        let mut all = self.of_groups(&without_groups);
        all.extend(self.time_to_catch_up.map(|time| of_all(Figure::CatchUp, time.nanos())));
        if !plan.groups().is_empty() {
            all.extend(self.of_groups(plan).into_iter().filter(|one| one.clients.is_some()));
        }
        all
    }

    fn of_groups(&self, plan: &Plan) -> Vec<Measurement<u64>> {
        // No run ends earlier, so both sides of a comparison have the same period.
        let schedule = self.drawn.schedule;
        let to = self.drawn.end_of_faults().map_or(schedule.end, |end| end + schedule.judged);
        let period = Window { from: schedule.start, to };

        let account = self.account.late_after(NOTICEABLE_WAIT);
        let [whole, during] =
            [self.after_warm_up(), period].map(|period| account.availability_by_group(plan, period));
        let has_several = whole.len() > 1;

        let mut all = Vec::new();
        for ((name, whole), (_, during)) in zip(whole, during) {
            let clients = has_several.then(|| clients_label(name));
            let values = [
                (Figure::Outage, Some(whole.longest_outage.nanos())),
                (Figure::Served, during.share_of_operations().map(parts)),
                (Figure::MeanWait, during.mean_wait.map(Duration::nanos)),
                (Figure::Throughput, Some((during.done as f64 * 1e3 / period.length().as_secs_f64()) as u64)),
            ];
            for (figure, value) in values {
                all.extend(value.map(|value| Measurement { figure, clients: clients.clone(), value }));
            }
        }
        all
    }

    fn after_warm_up(&self) -> Window {
        Window { from: self.drawn.schedule.start, to: self.end() }
    }
}
