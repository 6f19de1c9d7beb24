//! Compares two reports of a study.

use super::read::{Columns, Measured, Study};
use crate::diff::compare::{Parameter, parameters};
use crate::diff::figure::Wish;
use crate::diff::values::{Ruling, Values};
use crate::render::paired::Pairs;
use crate::study_results::Kind;
use serde::Serialize;
use squall_judges::report::format::counted;
use std::collections::BTreeMap;

/// Number of cells that are listed.
pub(super) const NAMED: usize = 5;

/// The changes in a study.
#[derive(Clone, Debug, Serialize)]
pub struct OfStudy {
    /// Its name.
    pub study: String,
    /// The names of the axes.
    pub axes: Vec<String>,
    /// The scenario's parameters that changed.
    pub parameters: Vec<Parameter>,
    /// Whether the scenario changed at all.
    pub scenario_differs: bool,
    /// Number of cells in both reports.
    pub cells: u64,
    /// Number of seeds in both reports, for each cell.
    pub seeds: u64,
    /// Messages about what could not be compared.
    pub unpaired: Vec<String>,
    /// Cells in which the number of panics changed. That alone is no regression.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub panicked: Vec<Panicked>,
    /// Whether a cell of the old report is missing from the new one.
    #[serde(skip)]
    pub lacks: bool,
    /// The changes of each quantity; the first is whether runs finish.
    pub quantities: Vec<OfQuantity>,
}

/// Panics in a cell: number of trials with one, and of all trials.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Panicked {
    /// The cell's value on each axis.
    #[serde(rename = "values")]
    pub place: Vec<String>,
    /// In the old report.
    pub old: [u64; 2],
    /// In the new one.
    pub new: [u64; 2],
}

/// The changes of a quantity.
#[derive(Clone, Debug, Serialize)]
pub struct OfQuantity {
    /// Its name.
    pub name: String,
    /// What kind of number it is.
    pub kind: Kind,
    /// Its definition.
    pub meaning: String,
    /// The changes in each cell.
    pub cells: Vec<OfCell>,
}

/// A quantity in a cell, before and after.
#[derive(Clone, Debug, Serialize)]
pub struct OfCell {
    /// The cell's value on each axis.
    #[serde(rename = "values")]
    pub place: Vec<String>,
    /// Its values.
    #[serde(flatten)]
    pub values: Values,
}

impl OfStudy {
    /// Compares two reports of a study. `tolerated` is how much a figure may get worse before it counts as a
    /// regression.
    ///
    /// # Errors
    /// If the reports have nothing in common; with a remedy.
    pub(in crate::diff) fn new(old: &Study, new: &Study, tolerated: f64) -> Result<Self, String> {
        comparable(old, new)?;
        let (from, to) = shared_seeds(old, new)?;
        let part = |of: &Study| (from - of.first_seed) as usize..(to - of.first_seed) as usize;
        let (old_part, new_part) = (part(old), part(new));
        let before: BTreeMap<_, _> = old.cells.iter().map(|(place, columns)| (place, columns)).collect();
        let common =
            new.cells.iter().filter_map(|(place, columns)| Some((place, *before.get(place)?, columns)));
        let common: Vec<(&Vec<String>, &Columns, &Columns)> = common.collect();
        if common.is_empty() {
            return Err(format!(
                "the grids have no cell in common: {} in the old report, {} in the new one\n{GRIDS}",
                some(old.cells.iter()),
                some(new.cells.iter())
            ));
        }
        let unfinished = Measured {
            name: "unfinished".into(),
            kind: Kind::YesNo,
            meaning: "whether the run ended before what is measured had happened".into(),
        };
        // Whether runs finish is judged, too.
        let judged = common.len() * (1 + new.quantities.iter().filter(|it| is_judged(it)).count());
        let shown = common.len() * (1 + new.quantities.len());
        let compare = |quantity: &Measured, column: usize, value: fn(Option<u64>) -> Option<u64>| {
            let together = if is_judged(quantity) { judged } else { shown };
            let cells = common.iter().filter_map(|(place, old, new)| {
                let seeds = old[column][old_part.clone()].iter().zip(&new[column][new_part.clone()]);
                let pairs = Pairs::known(seeds.map(|(old, new)| (value(*old), value(*new))));
                OfCell::new(place, quantity, &pairs, tolerated, together)
            });
            let Measured { name, kind, meaning } = quantity.clone();
            OfQuantity { name, kind, meaning, cells: cells.collect() }
        };
        let first = compare(&unfinished, 0, |value| Some(u64::from(value.is_none())));
        let others = new.quantities.iter().enumerate().map(|(column, it)| compare(it, column, |value| value));
        let has = |all: &Study, values: &[String]| all.cells.iter().any(|(it, _)| it == values);
        let gone = old.cells.iter().filter(|(values, _)| !has(new, values));
        let added = new.cells.iter().filter(|(values, _)| !has(old, values));
        Ok(Self {
            study: new.name.clone(),
            axes: new.axes.clone(),
            parameters: parameters(&old.parameters, &new.parameters),
            scenario_differs: old.scenario != new.scenario
                && !old.scenario.is_empty()
                && !new.scenario.is_empty(),
            cells: common.len() as u64,
            seeds: to - from,
            panicked: panicked(old, new),
            lacks: gone.clone().next().is_some(),
            unpaired: only(gone, "old").into_iter().chain(only(added, "new")).collect(),
            quantities: std::iter::once(first).chain(others).collect(),
        })
    }

    /// Whether all values are the same.
    pub(in crate::diff) fn is_nothing(&self) -> bool {
        self.quantities.iter().flat_map(|it| &it.cells).all(|cell| cell.values.ruling == Ruling::Same)
    }
}

const GRIDS: &str = "help: compare two reports of one study";

/// Fails unless two reports are of one study, one measure and the same axes.
fn comparable(old: &Study, new: &Study) -> Result<(), String> {
    if old.name != new.name {
        let (old, new) = (&old.name, &new.name);
        return Err(format!(
            "the reports are about different studies: {old} in the old one, {new} in the new one\n{GRIDS}"
        ));
    }
    if old.axes != new.axes {
        let axes = |of: &Study| if of.axes.is_empty() { "nothing".into() } else { of.axes.join(", ") };
        return Err(format!(
            "the grids differ: the old report varies {}, the new one {}\n{GRIDS}",
            axes(old),
            axes(new)
        ));
    }
    // Another version may word a definition differently.
    let names = |of: &Study| of.quantities.iter().map(|it| it.name.clone()).collect::<Vec<_>>();
    let (old, new) = (names(old), names(new));
    if old != new {
        let differs = |all: &[String], others: &[String]| {
            all.iter().find(|it| !others.contains(it)).cloned().unwrap_or_else(|| "less".into())
        };
        return Err(format!(
            "the studies measure different things: {} in the old report, {} in the new one\n{GRIDS}",
            differs(&old, &new),
            differs(&new, &old)
        ));
    }
    Ok(())
}

/// The first common seed, and the one after the last.
fn shared_seeds(old: &Study, new: &Study) -> Result<(u64, u64), String> {
    let range = |of: &Study| (of.first_seed, of.first_seed.saturating_add(of.seeds));
    let (old, new) = (range(old), range(new));
    let (from, to) = (old.0.max(new.0), old.1.min(new.1));
    if from >= to {
        return Err(format!(
            "the reports have no common seed: {}..{} in the old one, {}..{} in the new one\nhelp: make both with the same --seeds",
            old.0, old.1, new.0, new.1
        ));
    }
    Ok((from, to))
}

/// The common cells in which the number of panics changed.
fn panicked(old: &Study, new: &Study) -> Vec<Panicked> {
    let before: BTreeMap<_, _> = old.cells.iter().map(|(place, _)| place).zip(&old.panicked).collect();
    let both = new.cells.iter().zip(&new.panicked).filter_map(|((place, _), new)| {
        let old = **before.get(place)?;
        (old[0] != new[0]).then(|| Panicked { place: place.clone(), old, new: *new })
    });
    both.collect()
}

/// A cell's values on the axes, and its columns.
type Cell = (Vec<String>, Columns);

/// The first few cells as text.
fn some<'a>(cells: impl Iterator<Item = &'a Cell>) -> String {
    let all: Vec<String> = cells.map(|(values, _)| values.join(" and ")).collect();
    let more = if all.len() > NAMED { ", .." } else { "" };
    format!("{}{more}", all[..all.len().min(NAMED)].join(", "))
}

/// A message about cells that only one report has.
fn only<'a>(cells: impl Iterator<Item = &'a Cell> + Clone, which: &str) -> Option<String> {
    let number = cells.clone().count() as u64;
    (number > 0).then(|| format!("{} in the {which} report only: {}", counted(number, "cell"), some(cells)))
}

/// Which direction is an improvement.
fn wish(quantity: &Measured) -> Wish {
    match (quantity.kind, quantity.name.as_str()) {
        (Kind::Share, _) => Wish::More,
        (_, "leader changes") => Wish::Neither,
        _ => Wish::Less,
    }
}

/// Whether a quantity can regress: shares, the total time, and the number of unfinished runs.
fn is_judged(quantity: &Measured) -> bool {
    quantity.kind == Kind::Share || ["total", "unfinished"].contains(&quantity.name.as_str())
}

impl OfCell {
    /// Compares a quantity in a cell; `together` is how many are compared at once. None if no common seed has
    /// it.
    fn new(
        place: &[String],
        quantity: &Measured,
        pairs: &Pairs,
        tolerated: f64,
        together: usize,
    ) -> Option<Self> {
        let [old_mean, _] = pairs.means();
        let whole = match quantity.kind {
            Kind::Time => old_mean,
            Kind::Share => 1e9,
            Kind::Count | Kind::YesNo => 1.0,
        };
        let tolerated = is_judged(quantity).then_some(tolerated * whole);
        Some(Self { place: place.to_vec(), values: Values::new(pairs, wish(quantity), together, tolerated)? })
    }
}
