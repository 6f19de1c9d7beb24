//! The tables for several values of a field, side by side.

use super::notes::{label, listed_modes, names};
use super::text::{failures, time};
use super::{Difference, SavedTable, TableReport};
use anstyle::Style;
use serde::Serialize;
use squall_experiment::guarantees::Guarantees;
use squall_experiment::metric::{
    CLIENT_AVAILABILITY, LONGEST_OUTAGE, MEAN_WAIT, MISSED_GOAL, THROUGHPUT, UNSAFE_RUNS,
};
use squall_experiment::ranking::{Combination, Setup, Sweep};
use squall_experiment::verdict::Total;
use squall_experiment::{Metric, Ruling};
use squall_failure_modes::{Figure, Row, RowId};
use squall_judges::{RunVerdict, shell_word};
use squall_language::scenario::Assignment;
use squall_render::batch::sweep::sentences;
use squall_render::batch::total_text_as;
use squall_render::comparison::guarantee_risk;
use squall_render::page::{BAD, Block, Detail, FAINT, Form, Grid, NO_KINDS, ODD, Page, TITLE, blocks};
use squall_render::verdict_words;
use std::cmp::Reverse;
use std::path::Path;

const NAMED_ROWS: usize = 5;

/// The figures of a row, as the metrics by which values are ranked.
const METRICS: [(Figure, Metric); 4] = [
    (Figure::Outage, LONGEST_OUTAGE),
    (Figure::Served, CLIENT_AVAILABILITY),
    (Figure::MeanWait, MEAN_WAIT),
    (Figure::Throughput, THROUGHPUT),
];

/// A row adds at most this many runs to the ranking, so that those with many runs don't outweigh the others.
const RANKED_RUNS: usize = 20;

const LEGEND: &str = "Each time is the longest outage of a typical run; - marks a failure mode that does not apply. \
    The conclusion compares means over the failure modes that apply to all values, with faults of the same length. \
    For a plan, fuzz one value with `--set`.";

/// It is also the JSON document.
#[derive(Default, Serialize)]
pub(crate) struct Variants<'a> {
    conclusion: Vec<String>,
    variants: Vec<Variant<'a>>,
    /// Why the command has not done all that was asked for, if it has not.
    #[serde(skip)]
    pub(crate) undone: Option<&'static str>,
}

#[derive(Serialize)]
struct Variant<'a> {
    /// Such as `voters=3`.
    values: String,
    table: TableReport<'a>,
    /// The rows in which the gate finds it better than the first, and worse.
    better: Vec<RowId>,
    worse: Vec<RowId>,
    #[serde(skip)]
    labels: Vec<String>,
    #[serde(skip)]
    setup: Setup,
}

impl<'a> Variants<'a> {
    pub(crate) fn add(&mut self, varied: &[Assignment], table: TableReport<'a>) {
        let [first, own] = [self.tables().next().unwrap_or(&table), &table]
            .map(|one| SavedTable::new(one.under_test, &one.rows));
        let difference = Difference::new(&first, &own, 0.0);
        let shared =
            difference.changes.iter().filter(|change| change.old.is_some() && !change.new.only_informs());

        // The faults of the file count too, such as a disk that loses flushes.
        let mut setup = Setup::of(&table.under_test.plan);
        setup.guarantees = Guarantees::of(&table.under_test.scenario);

        // For the same cluster, a heavier load is never better, and a lighter one never worse.
        let of_first = self.variants.first().map_or(&setup, |first| &first.setup).clone();
        let rows = |ruling: Ruling, is_ruled_out: bool| {
            let ruled = shared.clone().filter(|change| change.ruling == ruling && !is_ruled_out);
            ruled.map(|change| change.new.id).collect()
        };
        self.variants.push(Variant {
            values: Vec::from_iter(varied.iter().map(Assignment::to_string)).join(", "),
            better: rows(Ruling::Better, setup.is_heavier_than(&of_first)),
            worse: rows(Ruling::Worse, of_first.is_heavier_than(&setup)),
            labels: varied.iter().map(|one| one.label.clone()).collect(),
            table,
            setup,
        });

        let sweep = Sweep::new(
            varied.iter().map(|one| one.name.clone()).collect(),
            self.variants.iter().map(|variant| self.combination(variant)).collect(),
        );
        let is_judged = self.tables().any(|table| table.verdict != RunVerdict::Vacuous);
        self.conclusion = if is_judged {
            sentences(&sweep)
        } else {
            vec!["The values can't be ranked, since no table has a verdict.".into()]
        };
    }

    /// What the ranking takes of a table. Its goal is to pass.
    fn combination(&self, variant: &Variant<'_>) -> Combination {
        let figures = METRICS.map(|(figure, metric)| {
            let values = self.in_shared_rows(variant, |_, row| {
                let of_all =
                    row.measurements.iter().find(|one| one.figure == figure && one.clients.is_none());
                of_all.map_or(Vec::new(), |measurement| measurement.value.clone())
            });
            (metric, Vec::from_iter(values.into_iter().map(Some)))
        });
        let mut columns = Vec::from_iter(figures.into_iter().filter(|(_, values)| !values.is_empty()));

        let missed = self.in_shared_rows(variant, |table, row| {
            let runs =
                table.table.all_runs().filter(|(seed, run)| run.row == row.id && row.seeds.contains(seed));
            runs.filter(|(_, run)| !run.is_thin)
                .map(|(_, run)| run.failed() && row.fails_the_table())
                .collect()
        });

        // Any run can show that a value is unsafe, also one in a row that the others lack.
        let rows = &variant.table.rows;
        let reads_stale = |row: &Row| row.stale_reads.as_ref().is_some_and(|reads| reads.seen);
        let is_unsafe = rows.iter().any(|row| row.verdict() >= RunVerdict::Panicked || reads_stale(row));
        columns.push(Combination::share_of_runs(UNSAFE_RUNS, vec![is_unsafe; missed.len().max(1)]));
        columns.push(Combination::share_of_runs(MISSED_GOAL, missed));

        Combination {
            values: variant.labels.clone(),
            columns,
            meets_goal: Some(variant.table.verdict == RunVerdict::Pass),
            setup: variant.setup.clone(),
            ..Combination::default()
        }
    }

    /// A value for each of the first runs of the rows that all tables have, equally many in each table.
    fn in_shared_rows<T>(
        &self,
        variant: &Variant<'_>,
        values: impl Fn(&TableReport<'_>, &Row) -> Vec<T>,
    ) -> Vec<T> {
        let mut all = Vec::new();
        for id in RowId::all() {
            let of_table = |table: &TableReport<'_>| {
                let row = table.row(id).filter(|row| !row.only_informs() && !row.is_of_pairs());
                row.map_or(Vec::new(), |row| values(table, row))
            };
            let count = self.tables().map(|table| of_table(table).len()).fold(RANKED_RUNS, usize::min);
            all.extend(of_table(&variant.table).into_iter().take(count));
        }
        all
    }

    pub(crate) fn verdict(&self) -> RunVerdict {
        self.tables().map(|table| table.verdict).max().unwrap_or_default()
    }

    pub(crate) fn text(&self, html: &Path, form: &Form<'_>, detail: Detail) -> String {
        let mut total = Total::default();
        self.tables().for_each(|table| total.add(table.verdict, table.total().digest.value()));
        total.runs = self.tables().map(|table| table.total().runs).sum();
        total.failed = self.tables().map(|table| table.total().failed).sum();
        let words = self.undone.map(|why| verdict_words(total.verdict, Some(why)));
        let last_lines = total_text_as(&total, words.as_deref(), form);

        let screen = Page::screen(form, &last_lines, |page, most| {
            self.fill(page, if detail == Detail::Full { usize::MAX } else { most });
            page.copyable("the page", &shell_word(&html.to_string_lossy()));
        });
        screen + &last_lines
    }

    pub(crate) fn blocks(&self) -> (String, Vec<Block>) {
        let name = self.tables().next().map_or("", |table| table.scenario);
        let undone = self.undone.map_or(String::new(), |why| format!(" (incomplete, {why})"));
        (
            format!("{name}: failure modes by value{undone}"),
            blocks(NO_KINDS, |page| self.fill(page, usize::MAX)),
        )
    }

    fn tables(&self) -> impl Iterator<Item = &TableReport<'_>> {
        self.variants.iter().map(|variant| &variant.table)
    }

    fn fill(&self, page: &mut Page<'_>, most: usize) {
        for (place, sentence) in self.conclusion.iter().enumerate() {
            page.paragraph(sentence, if place == 0 { TITLE } else { Style::new() });
        }
        for variant in self.variants.iter().skip(1) {
            page.paragraph(&variant.against(&self.variants[0]), Style::new());
        }
        for Variant { values, table, .. } in &self.variants {
            page.paragraph(&format!("{values}: {}.", table.statement()), Style::new());
        }

        let title = |variant: &Variant<'_>| match variant.setup.refused {
            Some(_) => format!("{} (refused)", variant.values),
            None => variant.values.clone(),
        };
        let head = ["failure mode".into()].into_iter().chain(self.variants.iter().map(title));
        let mut grid = Grid::with_head(head);
        let tolerated = self.tables().map(|table| table.under_test.layout.tolerated_failures.to_string());
        grid.faint_first(["lost voters tolerated".into()].into_iter().chain(tolerated).collect());

        let rows = self.worst_first();
        let notable =
            rows.iter().rposition(|row| !row.is_harmless() && !row.id.rules_out_service() || row.is_weak());
        let most = if most < rows.len() { most.min(notable.map_or(0, |last| last + 1)) } else { most };
        for row in rows.iter().take(most) {
            let (texts, styles): (Vec<String>, Vec<Style>) =
                self.tables().map(|table| cell(table.row(row.id))).unzip();
            grid.push_styled([vec![label(row)], texts].concat(), (1..).zip(styles));
        }
        page.gap();
        page.grid(grid);
        page.more(rows.len(), most, "failure mode");
        page.paragraph(LEGEND, FAINT);

        for Variant { values, table, .. } in &self.variants {
            let weak = table.rows.iter().find(|row| row.fails_the_table());
            if let Some(command) = weak.and_then(|row| table.command("explain", row)) {
                page.copyable(&format!("why {values} fails"), &command);
            }
        }
    }

    /// The worst row of each failure mode, first those that differ, and without those that rest on an assumed
    /// capacity.
    fn worst_first(&self) -> Vec<&Row> {
        let gravity = |row: &&Row| (row.is_weak(), row.is_degraded(), row.impact.typical_outage_ns);
        let worst = |id| self.tables().filter_map(|table| table.row(id)).max_by_key(gravity);
        let mut rows = Vec::from_iter(RowId::all().filter_map(worst).filter(|row| !row.only_informs()));
        let differs =
            |id| self.variants.iter().any(|one| one.better.contains(&id) || one.worse.contains(&id));
        rows.sort_by_key(|row| {
            (!differs(row.id), !row.is_weak() && row.id.rules_out_service(), Reverse(gravity(row)))
        });
        rows
    }
}

impl Variant<'_> {
    fn against(&self, first: &Self) -> String {
        // Better figures must not read as advice to give up a guarantee.
        let given_up = self.setup.guarantees.given_up([&first.setup.guarantees]);
        let risk = given_up
            .first()
            .map_or(String::new(), |guarantee| format!("; it {}", guarantee_risk(*guarantee)[0]));

        let first = &first.values;
        let clause = |(word, rows): (&str, &Vec<RowId>)| {
            (!rows.is_empty()).then(|| format!("{word} in {}", listed_modes(&names(rows), NAMED_ROWS)))
        };
        match &Vec::from_iter(
            [("better", &self.better), ("worse", &self.worse)].into_iter().filter_map(clause),
        )[..]
        {
            [] => format!("No failure mode clearly differs between {first} and {}.", self.values),
            clauses => format!("Against {first}, {} is {}{risk}.", self.values, clauses.join(", and ")),
        }
    }
}

fn cell(row: Option<&Row>) -> (String, Style) {
    let Some(row) = row else { return ("-".into(), FAINT) };
    let outage = time(row.impact.typical_outage_ns);
    match row.verdict() {
        RunVerdict::Safety => ("unsafe".into(), BAD),
        _ if row.is_weak() => (format!("{outage}, fails {} runs", failures(row)), BAD),
        RunVerdict::Pass if row.is_degraded() => (format!("{outage}, degraded"), ODD),
        RunVerdict::Pass => (outage, Style::new()),
        _ => ("no verdict".into(), ODD),
    }
}
