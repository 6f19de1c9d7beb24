//! Gives a study the summary of `run --vary`, by reading its quantities as metrics.

use super::quantity::{FAILOVER, FIRST_SPLIT, PER_RATE, SPLIT_VOTES, TOTAL};
use super::results::{CellResult, Results};
use super::samples::Flaw;
use squall_experiment::Metric;
use squall_experiment::metric::{
    self, FAILED_RUNS, SPLIT_ELECTIONS, UNFINISHED_FAILOVERS, UNSAFE_RUNS, Unit, WHOLE,
};
use squall_experiment::ranking::{Checked, Combination, Sweep};
use squall_judges::RunVerdict;
use squall_judges::format::count;
use squall_render::batch::sweep::SweepReport;
use squall_render::page::{Block, NO_KINDS, Page, blocks};

/// The table on a page has this many rows.
const ROWS: usize = 100;

type Column = (Metric, Vec<Option<u64>>);

/// Its figures are those of the seeds whose single values the results have. Its safety is that of all seeds.
pub(super) fn summary(results: &Results) -> SweepReport {
    let combination = |cell: &CellResult| {
        let mut columns = of_election(cell).unwrap_or_else(|| of_whole_runs(cell));
        columns.extend(of_safety(cell));
        Combination {
            values: cell.values.clone(),
            columns,
            setup: cell.setup.clone(),
            ..Combination::default()
        }
    };
    let cells = results.cells.iter().filter(|cell| !cell.each.is_empty());
    let checked = cells.clone().map(|cell| cell.checked).min().unwrap_or(Checked::Never);
    let sweep = Sweep::new(results.axes.clone(), cells.map(combination).collect());
    SweepReport::new(String::new(), Sweep { checked, ..sweep })
}

/// The summary with its plots and what was tested, for a page.
pub(super) fn opening(results: &Results) -> Vec<Block> {
    let summary = summary(results);
    blocks(NO_KINDS, |page| {
        summary.fill(page, ROWS);
        summary.add_plots(page);
        show_tested(results, page);
    })
}

/// The section on what was tested. It has no goal, since a study checks none.
pub(super) fn show_tested(results: &Results, page: &mut Page<'_>) {
    let settings = Vec::from_iter(results.tested.iter().filter(|(name, _)| *name != "goal").cloned());
    let seeds = format!("{} for each cell, from {} on", count(results.trials), results.first_seed);
    page.tested("the scenario that each cell changes by its values", &settings, vec![("seeds", vec![seeds])]);
}

/// The trials that failed, and those that were unsafe, up to the last one with a flaw.
fn of_safety(cell: &CellResult) -> [Column; 2] {
    let with_flaws = cell.flaws.last_key_value().map_or(0, |(trial, _)| trial + 1);
    let trials = 0..with_flaws.max(cell.each[0].len() as u64);

    // Unchecked samples only count their panics, and don't say which trials had them.
    let has = |trial: u64, test: fn(&Flaw) -> bool| {
        cell.flaws.get(&trial).is_some_and(test) || (cell.checked == Checked::Never && trial < cell.panicked)
    };
    let column =
        |metric, test| Combination::share_of_runs(metric, trials.clone().map(|trial| has(trial, test)));
    [
        column(FAILED_RUNS, |flaw| flaw.verdict != RunVerdict::Pass),
        column(UNSAFE_RUNS, |flaw| flaw.verdict >= RunVerdict::Panicked || flaw.broken_rule.is_some()),
    ]
}

fn of_whole_runs(cell: &CellResult) -> Vec<Column> {
    let named = cell.figures.iter().zip(&cell.each).filter_map(|(figures, values)| {
        let metric = Metric::named(figures.quantity.name)?;
        let scale = if metric.unit == Unit::Rate { PER_RATE } else { 1 };
        Some((metric, values.iter().map(|value| Some(value.as_ref()? * scale)).collect()))
    });
    named.collect()
}

/// None unless the study measures an election.
fn of_election(cell: &CellResult) -> Option<Vec<Column>> {
    let column = |name| cell.each.get(cell.figures.iter().position(|figures| figures.quantity.name == name)?);
    let (totals, needed) = (column(TOTAL)?, column(FAILOVER));
    let (splits, first_splits) = (column(SPLIT_VOTES.name)?, column(FIRST_SPLIT.name)?);

    // An unfinished election counts as the longest finished one, so the mean is a lower bound.
    let longest = totals.iter().flatten().max().copied();
    let is_unfinished =
        |trial: usize| totals[trial].is_none() && needed.is_none_or(|needed| needed[trial] != Some(0));
    let each = |value: &dyn Fn(usize) -> Option<u64>| Vec::from_iter((0..totals.len()).map(value));

    let time = if needed.is_some() { metric::FAILOVER } else { metric::FIRST_ELECTION };
    Some(vec![
        (time, each(&|trial| if is_unfinished(trial) { longest } else { totals[trial] })),
        (UNFINISHED_FAILOVERS, each(&|trial| Some(is_unfinished(trial).into()))),
        (SPLIT_ELECTIONS, each(&|trial| Some(splits[trial].or(first_splits[trial])?.min(1) * WHOLE as u64))),
    ])
}
