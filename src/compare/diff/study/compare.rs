//! Compares two reports of a study.

use super::read::{Cell, Columns, Measured, Study};
use crate::compare::diff::scenario::{Parameter, parameters};
use crate::compare::study::{FAILOVER, Kind};
use serde::Serialize;
use squall_experiment::metric::{
    COLD_START, DOWNTIME, LONGEST_LEADERLESS, LONGEST_OUTAGE, MEAN_WAIT, TIME_WITH_SERVICE, WHOLE,
};
use squall_experiment::{Change, FEWEST, Metric, Pairs, Ruling, Values, Wish};
use squall_judges::format::counted;
use std::collections::BTreeMap;
use std::ops::Range;

/// Number of cells that are listed.
pub(super) const NAMED: usize = 5;

/// The quantities of an election that can regress. Those of a whole run are metrics.
const JUDGED: [&str; 3] = ["total", "unfinished", FAILOVER];

/// The changes in a study.
#[derive(Clone, Debug, Serialize)]
pub(in crate::compare::diff) struct OfStudy {
    /// Its name.
    pub(super) study: String,
    /// The names of the axes.
    pub(super) axes: Vec<String>,
    /// The scenario's parameters that changed.
    pub(super) parameters: Vec<Parameter>,
    /// Whether the scenario changed at all.
    pub(super) scenario_differs: bool,
    /// Number of cells in both reports.
    pub(super) cells: u64,
    /// Number of seeds in both reports, for each cell.
    pub(super) seeds: u64,
    /// Messages about what could not be compared.
    pub(super) unpaired: Vec<String>,
    /// Cells in which the number of panics changed. That alone is no regression.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) panicked: Vec<Panicked>,
    /// The cells that were safe, and now have trials that break a safety rule.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) newly_unsafe: Vec<Vec<String>>,
    /// Whether a cell of the old report is missing from the new one.
    #[serde(skip)]
    pub(in crate::compare::diff) lacks: bool,
    /// The changes of each quantity; the first is whether runs finish.
    pub(super) quantities: Vec<OfQuantity>,
}

/// Panics in a cell: number of trials with one, and of all trials.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Panicked {
    /// The cell's value on each axis.
    #[serde(rename = "values")]
    pub(super) place: Vec<String>,
    /// In the old report.
    pub(super) old: [u64; 2],
    /// In the new one.
    pub(super) new: [u64; 2],
}

/// The changes of a quantity.
#[derive(Clone, Debug, Serialize)]
pub(super) struct OfQuantity {
    /// Its name.
    pub(super) name: String,
    /// What kind of number it is.
    pub(super) kind: Kind,
    /// Its definition.
    pub(super) meaning: String,
    /// The changes in each cell.
    pub(super) cells: Vec<OfCell>,
}

/// A quantity in a cell, before and after.
#[derive(Clone, Debug, Serialize)]
pub(super) struct OfCell {
    /// The cell's value on each axis.
    #[serde(rename = "values")]
    pub(super) place: Vec<String>,
    /// Its values.
    #[serde(flatten)]
    pub(super) values: Values,
}

impl OfStudy {
    /// Compares two reports of a study. `tolerated` is how much a figure may get worse before it counts as a
    /// regression.
    ///
    /// # Errors
    /// If the reports have nothing in common; with a remedy.
    pub(in crate::compare::diff) fn new(old: &Study, new: &Study, tolerated: f64) -> Result<Self, String> {
        comparable(old, new)?;
        let seeds = shared_seeds(old, new)?;
        let common = common_cells(old, new, &seeds);
        if common.is_empty() {
            return Err(format!(
                "the grids have no cell in common: {} in the old report, {} in the new one\n{GRIDS}",
                first_few(old.cells.iter()),
                first_few(new.cells.iter())
            ));
        }

        let gone = cells_only_in(old, new);
        let added = cells_only_in(new, old);
        let mut unpaired = Vec::new();
        unpaired.extend(unpaired_message(&gone, "old"));
        unpaired.extend(unpaired_message(&added, "new"));

        // Reports of older versions lack the scenario's text.
        let has_both_scenarios = !old.scenario.is_empty() && !new.scenario.is_empty();
        let shared_quantities = old.quantities.len().min(new.quantities.len());
        let failover =
            [old, new].iter().find_map(|study| study.quantities.iter().position(|one| one.name == FAILOVER));
        let mut quantities =
            compare_quantities(&new.quantities[..shared_quantities], failover, &common, tolerated);

        // Reports without a mean wait measured the time with service without a deadline.
        let has_deadline =
            |study: &Study| study.quantities.iter().any(|quantity| quantity.name == MEAN_WAIT.name);
        if has_deadline(old) != has_deadline(new) {
            quantities.retain(|quantity| quantity.name != TIME_WITH_SERVICE.name);
        }

        // Reports without a figure for the cold start count it as an outage.
        let has_cold_start = |study: &Study| study.quantities.iter().any(|one| one.name == COLD_START.name);
        if has_cold_start(old) != has_cold_start(new) {
            discount_cold_start(
                &mut quantities,
                if has_cold_start(new) { Ruling::Better } else { Ruling::Worse },
            );
            unpaired.push("what the cold start may explain, since only one report counts it apart".into());
        }

        Ok(Self {
            study: new.name.clone(),
            axes: new.axes.clone(),
            parameters: parameters(&old.parameters, &new.parameters),
            scenario_differs: has_both_scenarios && old.scenario != new.scenario,
            cells: common.len() as u64,
            seeds: seeds.end - seeds.start,
            panicked: panicked(&common),
            newly_unsafe: newly_unsafe(&common),
            lacks: !gone.is_empty(),
            unpaired,
            quantities,
        })
    }

    /// Whether its trials differ and are too few for an interval, or too few have a value that can regress.
    pub(in crate::compare::diff) fn has_too_few(&self) -> bool {
        let can_regress = |quantity: &&OfQuantity| {
            Metric::named(&quantity.name)
                .map_or(JUDGED.contains(&quantity.name.as_str()), Metric::can_regress)
        };
        let mut cells = self.quantities.iter().filter(can_regress).flat_map(|quantity| &quantity.cells);
        !self.is_nothing() && self.seeds < FEWEST as u64
            || cells.any(|cell| cell.values.ruling == Ruling::TooFew)
    }

    /// Whether all values are the same.
    pub(in crate::compare::diff) fn is_nothing(&self) -> bool {
        let mut cells = self.quantities.iter().flat_map(|quantity| &quantity.cells);
        cells.all(|cell| cell.values.ruling == Ruling::Same)
    }
}

/// Takes back the rulings that may be due to the cold start, which only one report leaves out. That can move
/// an average either way, but can only shorten outages, which then get the `apparent` ruling.
fn discount_cold_start(quantities: &mut [OfQuantity], apparent: Ruling) {
    for quantity in quantities {
        let doubtful: &[Ruling] = match Metric::named(&quantity.name) {
            Some(metric) if [DOWNTIME, LONGEST_OUTAGE].contains(&metric) => &[apparent],
            Some(metric) if metric.can_regress() || metric == LONGEST_LEADERLESS => {
                &[Ruling::Better, Ruling::Worse]
            }
            _ => &[],
        };
        for cell in quantity.cells.iter_mut().filter(|cell| doubtful.contains(&cell.values.ruling)) {
            (cell.values.ruling, cell.values.regressed) = (Ruling::Changed, false);
        }
    }
}

/// A cell that both reports have, with its values by quantity and then by common seed.
struct CommonCell<'a> {
    /// The whole cell in the old report, and in the new one.
    stored: [&'a Cell; 2],
    old: Vec<&'a [Option<u64>]>,
    new: Vec<&'a [Option<u64>]>,
}

/// The cells that both reports have, in the order of the new one.
fn common_cells<'a>(old: &'a Study, new: &'a Study, seeds: &Range<u64>) -> Vec<CommonCell<'a>> {
    let cut_to_seeds = |study: &Study, columns: &'a Columns| {
        let from = (seeds.start - study.first_seed) as usize;
        let to = (seeds.end - study.first_seed) as usize;
        columns.iter().map(|column| &column[from..to]).collect()
    };

    let before: BTreeMap<_, _> = old.cells.iter().map(|cell| (&cell.place, cell)).collect();
    let mut common = Vec::new();
    for new_cell in &new.cells {
        let Some(&old_cell) = before.get(&new_cell.place) else { continue };
        common.push(CommonCell {
            stored: [old_cell, new_cell],
            old: cut_to_seeds(old, &old_cell.columns),
            new: cut_to_seeds(new, &new_cell.columns),
        });
    }
    common
}

/// Reads a value from the columns of a cell, for the trial at some place.
type ValueOfTrial<'a> = dyn Fn(&[&[Option<u64>]], usize) -> Option<u64> + 'a;

/// The changes in whether runs finish, and then those of each measured quantity.
/// `failover` is the column that says whether a trial had an election, in the reports that have it.
fn compare_quantities(
    measured: &[Measured],
    failover: Option<usize>,
    common: &[CommonCell<'_>],
    tolerated: f64,
) -> Vec<OfQuantity> {
    let compare = |quantity: &Measured, value: &ValueOfTrial<'_>| {
        let mut cells = Vec::new();
        for cell in common {
            let pairs_by = |value: &ValueOfTrial<'_>| {
                let trials = 0..cell.old[0].len();
                Pairs::known(trials.map(|trial| (value(&cell.old, trial), value(&cell.new, trial))))
            };
            let pairs_in = |column: Option<usize>| pairs_by(&|columns, trial| columns[column?][trial]);
            let pairs = pairs_by(value);

            // The tolerance is given as a fraction, and is needed in the unit of the quantity.
            let tolerated = Some(match quantity.kind {
                Kind::Time | Kind::Count => tolerated * pairs.means()[0],
                Kind::Share => tolerated * WHOLE,
                Kind::YesNo => tolerated,
            });
            let values = if let Some(metric) = Metric::named(&quantity.name) {
                let pairs_of =
                    |metric: Metric| pairs_in(measured.iter().position(|one| one.name == metric.name));
                Change::new(metric, &pairs_of, common.len(), tolerated).map(|change| change.values)
            } else if JUDGED.contains(&quantity.name.as_str()) {
                Values::new(&pairs, Wish::Less, common.len() * JUDGED.len(), tolerated)
            } else {
                Values::new(&pairs, Wish::Less, common.len() * (1 + measured.len()), None)
            };
            cells.extend(values.map(|values| OfCell { place: cell.stored[1].place.clone(), values }));
        }
        let Measured { name, kind, meaning } = quantity.clone();
        OfQuantity { name, kind, meaning, cells }
    };

    // No column says whether a run finished. It did if it has a value for the first quantity.
    let unfinished = Measured {
        name: "unfinished".into(),
        kind: Kind::YesNo,
        meaning: "whether the run ended before what is measured had happened".into(),
    };
    let mut quantities = vec![compare(&unfinished, &|columns, trial| {
        let needed_no_election = failover.and_then(|column| columns.get(column)?[trial]) == Some(0);
        Some(u64::from(columns[0][trial].is_none() && !needed_no_election))
    })];

    for (column, quantity) in measured.iter().enumerate() {
        quantities.push(compare(quantity, &|columns, trial| columns[column][trial]));
    }
    quantities
}

/// The remedy for reports that can't be compared.
const GRIDS: &str = "help: compare two reports of one study";

/// Fails unless two reports are of one study, one measure and the same axes.
fn comparable(old: &Study, new: &Study) -> Result<(), String> {
    if old.name != new.name {
        return Err(format!(
            "the reports are about different studies: {} in the old one, {} in the new one\n{GRIDS}",
            old.name, new.name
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

    // Only the names have to agree, since another version may word a definition differently.
    let names = |study: &Study| Vec::from_iter(study.quantities.iter().map(|quantity| quantity.name.clone()));
    let old = names(old);
    let new = names(new);

    // Later versions add quantities at the end. Only `deposed` tells a stable leader from a first one.
    let is_of_stable_leader = |names: &[String]| names.iter().any(|name| name == "deposed");
    let is_extended = is_of_stable_leader(&old) == is_of_stable_leader(&new)
        && old.iter().zip(&new).all(|(old, new)| old == new);
    if !is_extended {
        let differs = |all: &[String], others: &[String]| {
            all.iter().find(|name| !others.contains(name)).cloned().unwrap_or_else(|| "less".into())
        };
        return Err(format!(
            "the studies measure different things: {} in the old report, {} in the new one\n{GRIDS}",
            differs(&old, &new),
            differs(&new, &old)
        ));
    }
    Ok(())
}

/// The seeds that both reports have. Fails if there are none.
fn shared_seeds(old: &Study, new: &Study) -> Result<Range<u64>, String> {
    let old = old.first_seed..old.first_seed.saturating_add(old.seeds);
    let new = new.first_seed..new.first_seed.saturating_add(new.seeds);

    let shared = old.start.max(new.start)..old.end.min(new.end);
    if shared.is_empty() {
        return Err(format!(
            "the reports have no common seed: {}..{} in the old one, {}..{} in the new one\nhelp: make both with the same --seeds",
            old.start, old.end, new.start, new.end
        ));
    }
    Ok(shared)
}

/// The common cells in which the number of panics changed.
fn panicked(common: &[CommonCell<'_>]) -> Vec<Panicked> {
    let changed = common.iter().map(|cell| cell.stored).filter(|[old, new]| old.panicked != new.panicked);
    let panics = |cell: &Cell| [cell.panicked, cell.trials];
    changed
        .map(|[old, new]| Panicked { place: new.place.clone(), old: panics(old), new: panics(new) })
        .collect()
}

/// The places of the common cells that were safe, and no longer are.
fn newly_unsafe(common: &[CommonCell<'_>]) -> Vec<Vec<String>> {
    let cells = common.iter().map(|cell| cell.stored);
    let turned = cells.filter(|[old, new]| old.unsafe_trials == Some(0) && new.unsafe_trials > Some(0));
    turned.map(|[_, new]| new.place.clone()).collect()
}

/// The cells of `study` that `other` lacks.
fn cells_only_in<'a>(study: &'a Study, other: &Study) -> Vec<&'a Cell> {
    let is_in_other = |place: &[String]| other.cells.iter().any(|cell| cell.place == place);
    study.cells.iter().filter(|cell| !is_in_other(&cell.place)).collect()
}

/// The first few cells as text.
fn first_few<'a>(cells: impl Iterator<Item = &'a Cell>) -> String {
    let all: Vec<String> = cells.map(|cell| cell.place.join(" and ")).collect();
    let more = if all.len() > NAMED { ", .." } else { "" };
    format!("{}{more}", all[..all.len().min(NAMED)].join(", "))
}

/// A message about cells that only one report has.
fn unpaired_message(cells: &[&Cell], which: &str) -> Option<String> {
    if cells.is_empty() {
        return None;
    }
    let number = counted(cells.len() as u64, "cell");
    Some(format!("{number} in the {which} report only: {}", first_few(cells.iter().copied())))
}
