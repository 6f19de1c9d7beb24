//! Several scenarios in one table, each with the same seeds: the answer to "does this setting help?".

use super::Figures;
use super::intervals::Average;
use super::series::Series;
use crate::experiment::metric::{CLIENT_AVAILABILITY, DOWNTIME, LEADERLESS, NOT_RECOVERED, RECOVERY};
use crate::experiment::{Comparison, Metric, Trials};
use crate::render::page::{BAD, FAINT, Form, Grid, Page};
use squall_core::statistics::FEWEST_PAIRS;
use squall_judges::report::format::{count, counted, wrap};

/// More scenarios than this are taken for a test suite. Only their service is shown, and they are not
/// compared with the first one.
pub(crate) const MOST_COMPARED: usize = 5;

const LEGEND: [&str; 3] = [
    "time to recover: after the last fault began or ended; ≥ if some runs ended first.",
    "latency: of the operations that succeeded.",
    "failed calls: requests between nodes that got no answer in time.",
];

/// The runs of several scenarios.
#[derive(Default)]
pub(crate) struct SideBySide {
    rows: Vec<Row>,
}

/// The runs of one scenario.
#[derive(Default)]
struct Row {
    name: String,
    runs_with_lost_writes: u64,
    trials: Trials,
}

impl Row {
    /// The average of a metric, and after `separator` its interval unless both ends read the same.
    fn cell(&self, metric: Metric, average: Average, separator: char) -> String {
        let mut series = Series::default();
        self.trials.0.iter().for_each(|trial| series.add(metric, trial, 0));
        let (Some(value), interval) = series.estimate(metric).get(average) else { return "-".into() };
        let value = metric.text(value);

        // Lower bounds give an interval no upper end.
        if metric == RECOVERY && self.has(NOT_RECOVERED) {
            return format!("≥{value}");
        }
        match interval.map(|interval| [interval.low, interval.high].map(|end| metric.text(end))) {
            Ok([low, high]) if low != high => format!("{value}{separator}({})", narrow_range(&low, &high)),
            _ => value,
        }
    }

    /// Whether a metric is above 0 in any run.
    fn has(&self, metric: Metric) -> bool {
        self.trials.0.iter().any(|trial| (metric.value)(trial) > Some(0))
    }

    fn failed(&self) -> String {
        format!("{} of {}", count(self.trials.failed()), count(self.trials.seeds()))
    }
}

impl SideBySide {
    /// Adds the next run. Those of a scenario come together, and its name is that of no other scenario.
    pub(crate) fn add(&mut self, name: &str, run: &Figures) {
        if self.rows.last().is_none_or(|row| row.name != name) {
            self.rows.push(Row { name: name.into(), ..Row::default() });
        }
        let row = self.rows.last_mut().expect("it was just added");
        row.runs_with_lost_writes += u64::from(run.lost_writes.is_some());
        row.trials.0.push(run.trial.clone());
    }

    /// How the scenarios differ from the first, and then their table; empty unless there are several.
    pub(crate) fn render(&self, form: &Form<'_>) -> String {
        let [first, others @ ..] = &self.rows[..] else { return String::new() };
        if others.is_empty() {
            return String::new();
        }

        // After an interrupt the last scenario has the fewest runs.
        let fewest = self.rows.iter().map(|row| row.trials.0.len()).min().unwrap_or(0);
        let average = Average::for_runs(fewest);
        let is_comparison = self.rows.len() <= MOST_COMPARED;

        let mut page = Page::new(form);
        if fewest < FEWEST_PAIRS {
            page.paragraph(&format!("A comparison needs at least {FEWEST_PAIRS} seeds."), FAINT);
        } else if is_comparison {
            for other in others {
                page.verdict_on(&other.name, &first.name, &Comparison::new(&first.trials, &other.trials));
            }
        }

        // Such runs pass if a fault waives the rules, and no figure above shows the loss.
        for row in self.rows.iter().filter(|row| row.runs_with_lost_writes > 0) {
            let runs = counted(row.runs_with_lost_writes, "run");
            page.paragraph(&format!("{} lost acknowledged writes in {runs}.", row.name), BAD);
        }

        let seeds = counted(first.trials.seeds(), "seed");
        let intervals = if fewest >= FEWEST_PAIRS { ", with 95 % intervals" } else { "" };
        page.heading("Side by side", &format!("{}s of {seeds}{intervals}", average.name()));
        page.grid(if is_comparison { self.by_metric(average) } else { self.by_scenario(average) });
        if is_comparison {
            page.legend(&LEGEND);
        }
        page.text
    }

    /// A column for each scenario, and a row for each metric that says anything.
    fn by_metric(&self, average: Average) -> Grid {
        let separator = if self.rows.len() == 2 { ' ' } else { '\n' };
        let mut grid = Grid::with_head(["metric"].into_iter().chain(self.rows.iter().map(|row| &*row.name)));
        grid.rows.push(["failed runs".into()].into_iter().chain(self.rows.iter().map(Row::failed)).collect());
        for metric in Metric::all().filter(|metric| self.rows.iter().any(|row| row.has(*metric))) {
            // The median of a yes or no says little.
            let average = if metric == NOT_RECOVERED { Average::Mean } else { average };
            let cells = self.rows.iter().map(|row| row.cell(metric, average, separator));
            grid.rows.push([metric.name.into()].into_iter().chain(cells).collect());
        }
        grid
    }

    /// A row for each scenario, with its service.
    fn by_scenario(&self, average: Average) -> Grid {
        let metrics = [DOWNTIME, CLIENT_AVAILABILITY, LEADERLESS];
        let names = ["scenario", "failed"].into_iter().chain(metrics.map(|metric| metric.name));
        let mut grid = Grid::with_head(names.map(|name| wrap(name, 12))).numbers(1..5);
        for row in &self.rows {
            let mut cells = vec![row.name.clone(), row.failed()];
            cells.extend(metrics.map(|metric| row.cell(metric, average, '\n')));
            grid.push_styled(cells, (row.trials.failed() > 0).then_some((1, BAD)));
        }
        grid
    }
}

/// A range such as `180-195ms`. A unit that both ends have is written once, so that 80 columns suffice.
fn narrow_range(low: &str, high: &str) -> String {
    let unit =
        |text: &str| text.trim_start_matches(|c: char| c.is_ascii_digit() || ".,".contains(c)).to_owned();
    let low = if unit(low) == unit(high) { low.trim_end_matches(&unit(low)) } else { low };
    format!("{low}-{high}")
}
