//! Gives a study the summary of `run --vary`, by reading its quantities as metrics.

use super::quantity::{FAILOVER, FIRST_SPLIT, SPLIT_VOTES, TOTAL};
use super::results::{CellResult, Results};
use crate::experiment::Metric;
use crate::experiment::metric::{self, SPLIT_ELECTIONS, UNFINISHED_FAILOVERS, UNSAFE_RUNS, Unit, WHOLE};
use crate::experiment::ranking::{Combination, Setup, Sweep};
use crate::render::batch::sweep::SweepReport;
use crate::render::page::{Block, NO_KINDS, blocks};
use squall_core::plan::Study;
use std::collections::BTreeMap;

/// The table on a page has this many rows.
const ROWS: usize = 100;

type Column = (Metric, Vec<Option<u64>>);

/// It covers the seeds whose single values the results have. These lack the plans, so loads and refused
/// timers are known only with the `study`.
pub(super) fn summary(results: &Results, study: Option<&Study>) -> SweepReport {
    let plans = BTreeMap::from_iter(
        study.iter().flat_map(|study| &study.cells).map(|cell| (&cell.values, &cell.plan)),
    );
    let combination = |cell: &CellResult| {
        let mut columns = of_election(cell).unwrap_or_else(|| of_whole_runs(cell));

        // It is unknown which trials panicked.
        let trials = 0..cell.each[0].len() as u64;
        columns.push(Combination::share_of_runs(UNSAFE_RUNS, trials.map(|trial| trial < cell.panicked)));
        let setup = plans.get(&cell.values).map(|plan| Setup::of(plan)).unwrap_or_default();
        Combination { values: cell.values.clone(), columns, setup, ..Combination::default() }
    };
    let cells = results.cells.iter().filter(|cell| !cell.each.is_empty());
    let sweep = Sweep { fields: results.axes.clone(), combinations: cells.map(combination).collect() };
    SweepReport::new(String::new(), sweep)
}

/// The summary with its plots, for a page.
pub(super) fn opening(results: &Results, study: Option<&Study>) -> Vec<Block> {
    let summary = summary(results, study);
    blocks(NO_KINDS, |page| {
        summary.fill(page, ROWS);
        summary.add_plots(page);
    })
}

fn of_whole_runs(cell: &CellResult) -> Vec<Column> {
    let named = cell.figures.iter().zip(&cell.each).filter_map(|(figures, values)| {
        let metric = Metric::named(figures.quantity.name)?;
        let scale = if metric.unit == Unit::Rate { 1_000 } else { 1 };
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
