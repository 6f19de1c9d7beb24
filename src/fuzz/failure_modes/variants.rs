//! The tables for several values of a field, side by side.

use super::notes::{label, names};
use super::text::{failures, time};
use super::{Difference, SavedTable, TableReport};
use crate::experiment::Ruling;
use crate::experiment::verdict::Total;
use crate::render::page::{
    BAD, Block, Detail, FAINT, Form, Grid, NO_KINDS, ODD, Page, TITLE, blocks, listed,
};
use crate::render::verdict_words;
use anstyle::Style;
use serde::Serialize;
use squall_fuzzer::failure_modes::{Row, RowId};
use squall_judges::report::{RunVerdict, shell_word};
use std::cmp::Reverse;
use std::path::Path;

const NAMED_ROWS: usize = 5;

const LEGEND: &str = "Times are typical outages. All values meet faults of the same length; - marks one that does not \
    apply. For a plan, fuzz one value with `--set`.";

/// It is also the JSON document.
#[derive(Default, Serialize)]
pub(crate) struct Variants<'a> {
    variants: Vec<Variant<'a>>,
}

#[derive(Serialize)]
struct Variant<'a> {
    /// Such as `voters=3`.
    values: String,
    table: TableReport<'a>,
    /// The rows in which the gate finds it better than the first, and worse.
    better: Vec<RowId>,
    worse: Vec<RowId>,
}

impl<'a> Variants<'a> {
    pub(crate) fn add(&mut self, values: String, table: TableReport<'a>) {
        let [first, own] = [self.tables().next().unwrap_or(&table), &table]
            .map(|one| SavedTable::new(one.testbed, &one.rows));
        let difference = Difference::new(&first, &own, 0.0);
        let shared =
            difference.changes.iter().filter(|change| change.old.is_some() && !change.new.only_informs());
        let [better, worse] = [Ruling::Better, Ruling::Worse].map(|ruling| {
            shared.clone().filter(|change| change.ruling == ruling).map(|change| change.new.id).collect()
        });
        self.variants.push(Variant { values, table, better, worse });
    }

    pub(crate) fn verdict(&self) -> RunVerdict {
        self.tables().map(|table| table.verdict).max().unwrap_or_default()
    }

    pub(crate) fn text(&self, html: &Path, form: &Form<'_>, detail: Detail) -> String {
        let mut total = Total::default();
        self.tables().for_each(|table| total.add(table.verdict, table.total.digest.value()));
        total.runs = self.tables().map(|table| table.total.runs).sum();
        total.failed = self.tables().map(|table| table.total.failed).sum();
        let words = self
            .tables()
            .find_map(|table| table.incomplete)
            .map(|why| verdict_words(total.verdict, Some(why)));
        let last_lines = total.render_as(words.as_deref(), form);

        let screen = Page::screen(form, &last_lines, |page, most| {
            self.fill(page, if detail == Detail::Full { usize::MAX } else { most });
            page.copyable("the page", &shell_word(&html.to_string_lossy()));
        });
        screen + &last_lines
    }

    pub(crate) fn blocks(&self) -> (String, Vec<Block>) {
        let name = self.tables().next().map_or("", |table| table.scenario);
        (format!("{name}: failure modes by value"), blocks(NO_KINDS, |page| self.fill(page, usize::MAX)))
    }

    fn tables(&self) -> impl Iterator<Item = &TableReport<'_>> {
        self.variants.iter().map(|variant| &variant.table)
    }

    fn fill(&self, page: &mut Page<'_>, most: usize) {
        for variant in self.variants.iter().skip(1) {
            page.paragraph(&variant.against(&self.variants[0].values), TITLE);
        }
        for Variant { values, table, .. } in &self.variants {
            page.paragraph(&format!("{values}: {}.", table.statement()), Style::new());
        }

        let head = ["failure"].into_iter().chain(self.variants.iter().map(|variant| &*variant.values));
        let mut grid = Grid::with_head(head);
        let tolerated = self.tables().map(|table| table.testbed.layout.tolerated_failures.to_string());
        grid.faint_first(["voters that may fail".into()].into_iter().chain(tolerated).collect());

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
        page.more(rows.len(), most, "row");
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
    fn against(&self, first: &str) -> String {
        let clause = |(word, rows): (&str, &Vec<RowId>)| {
            (!rows.is_empty()).then(|| format!("{word} in {}", listed(&names(rows), NAMED_ROWS)))
        };
        match &Vec::from_iter(
            [("better", &self.better), ("worse", &self.worse)].into_iter().filter_map(clause),
        )[..]
        {
            [] => format!("No row clearly differs between {first} and {}.", self.values),
            clauses => format!("Against {first}, {} is {}.", self.values, clauses.join(", and ")),
        }
    }
}

fn cell(row: Option<&Row>) -> (String, Style) {
    let Some(row) = row else { return ("-".into(), FAINT) };
    let outage = time(row.impact.typical_outage_ns);
    match row.verdict() {
        RunVerdict::Safety => ("unsafe".into(), BAD),
        _ if row.is_weak() => (format!("{outage}, fails {}", failures(row)), BAD),
        RunVerdict::Pass if row.is_degraded() => (format!("{outage}, degraded"), ODD),
        RunVerdict::Pass => (outage, Style::new()),
        _ => ("no verdict".into(), ODD),
    }
}
