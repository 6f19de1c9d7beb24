//! A comparison as text, Markdown and HTML.

use super::comparison::{
    Against, AgainstFirst, Cell, Comparison, FIGURES, OfFigure, OfScenario, VerdictCount,
};
use crate::compare::diff::values::difference_text;
use anstyle::Style;
use squall_core::statistics::{self, Interval};
use squall_experiment::metric::{
    CLIENT_AVAILABILITY, COLD_START, DOWNTIME, FAILOVER, LEADER_AVAILABILITY, LONGEST_OUTAGE, MESSAGES,
    THROUGHPUT, UNFINISHED_FAILOVERS,
};
use squall_experiment::{FEWEST, Metric, Ruling};
use squall_judges::RunVerdict;
use squall_judges::format::count;
use squall_render::code_spans::as_code;
use squall_render::page::{BAD, Block, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, TITLE, blocks};
use squall_report::Interruption;

/// The title of all forms.
const NAME: &str = "Implementations side by side";

/// Number of seeds listed for a verdict.
const SEEDS: usize = 10;

impl Comparison {
    /// The comparison as text.
    pub(crate) fn text(&self, form: &Form<'_>) -> String {
        let mut page = Page::new(form);
        page.text += &format!("{}: {}\n", page.styled(TITLE, NAME), self.implementations.join(", "));
        show_comparison(&mut page, self);
        page.text
    }

    /// How far the comparison came, if it was interrupted.
    pub(crate) fn interruption(&self) -> Option<Interruption> {
        (self.runs < self.planned).then_some(Interruption { runs: self.runs, planned: Some(self.planned) })
    }

    pub(crate) fn title(&self) -> String {
        format!("{NAME}: {}", self.implementations.join(", "))
    }

    pub(crate) fn blocks(&self) -> Vec<Block> {
        blocks(NO_KINDS, |page| {
            show_comparison(page, self);
            for scenario in &self.scenarios {
                page.tested(&as_code(&scenario.scenario), &scenario.tested, Vec::new());
            }
            page.terms();
        })
    }

    /// A table with a column for each implementation.
    fn head(&self, first: &str) -> Grid {
        Grid::with_head(std::iter::once(first).chain(self.implementations.iter().copied()))
    }
}

fn show_comparison(page: &mut Page<'_>, of: &Comparison) {
    for OfScenario { scenario, conclusion, .. } in &of.scenarios {
        let name = if of.scenarios.len() > 1 { format!("{scenario}: ") } else { String::new() };
        conclusion.iter().for_each(|conclusion| page.paragraph(&format!("{name}{conclusion}"), TITLE));
    }
    page.paragraph(
        "Every implementation ran the same scenarios and seeds. A run passes if all safety rules and the scenario's expectations \
             hold; a scenario may expect behaviour that only some implementations have.",
        FAINT,
    );
    let each = of.implementations.iter().zip(&of.packages);
    let each: Vec<String> = each.map(|(name, package)| format!("{name}: {package}")).collect();
    page.paragraph(&format!("{}.", each.join(", ")), FAINT);
    show_command(page, "made by", &of.command);

    if let Some(interruption) = of.interruption() {
        page.paragraph(&interrupted(of, interruption), ODD);
    }
    if of.scenarios.is_empty() {
        return;
    }

    show_overview(page, of);
    show_leaders(page, of);
    for scenario in &of.scenarios {
        let verdicts = of.against_first.iter().filter(|verdict| verdict.file == scenario.file);
        show_one_scenario(page, of, scenario, &Vec::from_iter(verdicts));
    }
    page.gap();
    show_what_it_means(page, of);
}

fn show_overview(page: &mut Page<'_>, of: &Comparison) {
    page.heading("Overview", "verdict, and the share of operations done if there are clients");
    let mut grid = of.head("scenario");
    for scenario in &of.scenarios {
        push_row(
            &mut grid,
            &scenario.scenario,
            scenario.cells.iter().map(|cell| in_short(cell, scenario.seeds)),
        );
    }
    page.grid(grid);
}

/// The second overview, which also covers scenarios without clients. One scenario's own table is enough.
fn show_leaders(page: &mut Page<'_>, of: &Comparison) {
    if of.scenarios.len() < 2 {
        return;
    }

    page.heading("Leaders", "the share of the time with a leader");
    let mut grid = of.head("scenario");
    for scenario in &of.scenarios {
        let mut row = vec![scenario.scenario.clone()];
        for cell in &scenario.cells {
            row.push(
                cell.figure(LEADER_AVAILABILITY).map_or("-".into(), |share| share.metric.text(share.mean)),
            );
        }
        grid.rows.push(row);
    }
    page.grid(grid);
}

fn show_one_scenario(page: &mut Page<'_>, all: &Comparison, of: &OfScenario, verdicts: &[&AgainstFirst]) {
    let seeds = if of.seeds == 1 {
        format!("seed {}", of.first_seed)
    } else {
        format!("seeds {}..{}", of.first_seed, of.first_seed.saturating_add(of.seeds))
    };
    page.heading(&of.scenario, &format!("{}, {seeds}", of.file));
    if !of.about.is_empty() {
        page.paragraph(&of.about, FAINT);
    }
    for verdict in verdicts.iter().filter(|_| of.seeds >= FEWEST as u64) {
        page.verdict_on(verdict.implementation, all.implementations[0], verdict.ranking, &verdict.comparison);
    }
    page.yardstick(verdicts.first().and_then(|verdict| verdict.comparison.yardstick));

    let mut grid = all.head("");
    push_row(&mut grid, "verdict", of.cells.iter().map(|cell| verdict(cell, of.seeds)));

    // A leader is of no use if it serves nobody, so the clients come first.
    push_figure(&mut grid, all, of, CLIENT_AVAILABILITY);
    for metric in [DOWNTIME, LONGEST_OUTAGE, THROUGHPUT, MESSAGES, COLD_START, FAILOVER, UNFINISHED_FAILOVERS]
    {
        let values = |name: &&str| {
            let verdict = verdicts.iter().find(|verdict| verdict.implementation == *name)?;
            Some(verdict.comparison.metrics.iter().find(|change| change.metric == metric)?.values)
        };
        let Some(any) = all.implementations.iter().find_map(values) else { continue };
        let others = all.implementations[1..].iter().map(values);
        let others = others.map(|values| values.map_or("-".into(), |values| metric.text(values.new)));
        grid.rows.push([metric.name.into(), metric.text(any.old)].into_iter().chain(others).collect());
    }
    for (metric, _) in FIGURES.into_iter().filter(|(metric, _)| *metric != CLIENT_AVAILABILITY) {
        push_figure(&mut grid, all, of, metric);
    }
    page.grid(grid);

    for (name, cell) in all.implementations.iter().zip(&of.cells) {
        show_reasons(page, name, cell);
    }
    if let ([first, ..], [Cell::CannotExpress(_), ..]) = (&all.implementations[..], &of.cells[..]) {
        let text = format!("{first} has no runs here, so there is no comparison with it.");
        page.paragraph(&text, FAINT);
    }
}

/// Why runs did not pass, and how to repeat one.
fn show_reasons(page: &mut Page<'_>, name: &str, cell: &Cell) {
    match cell {
        Cell::CannotExpress(all) => {
            for feature in all {
                page.paragraph(&format!("{name} can't express {feature}."), FAINT);
            }
        }
        Cell::Runs(runs) => {
            for group in &runs.verdicts {
                let Some(reason) = &group.reason else { continue };
                let seeds = seeds(&group.seeds);
                page.paragraph(&format!("{name}: {} with {seeds}{reason}", group.verdict), FAINT);
                if let Some(replay) = &group.replay {
                    show_command(page, "replay", replay);
                }
            }
        }
    }
}

/// A command on a line of its own, so that it can be copied.
fn show_command(page: &mut Page<'_>, what: &str, command: &str) {
    page.add_as(
        Block::Paragraph(format!("{what}: {}", as_code(command)), FAINT),
        &format!("  {what}: {command}\n"),
    );
}

/// The legend below the tables. Which intervals they have depends on the number of seeds.
fn show_what_it_means(page: &mut Page<'_>, of: &Comparison) {
    let first = of.implementations.first().unwrap_or(&"");
    let most = of.scenarios.iter().map(|scenario| scenario.seeds).max().unwrap_or(0) as usize;

    let means = if most < statistics::FEWEST {
        format!("Means; their 95 % confidence intervals need {} seeds.", statistics::FEWEST)
    } else {
        "Means with 95 % confidence intervals.".to_owned()
    };
    let note = if most < FEWEST {
        format!("Fewer than {FEWEST} seeds give no interval; differences may be chance.")
    } else if !of.scenarios.iter().any(OfScenario::is_held_against_the_first) {
        means
    } else {
        format!(
            "{means} against {first}: the mean difference over pairs with the same seed, with its interval; no clear change: it \
                 may be chance."
        )
    };
    page.paragraph(&note, FAINT);
}

/// Adds the rows of a figure: its value and its difference from the first implementation, each with an
/// interval if there is one.
fn push_figure(grid: &mut Grid, all: &Comparison, scenario: &OfScenario, metric: Metric) {
    let results: Vec<Option<&OfFigure>> = scenario.cells.iter().map(|cell| cell.figure(metric)).collect();
    let has_width = |interval: &Interval| interval.low < interval.high;
    let bounds =
        |interval: Interval| plain(format!("{} - {}", metric.text(interval.low), metric.text(interval.high)));

    push_known(grid, metric.name, &results, "-", |result| Some(plain(metric.text(result.mean))));
    push_known(grid, "  95 %", &results, "", |result| result.interval.map(bounds));

    let against_first = format!("  against {}", all.implementations.first().unwrap_or(&""));
    push_known(grid, &against_first, &results, "", |result| Some(versus(metric, result.against?)));
    push_known(grid, "  95 %", &results, "", |result| {
        let interval = result.against?.interval.filter(has_width)?;
        Some(plain(format!(
            "{} to {}",
            difference_text(metric, interval.low),
            difference_text(metric, interval.high)
        )))
    });
}

/// Adds a row with the `text` of each result, and `blank` where there is none. A row of blanks is left out.
fn push_known(
    grid: &mut Grid,
    name: &str,
    results: &[Option<&OfFigure>],
    blank: &str,
    text: impl Fn(&OfFigure) -> Option<(String, Style)>,
) {
    let cells: Vec<_> = results.iter().map(|result| result.and_then(&text)).collect();
    if cells.iter().any(Option::is_some) {
        push_row(grid, name, cells.into_iter().map(|cell| cell.unwrap_or(plain(blank.into()))));
    }
}

fn plain(text: String) -> (String, Style) {
    (text, Style::new())
}

/// Adds a row with a name and a styled cell for each implementation.
fn push_row(grid: &mut Grid, name: &str, cells: impl Iterator<Item = (String, Style)>) {
    let (mut row, styles): (Vec<String>, Vec<Style>) = cells.unzip();
    row.insert(0, name.into());
    grid.push_styled(row, (1..).zip(styles));
}

/// What an interrupted comparison covers.
fn interrupted(of: &Comparison, interruption: Interruption) -> String {
    let seeds = match of.scenarios.is_empty() {
        true => "no seed was run by every implementation",
        false => "it covers the seeds that every implementation has run",
    };
    let others = match of.not_reached.is_empty() {
        true => String::new(),
        false => format!(" Not reached: {}.", of.not_reached.join(", ")),
    };
    format!("The comparison was {interruption}: {seeds}.{others}")
}

/// A cell of the overview.
fn in_short(cell: &Cell, seeds: u64) -> (String, Style) {
    let (text, style) = verdict(cell, seeds);
    let Some(share) = cell.figure(CLIENT_AVAILABILITY) else { return (text, style) };

    // The share goes on a line of its own unless the verdict is a single word.
    let gap = if text.contains(char::is_whitespace) { '\n' } else { ' ' };
    (format!("{text},{gap}{}", share.metric.text(share.mean)), style)
}

/// The verdicts of a cell, one on each line.
fn verdict(cell: &Cell, seeds: u64) -> (String, Style) {
    let runs = match cell {
        Cell::Runs(runs) => runs,
        Cell::CannotExpress(all) => {
            let switches: Vec<String> = all.iter().map(|feature| format!("`{}`", feature.switch)).collect();
            return (format!("can't express:\n{}", switches.join(",\n")), FAINT);
        }
    };

    let gravest = runs.verdicts.first().map_or(RunVerdict::Pass, |group| group.verdict);
    let style = match gravest {
        RunVerdict::Pass => GOOD,
        RunVerdict::Vacuous | RunVerdict::Undecided | RunVerdict::Expectation => ODD,
        _ => BAD,
    };
    (shares(&runs.verdicts, seeds), style)
}

/// The number of runs with each verdict, one on each line.
fn shares(verdicts: &[VerdictCount], seeds: u64) -> String {
    if let [only] = verdicts {
        return only.verdict.to_string();
    }

    // Only the first line says how many runs there are in all.
    let mut lines = Vec::new();
    for group in verdicts {
        let of_all = if lines.is_empty() { format!(" of {}", count(seeds)) } else { String::new() };
        lines.push(format!("{}{of_all} {}", count(group.runs), group.verdict));
    }
    lines.join(",\n")
}

/// Introduces the reason for a verdict: lists the seeds and names the first, which the reason is about.
fn seeds(all: &[u64]) -> String {
    let some: Vec<String> = all.iter().take(SEEDS).map(u64::to_string).collect();
    let more = all.len().saturating_sub(SEEDS);
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    match some.as_slice() {
        [only] => format!("seed {only}: "),
        [first, ..] => {
            format!("{} seeds, {}{more}; with {first}: ", count(all.len() as u64), some.join(", "))
        }
        [] => String::new(),
    }
}

/// A difference and its conclusion.
fn versus(metric: Metric, of: Against) -> (String, Style) {
    let difference = difference_text(metric, of.difference);
    match of.ruling {
        Ruling::Same => ("the same".into(), FAINT),
        Ruling::TooFew => (difference, FAINT),
        Ruling::NoneShown => (format!("{difference}, no clear change"), FAINT),
        Ruling::Better => (format!("{difference}, better"), GOOD),
        Ruling::Worse => (format!("{difference}, worse"), ODD),
        Ruling::Changed => (format!("{difference}, changed"), Style::new()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verdicts_have_their_number_of_runs() {
        let came =
            |verdict, runs| VerdictCount { verdict, runs, seeds: Vec::new(), reason: None, replay: None };
        let (violated, pass) = (came(RunVerdict::Safety, 5), came(RunVerdict::Pass, 1_005));
        assert_eq!(shares(std::slice::from_ref(&violated), 5), "safety violated");
        assert_eq!(shares(&[violated, pass], 1_010), "5 of 1,010 safety violated,\n1,005 pass");
    }
}
