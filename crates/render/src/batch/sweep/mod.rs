//! The report on a sweep: the answer of `run --vary`, and the opening of a study.
//!
//! It words each `conclusion` of the ranking, and has a `table` with the figures that differ, and `plots`.

mod conclusion;
mod plots;
mod table;
#[cfg(test)]
mod tests;

use crate::code_spans::as_code;
use crate::page::{Page, TITLE};
use anstyle::Style;
use conclusion::sentence;
use serde::ser::SerializeStruct;
use serde::{Serialize, Serializer};
use serde_json::json;
use squall_experiment::Metric;
use squall_experiment::metric::{
    BUSY, CLIENT_AVAILABILITY, COLD_START, DOWNTIME, FAILED_RUNS, FAILOVER, FIRST_ELECTION,
    LEADER_AVAILABILITY, LEADERLESS, MEAN_LATENCY, NEEDLESS_FAILOVERS, SPLIT_ELECTIONS, TAIL_LATENCY,
    THROUGHPUT, TIME_WITH_SERVICE, WORST_GROUP,
};
use squall_experiment::ranking::{
    Combination, SWEPT_METRICS, Sweep, SweepConclusion, differing_metrics, rank_sweep,
};

/// The metrics that have another name in a narrow table.
const SHORT_NAMES: [(Metric, &str); 8] = [
    (TIME_WITH_SERVICE, "in service"),
    (WORST_GROUP, "worst group"),
    (FAILOVER, "failover"),
    (SPLIT_ELECTIONS, "split votes"),
    (CLIENT_AVAILABILITY, "served"),
    (BUSY, "busy"),
    (LEADERLESS, "without leader"),
    (LEADER_AVAILABILITY, "with leader"),
];

/// A sweep with its ranking in words.
pub struct SweepReport {
    /// The scenario as a command names it; empty for a study.
    scenario: String,
    pub(super) sweep: Sweep,
    /// The metrics in which some combinations clearly differ.
    differing: Vec<Metric>,
    /// Those by which the conclusion chooses, which a table always has.
    cited: Vec<Metric>,
    pub sentences: Vec<String>,
}

impl SweepReport {
    pub fn new(scenario: String, sweep: Sweep) -> Self {
        let conclusions = rank_sweep(&sweep);
        let cited = conclusions.iter().filter_map(|conclusion| match conclusion {
            SweepConclusion::Gain(advantage) | SweepConclusion::Cost(advantage) => Some(advantage.metric),
            SweepConclusion::Loads { served, overloaded } => {
                served.or(*overloaded).map(|load| sweep[load].service())
            }
            _ => None,
        });
        Self {
            scenario,
            differing: differing_metrics(&sweep),
            cited: cited.collect(),
            sentences: conclusions.iter().map(|conclusion| sentence(conclusion, &sweep)).collect(),
            sweep,
        }
    }

    /// Adds the conclusion, and a table of at most `most` rows.
    pub fn fill(&self, page: &mut Page<'_>, most: usize) {
        for (place, sentence) in self.sentences.iter().enumerate() {
            page.paragraph(sentence, if place == 0 { TITLE } else { Style::new() });
        }
        if !self.sweep.combinations.is_empty() {
            page.gap();
            self.add_table(page, most);
        }
    }

    /// The figures that differ, and the main ones even if they don't.
    fn shown(&self) -> Vec<Metric> {
        let has = |metric| self.sweep.has(metric);
        let usual: &[Metric] = if has(THROUGHPUT) {
            &[
                FAILED_RUNS,
                DOWNTIME,
                FAILOVER,
                NEEDLESS_FAILOVERS,
                CLIENT_AVAILABILITY,
                TAIL_LATENCY,
                MEAN_LATENCY,
                BUSY,
            ]
        } else if has(FAILOVER) {
            &[FAILED_RUNS, FAILOVER, SPLIT_ELECTIONS]
        } else {
            &[FAILED_RUNS, DOWNTIME, FIRST_ELECTION, COLD_START, SPLIT_ELECTIONS]
        };
        let is_shown = |metric: &Metric| {
            self.differing.contains(metric)
                || self.cited.contains(metric)
                || usual.contains(metric) && has(*metric)
        };
        SWEPT_METRICS.into_iter().chain([TIME_WITH_SERVICE]).filter(is_shown).collect()
    }
}

impl Serialize for SweepReport {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let mut document = to.serialize_struct("SweepReport", 4)?;
        document.serialize_field("scenario", &self.scenario)?;
        document.serialize_field("fields", &self.sweep.fields)?;
        document.serialize_field("conclusion", &self.sentences)?;
        document
            .serialize_field("cells", &Vec::from_iter(self.sweep.combinations.iter().map(cell_document)))?;
        document.end()
    }
}

fn cell_document(combination: &Combination) -> serde_json::Value {
    let figure = |metric: Metric| {
        let (mean, is_lower_bound) = (combination.mean(metric)?, combination.is_lower_bound(metric));
        Some(json!({ "name": metric.name, "unit": metric.unit, "mean": mean, "lower_bound": is_lower_bound }))
    };
    let metrics = Vec::from_iter(SWEPT_METRICS.into_iter().filter_map(figure));
    json!({
        "values": combination.values,
        "meets_goal": combination.meets_goal,
        "unsafe": combination.is_unsafe(),
        "gives_up": combination.given_up,
        "refused_by": combination.setup.refused.map(|refused| refused.system.name()),
        "capacity_per_s": combination.capacity,
        "metrics": metrics,
    })
}

/// The conclusion of a sweep.
pub fn sentences(sweep: &Sweep) -> Vec<String> {
    rank_sweep(sweep).iter().map(|conclusion| sentence(conclusion, sweep)).collect()
}

/// The sentences with which every comparison opens: which sides meet the goal, which is best, and which is
/// the smallest; or which loads are served. None if the runs are too few to say any of that.
pub fn opening(sweep: &Sweep) -> Option<String> {
    use SweepConclusion::{Choice, Loads, Smallest};
    let answers =
        rank_sweep(sweep).into_iter().filter(|it| matches!(it, Choice(_) | Smallest(_) | Loads { .. }));
    let sentences = Vec::from_iter(answers.map(|answer| sentence(&answer, sweep)));
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// The values of a combination in the chosen fields, such as `voters=3, rate=100`. A field without a name
/// holds names, which are quoted: a scenario may be called `none`.
fn label(sweep: &Sweep, combination: usize, is_chosen: impl Fn(usize) -> bool) -> String {
    let chosen = (0..sweep.fields.len()).filter(|field| is_chosen(*field));
    let assignment = |field: usize| match (&*sweep.fields[field], &sweep[combination].values[field]) {
        ("", name) => as_code(name),
        (name, value) => format!("{name}={value}"),
    };
    Vec::from_iter(chosen.map(assignment)).join(", ")
}

fn short_name(metric: Metric) -> &'static str {
    SHORT_NAMES.iter().find(|(own, _)| *own == metric).map_or(metric.name, |(_, name)| name)
}
