//! Several scenarios in one table, each with the same seeds: the answer to "does this setting help?".

use super::Figures;
use super::columns::{COLUMNS, Table};
use super::intervals::{Average, Estimate};
use crate::render::page::{BAD, FAINT, Form, Grid, Page};
use crate::render::paired::{ERROR, Pairs};
use anstyle::Style;
use squall_core::statistics::{FEWEST_FOR_MEDIAN, FEWEST_PAIRS};
use squall_judges::report::format::{count, counted};

/// More scenarios than this are taken for a test suite. Only their service is shown, and they are not
/// compared with the first one.
const MOST_COMPARED: usize = 5;

/// A difference of less than this share of the first scenario's figure is not worth a mention.
const NOTABLE: f64 = 0.05;

/// The runs of several scenarios.
#[derive(Default)]
pub(crate) struct SideBySide {
    rows: Vec<Row>,
}

/// The runs of one scenario.
#[derive(Default)]
struct Row {
    name: String,
    failed: u64,
    runs_with_lost_writes: u64,
    /// The value of each column, for each seed in order.
    runs: Vec<[Option<u64>; COLUMNS.len()]>,
    /// For each column, whether any of its values is only a lower bound.
    has_lower_bound: [bool; COLUMNS.len()],
}

impl Row {
    fn values(&self, column: usize) -> impl Iterator<Item = Option<u64>> {
        self.runs.iter().map(move |run| run[column])
    }

    fn estimate(&self, column: usize) -> Estimate {
        Estimate::of_ratios(self.values(column).flatten().map(|value| (value, 1)))
    }

    /// An average of a column as text.
    fn text(&self, column: usize, value: f64) -> String {
        format!("{}{}", if self.has_lower_bound[column] { "≥" } else { "" }, (COLUMNS[column].text)(value))
    }

    /// The average of a column, and its interval unless both ends read the same.
    fn cells(&self, column: usize, average: Average) -> (String, Option<String>) {
        let (Some(value), interval) = self.estimate(column).get(average) else { return ("-".into(), None) };

        // Lower bounds give an interval no upper end.
        let interval = interval.ok().filter(|_| !self.has_lower_bound[column]);
        let ends = interval.map(|interval| [interval.low, interval.high].map(COLUMNS[column].text));
        let range = ends.filter(|[low, high]| low != high).map(|[low, high]| narrow_range(&low, &high));
        (self.text(column, value), range)
    }
}

impl SideBySide {
    /// Adds the next run. Those of a scenario come together, and its name is that of no other scenario.
    pub(crate) fn add(&mut self, name: &str, run: &Figures) {
        if self.rows.last().is_none_or(|row| row.name != name) {
            self.rows.push(Row { name: name.into(), ..Row::default() });
        }
        let row = self.rows.last_mut().expect("it was just added");
        row.failed += u64::from(run.failed());
        row.runs_with_lost_writes += u64::from(run.lost_writes.is_some());
        row.runs.push(COLUMNS.each_ref().map(|column| (column.of)(run)));
        for (has_lower_bound, column) in row.has_lower_bound.iter_mut().zip(&COLUMNS) {
            *has_lower_bound |= (column.is_lower_bound)(run);
        }
    }

    /// The tables, and how the scenarios differ from the first; empty unless there are several.
    pub(crate) fn render(&self, form: &Form<'_>) -> String {
        let [first, others @ ..] = &self.rows[..] else { return String::new() };
        if others.is_empty() {
            return String::new();
        }

        // After an interrupt the last scenario has the fewest runs.
        let fewest = self.rows.iter().map(|row| row.runs.len()).min().unwrap_or(0);
        let average = Average::for_runs(fewest);
        let is_comparison = self.rows.len() <= MOST_COMPARED;

        let mut page = Page::new(form);
        let seeds = counted(first.runs.len() as u64, "seed");
        let intervals = if fewest >= FEWEST_FOR_MEDIAN { ", with 95 % intervals below them" } else { "" };
        page.title("Side by side", &format!("{}s of {seeds}{intervals}", average.name()));
        self.table(Table::Service, average, &mut page);
        if is_comparison {
            for table in [Table::Elections, Table::Waste] {
                page.gap();
                self.table(table, average, &mut page);
            }
        }

        if fewest < FEWEST_PAIRS {
            page.paragraph(&format!("Intervals need at least {FEWEST_PAIRS} seeds."), FAINT);
        } else if is_comparison {
            for other in others {
                page.gap();
                page.paragraph(&comparison(first, other, average), Style::new());
            }
        }

        // Such runs pass if a fault waives the rules, and no figure above shows the loss.
        for row in self.rows.iter().filter(|row| row.runs_with_lost_writes > 0) {
            let runs = counted(row.runs_with_lost_writes, "run");
            page.paragraph(&format!("{} lost acknowledged writes in {runs}.", row.name), BAD);
        }
        page.text
    }

    /// Adds a table and its legend, without the columns for which no run has a value.
    fn table(&self, table: Table, average: Average, page: &mut Page<'_>) {
        let has_values = |column| self.rows.iter().any(|row| row.values(column).any(|value| value.is_some()));
        let columns: Vec<usize> =
            (0..COLUMNS.len()).filter(|at| COLUMNS[*at].table == table && has_values(*at)).collect();

        let mut grid = self.grid(&columns, average);
        let mut legend = Vec::new();
        if table == Table::Service {
            legend.push("failed: runs that did not pass.".to_owned());
        } else {
            grid = grid.without(&[1]);
        }
        legend.extend(columns.iter().map(|at| format!("{}: {}.", COLUMNS[*at].head, COLUMNS[*at].meaning)));
        if self.rows.iter().any(|row| columns.iter().any(|at| row.has_lower_bound[*at])) {
            legend.push("≥: some runs ended before they had recovered.".into());
        }

        page.grid(grid);
        page.legend(&legend);
    }

    fn grid(&self, columns: &[usize], average: Average) -> Grid {
        let heads = ["scenario", "failed"].into_iter().chain(columns.iter().map(|at| COLUMNS[*at].head));
        let mut grid = Grid::with_head(heads).numbers(1..2 + columns.len());
        for row in &self.rows {
            let is_cut_short = row.runs.len() < self.rows[0].runs.len();
            let of_all =
                if is_cut_short { format!(" of {}", count(row.runs.len() as u64)) } else { String::new() };
            let mut cells = vec![row.name.clone(), count(row.failed) + &of_all];
            let mut intervals = vec![String::new(); cells.len()];
            for at in columns {
                let (value, interval) = row.cells(*at, average);
                cells.push(value);
                intervals.push(interval.unwrap_or_default());
            }

            grid.push_styled(cells, (row.failed > 0).then_some((1, BAD)));
            let filled = (0..intervals.len()).filter(|column| !intervals[*column].is_empty());
            let styles: Vec<_> = filled.map(|column| (column, FAINT)).collect();
            if !styles.is_empty() {
                grid.push_styled(intervals, styles);
            }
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

/// Says in which figures a scenario differs from the first one by more than chance, and by how much.
fn comparison(first: &Row, other: &Row, average: Average) -> String {
    // Each column is tested in both directions.
    let error = ERROR / (2 * COLUMNS.len()) as f64;
    let (mut lower, mut higher) = (Vec::new(), Vec::new());
    for column in 0..COLUMNS.len() {
        let pairs = Pairs::known(first.values(column).zip(other.values(column)));
        let notable = NOTABLE * pairs.means()[0];

        // A lower bound can't show that a figure is the smaller one.
        if pairs.fell(notable, error) && !other.has_lower_bound[column] {
            lower.push(change([first, other], column, &pairs, average));
        } else if pairs.rose(notable, error) && !first.has_lower_bound[column] {
            higher.push(change([first, other], column, &pairs, average));
        }
    }

    let (first, other) = (&first.name, &other.name);
    match (listed(&lower), listed(&higher)) {
        (None, None) => format!("These seeds show no clear difference between {first} and {other}."),
        (Some(lower), None) => format!("Compared with {first}, {other} lowers {lower}."),
        (None, Some(higher)) => format!("Compared with {first}, {other} raises {higher}."),
        (Some(lower), Some(higher)) => {
            format!("Compared with {first}, {other} lowers {lower}. It raises {higher}.")
        }
    }
}

/// A change that these pairs have shown, such as "failed calls from 2,206 to 231".
fn change([first, other]: [&Row; 2], column: usize, pairs: &Pairs, average: Average) -> String {
    let words = |[old, new]: [f64; 2]| {
        format!("{} from {} to {}", COLUMNS[column].name, first.text(column, old), other.text(column, new))
    };

    // Quote the table, unless its medians hide a change that only some runs have.
    let [old, new] = [first, other].map(|row| row.estimate(column).get(average).0.unwrap_or(0.0));
    let table_shows_it = (new - old) * pairs.difference().signum() > NOTABLE * old;
    if table_shows_it { words([old, new]) } else { words(pairs.means()) + " (means)" }
}

/// "a, b and c"; none without items.
fn listed(items: &[String]) -> Option<String> {
    let (last, others) = items.split_last()?;
    Some(if others.is_empty() { last.clone() } else { format!("{} and {last}", others.join(", ")) })
}
