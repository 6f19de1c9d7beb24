//! The changes as text, as a page and as JSON.

use super::compare::{Difference, Outcome};
use super::scenario::{Counted, OfScenario, Parameter, Turn};
use super::values::LEGEND;
use crate::experiment::metric::FAILED_CALLS;
use crate::experiment::{Change, FEWEST, Ruling, Yardstick};
use crate::render::code_spans::as_code;
use crate::render::json_document::JsonDocument;
use crate::render::page::{BAD, Block, FAINT, Form, GOOD, Grid, NO_KINDS, ODD, Page, TITLE, blocks};
use anstyle::Style;
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_judges::report::format::{count, counted, percent, wrap};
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
            page.openings(self, usize::MAX);
            page.difference(self);
            page.gap();
        }
        page.conclusion(self);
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
            page.openings(self, usize::MAX);
            page.paragraph(&format!("Old: {}. New: {}.", as_code(old), as_code(new)), Style::new());
            for regression in &self.regressions {
                page.paragraph(regression, BAD);
            }
            let style = if self.regressed() { BAD } else { Style::new() };
            page.paragraph(&format!("Outcome: {}.", self.words()), style);
            page.difference(self);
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

impl Page<'_> {
    /// The conclusions on at most `most` scenarios whose runs changed.
    pub(super) fn openings(&mut self, of: &Difference, most: usize) {
        let changed = of.scenarios.iter().filter(|one| !one.is_nothing());
        for (scenario, conclusion) in
            changed.filter_map(|one| Some((&one.scenario, one.conclusion.as_ref()?))).take(most)
        {
            let name = if of.scenarios.len() > 1 { format!("{scenario}: ") } else { String::new() };
            self.paragraph(&format!("{name}{conclusion}"), TITLE);
        }
    }

    pub(super) fn versions(&mut self, of: &Difference) {
        let [before, after] = &of.versions;
        if before != after {
            self.paragraph(&format!("made by Squall {before} and {after}"), ODD);
        }
    }

    fn difference(&mut self, of: &Difference) {
        self.versions(of);
        for scenario in &of.scenarios {
            self.scenario(scenario);
        }
        if let Some(study) = &of.study {
            study.fill(self);
        }
        for unpaired in &of.unpaired {
            self.gap();
            self.paragraph(&format!("not compared: {unpaired}"), ODD);
        }
    }

    pub(super) fn scenario_heading(&mut self, of: &OfScenario) {
        let same = if of.same == of.pairs {
            "no change: all runs have the same records".to_owned()
        } else {
            format!("{} of them with identical runs", count(of.same))
        };
        self.heading(&of.scenario, &format!("{} in both reports, {same}", counted(of.pairs, "seed")));
        for (number, which) in [(of.only_old, "old"), (of.only_new, "new")] {
            if number > 0 {
                let text = format!("not compared: {} in the {which} report only", counted(number, "seed"));
                self.paragraph(&text, ODD);
            }
        }
    }

    fn scenario(&mut self, of: &OfScenario) {
        self.scenario_heading(of);
        if of.is_nothing() {
            return;
        }
        self.parameters_changed(&of.parameters);
        self.turns(of);
        if of.same == of.pairs {
            return;
        }
        self.figures(&of.changes);
        self.yardstick(of.yardstick);
        self.counters(of);
    }

    /// A line for each parameter that changed.
    pub(super) fn parameters_changed(&mut self, parameters: &[Parameter]) {
        let or_none = |text: &Option<String>| text.clone().unwrap_or_else(|| "none".into());
        for parameter in parameters {
            let (old, new) = (or_none(&parameter.old), or_none(&parameter.new));
            self.paragraph(&format!("{}: {old} -> {new}", parameter.name), Style::new());
        }
    }

    fn turns(&mut self, of: &OfScenario) {
        if of.verdicts.is_empty() && of.judged.is_empty() {
            return self.paragraph("No verdict changed.", Style::new());
        }
        self.gap();
        let room = self.room() / 3;
        let mut grid = Grid::with_head(["verdict on", "change", "runs", "seeds"]).numbers([2]);
        for turn in of.verdicts.iter().chain(&of.judged) {
            let on = turn.on.as_deref().unwrap_or("the run");
            let change = format!("{} -> {}", turn.old, turn.new);
            let row = vec![wrap(on, room), wrap(&change, room), count(turn.runs), seeds(turn)];
            let style = if turn.regressed { BAD } else { ODD };
            grid.push_styled(row, turn.on.is_none().then_some((1, style)));
        }
        self.grid(grid);
        for turn in &of.verdicts {
            if let (Some(reason), Some(seed)) = (&turn.reason, turn.seeds.first()) {
                self.paragraph(&format!("with seed {seed}: {reason}"), FAINT);
            }
        }
    }

    fn figures(&mut self, changes: &[Change]) {
        self.gap();
        let names = ["figure", "old", "new", "difference", "95 % interval", "change"];
        let mut grid = Grid::with_head(names).numbers([1, 2, 3]);
        for Change { metric, values } in changes {
            let cells = values.cells(|value| metric.text(value), |value| metric.difference(value));
            let row = [metric.name.into()].into_iter().chain(cells).collect();
            grid.push_styled(row, [(5, values.word().1)]);
        }
        self.grid(grid);
        if changes.iter().any(|change| change.values.ruling == Ruling::TooFew) {
            let text = format!("too few: an interval needs {FEWEST} seeds in both reports.");
            self.paragraph(&text, FAINT);
        }
        self.legend(&LEGEND);
    }

    fn counters(&mut self, of: &OfScenario) {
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
        self.gap();
        let mut grid =
            Grid::with_head(["count", "old", "new", "each run", "95 % interval"]).numbers([1, 2, 3]);
        for it in shown.iter().take(COUNTERS) {
            let (old, new) = (count(it.old), count(it.new));
            let interval =
                it.interval.map_or(String::new(), |it| format!("{:+.1} to {:+.1}", it.low, it.high));
            grid.rows.push(vec![words(&it.name), old, new, format!("{:+.1}", it.difference), interval]);
        }
        self.grid(grid);
        self.paragraph("old, new: the sum over all seeds. each run: the mean difference in one run.", FAINT);
        if let Some(more) = shown.len().checked_sub(COUNTERS).filter(|more| *more > 0) {
            self.paragraph(&format!("{more} more counters changed; the JSON form has all"), FAINT);
        }
    }

    pub(super) fn tolerance(&mut self, difference: &Difference) {
        if difference.tolerated > 0.0 {
            let share = percent(difference.tolerated);
            self.text += &format!("tolerated: any loss that is not clearly above {share}\n");
        }
    }

    fn conclusion(&mut self, difference: &Difference) {
        self.tolerance(difference);
        for regression in &difference.regressions {
            for line in wrap(regression, self.room()).lines() {
                self.text += &format!("{line}\n");
            }
        }
        self.outcome(difference);
    }

    pub(super) fn outcome(&mut self, difference: &Difference) {
        let style = match difference.outcome() {
            Outcome::Regression => BAD,
            outcome if outcome.passes() => GOOD,
            _ => ODD,
        };
        self.text += &format!("outcome: {}\n", self.styled(style, &difference.words()));
    }
}

/// A counter's name as in reports: `frames_lost.partition` becomes "messages lost: partition".
fn words(name: &str) -> String {
    name.replacen('.', ": ", 1).replace(['_', '.'], " ").replace("frames", "messages")
}

fn seeds(turn: &Turn) -> String {
    let more = turn.runs > turn.seeds.len() as u64;
    format!("{}{}", turn.seeds.join(", "), if more { ", .." } else { "" })
}
