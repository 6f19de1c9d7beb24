//! How figures depend on the values of some fields: the answer of `run --vary`, and the opening of a study.
//!
//! It has a `conclusion`, a `table` with the figures that differ, and `plots`. **Whether two values differ is
//! ruled as in any comparison**, and allows for the number of pairs that could have been picked.

mod conclusion;
mod plots;
mod table;

use crate::experiment::metric::{
    BUSY, CLIENT_AVAILABILITY, COLD_START, DOWNTIME, FAILOVER, FIRST_ELECTION, LEADER_AVAILABILITY,
    LEADERLESS, MEAN_LATENCY, MEAN_WAIT, MESSAGES, NEEDLESS_FAILOVERS, SPLIT_ELECTIONS, TAIL_LATENCY,
    THROUGHPUT, Unit, WHOLE, WORST_GROUP,
};
use crate::experiment::{Change, Metric, Pairs, Ruling, Wish};
use crate::render::page::{Page, TITLE};
use anstyle::Style;
use serde::{Serialize, Serializer};
use serde_json::json;
use squall_core::statistics::mean;
use std::collections::BTreeMap;

pub(crate) const FAILED: Metric = Metric {
    name: "failed runs",
    unit: Unit::Share,
    wish: Wish::Less,
    value: |run| Some(if run.passes() { 0 } else { WHOLE as u64 }),
};

/// The figures that may be shown, the most telling first, with their names in a narrow table.
const FIGURES: [(Metric, &str); 17] = [
    (FAILED, "failed runs"),
    (DOWNTIME, "downtime"),
    (WORST_GROUP, "worst group"),
    (FAILOVER, "failover"),
    (FIRST_ELECTION, "first election"),
    (SPLIT_ELECTIONS, "split votes"),
    (NEEDLESS_FAILOVERS, "needless failovers"),
    (CLIENT_AVAILABILITY, "served"),
    (TAIL_LATENCY, "p99 latency"),
    (THROUGHPUT, "throughput"),
    (BUSY, "busy"),
    (MEAN_LATENCY, "mean latency"),
    (COLD_START, "cold start"),
    (MESSAGES, "messages"),
    (MEAN_WAIT, "mean wait"),
    (LEADERLESS, "without leader"),
    (LEADER_AVAILABILITY, "with leader"),
];

/// These mostly repeat others, so they are shown only if no earlier figure differs.
const REDUNDANT: [Metric; 3] = [MEAN_WAIT, LEADERLESS, LEADER_AVAILABILITY];

/// The runs for all combinations of values.
#[derive(Serialize)]
pub(crate) struct Sweep {
    /// The scenario as a command names it; empty for a study.
    pub(crate) scenario: String,
    pub(crate) fields: Vec<String>,
    conclusion: Vec<String>,
    cells: Vec<Cell>,
    /// The figures in which some cells clearly differ.
    #[serde(skip)]
    differing: Vec<Metric>,
}

/// The runs for one combination.
pub(crate) struct Cell {
    pub(crate) values: Vec<String>,
    /// The values of each metric, by seed.
    pub(crate) columns: Vec<(Metric, Vec<Option<u64>>)>,
    pub(crate) capacity: Option<u64>,
    pub(crate) is_unsafe: bool,
}

impl Sweep {
    pub(crate) fn new(fields: Vec<String>, cells: Vec<Cell>) -> Self {
        let mut sweep =
            Self { scenario: String::new(), fields, conclusion: Vec::new(), cells, differing: Vec::new() };
        for (metric, _) in FIGURES {
            let is_wanted =
                !REDUNDANT.contains(&metric) || sweep.differing.iter().all(|one| *one == MESSAGES);
            if is_wanted && sweep.differs(metric, &Vec::from_iter(&sweep.cells)) {
                sweep.differing.push(metric);
            }
        }
        Self { conclusion: sweep.conclude(), ..sweep }
    }

    /// Adds the conclusion, and a table of at most `most` rows.
    pub(crate) fn fill(&self, page: &mut Page<'_>, most: usize) {
        for (place, sentence) in self.conclusion.iter().enumerate() {
            page.paragraph(sentence, if place == 0 { TITLE } else { Style::new() });
        }
        if !self.cells.is_empty() {
            page.gap();
            self.add_table(page, most);
        }
    }

    /// The figures that differ, and the main ones even if they don't.
    fn shown(&self) -> Vec<Metric> {
        let has = |metric| self.cells.iter().any(|cell| cell.mean(metric) > Some(0.0));
        let usual: &[Metric] = if has(THROUGHPUT) {
            &[
                FAILED,
                DOWNTIME,
                FAILOVER,
                NEEDLESS_FAILOVERS,
                CLIENT_AVAILABILITY,
                TAIL_LATENCY,
                MEAN_LATENCY,
                BUSY,
            ]
        } else if has(FAILOVER) {
            &[FAILED, FAILOVER, SPLIT_ELECTIONS]
        } else {
            &[FAILED, DOWNTIME, FIRST_ELECTION, COLD_START, SPLIT_ELECTIONS]
        };
        let is_shown =
            |metric: &Metric| self.differing.contains(metric) || usual.contains(metric) && has(*metric);
        FIGURES.iter().map(|(metric, _)| *metric).filter(is_shown).collect()
    }

    /// Whether the best of these cells clearly differs from one of the worst.
    fn differs(&self, metric: Metric, cells: &[&Cell]) -> bool {
        let ranked = ranked(metric, cells);
        ranked.iter().skip(1).rev().take(3).any(|worse| self.ruling(metric, worse, ranked[0]).is_some())
    }

    /// How a figure changes from one cell to another; none unless that is clear, and enough to be mentioned.
    fn ruling(&self, metric: Metric, old: &Cell, new: &Cell) -> Option<Ruling> {
        ruling_among(self.cells.len() * (self.cells.len() - 1) / 2, metric, old, new)
    }

    /// The groups of cells that differ only in one field, each in the order of its values.
    fn lines_along(&self, field: usize) -> Vec<Vec<&Cell>> {
        let (mut lines, mut places) = (Vec::<Vec<&Cell>>::new(), BTreeMap::new());
        for cell in &self.cells {
            let place =
                *places.entry((&cell.values[..field], &cell.values[field + 1..])).or_insert(lines.len());
            lines.resize_with(lines.len().max(place + 1), Vec::new);
            lines[place].push(cell);
        }
        lines
    }

    /// The first of the fields with the most values.
    fn main_field(&self) -> Option<usize> {
        (0..self.fields.len()).min_by_key(|field| self.lines_along(*field).len())
    }

    /// The values of a cell in the chosen fields, such as `voters=3, rate=100`.
    fn name(&self, cell: &Cell, is_chosen: impl Fn(usize) -> bool) -> String {
        let chosen = (0..self.fields.len()).filter(|field| is_chosen(*field));
        Vec::from_iter(chosen.map(|field| format!("{}={}", self.fields[field], cell.values[field])))
            .join(", ")
    }

    /// The number of seeds that all cells have.
    fn seeds(&self) -> usize {
        self.cells.iter().flat_map(|cell| &cell.columns).map(|(_, values)| values.len()).min().unwrap_or(0)
    }
}

impl Cell {
    fn column(&self, metric: Metric) -> &[Option<u64>] {
        self.columns.iter().find(|(own, _)| *own == metric).map_or(&[], |(_, values)| values)
    }

    fn pairs(&self, old: &Self, metric: Metric) -> Pairs {
        Pairs::known(old.column(metric).iter().copied().zip(self.column(metric).iter().copied()))
    }

    fn mean(&self, metric: Metric) -> Option<f64> {
        mean(&Vec::from_iter(self.column(metric).iter().flatten().copied()))
    }

    /// Whether some runs ended too early to show the whole of a figure.
    fn is_lower_bound(&self, metric: Metric) -> bool {
        metric.cut_off_by().is_some_and(|unfinished| self.mean(unfinished) > Some(0.0))
    }
}

impl Serialize for Cell {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let figure = |&(metric, _): &(Metric, &str)| {
            let (mean, is_lower_bound) = (self.mean(metric)?, self.is_lower_bound(metric));
            Some(
                json!({ "name": metric.name, "unit": metric.unit, "mean": mean, "lower_bound": is_lower_bound }),
            )
        };
        let metrics = Vec::from_iter(FIGURES.iter().filter_map(figure));
        json!({ "values": self.values, "capacity_per_s": self.capacity, "metrics": metrics }).serialize(to)
    }
}

/// The same as [`Sweep::ruling`], for one of this many pairs of cells.
fn ruling_among(pairs: usize, metric: Metric, old: &Cell, new: &Cell) -> Option<Ruling> {
    let change =
        Change::new(metric, &|metric| new.pairs(old, metric), pairs, None).filter(Change::is_notable)?;
    Some(change.values.ruling)
        .filter(|ruling| matches!(ruling, Ruling::Better | Ruling::Worse | Ruling::Changed))
}

/// The cells that have a figure, the best first. A lower bound can't be the best.
fn ranked<'a>(metric: Metric, cells: &[&'a Cell]) -> Vec<&'a Cell> {
    let sign = if metric.wish == Wish::More { -1.0 } else { 1.0 };
    let key = |cell: &Cell| Some((cell.is_lower_bound(metric), sign * cell.mean(metric)?));
    let mut known = Vec::from_iter(cells.iter().filter_map(|cell| Some((key(cell)?, *cell))));
    known.sort_by(|(one, _), (other, _)| one.0.cmp(&other.0).then(one.1.total_cmp(&other.1)));
    known.into_iter().map(|(_, cell)| cell).collect()
}

fn short_name(metric: Metric) -> &'static str {
    FIGURES.iter().find(|(own, _)| *own == metric).map_or(metric.name, |(_, name)| name)
}
