//! Reads the report of a study.

use crate::compare::diff::read::{IMPLEMENTATION, squall};
use crate::compare::study::Kind;
use serde::Deserialize;
use std::collections::BTreeMap;

/// The values of each quantity, by seed; none where a run did not show it.
pub(super) type Columns = Vec<Vec<Option<u64>>>;

/// The report of a study.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::compare::diff) struct Study {
    /// The study's name.
    pub(super) name: String,
    /// The first seed of each cell.
    pub(super) first_seed: u64,
    /// Number of seeds with values.
    pub(super) seeds: u64,
    /// The names of the axes.
    pub(super) axes: Vec<String>,
    /// The scenario's parameters; empty in reports of older versions.
    pub(super) parameters: BTreeMap<String, String>,
    /// The scenario's text; empty in reports of older versions.
    pub(super) scenario: String,
    /// The quantities that were measured.
    pub(super) quantities: Vec<Measured>,
    /// In the order of the grid.
    pub(super) cells: Vec<Cell>,
}

/// The results of a cell.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub(super) struct Cell {
    /// Its value on each axis.
    #[serde(rename = "values")]
    pub(super) place: Vec<String>,
    pub(super) trials: u64,
    /// Number of trials with a panic. Older versions did not report panics.
    #[serde(default)]
    pub(super) panicked: u64,
    /// Number of trials that broke a safety rule; none if the study did not check that.
    pub(super) unsafe_trials: Option<u64>,
    figures: Vec<Measured>,
    /// A report has them apart from its cells, under `each`.
    #[serde(skip)]
    pub(super) columns: Columns,
}

/// A quantity that was measured.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(super) struct Measured {
    /// Its name.
    pub(super) name: String,
    /// What kind of number it is.
    pub(super) kind: Kind,
    /// Its definition.
    pub(super) meaning: String,
}

#[derive(Deserialize)]
struct Whole {
    study: OfStudy,
    each: Option<Each>,
}

#[derive(Deserialize)]
struct OfStudy {
    name: String,
    first_seed: String,
    axes: Vec<String>,
    #[serde(default)]
    parameters: BTreeMap<String, String>,
    #[serde(default)]
    scenario: String,
    cells: Vec<Cell>,
}

#[derive(Deserialize)]
struct Each {
    seeds: u64,
    cells: Vec<Columns>,
}

impl Study {
    /// Reads the report of a study.
    ///
    /// # Errors
    /// If something is missing or wrong; with a remedy.
    pub(in crate::compare::diff) fn parse(text: &str) -> Result<Self, String> {
        const HELP: &str = "help: repeat it with `squall study FILE`";
        let damaged = |why: &str| format!("this report of a study is damaged: {why}\n{HELP}");

        let Whole { study, each } =
            serde_json::from_str(text).map_err(|error| damaged(&error.to_string()))?;
        let Each { seeds, cells: values } = each.ok_or_else(|| {
            format!(
                "this report was made by an older version of Squall and lacks the values of single seeds\n{HELP}"
            )
        })?;
        let first_seed =
            study.first_seed.parse().map_err(|_| damaged(&format!("`{}` is no seed", study.first_seed)))?;

        // A comparison looks values up by cell, quantity and seed, so none of them may be missing.
        let quantities = study.cells.first().map(|cell| cell.figures.clone());
        let quantities = quantities.ok_or_else(|| format!("no cell of this study is finished\n{HELP}"))?;
        if quantities.is_empty() {
            return Err(damaged("its first cell has no figures"));
        }

        let is_alike = |cell: &Cell| cell.figures == quantities && cell.place.len() == study.axes.len();
        let is_whole = |columns: &Columns| {
            columns.len() == quantities.len() && columns.iter().all(|column| column.len() as u64 == seeds)
        };
        if values.len() != study.cells.len()
            || !study.cells.iter().all(is_alike)
            || !values.iter().all(is_whole)
        {
            return Err(damaged("some cells lack values"));
        }

        let OfStudy { name, axes, mut parameters, scenario, cells, .. } = study;
        let cells = cells.into_iter().zip(values).map(|(cell, columns)| Cell { columns, ..cell }).collect();

        // Parameters that name no implementation are of Squall's own Raft.
        if !parameters.is_empty() {
            parameters.entry(IMPLEMENTATION.into()).or_insert_with(squall);
        }
        Ok(Self { name, first_seed, seeds, axes, parameters, scenario, quantities, cells })
    }
}
