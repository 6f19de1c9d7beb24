//! A study's results as text: the summary, and then a table for each quantity, with a row for each cell.

use super::document::{head, row};
use super::quantity::Quantity;
use super::results::{CellResult, Results};
use super::samples::Flaw;
use super::summary::{show_tested, summary};
use squall_core::statistics::{FEWEST, FEWEST_FOR_MEDIAN, Missing};
use squall_judges::format::{count, counted};
use squall_judges::{RunVerdict, with_other};
use squall_render::page::{FAINT, Grid, ODD, Page, WIDE};
use squall_render::text::Form;
use std::cmp::Reverse;

/// The summary names the unsafe cells. This many of them also get a seed.
const FLAWED_CELLS: usize = 2;

/// The results as text.
pub(crate) fn render(results: &Results, form: &Form<'_>) -> String {
    let mut page = Page::new(form);
    page.heading(&results.name, &size(results));
    if !results.about.is_empty() {
        page.paragraph(&results.about, FAINT);
    }
    summary(results).fill(&mut page, usize::MAX);
    show_tested(results, &mut page);
    for (place, quantity) in results.quantities() {
        page.heading(quantity.name, "");
        page.paragraph(quantity.meaning, FAINT);
        let table = table(results, (place, quantity), results.cells.len());
        page.grid(without_columns(table, left_out(results, form)));
    }
    page.gap();
    for note in notes(results) {
        page.paragraph(&note, FAINT);
    }
    page.text.trim_start().to_string()
}

/// Only the summary, on one screen.
pub(crate) fn screen(results: &Results, form: &Form<'_>) -> String {
    let summary = summary(results);
    Page::screen(form, "", |page, most| {
        page.title(&results.name, &size(results));
        summary.fill(page, most);
        irregular_trials(results).iter().for_each(|note| page.paragraph(note, ODD));
        page.paragraph("Expectations were not checked. --full has all quantities, with percentiles; results.html has the plots.", FAINT);
    })
}

/// The number of finished cells, of all if some are missing, and of trials.
pub(super) fn size(results: &Results) -> String {
    let with = with_other(results.implementation);
    let finished = results.cells.len() as u64;
    let some = if results.are_complete() { String::new() } else { format!("{} of ", count(finished)) };
    format!("{some}{}, {} each{with}", counted(results.planned, "cell"), counted(results.trials, "trial"))
}

/// The table of a quantity, with at most `most` rows.
pub(super) fn table(results: &Results, (place, quantity): (usize, Quantity), most: usize) -> Grid {
    let head = head(results, quantity.kind);
    let columns = head.len();
    let mut grid = Grid::with_head(head).numbers(results.axes.len()..columns);
    for cell in results.cells.iter().take(most) {
        grid.faint_first(row(results, cell, place));
    }
    grid
}

/// The percentiles for which a terminal has no room. One without numbers would only make other cells wrap.
const fn left_out(results: &Results, form: &Form<'_>) -> &'static [&'static str] {
    if form.width < WIDE {
        &["p10", "p99.9"]
    } else if results.trials < 1_000 {
        &["p99.9"]
    } else {
        &[]
    }
}

fn without_columns(table: Grid, names: &[&str]) -> Grid {
    let place = |name: &&str| table.rows[0].iter().position(|it| it == name);
    let left_out: Vec<usize> = names.iter().filter_map(place).collect();
    table.without(&left_out)
}

/// For each of the first few cells with a flaw, the first seed that shows its gravest one.
fn flawed_cells(results: &Results) -> Vec<String> {
    let first_seed: u64 = results.first_seed.parse().unwrap_or(0);
    let sentence = |cell: &CellResult| {
        let gravity =
            |(trial, flaw): &(&u64, &Flaw)| (flaw.broken_rule.is_some(), flaw.verdict, Reverse(**trial));
        let (trial, flaw) = cell.flaws.iter().max_by_key(gravity)?;
        let values = results.axes.iter().zip(&cell.values).map(|(axis, value)| format!("{axis}={value}"));
        let with = if cell.values.is_empty() {
            String::new()
        } else {
            format!(" with {}", Vec::from_iter(values).join(", "))
        };

        let (seed, all) = (first_seed + trial, counted(cell.trials, "trial"));
        Some(match (&flaw.broken_rule, cell.unsafe_trials) {
            (Some(rule), Some(broken)) => {
                format!(
                    "{} of {all}{with} broke a safety rule, such as {rule} with seed {seed}.",
                    count(broken)
                )
            }
            _ if flaw.verdict == RunVerdict::Vacuous => {
                format!("No verdict{with}: in each trial no fault began, or an operation was refused.")
            }
            _ => format!("The trial of seed {seed}{with} has the verdict \"{}\".", flaw.verdict),
        })
    };
    results.cells.iter().filter_map(sentence).take(FLAWED_CELLS).collect()
}

/// Sentences on the trials that had a flaw, no election, or a panic.
fn irregular_trials(results: &Results) -> Vec<String> {
    let panicked: u64 = results.cells.iter().map(|cell| cell.panicked).sum();
    let mut notes = flawed_cells(results);
    let spared: u64 = results.cells.iter().map(|cell| cell.without_election()).sum();
    if spared > 0 {
        notes.push(format!(
            "In {} the leader stayed, so there was no election to measure.",
            counted(spared, "trial")
        ));
    }
    if panicked > 0 {
        notes.push(format!(
            "In {} the implementation under test panicked before everything was measured. The run went on without that node.",
            counted(panicked, "trial")
        ));
    }
    notes
}

/// Notes on all tables, as sentences.
pub(super) fn notes(results: &Results) -> Vec<String> {
    let unfinished: u64 = results.cells.iter().map(|cell| cell.unfinished).sum();
    let mut notes = vec!["n: the number of trials in which the quantity could be measured.".to_owned()];
    notes.extend(irregular_trials(results));
    if unfinished > 0 {
        notes.push(format!(
            "{} did not finish before the end of the run. They count as longer than all others, so a percentile among \
             them is shown as –. The mean of their cell is unknown, and ≥ marks a lower bound for it.",
            counted(unfinished, "trial")
        ));
    }
    let few = if results.trials < 1_000 {
        " A percentile is shown as – if there are too few trials: p90 needs 10, p99 needs 100 and p99.9 needs 1,000."
    } else {
        ""
    };
    notes.push(if results.have_medians_alone() {
        format!("p50, 95 %: confidence interval of the median; that of a mean needs {FEWEST} trials.{few}")
    } else {
        format!("Means have 95 % confidence intervals.{few}")
    });
    let has = |why: Missing| {
        results.cells.iter().flat_map(|cell| &cell.figures).any(|it| it.no_interval == Some(why))
    };
    if has(Missing::TooFew) && !results.have_medians_alone() {
        notes.push(format!(
            "too few: the interval of a median needs {FEWEST_FOR_MEDIAN} trials, that of a mean {FEWEST}."
        ));
    }
    if has(Missing::AllTheSame) {
        notes.push(
            "all the same: every trial had this value, so there is no estimate of the variation.".into(),
        );
    }
    notes
}
