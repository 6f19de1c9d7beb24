//! Several scenarios in one table, each with the same seeds: the answer to "does this setting help?".

mod pairwise;
mod varied;

use super::events::safety_text;
use super::overview::load_of;
use super::summary::replay_command;
use super::sweep::{SweepReport, opening};
use crate::code_spans::as_code;
use crate::load::Load;
use crate::page::{BAD, FAINT, Form, Grid, Page, TITLE};
use crate::tested;
use squall_core::plan::Plan;
use squall_core::statistics::FEWEST_PAIRS;
use squall_experiment::batch::failures::FailureGroups;
use squall_experiment::batch::intervals::Average;
use squall_experiment::batch::series::Series;
use squall_experiment::batch::{Batch, Figures};
use squall_experiment::metric::{
    CLIENT_AVAILABILITY, DOWNTIME, LEADERLESS, MEAN_WAIT, NEEDLESS_FAILOVERS, NOT_RECOVERED, SPLIT_ELECTIONS,
    UNFINISHED_FAILOVERS,
};
use squall_experiment::ranking::{
    Combination, Lineup, PairRanking, Setup, Sweep, are_variants, has_enough_seeds, lineup, rank_pair,
};
use squall_experiment::verdict::Allowance;
use squall_experiment::{Comparison, Metric, ServedLoad, Tested, Trials, Yardstick};
use squall_judges::format::{count, counted, wrap};
use squall_language::scenario::{Assignment, changes};
use squall_report::Effect;

const NOT_RANKED: &str = "These scenarios are not ranked, since their faults or lengths differ. To rank them, give them the same `name`.";

const LEGEND: [&str; 4] = [
    "time to detect, time to elect, rounds to elect: of each run's longest failover.",
    "time to recover: after the last fault began or ended; ≥ if some runs ended first.",
    "latency: of the operations that succeeded.",
    "failed calls: requests between nodes that got no answer in time.",
];

/// The runs of several scenarios.
#[derive(Default)]
pub struct SideBySide {
    rows: Vec<Row>,
    /// How all rows are measured; none unless they are ranked.
    yardstick: Option<Yardstick>,
    /// With `--vary`: the scenario as a command names it, the values of each row, and their summary.
    scenario: String,
    varied: Vec<Vec<Assignment>>,
    pub sweep: Option<SweepReport>,
}

/// The runs of one scenario.
#[derive(Default)]
struct Row {
    name: String,
    runs_with_lost_writes: u64,
    trials: Trials,
    /// The settings in which it differs from the first.
    changes: Vec<String>,
    /// Whether it faces another test than the first, so that its figures can't rank it.
    is_unrelated: bool,
    load: Load,
    effects: Vec<Effect>,
    failures: FailureGroups,
    /// Whether more of its runs failed than were allowed to.
    has_failed: bool,
    allowance: Option<Allowance>,
    safety: String,
    setup: Setup,
    estimated_capacity: Option<u64>,
    served_load: ServedLoad,
    /// Its settings and its seeds.
    tested: Tested,
    /// The command that repeats its runs.
    replay: String,
}

impl Row {
    /// What the ranking takes of it, as one of these `sides`.
    fn combination(&self, sides: &[&Trials]) -> Combination {
        Combination::of_runs(&self.trials, sides, self.setup.clone())
            .allowing(self.trials.failed() > 0 && !self.has_failed)
    }

    /// How it ranks against the `first` scenario, and how its figures differ.
    fn against(&self, first: &Self) -> (PairRanking, Comparison) {
        let [old, new] = [first, self].map(|row| row.combination(&[&first.trials, &self.trials]));
        let comparison = Comparison::new(&first.trials, &self.trials).for_loads(&first.setup, &self.setup);
        (rank_pair(&old, &new), comparison)
    }

    /// The average of a metric, and after `separator` its interval unless both ends read the same.
    fn cell(&self, metric: Metric, average: Average, separator: char) -> String {
        let mut series = Series::default();
        self.trials.0.iter().for_each(|trial| series.add(metric, trial, 0));
        let (Some(value), interval) = series.estimate(metric).get(average) else { return "-".into() };
        let value = metric.text(value);

        // Lower bounds give an interval no upper end.
        if self.has_lower_bounds(metric) {
            return format!("≥{value}");
        }
        match interval.map(|interval| [interval.low, interval.high].map(|end| metric.text(end))) {
            Ok([low, high]) if low != high => format!("{value}{separator}({})", narrow_range(&low, &high)),
            _ => value,
        }
    }

    /// The mean of a metric.
    fn mean(&self, metric: Metric) -> String {
        let values: Vec<f64> =
            self.trials.0.iter().filter_map(metric.value).map(|value| value as f64).collect();
        let bound = if self.has_lower_bounds(metric) { "≥" } else { "" };
        match values.len() {
            0 => "-".into(),
            runs => format!("{bound}{}", metric.text(values.iter().sum::<f64>() / runs as f64)),
        }
    }

    /// Whether any run ended too early to show the whole of a metric.
    fn has_lower_bounds(&self, metric: Metric) -> bool {
        metric.cut_off_by().is_some_and(|unfinished| self.has(unfinished))
    }

    /// Whether a metric is above 0 in any run.
    fn has(&self, metric: Metric) -> bool {
        self.trials.0.iter().any(|trial| (metric.value)(trial) > Some(0))
    }

    /// A sentence on its lost writes, or else on the rules that it broke without failing.
    fn harm(&self) -> Option<String> {
        if self.runs_with_lost_writes > 0 {
            return Some(format!(
                "{} lost acknowledged writes in {}.",
                self.name,
                counted(self.runs_with_lost_writes, "run")
            ));
        }
        let excused = self.trials.0.iter().filter(|trial| trial.passes() && !trial.broken_rules.is_empty());
        let rules = excused.clone().next()?.broken_rules.join(", ");
        Some(format!(
            "{} broke safety rules in {}, as its scenario allows: {rules}.",
            self.name,
            counted(excused.count() as u64, "run")
        ))
    }

    fn failed(&self) -> String {
        let allowed = if self.trials.failed() > 0 && !self.has_failed { ", allowed" } else { "" };
        format!("{} of {}{allowed}", count(self.trials.failed()), count(self.trials.seeds()))
    }
}

impl SideBySide {
    pub fn new(scenario: String, varied: Vec<Vec<Assignment>>) -> Self {
        Self { scenario, varied, ..Self::default() }
    }

    /// Adds the next run. Those of a scenario come together, and its name is that of no other scenario.
    pub fn add(&mut self, name: &str, run: &Figures) {
        if self.rows.last().is_none_or(|row| row.name != name) {
            self.rows.push(Row { name: name.into(), ..Row::default() });
        }
        let row = self.rows.last_mut().expect("it was just added");
        row.runs_with_lost_writes += u64::from(run.lost_writes.is_some());
        row.trials.0.push(run.trial.clone());
    }

    /// Takes the summary of the scenario that was added last, its `plan`, and that of the `first` scenario.
    pub fn complete(&mut self, batch: &Batch, plan: &Plan, first: &Plan) {
        if let Some(row) = self.rows.last_mut() {
            (row.changes, row.load) = (changes(first, plan), load_of(batch));
            row.is_unrelated = !are_variants(first, plan);
            row.safety = safety_text(batch);
            row.tested = batch.tested.iter().cloned().chain([tested::seeds(batch.seeds.clone())]).collect();
            row.replay = replay_command(batch);
            row.has_failed = !batch.total().passes();
            row.allowance = batch.outcomes.allowance;
            row.trials.judge_together();
            row.setup = Setup::of(plan);
            (row.estimated_capacity, row.served_load) = (batch.estimated_capacity, batch.served_load);
            (row.effects, row.failures) = (batch.effects.clone(), batch.failures.clone());
        }
    }

    /// Measures scenarios that are ranked by one yardstick. Call it after the last run.
    pub fn finish(&mut self) {
        if self.lineup() == Lineup::Variants || self.is_varied() {
            self.yardstick = Yardstick::for_sides(self.rows.iter().map(|row| &row.trials));
            for row in &mut self.rows {
                row.trials = row.trials.measured_by(self.yardstick);
            }
        }
        self.sweep = self.is_varied().then(|| self.report_on_values());
    }

    fn lineup(&self) -> Lineup {
        if self.is_varied() { Lineup::Suite } else { lineup(self.rows.iter().map(|row| !row.is_unrelated)) }
    }

    /// After an interrupt the last scenario has the fewest runs.
    fn fewest_runs(&self) -> usize {
        self.rows.iter().map(|row| row.trials.0.len()).min().unwrap_or(0)
    }

    /// How the scenarios differ from the first, and then their table; empty unless there are several.
    pub fn render(&self, form: &Form<'_>) -> String {
        let [first, others @ ..] = &self.rows[..] else { return String::new() };
        if others.is_empty() {
            return String::new();
        }

        let mut page = Page::new(form);
        if let Some(sweep) = &self.sweep {
            sweep.fill(&mut page, usize::MAX);
            page.yardstick(self.yardstick);
        } else if !has_enough_seeds(self.fewest_runs()) {
            page.paragraph(&format!("A comparison needs at least {FEWEST_PAIRS} seeds."), FAINT);
        } else if self.lineup() == Lineup::Variants {
            self.opening().iter().for_each(|opening| page.paragraph(opening, TITLE));
            for other in others {
                let (ranking, comparison) = other.against(first);
                page.verdict_on(&other.name, &first.name, ranking, &comparison);
            }
        } else if self.lineup() == Lineup::Unrelated {
            page.paragraph(NOT_RANKED, FAINT);
        }

        self.unsafe_runs(&mut page, usize::MAX);
        self.table(&mut page);
        page.text
    }

    /// The [`opening`]. Two scenarios without a goal need only their ranking.
    fn opening(&self) -> Option<String> {
        let sides = Vec::from_iter(self.rows.iter().map(|row| &row.trials));
        let sweep =
            Sweep::of_named("scenario", self.rows.iter().map(|row| (&*row.name, row.combination(&sides))));

        let has_goal = sweep.combinations.iter().any(|one| one.meets_goal.is_some());
        let is_about_load = self.rows.iter().any(|row| row.setup.differs_only_in_load(&self.rows[0].setup));
        opening(&sweep).filter(|_| sides.len() > 2 || has_goal || is_about_load)
    }

    /// The section on what was tested, with the commands that repeat it.
    fn show_tested(&self, page: &mut Page<'_>) {
        let Some(first) = self.rows.first() else { return };
        let others =
            if self.is_varied() { "differ only in the varied fields" } else { "have the changes above" };
        page.tested(&format!("{}; the others {others}", as_code(&first.name)), &first.tested, Vec::new());
        page.terms();
        for row in &self.rows {
            page.copyable(&format!("repeat {}", row.name), &row.replay);
        }
    }

    /// Unsafe runs pass if their scenario expects or waives that, and no metric shows it.
    fn unsafe_runs(&self, page: &mut Page<'_>, most: usize) {
        let harms: Vec<String> = self.rows.iter().filter_map(Row::harm).collect();
        harms.iter().take(most).for_each(|harm| page.paragraph(harm, BAD));
        page.more(harms.len(), most, "such scenario");
    }

    /// All metrics with their intervals.
    fn table(&self, page: &mut Page<'_>) {
        let average = Average::for_runs(self.fewest_runs());
        let seeds = counted(self.rows[0].trials.seeds(), "seed");
        let intervals = if self.fewest_runs() >= FEWEST_PAIRS { ", with 95 % intervals" } else { "" };
        page.heading("Side by side", &format!("{}s of {seeds}{intervals}", average.name()));
        if self.lineup() == Lineup::Variants {
            page.grid(self.by_metric(average));
            page.yardstick(self.yardstick);
            page.legend(&LEGEND);
        } else {
            page.grid(Self::by_scenario(self.rows.iter(), |row, metric| row.cell(metric, average, '\n')));
        }
    }

    /// A column for each scenario, and a row for each metric that says anything.
    fn by_metric(&self, average: Average) -> Grid {
        let separator = if self.rows.len() == 2 { ' ' } else { '\n' };
        let mut grid = Grid::with_head(["metric"].into_iter().chain(self.rows.iter().map(|row| &*row.name)));
        grid.rows.push(["failed runs".into()].into_iter().chain(self.rows.iter().map(Row::failed)).collect());
        grid.rows.push(self.safety());
        for metric in Metric::all().filter(|metric| self.rows.iter().any(|row| row.has(*metric))) {
            // The median of a rare event says little.
            let is_rare =
                [NOT_RECOVERED, UNFINISHED_FAILOVERS, NEEDLESS_FAILOVERS, SPLIT_ELECTIONS].contains(&metric);
            let average = if is_rare { Average::Mean } else { average };
            let cells = self.rows.iter().map(|row| row.cell(metric, average, separator));
            grid.rows.push([metric.name.into()].into_iter().chain(cells).collect());
        }
        grid
    }

    /// The row of a table that says for each scenario whether the safety rules held.
    fn safety(&self) -> Vec<String> {
        ["safety".into()].into_iter().chain(self.rows.iter().map(|row| row.safety.clone())).collect()
    }

    /// A row for each scenario, with its service.
    fn by_scenario<'a>(rows: impl Iterator<Item = &'a Row>, cell: impl Fn(&Row, Metric) -> String) -> Grid {
        let metrics = [DOWNTIME, MEAN_WAIT, CLIENT_AVAILABILITY, LEADERLESS];
        let names = ["scenario", "failed"].into_iter().chain(metrics.map(|metric| metric.name));
        let mut grid = Grid::with_head(names.map(|name| wrap(name, 12))).numbers(1..6);
        for row in rows {
            let mut cells = vec![row.name.clone(), row.failed()];
            cells.extend(metrics.map(|metric| cell(row, metric)));
            grid.push_styled(cells, row.has_failed.then_some((1, BAD)));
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
