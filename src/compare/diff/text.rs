//! The changes as text, as a page and as JSON.

use super::compare::{Difference, Outcome};
use super::scenario::{Counted, OfScenario, Parameter, Turn};
use super::values::{LEGEND, difference_text, ruling_word, value_cells};
use anstyle::Style;
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_experiment::metric::FAILED_CALLS;
use squall_experiment::{Change, FEWEST, Ruling, Yardstick};
use squall_judges::format::{count, counted, percent, wrap};
use squall_render::code_spans::as_code;
use squall_render::json_document::JsonDocument;
use squall_render::page::{BAD, Block, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, TITLE, blocks};
use std::collections::BTreeMap;

/// Number of counters shown.
const COUNTERS: usize = 20;

impl Difference {
    /// The difference as text; `names` are those of the two reports. With `brief` only the outcome and its
    /// reasons.
    pub(crate) fn text(&self, names: [&str; 2], form: &Form<'_>, brief: bool) -> String {
        let mut page = Page::new(form);
        if !brief {
            let [old, new] = names;
            page.text += &format!("{} -> {}\n", page.styled(TITLE, old), page.styled(TITLE, new));
            show_openings(&mut page, self, usize::MAX);
            show_difference(&mut page, self);
            page.gap();
        }
        show_conclusion(&mut page, self);
        page.text
    }

    /// The difference as a JSON document.
    pub(crate) fn document(&self, [old, new]: [&str; 2]) -> JsonDocument {
        #[derive(Serialize)]
        struct Document<'a> {
            old: &'a str,
            new: &'a str,
            regressed: bool,
            same: bool,
            #[serde(flatten)]
            difference: &'a Difference,
            metrics: BTreeMap<&'a str, &'a [Change]>,
            yardsticks: BTreeMap<&'a str, Option<Yardstick>>,
        }

        let scenarios = || self.scenarios.iter();
        JsonDocument::new(&Document {
            old,
            new,
            regressed: self.regressed(),
            same: self.is_nothing(),
            difference: self,
            metrics: scenarios().map(|one| (&*one.scenario, &*one.changes)).collect(),
            yardsticks: scenarios().map(|one| (&*one.scenario, one.yardstick)).collect(),
        })
    }

    /// The title and the content of a page.
    pub(crate) fn blocks(&self, [old, new]: [&str; 2]) -> (String, Vec<Block>) {
        let blocks = blocks(NO_KINDS, |page| {
            show_openings(page, self, usize::MAX);
            page.paragraph(&format!("Old: {}. New: {}.", as_code(old), as_code(new)), Style::new());
            for regression in &self.regressions {
                page.paragraph(regression, BAD);
            }
            let style = if self.regressed() { BAD } else { Style::new() };
            page.paragraph(&format!("Outcome: {}.", self.words()), style);
            show_difference(page, self);
            for OfScenario { scenario, tested, .. } in &self.scenarios {
                if let Some(tested) = tested {
                    page.heading("What was tested", &format!("{} in the new report", as_code(scenario)));
                    page.settings(tested.clone());
                }
            }
        });
        (format!("Difference: {}", self.words()), blocks)
    }

    /// The outcome in a few words.
    pub(super) fn words(&self) -> String {
        match self.outcome() {
            Outcome::Regression => "regression".into(),
            Outcome::PartMissing => "no verdict; part of the old report is missing from the new one".into(),
            Outcome::Incomplete => "no verdict; a report is incomplete, so repeat its command".into(),
            Outcome::TooFewSeeds => {
                format!("no verdict; too few seeds, as each figure needs at least {FEWEST}")
            }
            Outcome::NoRegression => "no regression".into(),
            Outcome::NoChange => "no change".into(),
        }
    }
}

/// The conclusions on at most `most` scenarios whose runs changed.
pub(super) fn show_openings(page: &mut Page<'_>, of: &Difference, most: usize) {
    let changed = of.scenarios.iter().filter(|one| !one.is_nothing());
    for (scenario, conclusion) in
        changed.filter_map(|one| Some((&one.scenario, one.conclusion.as_ref()?))).take(most)
    {
        let name = if of.scenarios.len() > 1 { format!("{scenario}: ") } else { String::new() };
        page.paragraph(&format!("{name}{conclusion}"), TITLE);
    }
}

pub(super) fn show_versions(page: &mut Page<'_>, of: &Difference) {
    let [before, after] = &of.versions;
    if before != after {
        page.paragraph(&format!("made by Squall {before} and {after}"), ODD);
    }
}

fn show_difference(page: &mut Page<'_>, of: &Difference) {
    show_versions(page, of);
    for scenario in &of.scenarios {
        show_scenario(page, scenario);
    }
    if let Some(study) = &of.study {
        study.fill(page);
    }
    for unpaired in &of.unpaired {
        page.gap();
        page.paragraph(&format!("not compared: {unpaired}"), ODD);
    }
}

pub(super) fn show_scenario_heading(page: &mut Page<'_>, of: &OfScenario) {
    let same = if of.same == of.pairs {
        "no change: all runs have the same records".to_owned()
    } else {
        format!("{} of them with identical runs", count(of.same))
    };
    page.heading(&of.scenario, &format!("{} in both reports, {same}", counted(of.pairs, "seed")));
    for (number, which) in [(of.only_old, "old"), (of.only_new, "new")] {
        if number > 0 {
            let text = format!("not compared: {} in the {which} report only", counted(number, "seed"));
            page.paragraph(&text, ODD);
        }
    }
}

fn show_scenario(page: &mut Page<'_>, of: &OfScenario) {
    show_scenario_heading(page, of);
    if of.is_nothing() {
        return;
    }
    show_parameters_changed(page, &of.parameters);
    show_turns(page, of);
    if of.same == of.pairs {
        return;
    }
    show_figures(page, &of.changes);
    page.yardstick(of.yardstick);
    show_counters(page, of);
}

/// A line for each parameter that changed.
pub(super) fn show_parameters_changed(page: &mut Page<'_>, parameters: &[Parameter]) {
    let or_none = |text: &Option<String>| text.clone().unwrap_or_else(|| "none".into());
    for parameter in parameters {
        let (old, new) = (or_none(&parameter.old), or_none(&parameter.new));
        page.paragraph(&format!("{}: {old} -> {new}", parameter.name), Style::new());
    }
}

fn show_turns(page: &mut Page<'_>, of: &OfScenario) {
    if of.verdicts.is_empty() && of.judged.is_empty() {
        return page.paragraph("No verdict changed.", Style::new());
    }
    page.gap();
    let room = page.room() / 3;
    let mut grid = Grid::with_head(["verdict on", "change", "runs", "seeds"]).numbers([2]);
    for turn in of.verdicts.iter().chain(&of.judged) {
        let on = turn.on.as_deref().unwrap_or("the run");
        let change = format!("{} -> {}", turn.old, turn.new);
        let row = vec![wrap(on, room), wrap(&change, room), count(turn.runs), seeds(turn)];
        let style = if turn.regressed { BAD } else { ODD };
        grid.push_styled(row, turn.on.is_none().then_some((1, style)));
    }
    page.grid(grid);
    for turn in &of.verdicts {
        if let (Some(reason), Some(seed)) = (&turn.reason, turn.seeds.first()) {
            page.paragraph(&format!("with seed {seed}: {reason}"), FAINT);
        }
    }
}

fn show_figures(page: &mut Page<'_>, changes: &[Change]) {
    page.gap();
    let names = ["figure", "old", "new", "difference", "95 % interval", "change"];
    let mut grid = Grid::with_head(names).numbers([1, 2, 3]);
    for Change { metric, values } in changes {
        let cells = value_cells(values, |value| metric.text(value), |value| difference_text(*metric, value));
        let row = [metric.name.into()].into_iter().chain(cells).collect();
        grid.push_styled(row, [(5, ruling_word(values).1)]);
    }
    page.grid(grid);
    if changes.iter().any(|change| change.values.ruling == Ruling::TooFew) {
        let text = format!("too few: an interval needs {FEWEST} seeds in both reports.");
        page.paragraph(&text, FAINT);
    }
    page.legend(&LEGEND);
}

fn show_counters(page: &mut Page<'_>, of: &OfScenario) {
    let mut shown: Vec<_> =
        of.counters.iter().filter(|counter| counter.ruling != Ruling::NoneShown).collect();
    if of.changes.iter().any(|change| change.metric == FAILED_CALLS) {
        // The table of figures has that one.
        shown.retain(|counter| counter.name != "calls_failed");
    }
    if shown.is_empty() {
        return;
    }
    // The greatest relative changes come first.
    let share = |it: &&Counted| it.new.abs_diff(it.old) as f64 / it.old.max(it.new).max(1) as f64;
    shown.sort_shared_by(|a, b| share(b).total_cmp(&share(a)).then_with(|| a.name.cmp(&b.name)));
    page.gap();
    let mut grid = Grid::with_head(["count", "old", "new", "each run", "95 % interval"]).numbers([1, 2, 3]);
    for it in shown.iter().take(COUNTERS) {
        let (old, new) = (count(it.old), count(it.new));
        let interval = it.interval.map_or(String::new(), |it| format!("{:+.1} to {:+.1}", it.low, it.high));
        grid.rows.push(vec![words(&it.name), old, new, format!("{:+.1}", it.difference), interval]);
    }
    page.grid(grid);
    page.paragraph("old, new: the sum over all seeds. each run: the mean difference in one run.", FAINT);
    if let Some(more) = shown.len().checked_sub(COUNTERS).filter(|more| *more > 0) {
        page.paragraph(&format!("{more} more counters changed; the JSON form has all"), FAINT);
    }
}

pub(super) fn show_tolerance(page: &mut Page<'_>, difference: &Difference) {
    if difference.tolerated > 0.0 {
        let share = percent(difference.tolerated);
        page.text += &format!("tolerated: any loss that is not clearly above {share}\n");
    }
}

fn show_conclusion(page: &mut Page<'_>, difference: &Difference) {
    show_tolerance(page, difference);
    for regression in &difference.regressions {
        for line in wrap(regression, page.room()).lines() {
            page.text += &format!("{line}\n");
        }
    }
    show_outcome(page, difference);
}

pub(super) fn show_outcome(page: &mut Page<'_>, difference: &Difference) {
    let style = match difference.outcome() {
        Outcome::Regression => BAD,
        outcome if outcome.passes() => GOOD,
        _ => ODD,
    };
    page.text += &format!("outcome: {}\n", page.styled(style, &difference.words()));
}

/// A counter's name as in reports: `frames_lost.partition` becomes "messages lost: partition".
fn words(name: &str) -> String {
    name.replacen('.', ": ", 1).replace(['_', '.'], " ").replace("frames", "messages")
}

fn seeds(turn: &Turn) -> String {
    let more = turn.runs > turn.seeds.len() as u64;
    format!("{}{}", turn.seeds.join(", "), if more { ", .." } else { "" })
}
